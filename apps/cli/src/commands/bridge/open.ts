import { oldServerAddress } from "@strongroom/logical/bridge";
import { asError } from "@strongroom/runtime";
import { EXIT, LocalError } from "../../errors.ts";
import { ServerApi } from "../../http/server-api.ts";
import { fromEnvironment } from "../../input/environment.ts";
import { readPem } from "../../input/text-input.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { EXIT_INCOMPLETE } from "../../output/verdict.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { reportText, storedReport } from "./report.ts";
import { callInRoot } from "./root-api.ts";

const TOKEN_STEPS = `# The policy of the bridge's token. At the old server, run:
#   vault policy write strongroom-bridge FILE
#   vault token create -orphan -period=72h -no-default-policy -policy=strongroom-bridge
`;

export const bridgeOpen: Command = defineApiCommand({
  usage: "[options] -until=TIME URL PATH…",
  description: `Lets imported mounts accept what the import could not copy. A password or secret ID that is unknown here is checked at the old server, and learned if it is right. A ciphertext of a transit key that stayed there is decrypted there, and the key gets its next version here.

URL is the https address of the old server, which every node must reach. Each PATH is a mount of userpass, AppRole or transit, or a namespace. Run the command again to add mounts, or to change the date or the token.

The bridge keeps a token of the old server. -plan prints its policy. The token is read from VAULT_BRIDGE_TOKEN or prompted for. Your own token needs sudo on sys/bridge/* in the root namespace.

Exit codes: 0 if the bridge works, 3 if it is open and has problems, 1 and 2 for errors.

  strongroom bridge open -plan https://old-vault:8200 auth/approle/ transit/
  strongroom bridge open -until=30d https://old-vault:8200 auth/approle/`,
  flags: {
    ...FORMAT_FLAG,
    plan: { kind: "switch", help: "Print the policy that the token needs, and change nothing." },
    until: { kind: "string", value: "TIME", help: "When the bridge closes, such as 30d or 2027-03-01. Required." },
    "remote-ca-cert": { kind: "string", value: "FILE", help: "PEM file with the CA of the old server." },
    "remote-namespace": { kind: "string", value: "PATH", help: "Namespace at the old server, as in the import." },
  },
  positional: { min: 2, max: Number.POSITIVE_INFINITY },
  async run(context, { readConnection, flags, format, positional: [address = "", ...mounts] }) {
    const connection = readConnection();
    const places = { mounts, remote_namespace: flags["remote-namespace"] ?? "" };
    if (flags.plan) {
      try {
        oldServerAddress(address);
      } catch (error) {
        throw new LocalError(`The ${asError(error).message}.`);
      }
      const body = (await callInRoot(connection, "sys/bridge/policy", places)).json ?? {};
      return print(context, format, { body, table: () => TOKEN_STEPS + String(body.data?.["policy"]) });
    }
    const { until, "remote-ca-cert": ca } = flags;
    if (!until) throw new LocalError("Say when the bridge closes, such as -until=30d.");
    const caCertificate = ca === undefined ? "" : readPem(ca, "the CA certificate");
    const token =
      fromEnvironment(context.environment, "BRIDGE_TOKEN") ??
      (await context.terminal.promptHidden("The bridge's token at the old server (will be hidden): "));
    const { json } = await callInRoot(connection, "sys/bridge/open", {
      ...places,
      address,
      until,
      token,
      ca_cert: caCertificate,
    });
    const report = await storedReport(new ServerApi(connection), mounts);
    await print(context, format, { body: { ...json, data: report }, table: () => reportText(report) });
    return Object.values(json?.data?.["problems"] ?? {}).flat().length === 0 ? EXIT.ok : EXIT_INCOMPLETE;
  },
});
