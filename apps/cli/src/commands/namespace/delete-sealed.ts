import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { namespaceEndpoint } from "./endpoints.ts";
import { deletionText } from "./output.ts";

export const namespaceDeleteSealed: Command = defineCommand({
  usage: "[options] PATH",
  description: `Deletes a sealed namespace whose key shares are lost. Its leases cannot be revoked, so the credentials that it created in other systems stay valid. Needs the sudo capability.

  strongroom namespace delete-sealed team`,
  flags: { ...CONNECTION_FLAGS, force: { kind: "switch", help: "Also delete its descendants." } },
  async run(context, { flags, positional }) {
    const [name = ""] = positional;
    const path = `${namespaceEndpoint(name)}/delete-sealed`;
    const api = new ServerApi(connectionFrom(context, flags));
    const { json } = await api.call({ method: "DELETE", path, query: flags.force ? { force: "true" } : {} });
    context.terminal.out(deletionText(name, json?.data));
    return EXIT.ok;
  },
});
