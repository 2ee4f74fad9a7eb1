import { printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const policyDelete: Command = defineApiCommand({
  usage: "[options] NAME",
  description:
    "Deletes a policy. Tokens with this policy lose the access that it granted. For 30 days, policy rollback can restore it.\n\n  strongroom policy delete shop",
  async run(context, { connect, format, positional }) {
    const [name = ""] = positional;
    await connect().call({ method: "DELETE", path: `sys/policies/acl/${name}` });
    return printDone(context, format, `Success! Deleted policy: ${name}`);
  },
});
