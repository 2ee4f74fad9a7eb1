import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { printDone } from "../../output/output.ts";

export const policyDelete: Command = defineCommand({
  usage: "[options] NAME",
  description:
    "Deletes a policy. Tokens with this policy lose the access that it granted. For 30 days, policy rollback can restore it.\n\n  strongroom policy delete shop",
  flags: CONNECTION_FLAGS,
  async run(context, { flags, format, positional }) {
    const [name = ""] = positional;
    await new ServerApi(connectionFrom(context, flags)).call({ method: "DELETE", path: `sys/policies/acl/${name}` });
    return printDone(context, format, `Success! Deleted policy: ${name}`);
  },
});
