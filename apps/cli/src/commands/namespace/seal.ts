import { printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { namespaceEndpoint } from "./endpoints.ts";

export const namespaceSeal: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Seals a namespace that has a seal of its own, and its descendants. All nodes wipe its key and refuse its requests until its custodians unseal it.

  strongroom namespace seal team`,
  async run(context, { connect, format, positional }) {
    const [name = ""] = positional;
    await connect().call({
      method: "PUT",
      path: `${namespaceEndpoint(name)}/seal`,
    });
    return printDone(context, format, `Success! Namespace "${name}" is sealed.`);
  },
});
