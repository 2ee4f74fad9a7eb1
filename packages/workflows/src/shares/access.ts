/** Lists who has access to a folder: by its shares, and by other policies as the server's review finds them. */
import { type Verdict, verdictOf } from "@strongroom/runtime/verdict";
import type { Api } from "../api.ts";
import { changesOf, type Folder, valuesPath } from "./folder.ts";
import { folderNotes } from "./folder-check.ts";
import { type ListedShare, listedShares, listingNotes } from "./listed-shares.ts";
import { directLine } from "./protection.ts";
import { listShareable, named, type Protection, type Recipient } from "./share.ts";
import { type Found, whoCan } from "./who-can.ts";

/** A holder of access that no share of the folder explains. */
export interface OtherAccess {
  readonly kind: string;
  readonly name: string;
  readonly reads: boolean;
  readonly writes: boolean;
  readonly policies: readonly string[];
}

export interface Access {
  readonly shares: readonly ListedShare[];
  readonly others: readonly OtherAccess[];
  /** The approvers of the folder, and of the folders above and below it. */
  readonly approvers: readonly (Recipient & { readonly folder: string; readonly isDeleted?: true })[];
  /** The settings of those folders. Empty until the cluster has `sys/protections`. */
  readonly protections: readonly Protection[];
  /** Those who can change secrets without approval. Undefined unless the folder needs approval. */
  readonly ungated: readonly OtherAccess[] | undefined;
  readonly notes: readonly string[];
  /** Answers whether the lists are complete. */
  readonly verdict: Verdict;
  /** False if the token may not ask about the access that policies give. */
  readonly isReviewed: boolean;
}

export const NO_REVIEW = "only a token with update and sudo on sys/policies/who-can sees the access that policies give";

/** Throws `SharingError` for the name of a secret, unless a change before it has checked the name. */
export async function accessTo(api: Api, folder: Folder, name?: "checked"): Promise<Access> {
  const listing = await listShareable(api, folder.path);
  const related = listing.shares;
  const folderWarnings = name === "checked" ? [] : await folderNotes(api, folder, related);
  const { found, doubts, warnings } = await review(api, folder);
  const shares = await listedShares(api, folder, related, doubts.includes(NO_REVIEW) ? undefined : found);
  const approvers = related
    .filter(({ role }) => role === "approver")
    .map((each) => ({
      ...each.to,
      folder: each.folder,
      ...(each.state === "deleted" && { isDeleted: true as const }),
    }));
  const covered = new Set(shares.filter((each) => folder.path.startsWith(each.folder)).map(({ id }) => id));
  const others = found.flatMap((holder) => {
    // The share of a follower's folder is not among those of this one.
    const rules = holder.rules.filter(({ share }) => share === undefined || (holder.via && !covered.has(share.id)));
    return rules.length > 0 || holder.rules.length === 0 ? { ...holder, rules } : [];
  });
  const ungated = others.filter((each) => each.writes && (each.partly_gated ?? !each.conditions.includes("approval")));
  return {
    shares,
    others: summarized(others),
    approvers,
    protections: listing.protections ?? [],
    ungated: approvers.some((each) => folder.path.startsWith(each.folder)) ? summarized(ungated) : undefined,
    notes: [...folderWarnings, ...listingNotes(listing), ...warnings],
    verdict: verdictOf({ doubts }),
    isReviewed: !doubts.includes(NO_REVIEW),
  };
}

/** Says where the access of a holder comes from. A root token has no rules, and neither has a link, a webhook or a reference. */
export function sourceText({ kind, policies }: OtherAccess): string {
  if (policies.length > 0) return `policy ${policies.join(", ")}`.replace(/^policy (?=share of )/, "");
  return kind === "token" ? "policy root" : "the rights of its owner";
}

/** Names the approvers, and those who can write without them. */
export function approvalLines({
  approvers,
  protections,
  ungated,
  verdict,
}: Pick<Access, "approvers" | "protections" | "ungated" | "verdict">): readonly string[] {
  const gates = [...Map.groupBy(approvers, ({ folder }) => folder)].flatMap(([folder, all]) => {
    const protection = protections.find((each) => each.folder === folder);
    const count = (protection?.approvals ?? 1) === 1 ? "the approval of" : `${protection?.approvals} approvals from`;
    const names = all.map((each) => named(each) + (each.isDeleted ? " (deleted)" : ""));
    const line = `Changes in ${folder} need ${count} ${names.join(" or ")}.`;
    return protection === undefined ? line : [line, directLine(protection)];
  });
  if (ungated === undefined) return gates;
  const writers = ungated.map((other) => `  ${other.kind} ${other.name}, through ${sourceText(other)}`);
  if (writers.length > 0) return [...gates, "These can still write without it:", ...writers];
  if (protections.length > 0) return gates;
  if (verdict.answer === "yes") return [...gates, "Nobody in this namespace can write without it."];
  return [...gates, "It is unknown whether someone can write without it."];
}

/** Asks `who-can` about the read of a value, and about each operation that changes one. */
export async function review(
  api: Api,
  folder: Folder,
  options: object = {},
): Promise<{ found: Found[]; doubts: string[]; warnings: string[] }> {
  const replies = await whoCan(api, [[valuesPath(folder), "read"], ...changesOf(folder)], options);
  if (replies === undefined) return { found: [], doubts: [NO_REVIEW], warnings: [] };
  const found = replies.flatMap(({ holders }) => holders);
  const doubts = new Set(replies.flatMap(({ verdict }) => (verdict.answer === "yes" ? [] : verdict.reasons)));
  const warnings = new Set(replies.flatMap((reply) => reply.warnings));
  return { found, doubts: [...doubts], warnings: [...warnings].filter((warning) => !doubts.has(warning)) };
}

/** Makes one entry of each holder. A token or a user is left out if its person is listed with the same rules. */
export function summarized(found: readonly Found[], keeps?: "all"): readonly OtherAccess[] {
  const isOwn = ({ kind, rules }: Found): boolean =>
    keeps === "all" ||
    kind === "entity" ||
    kind === "group" ||
    rules.length === 0 ||
    rules.some(({ from }) => from === "");
  const nameOf = ({ kind, namespace, name, logins = [] }: Found): string =>
    namespace + (kind === "entity" && /^entity_[0-9a-f]{8}/.test(name) ? (logins[0] ?? name) : name);
  const byHolder = Map.groupBy(
    found.filter(isOwn),
    (holder) => `${holder.kind === "entity" ? "person" : holder.kind} ${nameOf(holder)}`,
  );
  return [...byHolder].map(([key, all]) => ({
    kind: key.slice(0, key.indexOf(" ")),
    name: key.slice(key.indexOf(" ") + 1),
    reads: all.some(({ writes }) => !writes),
    writes: all.some(({ writes }) => writes),
    policies: [...new Set(all.flatMap(({ rules }) => rules.map(({ policy }) => policy)))],
  }));
}
