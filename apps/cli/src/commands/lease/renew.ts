import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { printSecret } from "../../output/secret-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { INCREMENT_FLAG } from "../common/increment-flag.ts";

export const leaseRenew: Command = defineApiCommand({
  usage: "[options] LEASE-ID",
  description:
    "Renews a lease, up to the maximum that its engine allows.\n\n  strongroom lease renew -increment=1h database/creds/app/2f6a…",
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG, ...INCREMENT_FLAG },
  async run(context, { connect, flags, format, positional }) {
    const answer = await connect().put("sys/leases/renew", { lease_id: positional[0], increment: flags.increment });
    return printSecret(context, format, answer, flags.field);
  },
});
