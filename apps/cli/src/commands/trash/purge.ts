/** The command `trash purge`. */
import { type EntryName, type Purged, purgeEach } from "@strongroom/workflows/trash";
import { EXIT, LocalError, RemoteError } from "../../errors.ts";
import type { Context } from "../../input/context.ts";
import { confirm } from "../../input/question.ts";
import { FORMAT_FLAG, type Format } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { explained, linesOf, warn } from "../common/shared-folder.ts";
import { entryTable, subjectOf } from "./restore-text.ts";
import { type PlacedEntry, Trash } from "./trash-access.ts";

export const trashPurge: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Erases what was deleted at PATH for good, before its time is over. PATH is as in \`trash restore\`, and means its newest entry. For a KV folder it means all entries, and must end with a slash. The command asks first at a terminal. The token needs sudo on sys/trash/purge/PATH. Backups keep what they have.

  strongroom trash purge sys/mounts/pki
  strongroom trash purge secret/db`,
  flags: {
    ...FORMAT_FLAG,
    id: { kind: "string", value: "ID", help: "The entry, as `trash list` shows it.", default: "the newest" },
    yes: { kind: "switch", help: "Do not ask." },
  },
  async run(context, { readConnection, flags: { id, yes }, format, positional: [typed = ""] }) {
    const trash = new Trash(readConnection());
    const { namespace, path, entries, folder } = await trash.named(typed);
    if (folder !== undefined && !typed.endsWith("/"))
      throw new LocalError(`Nothing was changed. To purge all that was deleted in this folder, give ${typed}/.`);
    const matching = entries.filter((entry) => id === undefined || entry.id === id);
    const chosen = folder === undefined ? matching.slice(0, 1) : matching;
    if (folder !== undefined && chosen.length === 0)
      throw new RemoteError(`The trash has nothing in ${folder.path} that this token may create.`, 404);
    if (!yes) await confirmPurge(context, namespace + path, chosen);
    // The right to purge does not show the entry.
    const names = chosen.length > 0 ? chosen : [{ path, id }];
    const purged = await explained(purgeAll(context, trash, names, { namespace, format }));
    // Several entries of a path may go in any order.
    const left = [...Map.groupBy(purged, (each) => each.path)]
      .map(([at, all]) => [at, Math.min(...all.map(({ remaining }) => remaining))] as const)
      .filter(([, count]) => count > 0);
    warn(
      context,
      left.map(([at, count]) => {
        const others = count === 1 ? "another entry" : `${count} other entries`;
        return `The trash still has ${others} of ${namespace}${at}. Repeat the command to purge the next.`;
      }),
    );
    return format === "table" ? EXIT.ok : print(context, format, { body: { data: { purged } } });
  },
});

async function purgeAll(
  { terminal }: Context,
  trash: Trash,
  entries: readonly EntryName[],
  { namespace, format }: { readonly namespace: string; readonly format: Format },
): Promise<readonly (Purged & PlacedEntry)[]> {
  const purged: (Purged & PlacedEntry)[] = [];
  for await (const entry of purgeEach(trash.apiIn(namespace), entries, { oneByOne: trash.asksApproval })) {
    const done = { ...entry, namespace };
    if (format === "table") terminal.out(linesOf([`Success! Purged ${subjectOf(done)}`]));
    purged.push(done);
  }
  return purged;
}

async function confirmPurge({ terminal }: Context, path: string, entries: readonly PlacedEntry[]): Promise<void> {
  if (terminal.ask !== undefined && entries.length > 0) terminal.error(entryTable(entries));
  await confirm(terminal, { question: `Erase ${JSON.stringify(path)} for good?` });
}
