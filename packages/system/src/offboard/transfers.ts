/**
 * Finds the reads whose values may be at another path too. The audit trail has the source of a move or a copy, but not its
 * destination, so a chain is doubted at the path that was read.
 */
import { type FoundRequest, mayHaveValue } from "@strongroom/audit";
import type { Namespace } from "@strongroom/core/common";
import type { ClientRead } from "../clients/client-reads.ts";
import type { Flows, Reached } from "../flows.ts";
import { followersOf } from "../followers.ts";
import type { Review } from "../policies/review.ts";
import { nameOfPath } from "../policies/secret-names.ts";
import { atPlace, type Place, pastRead, placesOf, readPlaces, type Use } from "./known-secrets.ts";
import type { Trail } from "./trail.ts";

export interface Untraced {
  readonly kind: "move" | "copy" | "reference" | "import" | "unmount";
  /** The name of a secret, the path of a disabled mount, or `imports`. */
  readonly name: string;
  /** The recorded paths of the reads. There are none if any read may be concerned. */
  readonly paths: readonly string[];
}

export type Transfers = Readonly<Record<"transfers" | "imports" | "deletions", readonly FoundRequest[]>>;

const IMPORTS_MAX = 1000;

/** Returns the requests of all clients that may be moves, copies, references or imports, and the deletions that may hide their results. */
export async function searchTransfers(trail: Trail): Promise<Transfers> {
  const asked = { path: "*/move*", alsoAt: ["*/copy*", "*/references/*"], only: undefined };
  const transfers = (await trail.lastWrites(asked, "more secrets were moved or copied")).filter(mayHaveValue);
  const imported = { path: "*/restore/*", alsoAt: ["*sys/import-record/*"], limit: IMPORTS_MAX };
  const imports = await trail.lastWrites(imported, "there are more imports");
  const deleted = { path: "*/metadata/*", alsoAt: ["*sys/mounts/*"], operations: ["delete"] };
  const deletions = transfers.length > 0 ? await trail.lastWrites(deleted, "more secrets were deleted") : [];
  return { transfers, imports, deletions };
}

/** The time of a read proves nothing, because the last read of a path stands for the earlier ones. */
export async function untracedReads(
  review: Review,
  within: Namespace,
  recorded: Transfers,
  reads: readonly ClientRead[],
): Promise<readonly Untraced[]> {
  const { found, has, hasCopies, hasMovedOriginals } = await resolveTransfers(review, within, recorded);
  const places = [...(await readPlaces(review, within, reads.map(pastRead)))];
  const seen = new Set<Flows>();
  const readsAt = new Map(places.map((each) => [each.place.mountUuid + each.place.path, each.reads]));
  for (const { place, flows, reads: past } of places) {
    await review.pacer.step(place.path.length);
    const home = place.namespace.path.slice(within.path.length);
    const nameAt = (at: Reached["secret"]): string => nameOfPath(review, within, home + flows.pathsOf(at)[0]);
    // A move ends a reference, and any secret that was read may be the moved one.
    const partners = seen.has(flows) ? [] : await flows.partnersOf((at) => has("move", { ...place, ...at }));
    seen.add(flows);
    for (const each of partners) found.push({ kind: "reference", name: nameAt(each), paths: [] });
    const reached = await flows.followersAt(place);
    const paths = past.map(({ path }) => path);
    for (const each of await staleFollowers(review, place, reached)) {
      const theirs = readsAt.get(each.mountUuid + each.path) ?? [];
      // Another secret through which the client has read is assessed by itself, unless a reference has changed its text since.
      const isRead =
        theirs !== past && past.every(({ through, path }) => through && theirs.some((it) => it.path === path));
      const isChanged: Use<boolean> = (hooks, context) => hooks.hasTakenSince(context, each.path, theirs, each.untilMs);
      if (!isRead || (await atPlace(review.services, review, { ...place, ...each }, isChanged)))
        found.push({ kind: "reference", name: nameAt(each), paths });
    }
    await atPlace(review.services, review, place, (hooks, context) => {
      const [{ id }, name] = [place.namespace, nameAt(place)];
      for (const { secret } of reached)
        if (has("copy", { ...place, ...secret })) found.push({ kind: "copy", name: nameAt(secret), paths });
      if (has("move", place)) found.push({ kind: "move", name, paths });
      const isCopy = hooks.isCopy?.(context, place.path);
      // After a deletion, the secret at this path may not be the one that was read.
      const isUnknown = isCopy === undefined || has("metadata", place) || hasMovedOriginals.has(id);
      const mayHaveTwin = isUnknown && hasCopies.has(id) && place.path.startsWith("data/");
      if (isCopy || mayHaveTwin || has("copy", place)) found.push({ kind: "copy", name, paths });
    });
  }
  return found;
}

/** Returns the secrets that keep an earlier value of the source, because a reference has ended, stopped or lost its source. */
async function staleFollowers(review: Review, source: Place, reached: readonly Reached[]) {
  const stale = reached.flatMap(({ secret, cutMs, untilMs }) => (cutMs < Infinity ? { ...secret, untilMs } : []));
  const { services, tx } = review;
  const mount = services.mounts.all(tx, "read").enabled(source.mountUuid);
  if (mount === undefined || stale.length === reached.length) return stale;
  const name = source.path.slice("data/".length);
  for (const each of await followersOf(services, review, { ...source, mount, name, covers: (it) => it === name }))
    if (!(await each.isCurrent()))
      stale.push({ mountUuid: each.mountUuid, path: `data/${each.name}`, untilMs: Infinity });
  return stale;
}

/** `found` has the doubts that concern all reads. The sets have the IDs of namespaces, which no copy leaves. */
async function resolveTransfers({ services, tx, pacer }: Review, within: Namespace, recorded: Transfers) {
  const { transfers, imports, deletions } = recorded;
  const requests = new Map<string, Place>();
  const found: Untraced[] = [];
  let isImported = imports.length >= IMPORTS_MAX;
  let firstMs = Infinity;
  for (const { path, time } of [...transfers, ...imports, ...deletions]) {
    await pacer.step();
    const places = placesOf(services, tx, within, path);
    for (const place of places) requests.set(`${place.mountUuid}/${place.path.replace(/\/$/, "")}`, place);
    isImported ||= /sys\/import-record\/[^/]+$/.test(path) || places.some((each) => each.path.startsWith("restore/"));
    // The paths of a disabled mount no longer resolve, so the requests in it cannot be matched.
    if (/\/(?:move|copy|references)(?:\/|$)/.test(path)) firstMs = Math.min(firstMs, Date.parse(time));
    if (path.includes("sys/mounts/") && Date.parse(time) >= firstMs)
      found.push({ kind: "unmount", name: path.replace("sys/mounts/", "").replace(/\/?$/, "/"), paths: [] });
  }
  if (isImported) found.push({ kind: "import", name: "imports", paths: [] });
  const has = (route: string, place: Place): boolean => requestsFor(route, place).some((key) => requests.has(key));
  const [hasCopies, hasMovedOriginals] = [new Set<string>(), new Set<string>()];
  for (const place of requests.values()) {
    await pacer.step();
    const [route, ...name] = place.path.split("/");
    const source = { ...place, path: ["data", ...name].join("/") };
    if (route === "copy") hasCopies.add(place.namespace.id);
    // An original that was copied and then moved can be any secret by now.
    if ((route === "copy" && has("move", source)) || (route === "move" && has("copy", source)))
      hasMovedOriginals.add(place.namespace.id);
  }
  return { found, has, hasCopies, hasMovedOriginals };
}

/** Returns `UUID/move`, `UUID/move/a` and `UUID/move/a/b` for `data/a/b`, and for `a/b` from before the engine had versions. */
function requestsFor(route: string, { mountUuid, path }: Place): readonly string[] {
  const segments = [route, ...path.replace(/^data\//, "").split("/")];
  return segments.map((_, last) => [mountUuid, ...segments.slice(0, last + 1)].join("/"));
}
