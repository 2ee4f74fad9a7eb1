/** The switch that makes the changes of a folder need approval. It is on while the folder has an approver. */
import { type Api, orDenied, read, SharingError } from "../api.ts";
import { membersOf } from "./directory.ts";
import type { Folder } from "./folder.ts";
import { folderNotes } from "./folder-check.ts";
import { requireHolder } from "./recipients.ts";
import {
  listShares,
  named,
  type Outcome,
  type Recipient,
  type RunOptions,
  readsValues,
  recipientOf,
  removal,
  run,
  type Share,
  sharesAround,
  writing,
} from "./share.ts";

interface Wish extends RunOptions {
  readonly folder: Folder;
}

/**
 * `approvers` are names of people and groups, and replace the present ones. Without any, these stay, or the caller becomes
 * the first. Throws `SharingError`.
 */
export async function requireApproval(
  api: Api,
  wish: Wish & { readonly approvers: readonly string[] },
): Promise<Outcome> {
  const folder = wish.folder.path;
  const shares = await sharesAround(api, folder);
  const folderWarnings = await folderNotes(api, wish.folder);
  const present = approversAt(shares, folder);
  const given: Recipient[] = [];
  for (const name of wish.approvers) given.push(recipientOf(await requireHolder(api, folder, name, wish)));
  if (given.length === 0)
    given.push(...(present.length > 0 ? present.map(({ to }) => to) : [await caller(api, folder)]));
  const approvers = [...new Map(given.map((to) => [to.id, to])).values()];
  // The new ones come first, so that the folder is protected at every moment.
  const steps = [
    ...approvers
      .filter(({ id }) => !present.some(({ to }) => to.id === id))
      .map((to) => writing(api, { folder, role: "approver", to })),
    ...present.filter(({ to }) => !approvers.some(({ id }) => to.id === id)).map((each) => removal(api, each)),
  ];
  const blind = await blindApprovers(api, shares, folder, approvers);
  const outcome = await run(steps, wish, [...folderWarnings, ...stuckEditors(shares, folder, approvers), ...blind]);
  if (wish.plans) return outcome;
  const after = await listShares(api, folder);
  if (approversAt(after.shares, folder).length > 0) return outcome;
  throw new SharingError(`Another administrator has removed the approvers of ${folder} meanwhile. Repeat the command.`);
}

export async function endApproval(api: Api, wish: Wish): Promise<Outcome> {
  const { path } = wish.folder;
  const ending = approversAt((await listShares(api, path)).shares, path);
  const notes = await folderNotes(api, wish.folder, ending);
  return run(
    ending.map((each) => removal(api, each)),
    wish,
    notes,
  );
}

function approversAt(shares: readonly Share[], path: string): readonly Share[] {
  return shares.filter(({ folder, role }) => folder === path && role === "approver");
}

async function caller(api: Api, folder: string): Promise<Recipient> {
  const { entity_id: id = "" } = (await read<{ entity_id?: string }>(api, "auth/token/lookup-self")) ?? {};
  const { found } = await listShares(api, folder, { find: id });
  if (found !== undefined) return recipientOf(found);
  throw new SharingError("This token belongs to no person of the namespace, so it cannot approve. Name an approver.");
}

/** Names the approvers that no share lets read the folder, also through a group. */
async function blindApprovers(
  api: Api,
  shares: readonly Share[],
  path: string,
  approvers: readonly Recipient[],
): Promise<readonly string[]> {
  const readers = new Set<string>();
  for (const { to } of shares.filter((each) => readsValues(each) && path.startsWith(each.folder))) {
    const { people = [], groups = [] } = (await membersOf(api, to).catch(orDenied)) ?? {};
    for (const id of [to.id, ...people, ...groups]) readers.add(id);
  }
  return approvers
    .filter(({ id }) => !readers.has(id))
    .map(
      (to) =>
        `Without a share or a policy for ${path}, ${named(to)} sees which keys change, but no values. To show them, add a share as viewer.`,
    );
}

/** Names the editors and proposers whose changes nobody can approve. */
function stuckEditors(shares: readonly Share[], path: string, approvers: readonly Recipient[]): readonly string[] {
  const editors = shares.filter(({ role, to }) => role === "editor" || (role === "proposer" && to.kind === "person"));
  return editors.flatMap(({ to }) => {
    if (to.kind === "application")
      return `The writes of the application ${to.name} in ${path} now wait for approval, and need a login: a plain token cannot ask.`;
    const isAlone = to.kind === "person" && approvers.every(({ id }) => id === to.id);
    return isAlone ? `Nobody approves their own changes, so ${to.label ?? to.name} needs a second approver.` : [];
  });
}
