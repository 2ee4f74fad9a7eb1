import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { namespaceEndpoint } from "./endpoints.ts";
import { sealStatusOutput } from "./output.ts";

export const namespaceSealStatus: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Shows whether a namespace with a seal of its own is sealed, and how many key shares were submitted.

  strongroom namespace seal-status team`,
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG },
  async run(context, { connect, flags, format, positional }) {
    const path = `${namespaceEndpoint(positional[0] ?? "")}/seal-status`;
    const { data } = await connect({ wrapTtl: undefined }).get(path);
    return print(context, format, sealStatusOutput(data ?? {}), flags.field);
  },
});
