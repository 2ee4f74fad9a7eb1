import { Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import type { JsonObject } from "../../api/json.ts";
import { goTo } from "../../api/location.ts";
import { useLoad, useMay, useRead } from "../../api/queries.ts";
import { remove, write } from "../../api/request.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { ActionButton, Dialog } from "../../components/dialog.tsx";
import { Badge, Card, Facts } from "../../components/layout.tsx";
import { Loaded } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { Ago } from "../../components/time.tsx";
import { Changes } from "./changes.tsx";
import { changesOf } from "./fields.ts";
import { apiPath, type Entry, hrefOf, type Metadata, readSecret, type Version } from "./store.ts";

type Row = Version & { readonly number: number; readonly isLive: boolean };

/** What the token can do to one version, by the aspect of the API that does it. */
const ACTIONS = {
  delete: { verb: "Delete", result: "Applications can no longer read this version. It can be undeleted." },
  undelete: { verb: "Undelete", result: "Applications can read this version again." },
  destroy: { verb: "Destroy", result: "The values of this version are erased. Only a backup can bring them back." },
};

export function Versions({ entry }: { readonly entry: Entry }): ReactNode {
  const at = (aspect: string): string => apiPath(entry, aspect);
  const may = useMay(["data", "metadata", ...Object.keys(ACTIONS)].map(at));
  const [compared, setCompared] = useState<readonly [number, number]>();

  const action = (aspect: keyof typeof ACTIONS, { number }: Row): ReactNode =>
    may(at(aspect), "update") && (
      <ActionButton
        look="quiet"
        dangerous={aspect !== "undelete"}
        verb={ACTIONS[aspect].verb}
        title={`${ACTIONS[aspect].verb} version ${number}?`}
        command={["kv", aspect, `-versions=${number}`, entry.path]}
        run={() => write(at(aspect), { versions: [number] })}
      >
        <p>{ACTIONS[aspect].result}</p>
      </ActionButton>
    );
  const older = ({ number }: Row, current: number): ReactNode => (
    <>
      <Button look="quiet" onClick={() => setCompared([number, current])}>
        Compare
      </Button>
      {may(at("data"), "update") && (
        <ActionButton
          look="quiet"
          verb="Restore"
          title={`Restore version ${number}?`}
          command={["kv", "rollback", `-version=${number}`, entry.path]}
          run={async () => write(at("data"), { data: await valuesOf(entry, number), options: { cas: current } })}
        >
          <p>Its values become version {current + 1}, which applications then read.</p>
        </ActionButton>
      )}
    </>
  );
  const erase = may(at("metadata"), "delete") && (
    <ActionButton
      dangerous
      verb="Destroy all"
      icon={Trash2}
      title={`Destroy ${entry.path}?`}
      typed={entry.name}
      command={["kv", "metadata", "delete", entry.path]}
      run={() => remove(at("metadata"))}
      onDone={() => goTo(hrefOf(entry.path.replace(/[^/]*$/, "")))}
    >
      <p>All versions and the metadata are erased. Only a backup can bring them back.</p>
    </ActionButton>
  );

  return (
    <Loaded query={useRead<Metadata>(at("metadata"))}>
      {({ versions, current_version: current, custom_metadata: custom }) => (
        <>
          <Card flush title="Versions" actions={erase}>
            <Table
              label="Versions"
              rows={Object.entries(versions).map(rowOf).reverse()}
              keyOf={({ number }) => String(number)}
              columns={{
                Version: ({ number }) => <Link href={`${hrefOf(entry.path)}?version=${number}`}>Version {number}</Link>,
                State: (row) => stateOf(row, current),
                Written: (row) => <Ago time={row.created_time} />,
                By: ({ created_by: by }) => by && `${by.actor} (${by.operation})`,
                Actions: (row) => (
                  <>
                    {row.isLive && row.number !== current && may(at("data"), "read") && older(row, current)}
                    {!row.destroyed && action(row.isLive ? "delete" : "undelete", row)}
                    {!row.destroyed && action("destroy", row)}
                  </>
                ),
              }}
            />
          </Card>
          {custom && (
            <Card title="Metadata">
              <Facts facts={custom} />
            </Card>
          )}
          <Command words={["kv", "metadata", "get", entry.path]} />
          {compared && <Comparison entry={entry} versions={compared} onClose={() => setCompared(undefined)} />}
        </>
      )}
    </Loaded>
  );
}

/** A deletion time in the future comes from `delete_version_after`. */
function rowOf([number, version]: [string, Version]): Row {
  const isDeleted = version.deletion_time !== "" && Date.parse(version.deletion_time) < Date.now() + CLOCK_SLACK_MS;
  return { ...version, number: Number(number), isLive: !isDeleted && !version.destroyed };
}

/** A version that was just deleted must look so although the browser's clock is a little behind. */
const CLOCK_SLACK_MS = 60_000;

function stateOf({ destroyed, isLive, number }: Row, current: number): ReactNode {
  if (destroyed) return <Badge tone="bad">destroyed</Badge>;
  if (!isLive) return <Badge tone="warn">deleted</Badge>;
  return number === current ? <Badge tone="good">current</Badge> : <Badge>kept</Badge>;
}

async function valuesOf(entry: Entry, version: number): Promise<JsonObject> {
  const snapshot = await readSecret(entry, version);
  if (snapshot.state !== "present") throw new Error(`Version ${version} is ${snapshot.state}.`);
  return snapshot.data;
}

interface ComparisonProps {
  readonly entry: Entry;
  readonly versions: readonly [number, number];
  readonly onClose: () => void;
}

function Comparison({ entry, versions: [from, to], onClose }: ComparisonProps): ReactNode {
  const query = useLoad(["comparison", entry.path, from, to], async () =>
    changesOf(await valuesOf(entry, from), await valuesOf(entry, to)),
  );
  return (
    <Dialog title={`From version ${from} to ${to}`} onClose={onClose}>
      <Loaded query={query}>{(changes) => <Changes changes={changes} />}</Loaded>
      <div className="row end">
        <Button onClick={onClose}>Close</Button>
      </div>
    </Dialog>
  );
}
