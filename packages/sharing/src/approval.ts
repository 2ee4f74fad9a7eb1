/** The switch that makes the changes of a folder need approval. It is on while the folder has an approver. */
import { type Api, SharingError } from "./api.ts";
import { type Folder, requirePlainName } from "./folder.ts";
import { editedText, type Outcome, planOf, type RunOptions, run } from "./plan.ts";
import { findCaller, findRecipient } from "./recipients.ts";
import type { Recipient } from "./share.ts";
import { State, type StoredShare } from "./state.ts";
import { deletionText } from "./steps.ts";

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
  const { folder } = wish;
  requirePlainName(folder);
  const given: Recipient[] = [];
  for (const name of wish.approvers) given.push(await findRecipient(api, name, { createsEntity: !wish.plans }));
  const approvers = new Map((given.length > 0 ? given : await defaultApprovers(api, folder)).map((to) => [to.id, to]));
  return run(
    api,
    async (state, done) => {
      const wanted = [...approvers.values()].map((to) => ({
        ...state.named({ folder: folder.path, role: "approver", to }),
        ttlSeconds: 0,
      }));
      const removed = removable(
        approversAt(state, folder).filter((each) => !approvers.has(each.to.id) && !done.has(deletionText(each))),
      );
      const plan = await planOf(state, done, { store: folder, folders: [folder.path], wanted, removed });
      return { ...plan, notes: [...plan.notes, ...stuckEditors(state, folder, [...approvers.values()])] };
    },
    wish,
  );
}

export function endApproval(api: Api, wish: Wish): Promise<Outcome> {
  const { folder } = wish;
  return run(
    api,
    async (state, done) => {
      const removed = removable(approversAt(state, folder));
      return planOf(state, done, { store: folder, folders: [folder.path], removed });
    },
    wish,
  );
}

function approversAt(state: State, { path }: Folder): readonly StoredShare[] {
  return state.shares.filter(({ folder, role }) => folder === path && role === "approver");
}

async function defaultApprovers(api: Api, folder: Folder): Promise<readonly Recipient[]> {
  const present = approversAt(await State.read(api), folder).map(({ to }) => to);
  if (present.length > 0) return present;
  const caller = await findCaller(api);
  if (caller !== undefined) return [caller];
  throw new SharingError("This token belongs to no person of the namespace, so it cannot approve. Name an approver.");
}

/** An edited policy is never deleted, and would keep the switch on. */
function removable(approvers: readonly StoredShare[]): readonly StoredShare[] {
  const edited = approvers.find(({ isEdited }) => isEdited);
  if (edited !== undefined) throw new SharingError(editedText(edited));
  return approvers;
}

/** Names the editors whose changes nobody can approve. */
function stuckEditors(state: State, { path }: Folder, approvers: readonly Recipient[]): readonly string[] {
  const editors = state.shares.filter(
    ({ role, folder }) => role === "editor" && (folder.startsWith(path) || path.startsWith(folder)),
  );
  return editors.flatMap(({ to }) => {
    if (to.kind === "application")
      return `The application ${to.name} cannot ask for approval, so it can no longer write in ${path}.`;
    const isAlone = to.kind === "person" && approvers.every(({ id }) => id === to.id);
    return isAlone ? `Nobody approves their own changes, so ${to.name} needs a second approver.` : [];
  });
}
