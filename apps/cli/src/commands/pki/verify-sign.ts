import { nodeClock } from "@strongroom/runtime/node";
import { apiPath } from "../../http/api-path.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { readIssuer, relationOf } from "../../pki/issuers.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const pkiVerifySign: Command = defineApiCommand({
  usage: "[options] PARENT CHILD",
  description: `Shows whether one issuer signed another: by subject, by key id and by signature. path_match says that the
child's ca_chain contains the parent, and trust_match that signatures of unexpired CAs lead from one to the other.

  strongroom pki verify-sign root/issuer/default pki/issuer/default`,
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG },
  async run(context, { connect, flags, format, positional: [parent = "", child = ""] }) {
    const api = connect();
    const body = await relationOf(
      await readIssuer(api, apiPath(parent)),
      await readIssuer(api, apiPath(child)),
      nodeClock.wallMs(),
    );
    return print(context, format, { body, fields: body }, flags.field);
  },
});
