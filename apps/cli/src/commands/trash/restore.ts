/** The command `trash restore`. */
import { checkPlan } from "@strongroom/workflows/plan-check";
import { restore, restoreCall } from "@strongroom/workflows/trash";
import { LocalError, RemoteError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import { workflowApi } from "../../http/workflow-api.ts";
import type { Context } from "../../input/context.ts";
import { FORMAT_FLAG, type Format } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { pause } from "../../wait.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { explained, linesOf, warn } from "../common/shared-folder.ts";
import { commandLine, minuteOf, restoreLine } from "../common/undo-line.ts";
import { restoreOfClient } from "./restore-client.ts";
import { restoreFolder } from "./restore-folder.ts";
import { effectLines, subjectOf } from "./restore-text.ts";
import { type Named, Trash } from "./trash-access.ts";

interface Options {
  readonly id: string | undefined;
  readonly to: string | undefined;
  readonly plan: boolean;
  readonly format: Format;
}

interface Server {
  readonly trash: Trash;
  readonly connection: Connection;
}

const SUGGESTIONS_MAX = 3;

export const trashRestore: Command = defineApiCommand({
  usage: "[options] [PATH]",
  description: `Undoes a deletion. PATH is the path that was deleted, such as sys/mounts/pki, or a KV secret or folder as the kv commands take it. The token needs the right to create the object. A restore never overwrites. The command says who gains access, and what cannot return.

With -since and -by instead of PATH, it undoes all deletions of one client, such as a terraform destroy, also in child namespaces. It shows its plan first, with the client's other writes in that time. To find those, the token needs read and sudo on sys/audit-tail.

Exit codes: 0 if all is undone, 2 if a restore has failed or the plan shows that one will, and 3 if other writes remain or could not be searched.

  strongroom trash restore sys/mounts/pki
  strongroom trash restore secret/shop/db
  strongroom trash restore -since=1h secret/shop/
  strongroom trash restore -since=10m -by=terraform`,
  flags: {
    ...FORMAT_FLAG,
    id: { kind: "string", value: "ID", help: "The entry, as `trash list` shows it.", default: "the newest" },
    to: { kind: "string", value: "PATH", help: "Restore a mount at another path, such as pki-old. Needs sudo." },
    since: {
      kind: "string",
      value: "TIME",
      help: "For a folder or a client: only deletions from then on, such as 10m or 2026-01-02T15:04Z.",
    },
    by: { kind: "string", value: "NAME", help: "The client whose deletions to undo, named as in `audit search`." },
    plan: { kind: "switch", help: "Show what would be restored, and change nothing." },
    yes: { kind: "switch", help: "For a folder or a client: do not ask." },
  },
  paths: { PATH: "folder" },
  async run(context, { readConnection, flags, format, positional: [typed] }) {
    const { id, to, since, by } = flags;
    const connection = readConnection();
    const trash = new Trash(connection);
    const isOfOne = id !== undefined || to !== undefined;
    if (typed === undefined) {
      if (!since || !by || isOfOne)
        throw new LocalError("Give either a PATH, or both -since and -by without -id and -to.");
      return restoreOfClient(context, trash, { ...flags, since, by, format });
    }
    if (by !== undefined) throw new LocalError("-by undoes all deletions of a client, so it takes no PATH.");
    const named = await trash.named(typed, since);
    if (named.folder === undefined) {
      if (since !== undefined) throw new LocalError("-since needs a KV folder as PATH, or -by without a PATH.");
      return restoreOne(context, { trash, connection }, named, { ...flags, format });
    }
    if (isOfOne) throw new LocalError(`${named.folder.path} is a folder, so it takes neither -id nor -to.`);
    if (named.entries.length === 0) throw await notFound({ trash, connection }, named, undefined);
    return restoreFolder(context, trash, named.entries, { ...flags, format });
  },
});

async function restoreOne(
  context: Context,
  { trash, connection }: Server,
  { namespace, path, entries }: Named,
  { id, to, plan, format }: Options,
): Promise<number> {
  // An approval may come days later, and must still mean this entry.
  const entry = { path, id: id ?? entries[0]?.id };
  const restored = await explained(restore(trash.apiIn(namespace), entry, { to, plans: plan, pause })).catch(
    async (error: unknown) => {
      if (!(error instanceof RemoteError) || error.refusal?.subcode !== "not_in_trash") throw error;
      throw await notFound({ trash, connection }, { namespace, path }, id);
    },
  );
  if (plan) {
    const checking = checkPlan(workflowApi(trash.server, namespace), [restoreCall(entry, to)], { canWait: true });
    warn(context, await explained(checking));
  }
  const place = restored.restored_path === restored.path ? "" : ` at ${namespace}${restored.restored_path}`;
  const origin = `deleted by ${restored.deleted_by} at ${minuteOf(restored.deleted_time)}`;
  const subject = `${subjectOf({ ...restored, namespace })}${place}, ${origin}.`;
  const lines = plan
    ? [`Restore ${subject}`, ...effectLines(restored), "This is the plan. Nothing was changed."]
    : [`Success! Restored ${subject}`, ...effectLines(restored)];
  const code = await print(context, format, {
    body: { data: { ...restored, namespace } },
    table: () => linesOf(lines),
  });
  if (id === undefined && entries.length > 1) {
    const list = commandLine(connection, ["trash", "list", namespace + path]);
    context.terminal.error(linesOf([`This is the newest of ${entries.length} deletions at that path. See: ${list}`]));
  }
  return code;
}

/** Suggests the entries whose paths end alike, such as `sys/mounts/pki` for `pki`. */
async function notFound(
  { trash, connection }: Server,
  { namespace, path }: Pick<Named, "namespace" | "path">,
  id: string | undefined,
): Promise<RemoteError> {
  const name = path.slice(path.lastIndexOf("/") + 1);
  const alike = (await trash.list({}, namespace)).filter((each) => each.path.endsWith(`/${name}`));
  const lines = [
    `The trash has nothing at ${namespace}${path}${id ? " with this ID" : ""} that this token may create.`,
    ...alike.slice(0, SUGGESTIONS_MAX).map((each) => `Did you mean: ${restoreLine(connection, namespace, each)}`),
    `See what it has with: ${commandLine(connection, ["trash", "list"])}`,
    ...(path.includes("/metadata/") ? ["A deleted version of a secret returns with `strongroom kv undelete`."] : []),
  ];
  return new RemoteError(linesOf(lines).trimEnd(), 400);
}
