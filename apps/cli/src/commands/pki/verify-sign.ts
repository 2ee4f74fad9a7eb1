import { nodeClock } from "@strongroom/runtime/node";
import { type Command, defineCommand } from "../../command.ts";
import { apiPath } from "../../http/api-path.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { readIssuer, relationOf } from "../../pki/issuers.ts";

export const pkiVerifySign: Command = defineCommand({
  usage: "[options] PARENT CHILD",
  description: `Shows whether one issuer signed another: by subject, by key id and by signature. path_match says that the
child's ca_chain contains the parent, and trust_match that signatures of unexpired CAs lead from one to the other.

  strongroom pki verify-sign root/issuer/default pki/issuer/default`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, ...FIELD_FLAG },
  async run(context, { flags, format, positional: [parent = "", child = ""] }) {
    const api = new ServerApi(connectionFrom(context, flags));
    const body = await relationOf(
      await readIssuer(api, apiPath(parent)),
      await readIssuer(api, apiPath(child)),
      nodeClock.wallMs(),
    );
    return print(context, format, { body, fields: body }, flags.field);
  },
});
