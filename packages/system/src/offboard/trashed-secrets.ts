/** Marks the secrets in the trash that a client knows, so that they are due once they are restored. */
import { isBehindSeal, type Namespace } from "@strongroom/core/common";
import { resolveBelow } from "@strongroom/core/mounts";
import type { TrashedPlace } from "@strongroom/core/trash";
import type { PastRead } from "@strongroom/logical";
import type { Review } from "../access/review.ts";
import { inCommands } from "./end-access.ts";
import type { Offboarding } from "./offboarding.ts";
import { type ReadAt, readsByPresentPath } from "./read-places.ts";

/** The digests of one secret can take half a megabyte. */
export const MARKS_PER_COMMAND = 8;

interface TrashedSecret {
  readonly place: TrashedPlace;
  /** Below the mount. */
  readonly path: string;
  readonly reads: readonly PastRead[];
  /** False if only earlier versions have a known value. */
  readonly isCurrent: boolean;
}

/** Returns their number. Call it before the marks of present secrets, which would stand for their namesakes in the trash. */
export async function markTrashed(
  run: Offboarding,
  reads: readonly ReadAt[],
  action: "list" | "mark",
  covers: (path: string) => boolean = () => true,
): Promise<number> {
  const { services, report } = run;
  const pathOf = ({ place, path }: TrashedSecret): string =>
    report.pathOf(place.namespace, place.mount.entry.path + path);
  const all = reads.length === 0 ? [] : await run.review((review) => knownInTrash(review, run.within, reads));
  const known = all.filter((secret) => covers(pathOf(secret)));
  await inCommands(
    run,
    action === "mark" ? known : [],
    (tx, { place, path, reads: past }) =>
      services.trashedPlaces.open(tx, place, "entry", (scope) =>
        place.mount.backend.exposures?.markDue(scope, path, past),
      ),
    MARKS_PER_COMMAND,
  );
  const [first, ...others] = known.filter(({ isCurrent }) => isCurrent);
  if (first === undefined) return known.length;
  const names = pathOf(first) + (others.length === 0 ? "" : ` and ${others.length} more`);
  report.warnings.add(`The client knows secrets in the trash, which are due if they are restored: ${names}.`);
  return known.length;
}

async function knownInTrash(review: Review, within: Namespace, reads: readonly ReadAt[]): Promise<TrashedSecret[]> {
  const { services, tx } = review;
  const known: TrashedSecret[] = [];
  for (const namespace of await services.trashedPlaces.namespaces(tx, within)) {
    if (isBehindSeal(namespace)) continue;
    const places = await Array.fromAsync(services.trashedPlaces.list(tx, [namespace], ({ exposures }) => !!exposures));
    if (places.length === 0) continue;
    const traced = await readsByPresentPath(review, { within, namespace }, reads);
    for (const some of Map.groupBy(places, ({ mount }) => mount.entry.uuid).values()) {
      let inMount: ReadonlyMap<string, readonly PastRead[]> | undefined;
      for (const place of some) {
        inMount ??= await readsIn(review, place, traced);
        if (inMount.size > 0) for (const each of await knownAt(review, place, inMount)) known.push(each);
      }
    }
  }
  return known;
}

/** Returns the reads of the place's mount, by the paths that its engine gives the secrets. */
async function readsIn(
  { pacer }: Review,
  { mount: { entry, backend, info } }: TrashedPlace,
  traced: ReadonlyMap<string, readonly PastRead[]>,
): Promise<ReadonlyMap<string, readonly PastRead[]>> {
  const found = new Map<string, readonly PastRead[]>();
  for (const [full, reads] of traced) {
    await pacer.step();
    for (const start of [entry.path, ...entry.formerPaths].filter((each) => full.startsWith(each))) {
      const path = backend.exposures?.presentPath(resolveBelow("", backend, full.slice(start.length)).path, info);
      if (path !== undefined) found.set(path, [...(found.get(path) ?? []), ...reads]);
    }
  }
  return found;
}

async function knownAt(
  { services, tx }: Review,
  place: TrashedPlace,
  inMount: ReadonlyMap<string, readonly PastRead[]>,
): Promise<readonly TrashedSecret[]> {
  const hooks = place.mount.backend.exposures;
  const known: TrashedSecret[] = [];
  await services.trashedPlaces.open(tx, place, "entry", async (scope) => {
    // An object's storage also shows the present secrets of its mount.
    for await (const path of place.entry ? (hooks?.paths(scope.storage) ?? []) : inMount.keys()) {
      const reads = inMount.get(path);
      const exposure = reads && (await hooks?.assess(scope, path, reads));
      if (reads && exposure) known.push({ place, path, reads, isCurrent: exposure.keys.length > 0 });
    }
  });
  return known;
}
