import { EXIT } from "../../errors.ts";
import { printWarnings } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { printUndo, UNDO_HELP } from "../common/undo-line.ts";
import { namespaceEndpoint } from "./endpoints.ts";
import { deletionText } from "./output.ts";

export const namespaceDelete: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Deletes a namespace without children. Its tokens and leases are revoked. ${UNDO_HELP}

  strongroom namespace delete team/app`,
  async run(context, { connect, readConnection, positional }) {
    const [name = ""] = positional;
    const path = namespaceEndpoint(name);
    const response = await connect().call({ method: "DELETE", path });
    printWarnings(context, response.json);
    context.terminal.out(deletionText(name, response.json?.data));
    await printUndo(context, readConnection(), { path, response });
    return EXIT.ok;
  },
});
