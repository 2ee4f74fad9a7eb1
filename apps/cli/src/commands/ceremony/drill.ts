import { nodeClock } from "@strongroom/runtime/node";
import { LocalError } from "../../errors.ts";
import { proveShareAt } from "../../http/ceremony.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { readShare } from "../common/read-share.ts";

interface Custodian {
  readonly share: number;
  readonly label: string;
  readonly proven_at: string;
}

const RECENT_DAYS = 90;
const DAY_MS = 86_400_000;

export const ceremonyDrill: Command = defineApiCommand({
  usage: "[options] [-]",
  description: `Proves that your key share still exists, without opening anything. The share stays on this machine: the command signs a challenge with a key that it derives from the share. Then it shows which custodians have done so in the last ${RECENT_DAYS} days. No token is needed.

  strongroom ceremony drill
  strongroom ceremony drill -status

\`-\` as the last argument reads the share from standard input.`,
  flags: {
    ...FORMAT_FLAG,
    status: { kind: "switch", help: "Only show which shares were proven. Requires a token." },
  },
  positional: { min: 0, max: 1 },
  async run(context, { connect, flags, format, positional }) {
    const [given] = positional;
    if (given !== undefined && given !== "-") {
      throw new LocalError("Leave the share out to be prompted for it, or give - to read it from standard input.");
    }
    const api = connect();
    const data = flags.status
      ? (await api.get("sys/custodians")).data
      : await proveShareAt(api, await readShare(context, given, "Your key share"));
    const body = data ?? {};
    return print(context, format, { body, table: () => text(body) });
  },
});

function text(data: Readonly<Record<string, unknown>>): string {
  const custodians = (data["custodians"] ?? []) as readonly Custodian[];
  const threshold = Number(data["secret_threshold"]);
  const recent = custodians.filter(
    ({ proven_at: at }) => at !== "" && nodeClock.wallMs() - Date.parse(at) < RECENT_DAYS * DAY_MS,
  );
  const rows = custodians.map(({ share, label, proven_at: at }): [string, string, string] => [
    String(share),
    label === "" ? "-" : label,
    at === "" ? "never" : at.slice(0, 10),
  ]);
  const own = data["share"] === undefined ? "" : `Success! Share ${display(data["share"])} exists.\n\n`;
  const spare = recent.length - threshold;
  const margin =
    spare > 0
      ? `The cluster can still be opened if ${spare} of them ${spare === 1 ? "is" : "are"} lost.`
      : spare === 0
        ? "WARNING! None of them may be lost: have the other custodians prove their shares, or replace the shares."
        : `${-spare} more must be proven to know that the cluster can be opened.`;
  return `${own}${table(["Share", "Custodian", "Last Proven"], rows)}
${recent.length} of ${custodians.length} shares were proven in the last ${RECENT_DAYS} days; ${threshold} are needed. ${margin}\n`;
}
