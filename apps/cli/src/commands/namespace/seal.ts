import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { printDone } from "../../output/output.ts";
import { namespaceEndpoint } from "./endpoints.ts";

export const namespaceSeal: Command = defineCommand({
  usage: "[options] PATH",
  description: `Seals a namespace that has a seal of its own, and its descendants. All nodes wipe its key and refuse its requests until its custodians unseal it.

  strongroom namespace seal team`,
  flags: CONNECTION_FLAGS,
  async run(context, { flags, format, positional }) {
    const [name = ""] = positional;
    await new ServerApi(connectionFrom(context, flags)).call({
      method: "PUT",
      path: `${namespaceEndpoint(name)}/seal`,
    });
    return printDone(context, format, `Success! Namespace "${name}" is sealed.`);
  },
});
