import { inventoryOf, Selection } from "@strongroom/transfer";
import { EXIT, LocalError } from "../../errors.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { EXIT_INCOMPLETE } from "../../output/verdict.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { transferApi } from "../common/transfer-api.ts";
import { currentReport, problemLines, reportText } from "./report.ts";

export const bridgeStatus: Command = defineApiCommand({
  usage: "[options] [PATH…]",
  description: `Shows the gaps of imports: the keys, credentials and objects that only the old server has, each with the way to mend it. Among them are passwords and secret IDs that were not learned, transit keys whose old versions decrypt there, and people who have not enrolled in TOTP here. It first compares each bridged mount with the old server.

Each PATH is a mount or a namespace. The token needs sudo on sys/bridge and sys/bridge/sync.

Exit codes: 0 if nothing is left, 3 if something is left or could not be seen, 1 and 2 for errors.

  strongroom bridge status
  strongroom bridge status auth/approle/`,
  flags: FORMAT_FLAG,
  positional: { min: 0, max: Number.POSITIVE_INFINITY },
  async run(context, { readConnection, format, positional }) {
    const api = transferApi({ retries: 0, ...readConnection() }, 0);
    const report = await currentReport(api, positional);
    const { gaps, mounts, totp_missing: totp, sealed } = report;
    const left = [gaps, problemLines(mounts), totp, sealed].flat();
    if (positional.length > 0 && mounts.length + left.length === 0) {
      // A mistyped path must not look like one without gaps.
      const selection = new Selection(positional);
      await inventoryOf(api, selection, () => false);
      const unknown = selection.unmatched;
      if (unknown.length > 0) throw new LocalError(`There is no mount and no namespace at ${unknown.join(", ")}.`);
    }
    await print(context, format, { body: { data: report }, table: () => reportText(report) });
    return left.length === 0 ? EXIT.ok : EXIT_INCOMPLETE;
  },
});
