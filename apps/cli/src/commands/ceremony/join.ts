import type { Ceremony } from "@strongroom/workflows/responses";
import { EXIT, LocalError, RemoteError } from "../../errors.ts";
import { ceremonyMembers, readCeremony, rekeyPrefix } from "../../http/ceremony.ts";
import { refuseUnverified } from "../../http/connection.ts";
import { oneNode } from "../../http/one-node.ts";
import { ServerApi } from "../../http/server-api.ts";
import { askerText, ceremonyText, endText } from "../../output/ceremony-text.ts";
import { unsealSummary } from "../../output/member-state.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { newSharesText } from "../common/new-shares-text.ts";
import { giveShare } from "../common/read-share.ts";

const SETTLE_SECONDS = 20;

export const ceremonyJoin: Command = defineApiCommand({
  usage: "[options] ID [-]",
  description: `Gives your key share to a ceremony. The command first shows what you approve, then prompts for the share without showing it. No token is needed.

  strongroom ceremony join 5b0a3ea1-2c2f-43f1-a5a0-6a8f0c9e1d11

\`-\` as the last argument reads the share from standard input.`,
  positional: { min: 1, max: 2 },
  printsOnce: true,
  async run(context, { positional, readConnection }) {
    const [id = "", given] = positional;
    if (given !== undefined && given !== "-") {
      throw new LocalError("Leave the share out to be prompted for it, or give - to read it from standard input.");
    }
    const connection = await oneNode(readConnection(), context.terminal);
    refuseUnverified(connection);
    const api = new ServerApi(connection);
    const ceremony = await readCeremony(api, id);
    const { terminal } = context;
    terminal.out(`${askerText(ceremony.cluster_name, connection.address)}\n${ceremonyText(ceremony)}\n`);
    if (ceremony.ended_at !== "") return EXIT.remote;
    const members = ceremony.kind === "unseal" ? await ceremonyMembers(api, id) : [];
    if (members.length > 0) terminal.out(`Members ${unsealSummary(members)}\n\n`);
    const path = await pathOf(api, ceremony);
    const label = ceremony.state === "verifying" ? "Your new key share" : "Your key share";
    const answer = await giveShare(context, { given, label }, (key) =>
      api.put(path, { key, nonce: ceremony.nonce }).catch((error: unknown) => afterLostResponse(api, ceremony, error)),
    );
    terminal.out(`Success! Your share was accepted.\n${newSharesText(answer, () => `strongroom ceremony join ${id}`)}`);
    const now = await readCeremony(api, id).catch(() => undefined);
    if (now?.kind === "unseal" && now.state === "complete") terminal.out(`${endText(now)}\n`);
    return EXIT.ok;
  },
});

/**
 * A share may count although its request timed out. Returns an empty response if the ceremony has completed, and throws
 * what is known otherwise.
 */
async function afterLostResponse(api: ServerApi, before: Ceremony, error: unknown): Promise<Record<string, never>> {
  if (!(error instanceof RemoteError) || (error.status !== 0 && error.status < 500)) throw error;
  const now = await settled(api, before).catch(() => undefined);
  if (now === undefined) throw error;
  const hasNewShares = now.state === "verifying" || now.state === "complete";
  const fail = (advice: string) => new RemoteError(`${error.message}\n\n${advice}`, error.status, { cause: error });
  if (before.kind === "rekey" && before.state === "collecting" && hasNewShares) {
    throw fail(
      now.state === "verifying"
        ? "The new shares were created, and the lost response may have had them. If no other custodian received them, run `operator rekey -cancel` and start again: the current shares are still valid."
        : "The new shares are valid, and the lost response may have had their only copy. If no other custodian received them, keep the nodes running and copy the secrets to another cluster.",
    );
  }
  if (now.state === "complete") return {};
  throw fail(endText(now) ?? "Your share may have counted. Run this command again: a share counts only once.");
}

/** The ceremony, after it had time to act on its last share. */
async function settled(api: ServerApi, { id, nonce }: Ceremony): Promise<Ceremony> {
  const now = await readCeremony(api, id);
  const isCompleting = now.ended_at === "" && now.nonce === nonce && now.progress >= now.required;
  return isCompleting ? readCeremony(api, id, now.revision, SETTLE_SECONDS) : now;
}

async function pathOf(api: ServerApi, { kind, state }: Ceremony): Promise<string> {
  if (kind === "unseal") return "sys/unseal";
  if (kind === "generate-root") return "sys/generate-root/update";
  return `${await rekeyPrefix(api)}/${state === "verifying" ? "verify" : "update"}`;
}
