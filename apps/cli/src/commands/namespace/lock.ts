import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { printSecret } from "../../output/secret-output.ts";
import { lockEndpoint } from "./endpoints.ts";

export const namespaceLock: Command = defineCommand({
  usage: "[options] [PATH]",
  description: `Refuses all requests to a namespace and its descendants, and prints the key that unlocks it. Without PATH it locks the namespace of -namespace.

  strongroom namespace lock team`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, ...FIELD_FLAG },
  printsOnce: true,
  async run(context, { flags, format, positional }) {
    const api = new ServerApi(connectionFrom(context, flags));
    const response = await api.call({ method: "PUT", path: lockEndpoint("lock", positional[0]) });
    return printSecret(context, format, response.json ?? {}, flags.field);
  },
});
