/** The command `kv delete -recursive`. */
import { formatDuration } from "@strongroom/runtime";
import {
  deleteFolder,
  describedIn,
  type FolderDeletion,
  type FolderPlan,
  obstaclesOfDeletion,
  planFolderDeletion,
  sharePath,
} from "@strongroom/workflows/trash";
import { EXIT, LocalError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import type { Context } from "../../input/context.ts";
import { confirm } from "../../input/question.ts";
import { counted } from "../../output/counted.ts";
import type { Format } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { explained, linesOf, openFolder, warn } from "../common/shared-folder.ts";
import { commandLine, minuteOf } from "../common/undo-line.ts";
import { reasonOf } from "../trash/restore-text.ts";

interface Options {
  readonly path: string;
  readonly mount: string | undefined;
  readonly plan: boolean;
  readonly yes: boolean;
  readonly format: Format;
}

const DAY_SECONDS = 86_400;

export async function deleteRecursively(context: Context, connection: Connection, options: Options): Promise<number> {
  const { terminal } = context;
  const { format } = options;
  const { api, folder, namespace, below } = await openFolder(connection, options.path, options.mount);
  const plan = await explained(planFolderDeletion(api, folder, below));
  const { secrets, shares = [] } = plan;
  const path = below + folder.path;
  const planned = { folder: path, ...namesOf(plan, secrets, shares) };
  if (secrets.length + shares.length === 0) {
    terminal.error(linesOf([`Nothing was changed: the folder ${path} has no secrets.`]));
    return print(context, format, { body: { data: planned }, table: () => "" });
  }
  if (format === "table") terminal.out(planText(plan));
  else if (!options.plan) terminal.error(planText(plan));
  warn(context, plan.notes);
  const isChecked = options.plan || (!options.yes && terminal.ask !== undefined);
  const obstacles = isChecked ? await obstaclesOfDeletion(api, plan) : [];
  terminal.error(linesOf(obstacles.map((each) => `Would not be deleted: ${each}`)));
  if (options.plan) {
    await print(context, format, { body: { data: planned }, table: () => "This is the plan. Nothing was changed.\n" });
    return obstacles.length === 0 ? EXIT.ok : EXIT.remote;
  }
  if (!options.yes && terminal.ask === undefined && !plan.retentionSeconds)
    throw new LocalError("Nothing was changed. Without a terminal, confirm a deletion that may be final with -yes.");
  if (!options.yes) await confirm(terminal, { question: `Delete ${path}?` });

  const deletion = await explained(deleteFolder(api, plan));
  const { secrets: deleted, shares: ended } = namesOf(plan, deletion.deleted, deletion.ended);
  const failures = deletion.failures.map(({ what, error }) => `${what}: ${reasonOf(error)}`);
  const counts = `${counted(deleted.length, "secret")} and ended ${counted(ended.length, "share")} of ${path}`;
  await print(context, format, {
    body: { data: { ...planned, deleted, ended, failures } },
    table: () => linesOf([failures.length === 0 ? `Success! Deleted ${counts}` : `Deleted only ${counts}`]),
  });
  terminal.error(linesOf([...failures.map((each) => `Not deleted: ${each}`), ...undoLines(plan, deletion, namespace)]));
  return failures.length === 0 ? EXIT.ok : EXIT.remote;
}

/** Names secrets and shares with the namespace that was typed. */
function namesOf(plan: FolderPlan, secrets: readonly string[], shares: FolderPlan["shares"] = []) {
  return { secrets: secrets.map((name) => plan.below + name), shares: shares.map((each) => describedIn(plan, each)) };
}

function planText(plan: FolderPlan): string {
  const { secrets, shares } = namesOf(plan, plan.secrets, plan.shares);
  const seconds = plan.retentionSeconds;
  const steps = [...secrets.map((name) => `Delete ${name}`), ...shares.map((each) => `Remove ${each}`)];
  if (seconds === undefined)
    return linesOf([...steps, "This token cannot tell whether the trash will keep the secrets."]);
  if (seconds === 0) return linesOf([...steps, "This server keeps no deletions, so the secrets are erased for good."]);
  const span = seconds % DAY_SECONDS === 0 ? counted(seconds / DAY_SECONDS, "day") : formatDuration(seconds);
  return linesOf([...steps, `The trash keeps the secrets for ${span}.`]);
}

/** The time in the line leaves out what was deleted in the folder before. */
function undoLines(plan: FolderPlan, deletion: FolderDeletion, namespace: string): readonly string[] {
  const { folder, retentionSeconds } = plan;
  const { entries, deleted, ended } = deletion;
  const [first] = entries.toSorted((a, b) => Date.parse(a.deleted_time) - Date.parse(b.deleted_time));
  const hidden = deleted.length - entries.length;
  const restore = (since: string) => commandLine({ namespace }, ["trash", "restore", folder.path, `-since=${since}`]);
  return [
    ...(first
      ? [`The trash keeps it until ${minuteOf(first.purge_time)}.`, `To undo it: ${restore(first.deleted_time)}`]
      : []),
    ...(retentionSeconds && hidden > 0
      ? [`This token may not restore ${counted(hidden, "secret")}. The trash shows them to one that may create them.`]
      : []),
    ...ended.map((each) => {
      const end = each.expiration === "" ? [] : [`expiration=${each.expiration}`];
      return `A restore does not bring back ${describedIn(plan, each)}. This does: ${commandLine({ namespace }, ["write", "-f", sharePath(each), ...end])}`;
    }),
  ];
}
