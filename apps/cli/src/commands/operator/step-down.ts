import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { printDone } from "../../output/output.ts";

export const operatorStepDown: Command = defineCommand({
  description: `Makes the node at -address transfer leadership to another voter. Has no effect if it is not the leader.

  strongroom operator step-down`,
  flags: CONNECTION_FLAGS,
  async run(context, { flags, format }) {
    const connection = connectionFrom(context, flags);
    const { address = connection.address } = await new ServerApi(connection).call({
      method: "PUT",
      path: "sys/step-down",
    });
    return printDone(context, format, `Success! Stepped down: ${address.origin}`);
  },
});
