/** Lists who has access to a folder: by its shares, and by other policies as the server's review finds them. */
import type { Capability } from "@strongroom/policy/rules";
import { type Verdict, verdictOf } from "@strongroom/runtime/verdict";
import { type Api, write } from "./api.ts";
import { draftOf } from "./draft.ts";
import { type Folder, isRelated, requirePlainName, sectionsOf, valuesPath } from "./folder.ts";
import { layoutOf } from "./layout.ts";
import { loginsOf } from "./logins.ts";
import { editedText } from "./plan.ts";
import { givesAccess, named, policyText, type Recipient, type Role } from "./share.ts";
import { type Holder, State, type StoredShare } from "./state.ts";
import { endOf } from "./steps.ts";

export interface ListedShare extends Recipient {
  readonly role: Role;
  /** The folder itself, or one above or below it. */
  readonly folder: string;
  readonly policy: string;
  /** How an application logs in. */
  readonly method: string | undefined;
  /** A time in RFC 3339, `never`, or `over` if the share has ended. */
  readonly end: string;
}

/** A holder of access that no share explains. */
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

interface Found extends Holder {
  readonly rules: readonly {
    readonly policy: string;
    readonly path: string;
    readonly line: number;
    readonly from: string;
  }[];
  readonly conditions: readonly string[];
  readonly writes: boolean;
  /** The path of the folder at the route in question. */
  readonly section: string;
}

export async function accessTo(api: Api, folder: Folder): Promise<Access> {
  requirePlainName(folder);
  const state = await State.read(api);
  const related = state.shares.filter((each) => isRelated(each.folder, folder.path));
  const { found, doubts, warnings } = await review(api, folder);
  const shares: ListedShare[] = [];
  const notes: string[] = [];
  for (const share of related) {
    const end = (await lacksCredential(state, share)) ? "over" : await endOf(state, share);
    if (share.isEdited) notes.push(editedText(share));
    if (!givesAccess(share)) continue;
    const { to, role, name: policy, login } = share;
    if (end !== "over" && (await state.directory.people()).get(to.id)?.disabled)
      notes.push(
        `${named(to)} is disabled, so the share of ${share.folder} gives nothing until they are enabled again.`,
      );
    shares.push({
      ...to,
      role,
      folder: share.folder,
      policy,
      method: login?.method,
      end: typeof end === "string" ? end : end.at,
    });
    if (end !== "over" && !share.isEdited) notes.push(...(await staleness(state, folder, share)));
    if (end === "over" && state.shares.some(({ of }) => of === policy))
      notes.push(
        `The share of ${share.folder} with ${named(to)} has ended, but its copy of wider rights still applies. Take the share back to remove it.`,
      );
  }
  const approvers = related
    .filter(({ role }) => role === "approver")
    .map((each) => ({ ...each.to, folder: each.folder }));
  const isGated = approvers.some((each) => folder.path.startsWith(each.folder));
  return {
    shares: shares.toSorted((a, b) => (`${a.folder}\0${a.name}` < `${b.folder}\0${b.name}` ? -1 : 1)),
    others: summarized(await unexplained(state, found)),
    approvers,
    ungated: isGated ? summarized(found.filter((each) => each.writes && isUngated(state, folder, each))) : undefined,
    notes: [...notes, ...warnings],
    verdict: verdictOf({ doubts }),
  };
}

/** Answers whether a recipient has no way to the folder. For a group, the ways of its members count too. */
export async function remainingWays(api: Api, folder: Folder, recipient: Recipient): Promise<Verdict> {
  const state = await State.read(api);
  const { found, doubts } = await review(api, folder);
  const { people, groups } = await state.directory.membersOf(recipient);
  const known = await state.directory.people();
  const logins = new Set([...people].flatMap((id) => known.get(id)?.logins ?? []).map((name) => name.toLowerCase()));
  const isTheirs = (holder: Found): boolean => {
    if (recipient.kind !== "application")
      return (
        people.has(holder.id) ||
        groups.has(holder.id) ||
        (holder.kind !== "group" && loginsOf(holder).some((name) => logins.has(name)))
      );
    return holder.rules.some(
      ({ policy }) =>
        state.stored(policy)?.to.kind === "application" && state.stored(policy)?.to.name === recipient.name,
    );
  };
  const against = summarized(found.filter(isTheirs)).map(({ kind, name, reads, writes, policies }) => {
    const ways = policies.map((policy) => {
      const share = state.stored(policy);
      return share && givesAccess(share)
        ? `the share of ${share.folder} with ${named(share.to)}`
        : `the policy ${policy}`;
    });
    const verbs = [...(reads ? ["read"] : []), ...(writes ? ["write"] : [])].join(" and ");
    return `the ${kind} ${name} can still ${verbs}${ways.length === 0 ? "" : ` through ${ways.join(" and ")}`}`;
  });
  return verdictOf({ against, doubts });
}

/** Says where the access of a holder comes from. A root token has no rules, and neither has a link, a webhook or a reference. */
export function sourceText({ kind, policies }: OtherAccess): string {
  if (policies.length > 0) return `policy ${policies.join(", ")}`;
  return kind === "token" ? "policy root" : "the rights of its owner";
}

/** Returns the sentence for a folder whose list of `ungated` is empty. */
export function nobodyUngatedText({ verdict }: Pick<Access, "verdict">): string {
  return verdict.answer === "yes"
    ? "Nobody in this namespace can write without it."
    : "It is unknown whether someone can write without it.";
}

/** True for an application whose tokens and role are gone, as after the offboarding of their maker. */
async function lacksCredential(state: State, { name, to }: StoredShare): Promise<boolean> {
  return to.kind === "application" && (await state.holdersOf(name)).length === 0;
}

/** Asks `who-can` about the read of a value, and about each operation that changes one. */
async function review(api: Api, folder: Folder): Promise<{ found: Found[]; doubts: string[]; warnings: string[] }> {
  const questions: (readonly [string, Capability])[] = [
    [valuesPath(folder), "read"],
    ...sectionsOf(folder).flatMap(({ path, changes }) => changes.map((operation) => [path, operation] as const)),
  ];
  const [found, doubts, warnings] = [[] as Found[], new Set<string>(), new Set<string>()];
  for (const [section, operation] of questions) {
    const reply = await write<{ holders: Found[]; verdict: Verdict }>(api, "sys/policies/who-can", {
      path: `${section}*`,
      operation,
    });
    for (const holder of reply.data?.holders ?? []) found.push({ ...holder, section, writes: operation !== "read" });
    const { verdict = verdictOf({ doubts: ["the server does not say whether its list is complete"] }) } =
      reply.data ?? {};
    for (const reason of verdict.answer === "yes" ? [] : verdict.reasons) doubts.add(reason);
    for (const warning of reply.warnings ?? []) warnings.add(warning);
  }
  return { found, doubts: [...doubts], warnings: [...warnings].filter((warning) => !doubts.has(warning)) };
}

/** Leaves out the rules that a holder has as the recipient of a share, or as a member of that recipient. */
async function unexplained(state: State, found: readonly Found[]): Promise<readonly Found[]> {
  const isExplained = async ({ kind, id, name }: Found, { policy, from }: Found["rules"][number]): Promise<boolean> => {
    const share = state.stored(policy);
    if (share === undefined || share.isEdited || !givesAccess(share)) return false;
    if (share.to.kind === "application") return kind === "token" || kind === "batch" || id === share.login?.role;
    const { people, groups } = await state.directory.membersOf(share.to);
    return people.has(id) || groups.has(id) || (kind === "group" ? name === policy : kind !== "entity" && from !== "");
  };
  const left: Found[] = [];
  for (const holder of found) {
    const explained = await Promise.all(holder.rules.map((rule) => isExplained(holder, rule)));
    const rules = holder.rules.filter((_, i) => !explained[i]);
    if (rules.length > 0 || holder.rules.length === 0) left.push({ ...holder, rules });
  }
  return left.filter(({ kind, name }) => kind !== "group" || state.stored(name)?.role !== "kept");
}

/** The condition `approval` may concern only some paths of the folder, so each pattern must have a gate of its own. */
function isUngated(state: State, folder: Folder, { conditions, rules, section }: Found): boolean {
  if (!conditions.includes("approval")) return true;
  const hasGate = ({ policy, path }: Found["rules"][number]): boolean =>
    state.policy(policy).rules.some(({ pattern, gate }) => pattern === path && gate !== undefined);
  const byPattern = Map.groupBy(rules, ({ path }) => path);
  return section === valuesPath(folder) && [...byPattern.values()].some((merged) => !merged.some(hasGate));
}

/** Makes one entry of each holder. A token or a user is left out if its person is listed with the same rules. */
function summarized(found: readonly Found[]): readonly OtherAccess[] {
  const isOwn = ({ kind, rules }: Found): boolean =>
    kind === "entity" || kind === "group" || rules.length === 0 || rules.some(({ from }) => from === "");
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

/** Says so if repeating a share would change its policies, or would be refused. */
async function staleness(state: State, folder: Folder, share: StoredShare): Promise<readonly string[]> {
  const layout = layoutOf(folder, share, state.shares);
  const { rules, kept, obstacles } = await draftOf({ state, share, layout, all: state.shares });
  const subject = `The share of ${share.folder} with ${named(share.to)}`;
  if (obstacles[0] !== undefined) return [`${subject} would be refused today: ${obstacles[0]}.`];
  const wanted = [
    policyText({ ...share, layout: layout.digest }, rules),
    ...kept.map((each) => policyText(each.share, each.rules)),
  ];
  const stored = [share, ...state.shares.filter(({ of }) => of === share.name)].map((each) => each.stored.policy);
  const isCurrent = wanted.length === stored.length && wanted.every((text) => stored.includes(text));
  return isCurrent
    ? []
    : [`${subject} is out of date, because other policies or memberships have changed. Share it again.`];
}
