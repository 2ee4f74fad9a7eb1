import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const leaseLookup: Command = defineApiCommand({
  usage: "[options] LEASE-ID",
  description:
    "Shows when a lease was issued and when it expires.\n\n  strongroom lease lookup database/creds/app/2f6a…",
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG },
  async run(context, { connect, flags, format, positional }) {
    const body = await connect().put("sys/leases/lookup", { lease_id: positional[0] });
    return print(context, format, { body }, flags.field);
  },
});
