import { EXIT } from "../../errors.ts";
import { printWarnings } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { namespaceEndpoint } from "./endpoints.ts";
import { deletionText } from "./output.ts";

export const namespaceDelete: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Deletes a namespace without children. Its tokens and leases are revoked and its secrets are deleted.

  strongroom namespace delete team/app`,
  async run(context, { connect, positional }) {
    const [name = ""] = positional;
    const { json } = await connect().call({ method: "DELETE", path: namespaceEndpoint(name) });
    printWarnings(context, json);
    context.terminal.out(deletionText(name, json?.data));
    return EXIT.ok;
  },
});
