/** The commands `kv protect` and `kv unprotect`. */
import { accessTo, approvalLines, endApproval, requireApproval } from "@strongroom/workflows/shares";
import { EXIT } from "../../errors.ts";
import { MOUNT_FLAG } from "../../http/kv-path.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import {
  exitCodeOfCheck,
  explained,
  linesOf,
  openFolder,
  outcomeText,
  PLAN_FLAG,
  warn,
} from "../common/shared-folder.ts";

export const kvProtect: Command = switchCommand(true);
export const kvUnprotect: Command = switchCommand(false);

function switchCommand(isOn: boolean): Command {
  return defineApiCommand({
    usage: isOn ? "[options] FOLDER [APPROVER…]" : "[options] FOLDER",
    description: isOn
      ? `Requires approval for changes in a folder and its subfolders. That holds each change that only a share allows, also a later share. The command names those who can still write without approval.

One APPROVER must approve each change. Each is a person or a group, and together they replace the present approvers. The first approver is by default the caller. An approver who cannot read the folder sees which keys change, but no values.

  strongroom kv protect secret/shop/prod
  strongroom kv protect secret/shop/prod ann security`
      : `Lets the editors of a folder change it without approval again. The approvals that other folders require stay.

  strongroom kv unprotect secret/shop/prod`,
    flags: { ...FORMAT_FLAG, ...MOUNT_FLAG, ...PLAN_FLAG },
    positional: { min: 1, max: isOn ? 64 : 1 },
    async run(context, { flags, format, positional: [path = "", ...approvers], readConnection }) {
      const { api, folder } = await openFolder(readConnection(), path, flags.mount);
      const wish = { folder, approvers, plans: flags.plan };
      const outcome = await explained(isOn ? requireApproval(api, wish) : endApproval(api, wish));
      const access = flags.plan ? undefined : await explained(accessTo(api, folder, "checked"));
      const { verdict } = access ?? {};
      const doubts = verdict === undefined || verdict.answer === "yes" ? [] : verdict.reasons;
      warn(context, [...new Set([...outcome.notes, ...(access?.notes ?? []), ...doubts])]);
      const success = `Success! ${folder.path} ${isOn ? "requires" : "itself does not require"} approval for changes.`;
      const text = (): string =>
        outcomeText(outcome, flags.plan, success) + linesOf(access ? approvalLines(access) : []);
      const data = { ...outcome, approvers: access?.approvers, ungated: access?.ungated, verdict };
      await print(context, format, { body: { data }, table: text });
      return access === undefined ? EXIT.ok : exitCodeOfCheck(access);
    },
  });
}
