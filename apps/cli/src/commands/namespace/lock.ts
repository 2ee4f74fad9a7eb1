import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { printSecret } from "../../output/secret-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { lockEndpoint } from "./endpoints.ts";

export const namespaceLock: Command = defineApiCommand({
  usage: "[options] [PATH]",
  description: `Refuses all requests to a namespace and its descendants, and prints the key that unlocks it. Without PATH it locks the namespace of -namespace.

  strongroom namespace lock team`,
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG },
  printsOnce: true,
  async run(context, { connect, flags, format, positional }) {
    const response = await connect().call({ method: "PUT", path: lockEndpoint("lock", positional[0]) });
    return printSecret(context, format, response.json ?? {}, flags.field);
  },
});
