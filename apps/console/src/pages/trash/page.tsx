/** What was deleted in this namespace, as far as the token could restore it. */
import { readPath } from "@strongroom/runtime/typed-path";
import { listTrash, purge, restore, type TrashEntry } from "@strongroom/workflows/trash";
import { Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { OutdatedError } from "../../api/outdated.ts";
import { useLoad } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { effectLines, restoreWaiting, resultLines } from "../../api/trash.ts";
import { api } from "../../api/workflows.ts";
import { Command } from "../../components/copy.tsx";
import { ActionButton, ActionDialog, Opener } from "../../components/dialog.tsx";
import { FilterInput } from "../../components/filter-input.tsx";
import { TextField } from "../../components/form.tsx";
import { Visible } from "../../components/invisible.tsx";
import { Card, Page } from "../../components/layout.tsx";
import { Empty, Lines, Loaded, Notes } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { Ago, Moment } from "../../components/time.tsx";

interface EntryProps {
  readonly entry: TrashEntry;
  readonly onResult: (lines: readonly string[]) => void;
}

export default function TrashPage(): ReactNode {
  const query = useLoad(["trash"], async () => (await listTrash(api)) ?? []);
  const [filter, setFilter] = useState("");
  const [result, setResult] = useState<readonly string[]>([]);
  const wanted = filter.trim().toLowerCase();
  const asPath = readPath(filter);
  const matches = ({ path, kind, deleted_by }: TrashEntry): boolean =>
    [path, path.replace("/metadata/", "/")].some(asPath.matches) ||
    [path, kind, deleted_by].some((text) => text.toLowerCase().includes(wanted));
  return (
    <Page title="Trash" lead="Deleted objects that your token may create can be restored until their purge.">
      <Notes tone="good" lines={result} />
      <Card flush>
        <search className="row padded">
          <FilterInput label="Filter by path, kind or client" value={filter} onChange={setFilter} />
        </search>
        <Loaded query={query}>
          {(entries) => (
            <Table
              wraps
              label="Trash"
              rows={entries.filter(matches)}
              keyOf={({ id }) => id}
              empty={
                <Empty
                  icon={Trash2}
                  title={entries.length === 0 ? "There is nothing to restore" : "No entry matches"}
                />
              }
              columns={{
                Path: ({ path }) => <Visible text={path} />,
                Kind: ({ kind }) => kind,
                Deleted: ({ deleted_time, deleted_by }) => (
                  <>
                    <Ago time={deleted_time} />
                    <div className="muted small">{`by ${deleted_by}`}</div>
                  </>
                ),
                "Kept until": ({ purge_time }) => <Moment time={purge_time} />,
                Actions: (entry) => (
                  <>
                    <Opener text="Restore" look="quiet">
                      {(onClose) => <RestoreDialog entry={entry} onResult={setResult} onClose={onClose} />}
                    </Opener>
                    <PurgeButton entry={entry} onResult={setResult} />
                  </>
                ),
              }}
            />
          )}
        </Loaded>
      </Card>
      <Command words={["trash", "list"]} />
    </Page>
  );
}

function RestoreDialog({ entry, onResult, onClose }: EntryProps & { readonly onClose: () => void }): ReactNode {
  const { id, path, kind } = entry;
  const [to, setTo] = useState("");
  const isMovable = useRules().may(`sys/trash/restore/${path}`, "sudo") && /^sys\/(?:mounts|auth)\//.test(path);
  const readPlan = () => restore(api, entry, { plans: true, to });
  const plan = useLoad(["restore-plan", id, to], readPlan, { keepsLast: true });
  const run = async (): Promise<void> => {
    if (plan.data !== undefined && effectLines(await readPlan()).join() !== effectLines(plan.data).join())
      throw new OutdatedError(
        () => "Nothing was restored: the effects have changed meanwhile. Below are the new ones.",
      );
    onResult(resultLines(await restoreWaiting(entry, to)));
  };
  return (
    <ActionDialog
      verb="Restore"
      title={`Restore ${path}?`}
      command={["trash", "restore", `-id=${id}`, ...(to === "" ? [] : [`-to=${to}`]), path]}
      isReady={!plan.isPlaceholderData}
      run={run}
      onClose={onClose}
    >
      <Loaded query={plan}>
        {(planned) => <Lines lines={[`The ${kind} returns as it was.`, ...effectLines(planned)]} />}
      </Loaded>
      {isMovable && (
        <TextField label="Another path" hint="Only if its old path is in use." value={to} onChange={setTo} />
      )}
    </ActionDialog>
  );
}

function PurgeButton({ entry, onResult }: EntryProps): ReactNode {
  const { id, path, kind } = entry;
  if (!useRules().may(`sys/trash/purge/${path}`, "sudo")) return null;
  return (
    <ActionButton
      dangerous
      look="quiet"
      verb="Purge"
      title={`Purge ${path}?`}
      typed={path.slice(path.lastIndexOf("/") + 1)}
      command={["trash", "purge", `-id=${id}`, path]}
      run={async () => onResult([`Purged ${(await purge(api, entry)).path}.`])}
    >
      <p>The {kind} is erased. Only a backup keeps it.</p>
    </ActionButton>
  );
}
