import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG, formatFrom } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { EXIT_INCOMPLETE } from "../audit/records.ts";
import { currentReport, reportText, waitingLines } from "./report.ts";

export const bridgeStatus: Command = defineCommand({
  usage: "[options] [PATH…]",
  description: `Shows what still depends on the old server: passwords and secret IDs that were not learned, and transit keys whose old versions decrypt there. It also lists the people who need a TOTP code to log in and have not enrolled here. It first compares each bridged mount with the old server.

Each PATH is a mount or a namespace. The token needs sudo on sys/bridge and sys/bridge/sync.

Exit codes: 0 if nothing is left, 3 if something is left or could not be seen, 1 and 2 for errors.

  strongroom bridge status
  strongroom bridge status auth/approle/`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG },
  positional: { min: 0, max: Number.POSITIVE_INFINITY },
  async run(context, { flags, positional }) {
    const format = formatFrom(context, flags.format);
    const report = await currentReport(new ServerApi(connectionFrom(context, flags)), positional);
    if (positional.length > 0 && report.mounts.length + report.totp_missing.length + report.sealed.length === 0) {
      throw new LocalError(`No mount at ${positional.join(", ")} has a bridge, or imported users, roles or keys.`);
    }
    await print(context, format, { body: { data: report }, table: () => reportText(report) });
    const { mounts, totp_missing: totp, sealed } = report;
    const left = [waitingLines(mounts), mounts.flatMap(({ problems }) => problems), totp, sealed].flat();
    return left.length === 0 ? EXIT.ok : EXIT_INCOMPLETE;
  },
});
