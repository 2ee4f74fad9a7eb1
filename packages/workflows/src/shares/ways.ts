/** Finds how a former recipient still reaches a folder, and how its next login could. */
import { type Verdict, verdictOf } from "@strongroom/runtime/verdict";
import { type Api, list, orDenied } from "../api.ts";
import { NO_REVIEW, type OtherAccess, review, summarized } from "./access.ts";
import { loginName, membersOf } from "./directory.ts";
import type { Folder } from "./folder.ts";
import { givesAccess, listShares, named, nameOf, type Recipient, recipientOf, type Share } from "./share.ts";
import { shellWord } from "./shell-word.ts";
import type { Found, Rule } from "./who-can.ts";

export const UNCHECKED_WAYS = "Not checked: rights to make credentials or change policies, and credentials of others.";

export interface Ways {
  /** Answers whether nothing that the recipient has now reaches the folder. A disabled person is judged as if enabled. */
  readonly verdict: Verdict;
  /** The roles and external groups that reach the folder. Only a login shows whether they admit the recipient. */
  readonly review: readonly string[];
  /** False if the token may not ask about the access that policies give, and so has looked only at shares. */
  readonly isReviewed: boolean;
}

/** The people whom a share has reached. */
interface Members {
  readonly people: ReadonlySet<string>;
  readonly groups: ReadonlySet<string>;
  /** The names of their logins in lower case, by the ID of the person. */
  readonly logins: ReadonlyMap<string, readonly string[]>;
}

/** For more people, the list of all is read. */
const IDS_MAX = 100;
const USER = /^(auth\/.+\/)users\/([^/]+)$/;

/**
 * For a group, the ways of its members count too, and for a policy or an application those of `holders`, which is undefined if
 * they could not be listed. A plan gives the shares that it would end as `ending`.
 */
export async function remainingWays(
  api: Api,
  folder: Folder,
  recipient: Recipient,
  holders: readonly Pick<Found, "kind" | "id">[] | undefined,
  ending: readonly Share[] = [],
): Promise<Ways> {
  const without = ending.length > 0 && { without_shares: ending.map(nameOf) };
  const { found, doubts } = await review(api, folder, { with_disabled: true, ...without });
  if (doubts.includes(NO_REVIEW))
    return {
      verdict: verdictOf({ against: await remainingShares(api, folder, recipient, ending), doubts }),
      review: [],
      isReviewed: false,
    };
  if (holders === undefined)
    doubts.push("only a token with update and sudo on sys/policies/diff sees who holds a policy");
  const members = await membersWithLogins(api, recipient, doubts);
  const holding = new Set(holders?.map(({ kind, id }) => `${kind} ${id}`));
  const isOfPolicy = ({ policy, share }: Rule): boolean => {
    const { kind, name } = recipientOf(share ?? { kind: "policy", id: policy, name: policy });
    return kind === recipient.kind && name === recipient.name;
  };
  const isOfMember = memberTest(members);
  const isTheirs = (holder: Found): boolean =>
    recipient.kind === "application" || recipient.kind === "policy"
      ? holder.rules.some(isOfPolicy) || (holder.namespace === "" && holding.has(`${holder.kind} ${holder.id}`))
      : isOfMember(holder);
  const theirs = found.filter(isTheirs).map((holder) => withMaker(holder, members));
  const own = summarized(theirs);
  // A token can have a share that its person's other policies deny.
  const against = (own.length > 0 ? own : summarized(theirs, "all")).map((each) => sentence(each, "can still", found));
  const mounts = [...members.logins.values()].flat();
  const admitting = found.filter((holder) => !isTheirs(holder) && mayAdmit(holder, mounts));
  return {
    verdict: verdictOf({ against, doubts }),
    review: summarized(admitting).map((each) => sentence(each, "can", found)),
    isReviewed: true,
  };
}

async function membersWithLogins(api: Api, recipient: Recipient, doubts: string[]): Promise<Members> {
  const members = await membersOf(api, recipient).catch(orDenied);
  const ids = [...(members?.people ?? [])];
  const query = ids.length > 0 && ids.length <= IDS_MAX ? { ids: ids.join() } : { brief: "true" };
  const known = await list<{ logins: string[] }>(api, "identity/entity/id/", query).catch(orDenied);
  if (!(members && known)) doubts.push("this token may not look at the logins of people and groups");
  const { people = new Set<string>(), groups = new Set<string>() } = members ?? {};
  const loginsOf = (id: string): string[] => (known?.get(id)?.logins ?? []).map((name) => name.toLowerCase());
  return { people, groups, logins: new Map([...people].map((id) => [id, loginsOf(id)])) };
}

/** Returns a test for the members themselves, their users, and all that has one of them in its origin. */
function memberTest({ people, groups, logins }: Members): (holder: Found) => boolean {
  const names = new Set([...logins.values()].flat());
  return (holder) => {
    const { kind, id, entity_ids: ids = [], credential_owner_ids: owners = [] } = holder;
    if (kind === "group" || kind === "entity") return groups.has(id) || people.has(id);
    const [, mount, user = ""] = (kind === "role" && USER.exec(id)) || [];
    if (mount !== undefined && names.has(loginName(mount, user))) return true;
    return [...ids, ...owners].some((each) => people.has(each));
  };
}

/** Names the member who has made the secret ID of a role, or of a token's login. */
function withMaker(holder: Found, { logins }: Members): Found {
  const id = holder.credential_owner_ids?.find((each) => logins.has(each));
  const maker = id && (logins.get(id)?.[0] ?? id);
  return maker ? { ...holder, name: `${holder.name}, with a secret ID of ${maker},` } : holder;
}

/** True for a role or an external group of an auth method at which one of the `logins` is. */
function mayAdmit({ kind, id, rules, auth_path: authPath }: Found, logins: readonly string[]): boolean {
  const isUsed = (mount: string): boolean => logins.some((name) => name.startsWith(loginName(mount, "")));
  if (kind === "group") return authPath !== undefined && isUsed(authPath);
  const isOwnRight = rules.length === 0 || rules.some(({ from }) => from === "");
  return kind === "role" && !USER.test(id) && isOwnRight && mountsAround(id).some(isUsed);
}

/** Returns the paths at which the auth method of a role can be mounted. */
function mountsAround(role: string): readonly string[] {
  return [...role.matchAll(/\//g)].slice(1).map(({ index }) => role.slice(0, index + 1));
}

function sentence({ kind, name, reads, writes, policies }: OtherAccess, can: string, found: readonly Found[]): string {
  const wayOf = (policy: string): string => {
    if (found.some(({ rules }) => rules.some((rule) => rule.share && rule.policy === policy))) return `the ${policy}`;
    return `the policy ${policy}`;
  };
  const verbs = [...(reads ? ["read"] : []), ...(writes ? ["write"] : [])].join(" and ");
  return `the ${kind} ${name} ${can} ${verbs}${policies.length === 0 ? "" : ` through ${policies.map(wayOf).join(" and ")}`}`;
}

/** Names the shares of the recipient and its groups, also above and below the folder, which a team lead sees too. */
async function remainingShares(
  api: Api,
  folder: Folder,
  recipient: Recipient,
  ending: readonly Share[],
): Promise<readonly string[]> {
  const { kind, id } = recipient;
  const { shares, found } = await listShares(api, folder.path, {
    find: kind === "person" || kind === "group" ? `${kind}:${id}` : "",
  });
  const holders = [id, ...(found?.group_ids ?? [])];
  return shares
    .filter((each) => givesAccess(each) && each.state !== "deleted" && holders.includes(each.to.id))
    .filter((each) => !ending.map(nameOf).includes(nameOf(each)))
    .map(
      ({ role, folder: at, to }) =>
        `${named(recipient)} is still ${role} of ${at}${to.id === id ? "" : ` through ${named(to)}`}`,
    );
}

/** Returns the sentence for the verdict "yes". It covers what the cluster stores, and `UNCHECKED_WAYS` says what it leaves out. */
export function endedText(recipient: Recipient, { path }: Pick<Folder, "path">): string {
  return `Ended: the present shares, policies and credentials of ${named(recipient)} do not reach ${path}.`;
}

/** Returns the sentences for a client that has found no share left, and may not look further. Undefined for any other result. */
export function unreviewedLines(
  { verdict, isReviewed }: Pick<Ways, "isReviewed"> & { readonly verdict: Verdict | undefined },
  recipient: Recipient,
  { path }: Pick<Folder, "path">,
): readonly string[] | undefined {
  if (isReviewed || verdict?.answer !== "unknown") return undefined;
  return [
    `Ended: ${named(recipient)} has no share that reaches ${path}.`,
    `Not checked: access that policies give. An administrator sees it with: strongroom kv share ${shellWord(path)}`,
  ];
}
