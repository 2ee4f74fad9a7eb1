import { LocalError } from "../../errors.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { printSecret } from "../../output/secret-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { CUSTOM_METADATA_FLAG, customMetadata, REMOVE_METADATA_FLAG } from "../common/custom-metadata.ts";
import { namespaceEndpoint } from "./endpoints.ts";

export const namespacePatch: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Changes the given custom metadata of a namespace and keeps the rest.

  strongroom namespace patch -custom-metadata=owner=payments team
  strongroom namespace patch -remove-custom-metadata=ticket team`,
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG, ...CUSTOM_METADATA_FLAG, ...REMOVE_METADATA_FLAG },
  async run(context, { connect, flags, format, positional }) {
    const path = namespaceEndpoint(positional[0] ?? "");
    const body = customMetadata(flags);
    if (body === undefined) throw new LocalError("Give -custom-metadata or -remove-custom-metadata.");
    const response = await connect().call({ method: "PATCH", path, body: JSON.stringify(body) });
    return printSecret(context, format, response.json ?? {}, flags.field);
  },
});
