import { refuseUnverified } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { readShare } from "../common/read-share.ts";
import { namespaceEndpoint } from "./endpoints.ts";
import { sealStatusOutput } from "./output.ts";

export const namespaceUnseal: Command = defineApiCommand({
  usage: "[options] PATH [KEY | -]",
  description: `Submits one key share of a namespace, through any node. The last required share unseals the namespace on all nodes. Without KEY this command prompts for the share and does not show it; \`-\` reads it from standard input.

  strongroom namespace unseal team
  strongroom namespace unseal -reset team`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    reset: { kind: "switch", help: "Discard the shares that were submitted so far." },
  },
  async run(context, { flags, format, positional, readConnection }) {
    const path = `${namespaceEndpoint(positional[0] ?? "")}/unseal`;
    const connection = { ...readConnection(), wrapTtl: undefined };
    refuseUnverified(connection);
    const body = flags.reset ? { reset: true } : { key: await readShare(context, positional[1], "Unseal Key") };
    const { json } = await new ServerApi(connection).call({ method: "PUT", path, body: JSON.stringify(body) });
    return print(context, format, sealStatusOutput(json?.data ?? {}), flags.field);
  },
});
