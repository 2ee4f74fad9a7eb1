/** Lists who has access to a folder: by its shares, and by other policies as the server's review finds them. */
import { type Verdict, verdictOf } from "@strongroom/runtime/verdict";
import { type Api, list, orDenied, write } from "./api.ts";
import { roleAmong } from "./credentials.ts";
import { loginName, membersOf } from "./directory.ts";
import { changesOf, type Folder, valuesPath } from "./folder.ts";
import type { Holder } from "./responses.ts";
import {
  givesAccess,
  type HolderBody,
  NAME_PREFIX,
  named,
  type Recipient,
  type Role,
  recipientOf,
  type StoredShare,
  sharesAround,
} from "./share.ts";

export interface ListedShare extends Recipient {
  readonly role: Role;
  /** The folder itself, or one above or below it. */
  readonly folder: string;
  /** How an application logs in: `token`, or the path of its auth method. */
  readonly method: string | undefined;
  /** A time in RFC 3339, `never`, or `over` if the share has ended. */
  readonly end: string;
}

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
  readonly approvers: readonly (Recipient & { readonly folder: string })[];
  /** Those who can change secrets without approval. Undefined unless the folder needs approval. */
  readonly ungated: readonly OtherAccess[] | undefined;
  readonly notes: readonly string[];
  /** Answers whether the lists are complete. */
  readonly verdict: Verdict;
}

/** An entity, a group, a token or a login role, as `who-can` lists it. */
interface Found extends Omit<Holder, "rules"> {
  readonly rules: readonly Rule[];
  /** Set if a part of its access needs an approval, and another part does not. */
  readonly partly_gated?: true;
  readonly writes: boolean;
}

interface Rule {
  readonly policy: string;
  readonly from: string;
  readonly share?: Omit<HolderBody, "state">;
}

const USER = /^(auth\/.+\/)users\/([^/]+)$/;
const NO_REVIEW = "only a token with update and sudo on sys/policies/who-can sees the access that policies give";

export async function accessTo(api: Api, folder: Folder): Promise<Access> {
  const related = await sharesAround(api, folder.path);
  const { found, doubts, warnings } = await review(api, folder);
  const shares = related.filter(givesAccess).map(({ to, role, folder: at, expiration, state }): ListedShare => {
    const holders = found.filter(({ rules }) => rules.some(({ share }) => share?.id === to.id));
    const isKnownApplication = to.kind === "application" && !doubts.includes(NO_REVIEW);
    const method = isKnownApplication
      ? (roleAmong(holders)?.slice("auth/".length).split("/role/")[0] ?? "token")
      : undefined;
    // An application's tokens end with the offboarding of their maker.
    const isOver = state === "deleted" || (isKnownApplication && holders.length === 0);
    return { ...to, role, folder: at, method, end: isOver ? "over" : expiration || "never" };
  });
  const approvers = related
    .filter(({ role }) => role === "approver")
    .map((each) => ({ ...each.to, folder: each.folder }));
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
    ungated: approvers.some((each) => folder.path.startsWith(each.folder)) ? summarized(ungated) : undefined,
    notes: [...related.flatMap(absenceOf), ...warnings],
    verdict: verdictOf({ doubts }),
  };
}

/**
 * Answers whether a recipient has no way to the folder. For a group, the ways of its members count too, and for a policy
 * or an application those of `holders`, which is undefined if they could not be listed.
 */
export async function remainingWays(
  api: Api,
  folder: Folder,
  recipient: Recipient,
  holders: readonly Pick<Found, "kind" | "id">[] | undefined,
): Promise<Verdict> {
  const { found, doubts } = await review(api, folder);
  if (doubts.includes(NO_REVIEW)) return verdictOf({ against: await remainingShares(api, folder, recipient), doubts });
  if (holders === undefined)
    doubts.push("only a token with update and sudo on sys/policies/diff sees who holds a policy");
  const holding = new Set(holders?.map(({ kind, id }) => `${kind} ${id}`));
  const members = await membersOf(api, recipient).catch(orDenied);
  const known = await list<{ logins: string[] }>(api, "identity/entity/id/", { brief: "true" }).catch(orDenied);
  if (!(members && known)) doubts.push("this token may not look at the logins of people and groups");
  const logins = [...(members?.people ?? [])]
    .flatMap((id) => known?.get(id)?.logins ?? [])
    .map((name) => name.toLowerCase());
  const isOfPolicy = ({ policy, share }: Rule): boolean => {
    const { kind, name } = recipientOf(share ?? { kind: "policy", id: policy, name: policy });
    return kind === recipient.kind && name === recipient.name;
  };
  const isTheirs = (holder: Found): boolean =>
    recipient.kind === "application" || recipient.kind === "policy"
      ? holder.rules.some(isOfPolicy) || (holder.namespace === "" && holding.has(`${holder.kind} ${holder.id}`))
      : members?.people.has(holder.id) ||
        members?.groups.has(holder.id) ||
        (holder.kind !== "group" && loginsOf(holder).some((name) => logins.includes(name)));
  // Whether a role admits a person is known only at the login.
  const isUsable = ({ kind, id, rules }: Found): boolean =>
    kind === "role" &&
    !USER.test(id) &&
    mountsAround(id).some((mount) => logins.some((name) => name.startsWith(loginName(mount, "")))) &&
    (rules.length === 0 || rules.some(({ from }) => from === ""));
  const shared = new Set(found.flatMap(({ rules }) => rules.flatMap(({ policy, share }) => (share ? policy : []))));
  const wayOf = (policy: string): string => {
    if (shared.has(policy)) return `the ${policy}`;
    return `the policy ${policy}${policy.startsWith(NAME_PREFIX) ? ` (end it with \`strongroom delete sys/former-shares/${policy}\`)` : ""}`;
  };
  const sentence = ({ kind, name, reads, writes, policies }: OtherAccess): string => {
    const verbs = [...(reads ? ["read"] : []), ...(writes ? ["write"] : [])].join(" and ");
    return `the ${kind} ${name} can still ${verbs}${policies.length === 0 ? "" : ` through ${policies.map(wayOf).join(" and ")}`}`;
  };
  const theirs = found.filter(isTheirs).map((holder) => {
    const maker = holder.credential_owners?.find((name) => logins.includes(name.toLowerCase()));
    return maker === undefined ? holder : { ...holder, name: `${holder.name}, with a secret ID of ${maker},` };
  });
  const own = summarized(theirs);
  // A token can have a share that its person's other policies deny.
  const against = (own.length > 0 ? own : summarized(theirs, "all")).map(sentence);
  const roles = summarized(found.filter(isUsable)).map(
    (role) => `${sentence(role)}, and may admit ${named(recipient)}`,
  );
  return verdictOf({ against, doubts: [...doubts, ...roles] });
}

/** Names the recipient's shares above and below the folder, which a team lead sees too. */
async function remainingShares(api: Api, folder: Folder, recipient: Recipient): Promise<readonly string[]> {
  return (await sharesAround(api, folder.path))
    .filter((each) => givesAccess(each) && each.state === "enabled" && each.to.id === recipient.id)
    .map((each) => `${named(recipient)} is still ${each.role} of ${each.folder}`);
}

/** Says where the access of a holder comes from. A root token has no rules, and neither has a link, a webhook or a reference. */
export function sourceText({ kind, policies }: OtherAccess): string {
  if (policies.length > 0) return `policy ${policies.join(", ")}`.replace(/^policy (?=share of )/, "");
  return kind === "token" ? "policy root" : "the rights of its owner";
}

/** Names the approvers, and those who can write without them. */
export function approvalLines({
  approvers,
  ungated,
  verdict,
}: Omit<Access, "shares" | "others" | "notes">): readonly string[] {
  const gates = [...Map.groupBy(approvers, ({ folder }) => folder)].map(
    ([folder, all]) => `Changes in ${folder} need the approval of ${all.map(named).join(" or ")}.`,
  );
  if (ungated === undefined) return gates;
  const writers = ungated.map((other) => `  ${other.kind} ${other.name}, through ${sourceText(other)}`);
  if (writers.length > 0) return [...gates, "These can still write without it:", ...writers];
  if (verdict.answer === "yes") return [...gates, "Nobody in this namespace can write without it."];
  return [...gates, "It is unknown whether someone can write without it."];
}

function absenceOf({ folder, role, to, state }: StoredShare): readonly string[] {
  if (state === "enabled") return [];
  const effect = role === "approver" ? `approves no change in ${folder}` : `gets nothing from the share of ${folder}`;
  return [`The ${to.kind} ${to.label ?? to.name} is ${state}, and ${effect}.`];
}

/** Returns the names of the logins that a holder belongs to or was made by, in lower case. */
function loginsOf({ kind, id, name, logins, created_by, credential_owners = [], owner }: Found): readonly string[] {
  const [, mount, user = ""] = (kind === "role" && USER.exec(id)) || [];
  const own = logins ?? [mount === undefined ? name : loginName(mount, user)];
  return [...own, ...credential_owners, created_by, owner?.name, owner?.login].flatMap(
    (each) => each?.toLowerCase() ?? [],
  );
}

/** Returns the paths at which the auth method of a role can be mounted. */
function mountsAround(role: string): readonly string[] {
  return [...role.matchAll(/\//g)].slice(1).map(({ index }) => role.slice(0, index + 1));
}

/** Asks `who-can` about the read of a value, and about each operation that changes one. */
async function review(api: Api, folder: Folder): Promise<{ found: Found[]; doubts: string[]; warnings: string[] }> {
  const questions = [[valuesPath(folder), "read"] as const, ...changesOf(folder)];
  const [found, doubts, warnings] = [[] as Found[], new Set<string>(), new Set<string>()];
  for (const [section, operation] of questions) {
    const reply = await write<{ holders: Found[]; verdict: Verdict }>(api, "sys/policies/who-can", {
      path: `${section}*`,
      operation,
    }).catch(orDenied);
    if (reply?.data === undefined) return { found: [], doubts: [NO_REVIEW], warnings: [] };
    const { holders, verdict } = reply.data;
    for (const holder of holders) found.push({ ...holder, writes: operation !== "read" });
    for (const reason of verdict.answer === "yes" ? [] : verdict.reasons) doubts.add(reason);
    for (const warning of reply.warnings ?? []) warnings.add(warning);
  }
  return { found, doubts: [...doubts], warnings: [...warnings].filter((warning) => !doubts.has(warning)) };
}

/** Makes one entry of each holder. A token or a user is left out if its person is listed with the same rules. */
function summarized(found: readonly Found[], keeps?: "all"): readonly OtherAccess[] {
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
