/** A ceremony as text: what is being approved, who has given a share, and the end. */
import type { Ceremony } from "@strongroom/workflows/responses";
import { unsealSummary } from "./member-state.ts";
import { display } from "./output.ts";

const TITLES: Readonly<Record<Ceremony["kind"], string>> = {
  unseal: "Unseal the cluster",
  rekey: "Replace the key shares",
  "generate-root": "Generate a root token",
};

const ENDS: Readonly<Record<string, string>> = {
  complete: "Complete.",
  cancelled: "Cancelled. Nothing was changed.",
  expired: "Timed out. Nothing was changed.",
  failed: "Failed. Nothing was changed; the leader's log says why.",
  interrupted: "Interrupted, because another node leads the cluster now. Start again.",
};

export const OLDER_BACKUPS =
  "Backups from before this rekey still need the old shares: keep those for as long as these backups.";

/** The lines by which a custodian recognizes the cluster that asks for a share. */
export function askerText(name: string | undefined, address: URL): string {
  return `${name ? `Cluster: ${display(name)}\n` : ""}Address: ${address.origin}\n`;
}

/** Several lines, for a view that replaces itself. */
export function ceremonyText(ceremony: Ceremony): string {
  const { kind, state, custodians, progress, required, wrong_shares: wrong } = ceremony;
  const width = Math.max(...custodians.map((custodian) => nameOf(custodian).length));
  const lines = custodians.map((custodian) => {
    const given = custodian.given_at !== "";
    return `  ${given ? "✓" : "·"} ${nameOf(custodian).padEnd(width)}  ${given ? timeOf(custodian.given_at) : "waiting"}`;
  });
  if (wrong > 0) lines.push(`  ✗ ${wrongText(ceremony)}`);
  const end = endText(ceremony);
  const status = end ?? `${progress} of ${required} ${state === "verifying" ? "new shares verified" : "shares given"}`;
  return `${TITLES[kind]}\n${settingsText(ceremony)}\n${lines.join("\n")}\n\n${status}\n`;
}

/** What changed since `before`, one line each, for output that is read later. */
export function ceremonyChanges(before: Ceremony | undefined, after: Ceremony): readonly string[] {
  const lines: string[] = [];
  const sameShares = before !== undefined && before.nonce === after.nonce;
  if (before === undefined) lines.push(`${timeOf(after.started_at)} ${TITLES[after.kind]}: started`);
  if (before !== undefined && after.state === "verifying" && before.state !== "verifying")
    lines.push("The new shares exist. Their custodians verify them.");
  for (const [i, custodian] of after.custodians.entries()) {
    const earlier = sameShares ? before.custodians[i]?.given_at : "";
    if (custodian.given_at === earlier) continue;
    const time = custodian.given_at === "" ? "" : `${timeOf(custodian.given_at)} `;
    lines.push(`${time}${nameOf(custodian)} ${custodian.given_at === "" ? "withdrew the" : "gave a"} share`);
  }
  if (after.wrong_shares > (before?.wrong_shares ?? 0)) lines.push(wrongText(after));
  const end = endText(after);
  if (end !== undefined) lines.push(end);
  return lines;
}

/** The last line of a ceremony that has ended. */
export function endText({ kind, state, members = [] }: Ceremony): string | undefined {
  if (kind === "rekey" && state === "complete") return `${ENDS[state]} ${OLDER_BACKUPS}`;
  return members.length === 0 ? ENDS[state] : `${ENDS[state]} Members ${unsealSummary(members)}`;
}

/** The parameters that custodians approve, or an empty line. */
function settingsText({ settings }: Ceremony): string {
  const { secret_shares: shares, secret_threshold: threshold, pgp_fingerprints: fingerprints = [] } = settings;
  const lines: string[] = [];
  if (shares !== undefined) lines.push(`  New shares: ${shares}, of which ${threshold} are needed`);
  if (settings.require_verification !== undefined) {
    const when = settings.require_verification ? "once enough of them were verified" : "at once";
    lines.push(`  They take effect ${when}`);
  }
  for (const fingerprint of fingerprints) lines.push(`  Encrypted to PGP key ${fingerprint}`);
  return lines.map((line) => `${line}\n`).join("");
}

function nameOf({ share, label }: Ceremony["custodians"][number]): string {
  return label === "" ? `Share ${share}` : label;
}

function wrongText({ wrong_shares: count, wrong_share_at: at }: Ceremony): string {
  return `${count === 1 ? "1 wrong share was" : `${count} wrong shares were`} refused, the last at ${timeOf(at)}`;
}

function timeOf(timestamp: string): string {
  return new Date(timestamp).toTimeString().slice(0, 8);
}
