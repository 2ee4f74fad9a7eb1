/** The command `kv unshare`. */
import { named, type Unshared, unshare } from "@strongroom/workflows/shares";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { MOUNT_FLAG } from "../../http/kv-path.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { MARK_DUE_FLAG, markingOf, reportKnown, waysText } from "../common/ended-access.ts";
import { exitCodeOfCheck, explained, openFolder, outcomeText, PLAN_FLAG, warn } from "../common/shared-folder.ts";

export const kvUnshare: Command = defineCommand({
  usage: "[options] FOLDER NAME",
  description: `Takes back the share of a folder with a person, a group or an application, whose credentials end. The command names the shares, policies and credentials by which NAME still reaches the folder, and lists the roles and external groups by which a next login could. It names the secrets that still have a value which NAME has read or written there, and offers to mark them as due in \`strongroom expiring\`. It can be repeated.

Exit codes: 0 for "Ended", 3 for "Not ended", also in a plan, and 1 and 2 for errors. The lists do not change the code.

  strongroom kv unshare secret/shop ann
  strongroom kv unshare -mark-due secret/shop application:web`,
  flags: {
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
    ...MOUNT_FLAG,
    ...PLAN_FLAG,
    ...MARK_DUE_FLAG,
  },
  async run(context, { flags, format, positional: [path = "", name = ""] }) {
    const { terminal } = context;
    const { api, folder } = await openFolder(connectionFrom(context, flags), path, flags.mount);
    const ended = await explained(unshare(api, { folder, name, plans: flags.plan }));
    const { from, verdict } = ended;
    const prints = format === "table";
    warn(context, ended.notes);
    // The result is printed before the search, which may be slow or fail.
    if (prints) terminal.out(outcomeText(ended, flags.plan, resultOf(ended, folder.path)));
    if (prints && verdict && flags.plan) terminal.out("Its result would be:\n");
    if (prints && verdict) terminal.out(waysText({ ...ended, verdict }, from, folder));
    const marks = flags.plan ? "never" : markingOf(flags);
    const known = await reportKnown(context, { api, folder, from, prints, marks });
    await print(context, format, { body: { data: { ...ended, ...known } }, table: () => "" });
    return verdict === undefined ? EXIT.ok : exitCodeOfCheck({ ...ended, verdict });
  },
});

function resultOf({ from, steps }: Unshared, folder: string): string {
  return steps.length === 0
    ? "No share was changed."
    : `Success! Took back the share of ${folder} with ${named(from)}.`;
}
