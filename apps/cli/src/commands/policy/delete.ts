import { type Command, defineApiCommand } from "../common/api-command.ts";
import { deleteWithUndo, UNDO_HELP } from "../common/undo-line.ts";

export const policyDelete: Command = defineApiCommand({
  usage: "[options] NAME",
  description: `Deletes a policy. Tokens with this policy lose the access that it granted. ${UNDO_HELP} For 30 days, policy rollback can restore it too.

  strongroom policy delete shop`,
  run(context, { readConnection, format, positional: [name = ""] }) {
    const deletion = { path: `sys/policies/acl/${name}`, format, done: `Success! Deleted policy: ${name}` };
    return deleteWithUndo(context, readConnection(), deletion);
  },
});
