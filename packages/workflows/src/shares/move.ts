/** What a move does to shares. The server takes them along where that is safe, and the operator decides about the rest. */
import { type Api, list, orDenied, SharingError } from "../api.ts";
import { type Folder, listPath } from "./folder.ts";
import { sendProtection } from "./protection.ts";
import {
  described,
  givesAccess,
  listShares,
  named,
  type Outcome,
  removal,
  run,
  type StoredShare,
  writing,
} from "./share.ts";

export interface Move {
  /** A folder, or one secret if its path does not end with a slash. */
  readonly from: Folder;
  readonly to: Folder;
  /** Some secrets have stayed at `from`, so its approvers stay too. */
  readonly isPartial?: boolean;
  /** The server moves the folder in one request, and decides about its shares. */
  readonly byServer?: boolean;
}

export interface MovePlan {
  /** Describes each share that can go along. */
  readonly carried: readonly string[];
  /** The reasons for which the move would shed a gate or a share. It then needs the operator's consent. */
  readonly obstacles: readonly string[];
  readonly notes: readonly string[];
  /** Set if the token may not list the shares. */
  readonly isUnknown?: true;
}

/** Looks at a move before the secrets go. It changes nothing. */
export async function planMove(api: Api, move: Move): Promise<MovePlan> {
  const { from, to } = move;
  const parent = ({ path }: Folder): string => path.slice(0, path.lastIndexOf("/") + 1);
  const look = (at: Folder, query = {}) => listShares(api, parent(at), query).catch(orDenied);
  const isFolder = from.path.endsWith("/");
  const name = from.path.slice(parent(from).length);
  const source = await look(from, { destination: to.path, name });
  if (source === undefined) return { carried: [], obstacles: [], notes: [], isUnknown: true };
  const target = await look(to);
  const moving = sharesWithin(source.shares, from);
  const obstacles = [...(source.obstacles ?? [])];
  const others = moving.length && (await list(api, listPath(to), { limit: "1" }).catch(orDenied))?.size;
  const has = others === undefined ? !move.byServer && "may have" : others > 0 && "has";
  if (has) obstacles.push(`${to.path} ${has} other secrets, which the shares of ${from.path} would open too.`);
  const notes = source.shares
    .filter((each) => givesAccess(each) && !moving.includes(each))
    .filter(({ folder }) => from.path.startsWith(folder) && !to.path.startsWith(folder))
    .map((each) => `The share of ${each.folder} with ${named(each.to)} does not reach ${to.path}.`);
  for (const policy of source.left_policies ?? [])
    notes.push(`A deny, gate or limit of the policy "${policy}" stays at ${from.path}. Repeat it for ${to.path}.`);
  if (source.in_child_namespace)
    notes.push(`Enclosing namespaces were not checked. Repeat their restrictions of ${from.path} for ${to.path}.`);
  if (!target) notes.push(`The shares of ${parent(to)} cannot be listed. If it has any, they open the moved secrets.`);
  for (const { folder, to: holder } of target?.shares.filter(givesAccess) ?? []) {
    const isAround = to.path.startsWith(folder);
    if (!from.path.startsWith(folder) && (isAround || (isFolder && !folder.startsWith(from.path))))
      notes.push(`The share of ${folder} gives ${named(holder)} access to ${isAround ? to.path : folder}.`);
  }
  notes.push(...awaitingApprovers(target?.shares ?? [], move));
  return { carried: moving.map(described), obstacles, notes };
}

/** Runs after the secrets have moved, and returns a sentence for each share of the plan. Those that the server has left stay. */
export async function finishMove(api: Api, move: Move, carried: readonly string[]): Promise<Outcome> {
  const notes = move.byServer ? [] : await moveShares(api, move);
  const left = new Set(move.byServer ? (await listShares(api, move.from.path)).shares.map(described) : []);
  const steps = carried.map((share) =>
    left.has(share) ? `The share with ${share} stays behind.` : `Moved the share with ${share}.`,
  );
  const [from, to] = [move.from.path, move.to.path];
  const hasLeft = (approver: StoredShare): boolean => {
    const before = described({ ...approver, folder: from + approver.folder.slice(to.length) });
    return carried.includes(before) && !left.has(before);
  };
  const arrived = move.isPartial ? [] : ((await listShares(api, to).catch(orDenied))?.shares ?? []);
  const isFreed = arrived.some((each) => !givesAccess(each) && each.folder.startsWith(to) && hasLeft(each));
  const protection = `The protection in ${from} has moved to ${to}. Later secrets in ${from} do not have it.`;
  return { steps, notes: isFreed ? [...notes, protection] : notes };
}

/** Moves the shares that are still at the old path, and returns the server's warnings. No editor is ever without its gate. */
export async function moveShares(api: Api, { from, to, isPartial }: Move): Promise<readonly string[]> {
  const { shares: listed, protections } = await listShares(api, from.path);
  const within = sharesWithin(listed, from);
  const moving = within.toSorted((a, b) => Number(givesAccess(a)) - Number(givesAccess(b)));
  const there = moving.length === 0 ? [] : (await listShares(api, to.path)).shares;
  const endOf = ({ expiration }: StoredShare): number => (expiration === "" ? Infinity : Date.parse(expiration));
  const arriving = moving
    .filter((each) => each.state !== "deleted" || !givesAccess(each))
    .map((each) => ({ ...each, folder: to.path + each.folder.slice(from.path.length) }));
  const isSame = (a: StoredShare, b: StoredShare): boolean =>
    a.folder === b.folder && a.role === b.role && a.to.id === b.to.id;
  const gone = arriving.find(({ state }) => state === "deleted");
  if (gone)
    throw new SharingError(`The approver ${gone.to.name} is deleted. Name another one, and move the shares again.`);
  const missingIn = (shares: readonly StoredShare[]) =>
    arriving.filter((each) => !shares.some((old) => isSame(old, each) && endOf(old) >= endOf(each)));
  const leaving = moving.filter((each) => !arriving.some((other) => isSame(other, each))).reverse();
  const folders = (all: readonly StoredShare[]) =>
    Map.groupBy(
      all.filter((each) => !givesAccess(each)),
      (each) => each.folder,
    );
  // A second approver would wait for the first, so a new protection arrives as a whole.
  for (const [folder, approvers] of folders(arriving)) {
    const old = protections?.find((each) => each.folder === from.path + folder.slice(to.path.length));
    if (old === undefined || folders(there).has(folder)) continue;
    const direct = old.direct.flatMap(({ state, key }) => (state === "deleted" ? [] : key));
    await sendProtection(api, folder, {
      approvers: approvers.map(({ to: { id } }) => id),
      approvals: old.approvals,
      direct,
    });
  }
  const { notes } = await run(missingIn(there).map((each) => writing(api, each, { expiration: each.expiration })));
  // The server warns if it shortens a share. The old one is then the only record of how long it should last.
  if (notes.length > 0 && missingIn((await listShares(api, to.path)).shares).length > 0)
    throw new SharingError(
      `${notes.join(" ")} The shares also stay at ${from.path}, until someone with lasting access moves them.`,
    );
  await run(leaving.filter((each) => givesAccess(each) || !isPartial).map((each) => removal(api, each)));
  return notes;
}

/** Names the protections that only the destination is under. */
function awaitingApprovers(shares: readonly StoredShare[], { from, to }: Move): readonly string[] {
  const approvers = shares.filter(
    (each) => !givesAccess(each) && to.path.startsWith(each.folder) && !from.path.startsWith(each.folder),
  );
  return [...Map.groupBy(approvers, (each) => each.folder)].map(
    ([folder, all]) =>
      `${folder} is protected, so ${all.map((each) => named(each.to)).join(" or ")} approves changes of ${to.path}.`,
  );
}

function sharesWithin(shares: readonly StoredShare[], { path }: Folder): readonly StoredShare[] {
  return shares.filter(({ folder }) => path.endsWith("/") && folder.startsWith(path));
}
