/** Shares a folder with a person or a group, and takes a share back. */
import type { Verdict } from "@strongroom/runtime/verdict";
import { type Api, orDenied, SharingError } from "../api.ts";
import { applicationEnd, holdersOf, revocationOf } from "./credentials.ts";
import { membersOf } from "./directory.ts";
import type { Folder } from "./folder.ts";
import { folderNotes } from "./folder-check.ts";
import { requireHolder } from "./recipients.ts";
import {
  givesAccess,
  listShares,
  named,
  type Outcome,
  type Recipient,
  type Role,
  type RunOptions,
  readsValues,
  recipientOf,
  removal,
  run,
  type Share,
  type Step,
  type StoredShare,
  sharesAround,
  writing,
} from "./share.ts";
import { shellWord } from "./shell-word.ts";
import { remainingWays } from "./ways.ts";

export interface Wish extends RunOptions {
  readonly folder: Folder;
  /** A name or an ID, with `person:` or `group:` before it if both exist, or `application:NAME`. */
  readonly name: string;
  readonly role: Role;
  /** The time until the share ends. Default: it lasts. */
  readonly ttlSeconds?: number | undefined;
}

export interface Unshared extends Outcome {
  readonly from: Recipient;
  /** Answers whether nothing that the recipient has now reaches the folder. A server of 0.7.0 cannot tell that to a plan. */
  readonly verdict: Verdict | undefined;
  /** The roles and external groups by which its next login could reach the folder. */
  readonly review: readonly string[];
  /** False if the token may not ask about the access that policies give. */
  readonly isReviewed: boolean;
}

/** A share without an end replaces the recipient's other roles. Throws `SharingError` if the share may not be made. */
export async function share(api: Api, wish: Wish): Promise<Outcome & { readonly to: Recipient }> {
  const { folder, role, ttlSeconds = 0 } = wish;
  const shares = await sharesAround(api, folder.path);
  const folderWarnings = await folderNotes(api, folder);
  const holder = await requireHolder(api, folder.path, wish.name, wish);
  const to = recipientOf(holder);
  if (holder.state === "disabled")
    throw new SharingError(
      `${to.label ?? to.name} is disabled, and would get the folder when enabled again. Enable the person first.`,
    );
  const own = sharesWith(shares, folder, to).filter((each) => each.to.id === to.id);
  const lasts = own.some((each) => each.role === role && each.expiration === "");
  if (lasts && ttlSeconds > 0)
    throw new SharingError(`${folder.path} is shared with ${named(to)} without an end. Take that back first.`);
  const replaced = own.filter(
    (each) => ttlSeconds === 0 && each.role !== role && (role === "editor" || each.expiration === ""),
  );
  const given = writing(api, { folder: folder.path, role, to }, { ttl: ttlSeconds, merge: true });
  const outcome = await run(lasts && replaced.length === 0 ? [] : [given], wish);
  const removed = wish.plans || replaced.length === 0 ? replaced : await endedAmong(api, folder, to, replaced);
  const others = shares.filter((each) => !removed.includes(each));
  const wider = await widerShares(api, others, { folder: folder.path, role, to });
  return {
    to,
    steps: [...(lasts ? [] : outcome.steps), ...removed.map((each) => removal(api, each).text)],
    notes: [...outcome.notes, ...wider, ...unprotectedNotes(shares, wish), ...folderWarnings],
  };
}

/** Returns those of `replaced` that the server has ended. It keeps them if the giver's own access limits the new share. */
async function endedAmong(
  api: Api,
  folder: Folder,
  to: Recipient,
  replaced: readonly StoredShare[],
): Promise<readonly StoredShare[]> {
  const own = (await sharesAround(api, folder.path)).filter(
    (each) => each.folder === folder.path && each.to.id === to.id,
  );
  return replaced.filter((each) => !own.some(({ role }) => role === each.role));
}

/** Also takes the name of an application. Without a share it changes nothing, and still looks for other ways. */
export async function unshare(api: Api, wish: Pick<Wish, "folder" | "name" | "plans">): Promise<Unshared> {
  const { folder } = wish;
  const find = wish.name.replace(/^application:.*/s, "");
  const { shares, found, credentials } = await listShares(api, folder.path, { find });
  const folderWarnings = await folderNotes(api, folder, shares);
  const from = recipientAt(shares, wish, found && recipientOf(found));
  const own = sharesWith(shares, folder, from);
  const steps: Step[] = [];
  const notes = own.length > 0 ? [] : [`${folder.path} itself was not shared with ${named(from)}.`];
  notes.push(...folderWarnings);
  const ending: StoredShare[] = [];
  for (const [id, all] of Map.groupBy(from.kind === "application" ? own : [], ({ to }) => to.id)) {
    const isLast = (await listShares(api, folder.path, { find: `policy:${id}` })).found?.shares === all.length;
    if (isLast) ending.push(...all);
    else notes.push(`The credentials of ${from.name} stay valid, without this share.`);
    steps.push(...(isLast ? await revocationOf(api, id) : []));
  }
  if (ending.length > 0) steps.push(applicationEnd(api, ending, from.name));
  const holders = await policyHolders(api, [from, ...own.map(({ to }) => to)]).catch(orDenied);
  // The share goes last, so that a repeated command finds what an interrupted one has left.
  const outcome = await run([...steps, ...own.map((each) => removal(api, each))], wish, notes);
  const ways =
    wish.plans && credentials === undefined
      ? { verdict: undefined, review: [], isReviewed: false }
      : await remainingWays(api, folder, from, holders, wish.plans ? own : []);
  return { ...outcome, steps: [...new Set(outcome.steps)], from, ...ways };
}

/** Lists the tokens, roles, people and groups that have a share through a policy. */
async function policyHolders(api: Api, recipients: readonly Recipient[]): ReturnType<typeof holdersOf> {
  const names = recipients.flatMap(({ kind, id }) => ((kind === "policy" || kind === "application") && id) || []);
  return (await Promise.all([...new Set(names)].map((name) => holdersOf(api, name)))).flat();
}

/** The name of an application stands for all its policies: each credential with an end has its own. */
function sharesWith(
  shares: readonly StoredShare[],
  { path }: Folder,
  { kind, id, name }: Recipient,
): readonly StoredShare[] {
  const isTheirs = ({ to }: StoredShare): boolean =>
    to.kind === kind && (kind === "application" ? to.name === name : to.id === id);
  return shares.filter((each) => each.folder === path && givesAccess(each) && isTheirs(each));
}

/** `current` is the person or group that has the name now. Only the folder's shares know the names of applications. */
function recipientAt(
  shares: readonly StoredShare[],
  { folder, name: given }: Pick<Wish, "folder" | "name">,
  current: Recipient | undefined,
): Recipient {
  const name = given.replace(/^application:/, "");
  const application = shares.find(
    ({ folder: at, to }) =>
      at === folder.path && to.kind === "application" && [to.id, to.name].includes(name.toLowerCase()),
  )?.to;
  if (name !== given) return application ?? { kind: "application", id: "", name };
  if (application && current && sharesWith(shares, folder, current).length > 0)
    throw new SharingError(
      `Several shares have this name. Give one of these: application:${name}, ${current.kind}:${name}.`,
    );
  const recipient = application ?? current;
  if (recipient === undefined) throw new SharingError(`${folder.path} is not shared with ${JSON.stringify(name)}.`);
  return recipient;
}

/** Says so if a new viewer still writes, or a new proposer still reads, through one of `shares`. */
async function widerShares(
  api: Api,
  shares: readonly StoredShare[],
  { folder, role, to }: Share,
): Promise<readonly string[]> {
  const isWider = (other: Share): boolean => readsValues(other) && role !== "editor" && other.role !== role;
  const notes: string[] = [];
  for (const other of shares.filter((each) => isWider(each) && folder.startsWith(each.folder))) {
    const article = other.role === "editor" ? "an" : "a";
    const { people, groups } = (await membersOf(api, other.to).catch(orDenied)) ?? {};
    if (people?.has(to.id) || groups?.has(to.id))
      notes.push(
        `The share of ${other.folder} with ${named(other.to)} still makes ${named(to)} ${article} ${other.role} here.`,
      );
  }
  return notes;
}

/** Says where a new proposer cannot ask for a change. */
function unprotectedNotes(shares: readonly StoredShare[], { folder: { path }, role }: Wish): readonly string[] {
  const guarded = new Set(shares.flatMap((each) => (each.role === "approver" ? each.folder : [])));
  if (role !== "proposer" || guarded.values().some((folder) => path.startsWith(folder))) return [];
  const where = guarded.size === 0 ? `nothing in ${path} yet` : `only the secrets in ${[...guarded].join(", ")}`;
  return [
    `A proposer needs an approver, and so can change ${where}. Name one with: strongroom kv protect ${shellWord(path)} NAME`,
  ];
}
