/** The command `trash restore` for a KV folder. */
import { EXIT } from "../../errors.ts";
import type { Context } from "../../input/context.ts";
import { print } from "../../output/output.ts";
import { linesOf } from "../common/shared-folder.ts";
import { RestoreRun, type RunOptions } from "./restore-run.ts";
import type { PlacedEntry, Trash } from "./trash-access.ts";

export async function restoreFolder(
  context: Context,
  trash: Trash,
  entries: readonly PlacedEntry[],
  options: RunOptions,
): Promise<number> {
  const run = new RestoreRun(context, trash, options);
  const planned = run.newest(entries);
  const isPossible = await run.showPlan(planned);
  run.say(run.supersededLines());
  if (await run.mayRun()) await run.restore(planned);
  const { restored, failed, superseded } = run;
  context.terminal.error(linesOf(run.failureLines()));
  await print(context, options.format, { body: { data: { planned, restored, failed, superseded } }, table: () => "" });
  return (options.plan ? isPossible : failed.length === 0) ? EXIT.ok : EXIT.remote;
}
