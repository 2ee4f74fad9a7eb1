/** The commands `kv log` and `kv revert`. */
import { parseTimeMs } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { approvalText, authorText, keysText, type LoggedChange, readLog } from "@strongroom/workflows/change-log";
import type { AppliedSecret } from "@strongroom/workflows/responses";
import { LocalError } from "../../errors.ts";
import { kvPath, MOUNT_FLAG, nameOf } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import { confirm } from "../../input/question.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { escapedTable, print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { explained, folderAt, linesOf } from "../common/shared-folder.ts";
import { requireChangeable } from "./change-check.ts";

const DEFAULT_LIMIT = 50;
const HEADER = ["Change", "Time", "Author", "Secret", "Operation", "Keys", "Approved by", "Reason"];

export const kvLog: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Lists the changes of a folder or a secret, the newest first: when, who, which keys, the approvers and the reason. It shows no value. A protected folder keeps each change for 400 days. Elsewhere the log has the versions that are kept.

The token needs read on the metadata of the secrets. It sees the keys that differed if it may read the values, and those that were sent if it may read only the subkeys.

  strongroom kv log secret/shop/prod/
  strongroom kv log -since=2026-01-01 -format=json secret/shop/prod/`,
  flags: {
    ...FORMAT_FLAG,
    ...MOUNT_FLAG,
    since: { kind: "string", value: "TIME", help: "List all changes since then, such as 30d or 2026-01-02." },
    limit: {
      kind: "integer",
      value: "N",
      help: `List the newest N changes (default ${DEFAULT_LIMIT}, or all with -since).`,
    },
  },
  async run(context, { connect, flags, format, positional: [given = ""] }) {
    const { since, limit = since === undefined ? DEFAULT_LIMIT : Number.POSITIVE_INFINITY } = flags;
    if (limit < 1) throw new LocalError("The flag -limit takes a number of at least 1.");
    const sinceMs = since === undefined ? 0 : parseTimeMs(since, nodeClock.wallMs());
    if (sinceMs === undefined) throw new LocalError("The flag -since takes a duration such as 30d, a date or a time.");
    const server = connect();
    const place = await kvPath(server, given, flags.mount);
    const { api, below } = await folderAt(server, { ...place, name: "" });
    const path = nameOf(place);
    const { changes, hasMore } = await explained(readLog(api, { path: path.slice(below.length), limit, sinceMs }));
    const table = (): string => (changes.length === 0 ? "" : tableOf(changes));
    const code = await print(context, format, { body: { data: { changes, more: hasMore } }, table });
    if (changes.length === 0)
      context.terminal.error(linesOf([`The log has no change in ${path} that this token may see.`]));
    else if (below !== "")
      context.terminal.error(linesOf([`These names and IDs are those of the namespace ${below}.`]));
    if (hasMore) context.terminal.error(`The log may have more changes than -limit=${limit} shows.\n`);
    return code;
  },
});

export const kvRevert: Command = defineApiCommand({
  usage: "[options] CHANGE",
  description: `Undoes a change that \`kv log\` lists, in all of its secrets, as one new change. Each secret gets the values that it had before, or is deleted if the change has created it. If one of them has changed since, nothing is written. In a protected folder the revert waits, and the last approval applies it.

  strongroom kv revert 1b8dac5b400e41c7
  strongroom kv revert -approval-reason="Too slow" secret/shop/prod/env@7`,
  flags: {
    ...FORMAT_FLAG,
    plan: { kind: "switch", help: "Show the change, and undo nothing." },
    yes: { kind: "switch", help: "Do not ask at a terminal." },
  },
  async run(context, { readConnection, flags, format, positional: [id = ""] }) {
    const connection = readConnection();
    // Only the revert itself may wait for an approval.
    const reader = new ServerApi({ ...connection, approval: undefined });
    const { json } = await reader.call({ method: "GET", path: "sys/revert", query: { change: id } });
    const change = json?.data as unknown as LoggedChange;
    if (flags.plan) {
      await requireChangeable(reader, "sys/revert", { change: id, time: change.time, plan: true });
      return print(context, format, { body: { data: { ...change } }, table: () => tableOf([change]) });
    }
    if (!flags.yes && context.terminal.ask !== undefined) {
      context.terminal.error(`${tableOf([change])}\n`);
      await confirm(context.terminal, { question: "Undo this change?" });
    }
    const api = new ServerApi(connection);
    const body = await api.post("sys/revert", { change: id, time: change.time });
    const secrets = (body.data?.["secrets"] ?? []) as readonly AppliedSecret[];
    for (const { name, warnings = [] } of secrets) for (const each of warnings) api.warn(`${name}: ${each}`);
    const rows = secrets.map(({ name, version, deleted }) => [name, deleted ? `${version}, deleted` : String(version)]);
    const table = (): string => `Success! Reverted the change.\n\n${escapedTable(["Secret", "Version"], rows)}`;
    return print(context, format, { body, table });
  },
});

/** The further secrets of a change have rows with only their own cells. */
function tableOf(changes: readonly LoggedChange[]): string {
  const rows = changes.flatMap((change) =>
    change.secrets.map((secret, index) => {
      const own = [secret.name, secret.operation, keysText(secret) || "-"];
      if (index > 0) return ["", "", "", ...own, "", ""];
      const { id, time, reason } = change;
      return [
        id,
        `${time.slice(0, 19)}Z`,
        authorText(change) || "-",
        ...own,
        approvalText(change) || "-",
        reason || "-",
      ];
    }),
  );
  return escapedTable(HEADER, rows);
}
