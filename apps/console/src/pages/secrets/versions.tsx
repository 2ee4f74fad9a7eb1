import { changesOf } from "@strongroom/workflows/promote";
import { Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { goTo } from "../../api/location.ts";
import { useLoad } from "../../api/queries.ts";
import { read, write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { offerUndo } from "../../api/undo.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { ActionButton, DeleteButton, Dialog, Opener } from "../../components/dialog.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { MayLink } from "../../components/may-link.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { Ago, Moment } from "../../components/time.tsx";
import { Changes } from "./changes.tsx";
import { LastSecretNote } from "./delete-folder.tsx";
import { forgetReport, report } from "./report.tsx";
import { RestoreDialog } from "./restore-version.tsx";
import { erasedByWrite, isDeleted, versionsKept } from "./retention.ts";
import { Settings } from "./settings.tsx";
import { apiPath, type Entry, folderOf, hrefOf, type Metadata, readValues, type Version } from "./store.ts";
import { type Stored, useStored } from "./write-effects.tsx";

type Row = Version & { readonly number: number; readonly isLive: boolean };

/** What the token can do to one version, by the aspect of the API that does it. */
const ACTIONS = {
  delete: {
    verb: "Delete",
    done: "Deleted",
    result: "Applications can no longer read this version. It can be undeleted.",
  },
  undelete: { verb: "Undelete", done: "Undeleted", result: "Applications can read this version again." },
  destroy: {
    verb: "Destroy",
    done: "Destroyed",
    result: "The values of this version are erased. Only a backup can bring them back.",
  },
};

export function Versions({ entry }: { readonly entry: Entry }): ReactNode {
  const at = (aspect: string): string => apiPath(entry, aspect);
  const { may } = useRules();
  const [compared, setCompared] = useState<readonly [number, number]>();

  const announce = (aspect: keyof typeof ACTIONS, number: number): void => {
    if (aspect === "delete" && may(at("undelete"), "update")) {
      forgetReport(entry);
      offerUndelete(entry, number);
    } else report(entry, `${ACTIONS[aspect].done} version ${number}.`);
  };
  const action = (aspect: keyof typeof ACTIONS, { number }: Row): ReactNode =>
    may(at(aspect), "update") && (
      <ActionButton
        look="quiet"
        dangerous={aspect !== "undelete"}
        verb={ACTIONS[aspect].verb}
        title={`${ACTIONS[aspect].verb} version ${number}?`}
        command={["kv", aspect, `-versions=${number}`, entry.path]}
        run={() => write(at(aspect), { versions: [number] })}
        onDone={() => announce(aspect, number)}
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
        <Opener look="quiet" text="Restore">
          {(onClose) => <RestoreDialog entry={entry} version={number} onClose={onClose} />}
        </Opener>
      )}
    </>
  );
  const erase = (current: number): ReactNode =>
    may(at("metadata"), "delete") && (
      <DeleteButton
        path={at("metadata")}
        verb="Delete all"
        icon={Trash2}
        title={`Delete ${entry.path}?`}
        typed={entry.name}
        basis={current}
        readBasis={async () => (await read<Metadata>(at("metadata"))).current_version}
        command={["kv", "metadata", "delete", entry.path]}
        onDone={() => goTo(hrefOf(folderOf(entry).path))}
      >
        <p>The secret is deleted with all its versions, up to version {current}, and its metadata.</p>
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
            <Card flush title="Versions" actions={erase(metadata.current_version)}>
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

interface ComparisonProps {
  readonly entry: Entry;
  readonly versions: readonly [number, number];
  readonly onClose: () => void;
}

function Comparison({ entry, versions: [from, to], onClose }: ComparisonProps): ReactNode {
  const rules = useRules();
  const query = useLoad(["comparison", entry.path, from, to], async () =>
    changesOf(await readValues(entry, rules, from), await readValues(entry, rules, to)),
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
