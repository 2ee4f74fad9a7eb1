import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";

export const leaseLookup: Command = defineCommand({
  usage: "[options] LEASE-ID",
  description:
    "Shows when a lease was issued and when it expires.\n\n  strongroom lease lookup database/creds/app/2f6a…",
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, ...FIELD_FLAG },
  async run(context, { flags, format, positional }) {
    const api = new ServerApi(connectionFrom(context, flags));
    const body = await api.put("sys/leases/lookup", { lease_id: positional[0] });
    return print(context, format, { body }, flags.field);
  },
});
