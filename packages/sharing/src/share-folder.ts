/** Shares a folder with a person or a group, and takes a share back. */
import type { Verdict } from "@strongroom/runtime/verdict";
import { remainingWays } from "./access.ts";
import { type Api, list, SharingError } from "./api.ts";
import { Directory } from "./directory.ts";
import { type Folder, listPath, requirePlainName } from "./folder.ts";
import { type Outcome, planOf, type RunOptions, run } from "./plan.ts";
import { findRecipient, parseName, UnknownNameError } from "./recipients.ts";
import { givesAccess, named, type Recipient, type Role } from "./share.ts";
import { State, type StoredShare } from "./state.ts";
import { deletionText, endOf } from "./steps.ts";

export interface Wish extends RunOptions {
  readonly folder: Folder;
  /** A name or an ID, with `person:` or `group:` before it if both exist. */
  readonly name: string;
  readonly role: Role;
  /** The time until the share ends. Default: it lasts. */
  readonly ttlSeconds?: number | undefined;
  /** Allows a copy of the wider rights that a person does not have through a group. */
  readonly copiesRights?: boolean | undefined;
}

export interface Unshared extends Outcome {
  readonly from: Recipient;
  /** Answers whether the recipient has no other way to the folder. A plan has none. */
  readonly verdict: Verdict | undefined;
}

/** A share without an end replaces the recipient's other role. Throws `SharingError` if the share may not be made. */
export async function share(api: Api, wish: Wish): Promise<Outcome & { readonly to: Recipient }> {
  const { folder, role, ttlSeconds = 0, copiesRights } = wish;
  requirePlainName(folder);
  const to = await findRecipient(api, wish.name, { createsEntity: !wish.plans });
  if (to.kind === "person" && (await new Directory(api).people()).get(to.id)?.disabled) {
    throw new SharingError(
      `${to.name} is disabled, and would get the folder when enabled again. Enable the person first.`,
    );
  }
  const { steps, notes } = await run(
    api,
    async (state, done) => {
      const others = ttlSeconds > 0 ? [] : sharesWith(state, folder, to).filter((each) => each.role !== role);
      const removed: StoredShare[] = [];
      // Each is removed only once, so that two administrators with different roles do not undo each other for ever.
      for (const other of others.filter((each) => !done.has(deletionText(each)))) {
        if (role === "editor" || (await endOf(state, other)) === "never") removed.push(other);
      }
      const wanted = [{ ...state.named({ folder: folder.path, role, to }), ttlSeconds }];
      const plan = await planOf(state, done, { store: folder, folders: [folder.path], wanted, removed, copiesRights });
      const replaced = removed.map((each) => `The share replaces that of ${named(to)} as ${each.role}.`);
      return { ...plan, notes: [...replaced, ...plan.notes, ...(await widerShares(state, wish, to))] };
    },
    wish,
  );
  return { to, steps, notes: [...notes, ...(await emptiness(api, folder))] };
}

/** Also takes the name of an application. Without a share it changes nothing, and still looks for other ways. */
export async function unshare(api: Api, wish: Pick<Wish, "folder" | "name" | "plans">): Promise<Unshared> {
  const { folder } = wish;
  const from = await recipientAt(await State.read(api), folder, wish.name);
  const outcome = await run(
    api,
    async (state, done) => {
      const removed = sharesWith(state, folder, from);
      const plan = await planOf(state, done, { store: folder, folders: [folder.path], removed });
      const isShared = removed.length > 0 || done.size > 0;
      return isShared ? plan : { ...plan, notes: [`${folder.path} itself was not shared with ${named(from)}.`] };
    },
    wish,
  );
  return { ...outcome, from, verdict: wish.plans ? undefined : await remainingWays(api, folder, from) };
}

/** Returns a note if the folder has no secrets, which may be due to a typing error. */
export async function emptiness(api: Api, folder: Folder): Promise<readonly string[]> {
  const names = await list(api, listPath(folder), { limit: "1" }).catch(() => undefined);
  return names?.size === 0 ? [`The folder ${folder.path} has no secrets yet.`] : [];
}

/** Two administrators can create one application at the same time. Its name then stands for both. */
function sharesWith(state: State, { path }: Folder, { kind, id, name }: Recipient): readonly StoredShare[] {
  const isTheirs = ({ to }: StoredShare): boolean =>
    to.kind === kind && (kind === "application" ? to.name === name : to.id === id);
  return state.shares.filter((each) => each.folder === path && givesAccess(each) && isTheirs(each));
}

/** Prefers the names in the folder's shares, which include applications and deleted people. */
async function recipientAt(state: State, folder: Folder, given: string): Promise<Recipient> {
  const { kind, name } = parseName(given);
  const listed = state.shares
    .filter((each) => each.folder === folder.path && givesAccess(each) && (kind ?? each.to.kind) === each.to.kind)
    .map(({ to }) => to)
    .filter((to) => to.id === name || to.name.toLowerCase() === name.toLowerCase());
  const [first] = listed;
  if (first === undefined && kind === "application") return { kind, id: "", name };
  const isOne = listed.every((to) => to.kind === first?.kind && (to.kind === "application" || to.id === first.id));
  if (!isOne)
    throw new SharingError(`Several shares have this name. Give one of these: ${listed.map(choiceOf).join(", ")}.`);
  const current = await findRecipient(state.api, given).catch((error: unknown) => {
    if (first !== undefined && error instanceof SharingError) return undefined;
    throw error instanceof UnknownNameError
      ? new SharingError(`${folder.path} is not shared with ${JSON.stringify(name)}.`)
      : error;
  });
  if (first === undefined) return current as Recipient;
  if (current === undefined || current.id === first.id || sharesWith(state, folder, current).length === 0) return first;
  throw new SharingError(
    `Several shares have this name. Give one of these: ${[first, current].map(choiceOf).join(", ")}.`,
  );
}

function choiceOf({ kind, id, name }: Recipient): string {
  return `${kind}:${kind === "application" ? name : id}`;
}

/** Says so if a new viewer stays an editor through another share. */
async function widerShares(state: State, { folder, role }: Wish, to: Recipient): Promise<readonly string[]> {
  const notes: string[] = [];
  for (const other of role === "viewer" ? state.shares : []) {
    const isOther = other.folder !== folder.path || other.to.id !== to.id;
    if (other.role !== "editor" || !isOther || !folder.path.startsWith(other.folder)) continue;
    const { people, groups } = await state.directory.membersOf(other.to);
    if ((people.has(to.id) || groups.has(to.id)) && (await endOf(state, other)) !== "over") {
      notes.push(`The share of ${other.folder} with ${named(other.to)} still makes ${named(to)} an editor here.`);
    }
  }
  return notes;
}
