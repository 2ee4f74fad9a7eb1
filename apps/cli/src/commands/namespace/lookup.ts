import { type Command, defineCommand } from "../../command.ts";
import { RemoteError } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { printSecret } from "../../output/secret-output.ts";
import { namespaceEndpoint } from "./endpoints.ts";

export const namespaceLookup: Command = defineCommand({
  usage: "[options] PATH",
  description: `Shows a namespace. A tainted one is being deleted.

  strongroom namespace lookup team`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, ...FIELD_FLAG },
  async run(context, { flags, format, positional }) {
    const path = namespaceEndpoint(positional[0] ?? "");
    const api = new ServerApi(connectionFrom(context, flags));
    const response = await api.call({ method: "GET", path }, [404]);
    if (response.status === 404) throw new RemoteError("Namespace not found", 404);
    return printSecret(context, format, response.json ?? {}, flags.field);
  },
});
