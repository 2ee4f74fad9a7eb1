import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { namespaceEndpoint } from "./endpoints.ts";
import { sealStatusOutput } from "./output.ts";

export const namespaceSealStatus: Command = defineCommand({
  usage: "[options] PATH",
  description: `Shows whether a namespace with a seal of its own is sealed, and how many key shares were submitted.

  strongroom namespace seal-status team`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, ...FIELD_FLAG },
  async run(context, { flags, format, positional }) {
    const path = `${namespaceEndpoint(positional[0] ?? "")}/seal-status`;
    const { data } = await new ServerApi({ ...connectionFrom(context, flags), wrapTtl: undefined }).get(path);
    return print(context, format, sealStatusOutput(data ?? {}), flags.field);
  },
});
