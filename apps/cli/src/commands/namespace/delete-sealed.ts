import { EXIT } from "../../errors.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { namespaceEndpoint } from "./endpoints.ts";
import { deletionText } from "./output.ts";

export const namespaceDeleteSealed: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Deletes a sealed namespace whose key shares are lost. That is final: the trash does not keep it. Its leases cannot be revoked, so the credentials that it created in other systems stay valid. Needs the sudo capability.

  strongroom namespace delete-sealed team`,
  flags: { force: { kind: "switch", help: "Also delete its descendants." } },
  async run(context, { connect, flags, positional }) {
    const [name = ""] = positional;
    const path = `${namespaceEndpoint(name)}/delete-sealed`;
    const { json } = await connect().call({ method: "DELETE", path, query: flags.force ? { force: "true" } : {} });
    context.terminal.out(deletionText(name, json?.data));
    return EXIT.ok;
  },
});
