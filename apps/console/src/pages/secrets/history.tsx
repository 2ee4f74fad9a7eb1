/** The changes of a folder, each with a way to undo it. */
import { approvalText, authorText, keysText, type LoggedChange, readLog } from "@strongroom/workflows/change-log";
import type { AppliedSecret } from "@strongroom/workflows/responses";
import type { ReactNode } from "react";
import { OutdatedError } from "../../api/outdated.ts";
import { usePages } from "../../api/pages.ts";
import { useLoad } from "../../api/queries.ts";
import { hasCode, read, write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { api } from "../../api/workflows.ts";
import { Command } from "../../components/copy.tsx";
import { ActionDialog, Dialog, Opener } from "../../components/dialog.tsx";
import { Visible } from "../../components/invisible.tsx";
import { Card, Page } from "../../components/layout.tsx";
import { ShowMore } from "../../components/paging.tsx";
import { Loaded } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { Moment } from "../../components/time.tsx";
import { placesTo } from "./crumbs.ts";
import { Report, report } from "./report.tsx";
import { counted } from "./retention.ts";
import { apiPath, type Entry, entryAt } from "./store.ts";

const PAGE_SIZE = 50;
const NAMED_SECRETS = 10;

export function History({ folder }: { readonly folder: Entry }): ReactNode {
  const { may } = useRules();
  const find = async ({ limit }: { readonly limit: number }) => {
    const { changes, hasMore } = await readLog(api, { path: folder.path, limit });
    return { items: changes, hasMore, total: undefined };
  };
  const pages = usePages(["read", "sys/changes", folder.path], find, { size: PAGE_SIZE });
  const mayWrite = ({ name }: LoggedChange["secrets"][number]): boolean =>
    may(apiPath(entryAt(folder.mount, name.slice(folder.mount.path.length)), "data"), "update");
  return (
    <Page title="History" crumbs={placesTo(folder)}>
      <Report entry={folder} />
      <Card flush>
        <Loaded query={pages.query}>
          {({ items }) => (
            <Table
              wraps
              label="Changes"
              rows={items}
              empty="This folder has no change that you may see."
              keyOf={({ id }) => id}
              columns={{
                Time: ({ time }) => <Moment time={time} />,
                Author: (change) => <Visible text={authorText(change)} />,
                Secrets: (change) => <Secrets change={change} below={folder.path} />,
                "Approved by": (change) => <Visible text={approvalText(change)} />,
                Reason: ({ reason }) => <Visible text={reason} />,
                Actions: (change) =>
                  change.revertible &&
                  change.secrets.every(mayWrite) && (
                    <Opener look="quiet" text="Revert" label={`Revert ${change.id}`}>
                      {(onClose) => <RevertDialog folder={folder} id={change.id} onClose={onClose} />}
                    </Opener>
                  ),
              }}
            />
          )}
        </Loaded>
        <ShowMore pages={pages} found={pages.query.data} />
      </Card>
      <Command words={["kv", "log", folder.path]} />
    </Page>
  );
}

function Secrets({ change, below }: { readonly change: LoggedChange; readonly below: string }): ReactNode {
  const { secrets, more_secrets: hasOthers } = change;
  const more = secrets.length - NAMED_SECRETS;
  return (
    <>
      {secrets.slice(0, NAMED_SECRETS).map((secret) => (
        <div key={secret.name}>
          <code>
            <Visible text={secret.name.slice(below.length)} />
          </code>{" "}
          <span className="muted small">
            <Visible text={[secret.operation, keysText(secret)].filter(Boolean).join(": ")} />
          </span>
        </div>
      ))}
      {more > 0 && <div className="muted small">and {counted(more, "further secret")}</div>}
      {hasOthers && <div className="muted small">and secrets elsewhere</div>}
    </>
  );
}

interface RevertProps {
  readonly folder: Entry;
  readonly id: string;
  readonly onClose: () => void;
}

/** Shows the whole change, which may reach beyond the folder. The node refuses the revert after any later write. */
function RevertDialog({ folder, id, onClose }: RevertProps): ReactNode {
  const query = useLoad(["revert", id], () => read<LoggedChange>("sys/revert", { query: { change: id } }));
  const [title, change] = ["Revert this change?", query.data];
  if (change === undefined) {
    return (
      <Dialog title={title} onClose={onClose}>
        <Loaded query={query}>{() => null}</Loaded>
      </Dialog>
    );
  }
  const run = async (): Promise<void> => {
    const { secrets } = await write<{ secrets: readonly AppliedSecret[] }>("sys/revert", {
      change: id,
      time: change.time,
    }).catch(asFinal);
    const warnings = secrets.flatMap(({ name, warnings: texts = [] }) => texts.map((text) => `${name}: ${text}`));
    report(folder, `Reverted the change of ${counted(secrets.length, "secret")}.`, warnings);
  };
  return (
    <ActionDialog verb="Revert" title={title} basis={change} command={["kv", "revert", id]} run={run} onClose={onClose}>
      <p>
        Each secret gets the values that it had before <Moment time={change.time} />, or is deleted if the change has
        created it. If one of them has changed since, nothing is saved.
      </p>
      <div>
        <Secrets change={change} below="" />
      </div>
    </ActionDialog>
  );
}

/** No confirmation lets a revert pass a later write. */
function asFinal(error: unknown): never {
  if (!hasCode(error, "check_and_set_mismatch")) throw error;
  const { message } = error;
  throw new OutdatedError(() => `${message.charAt(0).toUpperCase()}${message.slice(1)}.`, { isFinal: true });
}
