/** Takes the shares and approvers of a folder along when it moves. Each keeps its policy and group, and so its credentials and its end. */
import { type Api, hasStatus, list, SharingError } from "./api.ts";
import { type Folder, listPath, requirePlainName } from "./folder.ts";
import { type Outcome, type Plan, planOf, run } from "./plan.ts";
import { liftedBy } from "./restrictions.ts";
import { givesAccess, named } from "./share.ts";
import { State, type StoredShare } from "./state.ts";

export interface Move {
  /** A folder, or one secret if its path does not end with a slash. */
  readonly from: Folder;
  readonly to: Folder;
}

export interface MovePlan {
  /** Describes each share that can go along. */
  readonly carried: readonly string[];
  /** The reasons for which the move would shed a gate or a share. It then needs the operator's consent. */
  readonly obstacles: readonly string[];
  readonly notes: readonly string[];
}

/** Looks at a move before the secrets go. It changes nothing. */
export async function planMove(api: Api, move: Move): Promise<MovePlan> {
  const { from, to } = move;
  const state = await State.read(api).catch((error: unknown) => {
    if (!hasStatus(error, 403)) throw error;
  });
  if (state === undefined) {
    const unknown = `This token may not read policies. If ${from.path} is shared or needs approval, that does not move along.`;
    return { carried: [], obstacles: [], notes: from.path.endsWith("/") ? [unknown] : [] };
  }
  const moving = sharesWithin(state, from);
  const around = (path: string): readonly StoredShare[] =>
    state.shares.filter((each) => !moving.includes(each) && path.startsWith(each.folder));
  const [before, after] = [around(from.path), around(to.path)];
  const [left, entered] = [
    before.filter((each) => !after.includes(each)),
    after.filter((each) => !before.includes(each)),
  ];
  const obstacles = shedGates(left, [...after, ...moving.filter(({ folder }) => folder === from.path)], to);
  if (moving.length > 0) obstacles.push(...(await obstaclesAt(state, move)));
  const notes = [
    ...left
      .filter(givesAccess)
      .map((each) => `The share of ${each.folder} with ${named(each.to)} does not reach ${to.path}.`),
    ...entered
      .filter(givesAccess)
      .map((each) => `The share of ${each.folder} gives ${named(each.to)} access to ${to.path}.`),
  ];
  return { carried: moving.map((each) => `${named(each.to)} as ${each.role} of ${each.folder}`), obstacles, notes };
}

/** Names the denies, gates and narrower rules that limit a share now, and would not once it has moved. */
export async function liftedRestrictions(api: Api, move: Move): Promise<readonly string[]> {
  return liftedIn(await State.read(api), move);
}

/** Rewrites the shares of a folder and its subfolders for the new path. With equal paths it follows a change of the engine. */
export async function moveShares(api: Api, move: Move): Promise<Outcome> {
  const there = await run(api, (state, done) => planCarrying(state, done, move));
  if (move.from.path === move.to.path) return there;
  const here = await run(api, (state, done) => planOf(state, done, { store: move.from, folders: [move.from.path] }));
  return { steps: [...there.steps, ...here.steps], notes: [...new Set([...there.notes, ...here.notes])] };
}

async function planCarrying(state: State, done: ReadonlySet<string>, { from, to }: Move): Promise<Plan> {
  const wanted = sharesWithin(state, from).map((each) => ({
    ...each,
    folder: to.path + each.folder.slice(from.path.length),
  }));
  for (const { folder } of wanted) requirePlainName({ ...to, path: folder });
  return planOf(state, done, { store: to, formerStore: from, folders: [to.path], wanted });
}

async function obstaclesAt(state: State, move: Move): Promise<readonly string[]> {
  const { path } = move.to;
  try {
    const names = await list(state.api, listPath(move.to), { limit: "1" });
    await planCarrying(state, new Set(), move);
    const opened = `${path} has other secrets, which the shares of ${move.from.path} would open too.`;
    return [...(names.size > 0 ? [opened] : []), ...(await liftedIn(state, move))];
  } catch (error) {
    if (hasStatus(error, 403)) return [`This token may not move the shares of ${move.from.path}.`];
    if (error instanceof SharingError) return [error.message];
    throw error;
  }
}

async function liftedIn(state: State, { from, to }: Move): Promise<readonly string[]> {
  const lifted: string[] = [];
  for (const share of sharesWithin(state, from).filter(givesAccess)) {
    const moved = { ...to, path: to.path + share.folder.slice(from.path.length) };
    lifted.push(...(await liftedBy(state, share, { from: { ...from, path: share.folder }, to: moved })));
  }
  return [...new Set(lifted)];
}

/** A gate that the move leaves is made up for only by one at the destination that has no further approver. */
function shedGates(left: readonly StoredShare[], there: readonly StoredShare[], { path }: Folder): string[] {
  const gatesIn = (shares: readonly StoredShare[]): Map<string, StoredShare[]> =>
    Map.groupBy(
      shares.filter(({ role }) => role === "approver"),
      ({ folder }) => folder,
    );
  const kept = [...gatesIn(there).values()];
  return [...gatesIn(left)].flatMap(([folder, approvers]) => {
    if (kept.some((gate) => gate.every(({ to }) => approvers.some((each) => each.to.id === to.id)))) return [];
    const whose =
      kept.length === 0 ? "approval" : `the approval of ${approvers.map(({ to }) => named(to)).join(" or ")}`;
    return `Changes in ${folder} need ${whose}, and those of ${path} would not.`;
  });
}

/** A `kept` share follows the one that it belongs to. */
function sharesWithin(state: State, { path }: Folder): readonly StoredShare[] {
  return state.shares.filter(({ folder, role }) => path.endsWith("/") && folder.startsWith(path) && role !== "kept");
}
