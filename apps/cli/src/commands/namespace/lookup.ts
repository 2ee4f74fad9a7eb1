import { RemoteError } from "../../errors.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { printSecret } from "../../output/secret-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { namespaceEndpoint } from "./endpoints.ts";

export const namespaceLookup: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Shows a namespace. A tainted one is being deleted.

  strongroom namespace lookup team`,
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG },
  async run(context, { connect, flags, format, positional }) {
    const path = namespaceEndpoint(positional[0] ?? "");
    const response = await connect().call({ method: "GET", path }, [404]);
    if (response.status === 404) throw new RemoteError("Namespace not found", 404);
    return printSecret(context, format, response.json ?? {}, flags.field);
  },
});
