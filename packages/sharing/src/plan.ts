/**
 * Plans the writes of a change from the present state, and runs them. A run plans again until nothing is left to do. So it
 * checks its result, resumes an interrupted run, and takes into account what another administrator has done meanwhile.
 */
import { type Api, hasStatus, SharingError } from "./api.ts";
import { draftOf } from "./draft.ts";
import { isRelated, type Store } from "./folder.ts";
import { layoutOf, mayOverride } from "./layout.ts";
import { givesAccess, type NamedShare, named, policyText } from "./share.ts";
import { State, type StoredShare } from "./state.ts";
import { type Step, Steps, type Target } from "./steps.ts";

export interface Plan {
  readonly steps: readonly Step[];
  readonly notes: readonly string[];
}

/** What a run has done, or with `plans` what it would do. */
export interface Outcome {
  readonly steps: readonly string[];
  readonly notes: readonly string[];
}

export interface RunOptions {
  /** Changes nothing. */
  readonly plans?: boolean | undefined;
}

export interface Change {
  /** The engine of the folders. */
  readonly store: Store;
  /** The engine that the wanted shares move from. */
  readonly formerStore?: Store;
  /** The folders whose shares change. Those above and below them may have to follow. */
  readonly folders: readonly string[];
  readonly wanted?: readonly Target[];
  readonly removed?: readonly StoredShare[];
  readonly copiesRights?: boolean | undefined;
}

/** `done` has the texts of the steps that this run has completed. */
type Planner = (state: State, done: ReadonlySet<string>) => Promise<Plan>;

const ROUNDS_MAX = 8;

export async function run(api: Api, planner: Planner, { plans }: RunOptions = {}): Promise<Outcome> {
  const done = new Set<string>();
  const notes = new Set<string>();
  let lastFailure = "";
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const plan = await planner(await State.read(api), done);
    for (const note of plan.notes) notes.add(note);
    if (plans) return { steps: plan.steps.map(({ text }) => text), notes: [...notes] };
    if (plan.steps.length === 0) return { steps: [...done], notes: [...notes] };
    try {
      for (const step of plan.steps) {
        for (const warning of (await step.run()) ?? []) notes.add(warning);
        done.add(step.text);
      }
    } catch (error) {
      // A failed check-and-set has this status. Any other cause fails again in the same way.
      if (!hasStatus(error, 400) || String(error) === lastFailure) throw error;
      lastFailure = String(error);
    }
  }
  throw new SharingError("Another administrator keeps changing these shares. Look at the folder, and try again.");
}

/** Throws `SharingError` if a wanted share may not be made. */
export async function planOf(state: State, done: ReadonlySet<string>, change: Change): Promise<Plan> {
  const { store, folders, wanted = [], removed = [], copiesRights = false } = change;
  const isNear = ({ folder }: NamedShare): boolean => folders.some((each) => isRelated(each, folder));
  const replaced = new Set([...wanted, ...removed].map(({ name }) => name));
  const staying = state.shares.filter(({ name }) => !replaced.has(name));
  const owners = new Map([...staying, ...wanted].map((share) => [share.name, share]));
  const stray = new Set(staying.filter((share) => share.of !== undefined && isNear(share) && !owners.has(share.of)));
  const all = [...staying.filter((share) => !stray.has(share)), ...wanted];
  const steps = new Steps(state, done);
  const notes: string[] = [];
  const neighbours = staying.filter(
    (share) => givesAccess(share) && isNear(share) && share.folder.startsWith(store.mount),
  );
  for (const share of [...wanted, ...neighbours]) {
    const [layout, stored, isWanted] = [
      layoutOf(store, share, all),
      state.stored(share.name),
      replaced.has(share.name),
    ];
    const inner = wanted.find(({ folder }) => folder.length > share.folder.length);
    // A share with the same layout may still lack its rules for the subfolder, having left them to a wider policy.
    if (!isWanted && stored?.layout === layout.digest && !(inner && mayOverride(inner, share))) continue;
    if (stored?.isEdited) {
      if (isWanted) throw new SharingError(editedText(stored));
      notes.push(editedText(stored));
      continue;
    }
    // The permission reaches a neighbour only where its rules make room for the wanted share of a subfolder.
    const copiesIn = copiesRights ? (isWanted ? share : inner)?.folder : undefined;
    const formerStore = isWanted ? change.formerStore : undefined;
    const draft = await draftOf({ state, share, layout, all, copiesIn, formerStore, isNeighbour: !isWanted });
    const [refusal] = isWanted ? draft.obstacles : wanted.some(givesAccess) ? draft.conflicts : [];
    if (refusal !== undefined) {
      const whom = isWanted ? share : (wanted[0] ?? share);
      throw new SharingError(`${whom.folder} cannot be shared with ${named(whom.to)}: ${refusal}.`);
    }
    notes.push(...(isWanted ? draft.notes : []), ...draft.conflicts.map((conflict) => `Take care, ${conflict}.`));
    const kept = draft.kept.map(({ share: each, rules }) => ({ share: state.named(each), rules }));
    for (const { share: each, rules } of kept) {
      // The neighbours must make room for a new copy too. A refusal in the next round would leave the share made.
      if (isWanted && !all.some(({ name }) => name === each.name)) all.push(each);
      // A neighbour's copy keeps its members, since its holder may have been deleted or removed.
      const keepsMembers = !isWanted && (await state.directory.groupNamed(each.name)) !== undefined;
      if (state.stored(each.name)?.isEdited) notes.push(editedText(each));
      else await steps.write(keepsMembers ? each : { ...each, ttlSeconds: 0 }, policyText(each, rules));
    }
    await steps.write(share, policyText({ ...share, layout: layout.digest }, draft.rules));
    const isKept = ({ name }: NamedShare): boolean => kept.some((each) => each.share.name === name);
    for (const each of staying) if (each.of === share.name && !isKept(each)) stray.add(each);
  }
  for (const share of [...removed, ...stray]) notes.push(...(await steps.remove(share)));
  return { steps: steps.inOrder({ removesFirst: wanted.length === 0 }), notes };
}

export function editedText({ name }: NamedShare): string {
  return `The policy ${name} was edited by hand, so it stays as it is. Restore or delete it to manage it here again.`;
}
