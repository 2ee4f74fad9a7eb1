/** Shares a folder with a person or a group, and takes a share back. */
import type { Verdict } from "@strongroom/runtime/verdict";
import { remainingWays } from "./access.ts";
import { type Api, list, orDenied, SharingError } from "./api.ts";
import { endOfCredentials, holdersOf } from "./credentials.ts";
import { membersOf } from "./directory.ts";
import { type Folder, listPath } from "./folder.ts";
import { requireHolder } from "./recipients.ts";
import {
  givesAccess,
  listShares,
  named,
  type Outcome,
  type Recipient,
  type Role,
  type RunOptions,
  recipientOf,
  removal,
  run,
  type Step,
  type StoredShare,
  sharesAround,
  writing,
} from "./share.ts";

export interface Wish extends RunOptions {
  readonly folder: Folder;
  /** A name or an ID, with `person:` or `group:` before it if both exist. */
  readonly name: string;
  readonly role: Role;
  /** The time until the share ends. Default: it lasts. */
  readonly ttlSeconds?: number | undefined;
}

export const UNCHECKED_WAYS = "Not checked: rights to make credentials or change policies, and credentials of others.";

export interface Unshared extends Outcome {
  readonly from: Recipient;
  /** Answers whether the recipient has no other way to the folder. A plan has none. */
  readonly verdict: Verdict | undefined;
}

/** A share without an end replaces the recipient's other role. Throws `SharingError` if the share may not be made. */
export async function share(api: Api, wish: Wish): Promise<Outcome & { readonly to: Recipient }> {
  const { folder, role, ttlSeconds = 0 } = wish;
  const shares = await sharesAround(api, folder.path);
  const holder = await requireHolder(api, folder.path, wish.name, wish);
  const to = recipientOf(holder);
  if (holder.state === "disabled")
    throw new SharingError(
      `${to.label ?? to.name} is disabled, and would get the folder when enabled again. Enable the person first.`,
    );
  const own = sharesWith(shares, folder, to);
  const lasts = own.some((each) => each.role === role && each.expiration === "");
  if (lasts && ttlSeconds > 0)
    throw new SharingError(`${folder.path} is shared with ${named(to)} without an end. Take that back first.`);
  const replaced = own.filter(
    (each) => ttlSeconds === 0 && each.role !== role && (role === "editor" || each.expiration === ""),
  );
  const steps = [
    ...(lasts ? [] : [writing(api, { folder: folder.path, role, to }, { ttl: ttlSeconds })]),
    ...replaced.map((each) => removal(api, each)),
  ];
  const wider =
    role === "viewer" ? shares.filter((each) => !replaced.includes(each) && folder.path.startsWith(each.folder)) : [];
  return {
    to,
    ...(await run(steps, wish, [...(await editingShares(api, wider, to)), ...(await emptiness(api, folder))])),
  };
}

/** Also takes the name of an application. Without a share it changes nothing, and still looks for other ways. */
export async function unshare(api: Api, wish: Pick<Wish, "folder" | "name" | "plans">): Promise<Unshared> {
  const { folder } = wish;
  const { shares, found } = await listShares(api, folder.path, { find: wish.name });
  const from = recipientAt(shares, wish, found && recipientOf(found));
  const own = sharesWith(shares, folder, from);
  const steps: Step[] = [];
  const notes = own.length > 0 ? [] : [`${folder.path} itself was not shared with ${named(from)}.`];
  for (const [id, { length }] of Map.groupBy(from.kind === "application" ? own : [], ({ to }) => to.id)) {
    const isLast = (await listShares(api, folder.path, { find: `policy:${id}` })).found?.shares === length;
    const ending = isLast ? await endOfCredentials(api, id).catch(orDenied) : undefined;
    if (ending === undefined) notes.push(`The credentials of ${from.name} stay valid, without this share.`);
    steps.push(...(ending ?? []));
  }
  const holders = wish.plans ? [] : await policyHolders(api, [from, ...own.map(({ to }) => to)]).catch(orDenied);
  // The share goes last, so that a repeated command finds what an interrupted one has left.
  const outcome = await run([...steps, ...own.map((each) => removal(api, each))], wish, notes);
  return { ...outcome, from, verdict: wish.plans ? undefined : await remainingWays(api, folder, from, holders) };
}

/** Lists the tokens, roles, people and groups that have a share through a policy. */
async function policyHolders(api: Api, recipients: readonly Recipient[]): ReturnType<typeof holdersOf> {
  const names = recipients.flatMap(({ kind, id }) => ((kind === "policy" || kind === "application") && id) || []);
  return (await Promise.all([...new Set(names)].map((name) => holdersOf(api, name)))).flat();
}

/** Returns a note if the folder has no secrets, which may be due to a typing error. */
export async function emptiness(api: Api, folder: Folder): Promise<readonly string[]> {
  const names = await list(api, listPath(folder), { limit: "1" }).catch(() => undefined);
  return names?.size === 0 ? [`The folder ${folder.path} has no secrets yet.`] : [];
}

/** Two administrators can create one application at the same time. Its name then stands for both. */
export function sharesWith(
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

/** Says so if a new viewer stays an editor through one of `shares`. */
async function editingShares(api: Api, shares: readonly StoredShare[], to: Recipient): Promise<readonly string[]> {
  const notes: string[] = [];
  for (const other of shares.filter(({ role }) => role === "editor")) {
    const { people, groups } = (await membersOf(api, other.to).catch(orDenied)) ?? {};
    if (people?.has(to.id) || groups?.has(to.id))
      notes.push(`The share of ${other.folder} with ${named(other.to)} still makes ${named(to)} an editor here.`);
  }
  return notes;
}
