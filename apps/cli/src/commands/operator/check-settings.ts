import { LocalError } from "../../errors.ts";
import { CONNECTION_FLAGS } from "../../http/connection.ts";
import { otherRelease } from "../../http/other-release.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { exitCodeOf } from "../../output/verdict.ts";
import { whileWaiting } from "../../output/waiting-line.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { openSettingsAt, openSettingsText, placeFlags } from "../common/open-settings.ts";
import { transferApi } from "../common/transfer-api.ts";

const DEFAULT_RATE = 200;
const RETRIES = 2;

export const operatorCheckSettings: Command = defineApiCommand({
  description: `Lists the roles, keys and connections whose settings grant or expose more than the defaults do, in this namespace and below, each with the command that narrows it. It only reads, and also works against Vault and OpenBao.

  strongroom operator check-settings
  strongroom operator check-settings -address=https://old-vault:8200

A command may stop clients that rely on the setting, so read the advice above it. It prompts for a secret that a write needs again, and takes a value that only you know from a variable of the shell.

The exit code is 0 if no setting is open, and 3 if one is, or if something could not be read.`,
  flags: {
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
    rate: { kind: "integer", help: "Requests a second; 0 for no limit.", default: DEFAULT_RATE },
  },
  async run(context, { flags, format, readConnection }) {
    const { rate = DEFAULT_RATE } = flags;
    if (rate < 0) throw new LocalError("Invalid -rate: give a number of requests a second, or 0 for no limit.");
    const connection = readConnection();
    const api = transferApi({ retries: RETRIES, ...connection, endsWithToken: true }, rate);
    const release = await otherRelease(connection);
    const unseen = release === undefined ? [] : [`${release}, and knows only the settings of its own release.`];
    const checked = openSettingsAt(api, { flags: placeFlags(flags), unseen });
    const report = await whileWaiting(context.terminal, "Checking", checked);
    await print(context, format, { body: { ...report }, table: () => openSettingsText(report) });
    return exitCodeOf(report.verdict);
  },
});
