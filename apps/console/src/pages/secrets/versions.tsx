import { changesOf } from "@strongroom/workflows/promote";
import { Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { JsonObject } from "../../api/json.ts";
import { goTo } from "../../api/location.ts";
import { useLoad } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { offerUndo } from "../../api/undo.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { ActionButton, DeleteButton, Dialog } from "../../components/dialog.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { MayLink } from "../../components/may-link.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { Ago, Moment } from "../../components/time.tsx";
import { Changes } from "./changes.tsx";
import { LastSecretNote } from "./delete-folder.tsx";
import { erasedByWrite, isDeleted, versionsKept } from "./retention.ts";
import { Settings } from "./settings.tsx";
import { apiPath, type Entry, folderOf, hrefOf, readSecret, type Version } from "./store.ts";
import { type Stored, useStored, WriteEffects } from "./write-effects.tsx";

type Row = Version & { readonly number: number; readonly isLive: boolean };

/** What the token can do to one version, by the aspect of the API that does it. */
const ACTIONS = {
  delete: { verb: "Delete", result: "Applications can no longer read this version. It can be undeleted." },
  undelete: { verb: "Undelete", result: "Applications can read this version again." },
  destroy: { verb: "Destroy", result: "The values of this version are erased. Only a backup can bring them back." },
};

export function Versions({ entry }: { readonly entry: Entry }): ReactNode {
  const at = (aspect: string): string => apiPath(entry, aspect);
  const rules = useRules();
  const { may } = rules;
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
        onDone={() => aspect === "delete" && may(at("undelete"), "update") && offerUndelete(entry, number)}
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
          run={async () => write(at("data"), { data: await valuesOf(entry, rules, number), options: { cas: current } })}
        >
          <p>Its values become version {current + 1}, which applications then read.</p>
          <WriteEffects entry={entry} />
        </ActionButton>
      )}
    </>
  );
  const erase = may(at("metadata"), "delete") && (
    <DeleteButton
      path={at("metadata")}
      verb="Delete all"
      icon={Trash2}
      title={`Delete ${entry.path}?`}
      typed={entry.name}
      command={["kv", "metadata", "delete", entry.path]}
      onDone={() => goTo(hrefOf(folderOf(entry).path))}
    >
      <p>The secret is deleted with all its versions and its metadata.</p>
      <LastSecretNote entry={entry} />
    </DeleteButton>
  );

  const table = (metadata: NonNullable<Stored["metadata"]>, config: Stored["config"]): ReactNode => {
    const { versions, current_version: current } = metadata;
    const next = erasedByWrite(metadata, versionsKept(metadata, config) ?? Number.POSITIVE_INFINITY);
    return (
      <Table
        wraps
        label="Versions"
        rows={Object.entries(versions).map(rowOf).reverse()}
        keyOf={({ number }) => String(number)}
        columns={{
          Version: ({ number }) => (
            <MayLink path={at("data")} needs="read" href={`${hrefOf(entry.path)}?version=${number}`}>
              <span className="nowrap">Version {number}</span>
            </MayLink>
          ),
          State: (row) => (
            <>
              <div className="row">
                {stateOf(row, current)}
                {next.includes(row.number) && <Badge tone="warn">erased by the next write</Badge>}
              </div>
              {row.deletion_time !== "" && !row.destroyed && (
                <div className="muted small">
                  {row.isLive ? "until" : "since"} <Moment time={row.deletion_time} />
                </div>
              )}
            </>
          ),
          Written: ({ created_time: time, created_by: by }) => (
            <>
              <Ago time={time} />
              {by && <div className="muted small">{`by ${by.actor} (${by.operation})`}</div>}
            </>
          ),
          Actions: (row) => (
            <>
              {row.isLive && row.number !== current && may(at("data"), "read") && older(row, current)}
              {!row.destroyed && action(row.isLive ? "delete" : "undelete", row)}
              {!row.destroyed && action("destroy", row)}
            </>
          ),
        }}
      />
    );
  };

  return (
    <Loaded query={useStored(entry)}>
      {({ metadata, config }) =>
        metadata ? (
          <>
            <Card flush title="Versions" actions={erase}>
              {table(metadata, config)}
            </Card>
            <Settings entry={entry} metadata={metadata} config={config} />
            <Command words={["kv", "metadata", "get", entry.path]} />
            {compared && <Comparison entry={entry} versions={compared} onClose={() => setCompared(undefined)} />}
          </>
        ) : (
          <Empty title={metadata === null ? "No secret has this path" : "Your token may not read the versions"} />
        )
      }
    </Loaded>
  );
}

function offerUndelete(entry: Entry, number: number): void {
  const version = `version ${number} of ${entry.path}`;
  const undo = () => write(apiPath(entry, "undelete"), { versions: [number] }).then(() => [`Undeleted ${version}.`]);
  offerUndo({ text: `Deleted ${version}.`, undo });
}

function rowOf([number, version]: [string, Version]): Row {
  return { ...version, number: Number(number), isLive: !isDeleted(version, Date.now()) && !version.destroyed };
}

function stateOf({ destroyed, isLive, number }: Row, current: number): ReactNode {
  if (destroyed) return <Badge tone="bad">destroyed</Badge>;
  if (!isLive) return <Badge tone="warn">deleted</Badge>;
  return number === current ? <Badge tone="good">current</Badge> : <Badge>kept</Badge>;
}

async function valuesOf(entry: Entry, rules: Rules, version: number): Promise<JsonObject> {
  const snapshot = await readSecret(entry, rules, version);
  if (snapshot.state === "unreadable" && snapshot.refusal) throw snapshot.refusal;
  if (snapshot.state !== "present") throw new Error(`Version ${version} is ${snapshot.state}.`);
  return snapshot.data;
}

interface ComparisonProps {
  readonly entry: Entry;
  readonly versions: readonly [number, number];
  readonly onClose: () => void;
}

function Comparison({ entry, versions: [from, to], onClose }: ComparisonProps): ReactNode {
  const rules = useRules();
  const query = useLoad(["comparison", entry.path, from, to], async () =>
    changesOf(await valuesOf(entry, rules, from), await valuesOf(entry, rules, to)),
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
