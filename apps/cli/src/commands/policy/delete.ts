import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";

export const policyDelete: Command = defineCommand({
  usage: "[options] NAME",
  description:
    "Deletes a policy. Tokens with this policy lose the access that it granted. For 30 days, policy rollback can restore it.\n\n  strongroom policy delete shop",
  flags: CONNECTION_FLAGS,
  positional: { min: 1, max: 1 },
  async run(context, { flags, positional }) {
    const [name = ""] = positional;
    await new ServerApi(connectionFrom(context, flags)).call({ method: "DELETE", path: `sys/policies/acl/${name}` });
    context.terminal.out(`Success! Deleted policy: ${name}\n`);
    return EXIT.ok;
  },
});
