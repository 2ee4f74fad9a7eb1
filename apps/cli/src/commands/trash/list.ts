/** The command `trash list`. */
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { entryTable } from "./restore-text.ts";
import { Trash } from "./trash-access.ts";

export const trashList: Command = defineApiCommand({
  usage: "[options] [PATH]",
  description: `Lists what was deleted in this namespace and can be restored, the newest first. A token sees only what it may create. PATH is a KV secret, a KV folder, or the start of the deleted paths.

  strongroom trash list
  strongroom trash list sys/mounts/
  strongroom trash list -since=1h -by=terraform`,
  flags: {
    ...FORMAT_FLAG,
    since: { kind: "string", value: "TIME", help: "Only deletions from then on, such as 10m or 2026-01-02T15:04Z." },
    by: { kind: "string", value: "NAME", help: "Only deletions by this client, named as in `audit search`." },
  },
  async run(context, { readConnection, flags: { since, by }, format, positional: [typed] }) {
    const trash = new Trash(readConnection());
    const named = typed === undefined ? undefined : await trash.named(typed);
    const { namespace = "" } = named ?? {};
    const prefix = typed?.replace(/^\/+/, "").slice(namespace.length) ?? "";
    const ids = new Set(named?.entries.map(({ id }) => id));
    const entries = (await trash.list({ since, by }, namespace)).filter(
      ({ id, path, other_paths: others }) => ids.has(id) || [path, ...others].some((each) => each.startsWith(prefix)),
    );
    const table = (): string =>
      entries.length === 0 ? "No entry found. A token sees only what it may create.\n" : entryTable(entries);
    return print(context, format, { body: { data: { entries } }, table });
  },
});
