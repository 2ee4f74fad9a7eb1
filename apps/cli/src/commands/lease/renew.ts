import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { printSecret } from "../../output/secret-output.ts";
import { INCREMENT_FLAG } from "../common/increment-flag.ts";

export const leaseRenew: Command = defineCommand({
  usage: "[options] LEASE-ID",
  description:
    "Renews a lease, up to the maximum that its engine allows.\n\n  strongroom lease renew -increment=1h database/creds/app/2f6a…",
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, ...FIELD_FLAG, ...INCREMENT_FLAG },
  async run(context, { flags, format, positional }) {
    const api = new ServerApi(connectionFrom(context, flags));
    const answer = await api.put("sys/leases/renew", { lease_id: positional[0], increment: flags.increment });
    return printSecret(context, format, answer, flags.field);
  },
});
