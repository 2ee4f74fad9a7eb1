import { ServerApi } from "../../http/server-api.ts";
import { printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const operatorStepDown: Command = defineApiCommand({
  description: `Makes the node at -address transfer leadership to another voter. Has no effect if it is not the leader.

  strongroom operator step-down`,
  async run(context, { format, readConnection }) {
    const connection = readConnection();
    const { address = connection.address } = await new ServerApi(connection).call({
      method: "PUT",
      path: "sys/step-down",
    });
    return printDone(context, format, `Success! Stepped down: ${address.origin}`);
  },
});
