/** Takes the shares and approvers of a folder along when it moves. Each keeps its policy and group, and so its credentials and its end. */
import { type Api, hasStatus, list, SharingError } from "./api.ts";
import { type Folder, listPath, requirePlainName } from "./folder.ts";
import { type Outcome, type Plan, planOf, run } from "./plan.ts";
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
  const isGated = [...after, ...moving].some(
    ({ role, folder }) => role === "approver" && (folder === from.path || to.path.startsWith(folder)),
  );
  const gates = new Set(left.filter(({ role }) => role === "approver").map(({ folder }) => folder));
  const obstacles = isGated
    ? []
    : [...gates].map((folder) => `Changes in ${folder} need approval, and those of ${to.path} would not.`);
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
  return planOf(state, done, { store: to, folders: [to.path], wanted });
}

async function obstaclesAt(state: State, move: Move): Promise<readonly string[]> {
  const { path } = move.to;
  try {
    const names = await list(state.api, listPath(move.to), { limit: "1" });
    if (names.size > 0) return [`${path} has other secrets, which the shares of ${move.from.path} would open too.`];
    await planCarrying(state, new Set(), move);
    return [];
  } catch (error) {
    if (hasStatus(error, 403)) return [`This token may not move the shares of ${move.from.path}.`];
    if (error instanceof SharingError) return [error.message];
    throw error;
  }
}

/** A `kept` share follows the one that it belongs to. */
function sharesWithin(state: State, { path }: Folder): readonly StoredShare[] {
  return state.shares.filter(({ folder, role }) => path.endsWith("/") && folder.startsWith(path) && role !== "kept");
}
