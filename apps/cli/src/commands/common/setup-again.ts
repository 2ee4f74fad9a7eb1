/** What becomes of the options of `setup` and `kubernetes init` when the cluster is set up already. */
import type { Connection } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import { awaitsFirstBackup, SCHEDULE, scheduleBackups } from "../../setup/safeguards.ts";
import { askBackups, BUCKET, givenFlags, isOfBackups, type SetupFlags } from "./setup-flags.ts";

/**
 * Gives the options of a bucket to a cluster that has no backup yet, and names the options that have no effect. The same
 * command starts a node after a reboot, so it changes nothing that works. Returns false if the first backup has failed again.
 */
export async function amendSetup(context: Context, flags: SetupFlags, connection: Connection): Promise<boolean> {
  const { terminal } = context;
  const given = givenFlags(flags);
  const api = new ServerApi(connection);
  const isAwaited = flags.backups?.startsWith(BUCKET) ? await awaitsFirstBackup(api) : false;
  const ignored = given.filter((name) => !(isAwaited && isOfBackups(name)));
  if (ignored.length > 0)
    terminal.out(`\nThese options are for a new cluster, and were not applied: -${ignored.join(", -")}.\n`);
  if (isAwaited === undefined)
    terminal.out(
      "To correct a bucket that has no backup yet, log in as an administrator and run this command again.\n",
    );
  else if (ignored.some(isOfBackups)) terminal.out(`To change the backups: strongroom write ${SCHEDULE} KEY=VALUE\n`);
  if (!isAwaited) return true;
  const { failure } = await scheduleBackups(api, await askBackups(context, flags, undefined));
  if (failure === undefined) terminal.out("\nThe first backup is saved and verified.\n");
  else terminal.error(`The first backup has failed: ${failure}\n`);
  return failure === undefined;
}
