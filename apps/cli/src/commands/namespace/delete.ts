import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { printWarnings } from "../../output/output.ts";
import { namespaceEndpoint } from "./endpoints.ts";
import { deletionText } from "./output.ts";

export const namespaceDelete: Command = defineCommand({
  usage: "[options] PATH",
  description: `Deletes a namespace without children. Its tokens and leases are revoked and its secrets are deleted.

  strongroom namespace delete team/app`,
  flags: CONNECTION_FLAGS,
  async run(context, { flags, positional }) {
    const [name = ""] = positional;
    const api = new ServerApi(connectionFrom(context, flags));
    const { json } = await api.call({ method: "DELETE", path: namespaceEndpoint(name) });
    printWarnings(context, json);
    context.terminal.out(deletionText(name, json?.data));
    return EXIT.ok;
  },
});
