import { type Command, defineCommand } from "../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG, formatFrom } from "../output/format.ts";
import { printSecret } from "../output/secret-output.ts";
import { CUSTOM_METADATA_FLAG, customMetadata } from "./custom-metadata.ts";
import { namespaceEndpoint } from "./namespace-endpoints.ts";

export const namespaceCreate: Command = defineCommand({
  usage: "[options] PATH",
  description: `Creates a namespace: a tenant with its own mounts, policies, identities and tokens. Its parent must exist.

  strongroom namespace create team
  strongroom namespace create -custom-metadata=owner=payments team/app`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, ...FIELD_FLAG, ...CUSTOM_METADATA_FLAG },
  positional: { min: 1, max: 1 },
  async run(context, { flags, positional }) {
    const format = formatFrom(context, flags.format);
    const path = namespaceEndpoint(positional[0] ?? "");
    const api = new ServerApi(connectionFrom(context, flags));
    const response = await api.call({ method: "PUT", path, body: JSON.stringify(customMetadata(flags) ?? {}) });
    return printSecret(context, format, response.json ?? {}, flags.field);
  },
});
