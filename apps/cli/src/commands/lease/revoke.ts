import { trimEnd } from "@strongroom/runtime";
import { EXIT, LocalError } from "../../errors.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const leaseRevoke: Command = defineApiCommand({
  usage: "[options] LEASE-ID | PREFIX",
  description: `Revokes a lease and its credentials.

  strongroom lease revoke database/creds/app/2f6a…
  strongroom lease revoke -prefix database/creds/

Remove leases even though their engine cannot revoke the credentials:

  strongroom lease revoke -force -prefix database/`,
  flags: {
    prefix: { kind: "switch", help: "Revoke all leases whose IDs begin with PREFIX." },
    force: { kind: "switch", help: "With -prefix: remove the leases even if their credentials cannot be revoked." },
    sync: { kind: "switch", help: "Wait until the leases are revoked. This is the default." },
  },
  async run(context, { connect, flags, positional }) {
    const [given = ""] = positional;
    if (flags.force && !flags.prefix) throw new LocalError("-force requires -prefix.");
    const path = flags.prefix
      ? `sys/leases/${flags.force ? "revoke-force" : "revoke-prefix"}/${trimEnd(given, "/")}`
      : "sys/leases/revoke";
    const body = JSON.stringify({ lease_id: flags.prefix ? undefined : given, sync: flags.sync || undefined });
    const { status, json } = await connect().call({ method: "PUT", path, body });
    // The first warning of a queued revocation only says that it is queued.
    for (const warning of json?.warnings?.slice(status === 202 ? 1 : 0) ?? []) {
      context.terminal.error(`WARNING! ${withoutControls(warning)}\n`);
    }
    context.terminal.out(
      status === 202
        ? "All revocation operations queued successfully!\n"
        : `Success! Revoked ${flags.prefix ? "leases under" : "lease:"} ${given}\n`,
    );
    return EXIT.ok;
  },
});
