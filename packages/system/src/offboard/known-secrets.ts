/** Asks the engines which of the secrets that a client has read still have those values, and marks them as due. */

import { enterNamespace, isOpen, type Namespace, namespaceOf } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { refsOf } from "@strongroom/core/lease";
import { resolveBelow } from "@strongroom/core/mounts";
import type { Standing } from "@strongroom/core/standing";
import type { Exposure, ExposureHooks, PastRead } from "@strongroom/logical";
import { clusterVersionOf, type Transaction } from "@strongroom/storage";
import type { ClientRead } from "../clients/client-reads.ts";
import { Flows } from "../flows.ts";
import type { Review } from "../policies/review.ts";
import { nameOfPath } from "../policies/secret-names.ts";
import type { Holdings } from "./holdings.ts";

/** A path below a mount. */
export interface Place {
  readonly namespace: Namespace;
  readonly mountUuid: string;
  readonly path: string;
}

export interface KnownSecret extends Pick<Exposure, "keys" | "isCertain" | "isDue"> {
  /** This path and `rotatePath` begin at the request's namespace. */
  readonly path: string;
  readonly name: string;
  readonly rotatePath: string | undefined;
  /** The reason why a rotation could hand the new value to the client; empty if it could not. */
  readonly obstacle: string;
  /** The followers of it that the client has read. */
  readonly via: readonly string[];
  readonly place: Place;
  readonly reads: readonly PastRead[];
  /** The secrets that follow the known keys. They need their own marks, since they keep the values if a reference ends. */
  readonly followers: readonly Pick<KnownSecret, "place" | "reads">[];
}

/** The reads of one secret, also through its followers. */
interface ReadPlace {
  readonly place: Place;
  readonly flows: Flows;
  readonly reads: ReadAt[];
}

type ReadAt = PastRead & { readonly path: string };
type Receivers = Pick<Holdings, "standing" | "ownerless">;
export type Use<T> = (hooks: ExposureHooks, context: Parameters<ExposureHooks["assess"]>[0]) => Promise<T> | T;

export async function knownSecrets(
  review: Review,
  within: Namespace,
  { reads, holdings }: { readonly reads: readonly ClientRead[]; readonly holdings: Receivers },
): Promise<KnownSecret[]> {
  const { services, pacer } = review;
  // The records of a webhook's calls from before cluster version 9 name no owner, and members of 0.4.0 omit those that failed.
  const calls = holdings.standing.flatMap(({ kind, namespace, uses: [use] }) =>
    kind === "webhook" && use ? { path: namespace.path.slice(within.path.length) + use.path, ...EVERY_CALL } : [],
  );
  const secrets: KnownSecret[] = [];
  const places = await readPlaces(review, within, [...reads.map(pastRead), ...calls]);
  for (const { place, flows, reads: past } of places) {
    await pacer.step();
    const secret = await atPlace(services, review, place, async (hooks, context) => {
      const exposure = await hooks.assess(context, place.path, past);
      if (exposure === undefined) return undefined;
      const mount = place.namespace.path.slice(within.path.length) + context.mount.path;
      const own = context.mount.path + exposure.path;
      const followers = holdings.ownerless.length === 0 ? [] : await flows.followersOf((path) => path === own);
      const open = followers.flatMap((each) =>
        each.untilMs === Infinity ? flows.pathsOf(each.secret).slice(0, 1) : [],
      );
      return {
        ...exposure,
        path: mount + exposure.path,
        name: nameOfPath(review, within, mount + exposure.path),
        rotatePath: exposure.rotatePath && mount + exposure.rotatePath,
        obstacle: obstacleAt(holdings, place.namespace, own, open),
      };
    });
    const via = new Set(past.flatMap(({ path, through }) => (through ? path : [])));
    if (secret === undefined) continue;
    const followers = (await flows.followersAt(place, secret.keys)).map(({ secret: follower, keys }) => ({
      place: { ...follower, namespace: place.namespace },
      reads: [{ timeMs: review.nowMs, version: 0, isWebhook: false, keys }],
    }));
    secrets.push({ ...secret, place, reads: past, followers, via: [...via].sort() });
  }
  return secrets.sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** A read of a follower is also one of each secret that it follows. */
export async function readPlaces(
  review: Review,
  within: Namespace,
  reads: readonly ReadAt[],
): Promise<Iterable<ReadPlace>> {
  const { services, tx, pacer } = review;
  const flowsIn = new Map<string, Flows>();
  const found = new Map<string, ReadPlace>();
  for (const read of reads) {
    await pacer.step();
    const { namespace, path: below } = services.namespaces.tree(tx, "read").resolve(within, read.path);
    if (!isOpen(namespace)) continue;
    const flows = flowsIn.get(namespace.id) ?? (await Flows.of(review, namespace));
    flowsIn.set(namespace.id, flows);
    const entryOf = ({ mountUuid, path }: Omit<Place, "namespace">): ReadPlace => {
      const key = `${mountUuid}/${path}`;
      const entry = found.get(key) ?? { place: { namespace, mountUuid, path }, flows, reads: [] };
      found.set(key, entry);
      return entry;
    };
    const places = placesOf(services, tx, within, read.path);
    for (const place of places) entryOf(place).reads.push(read);
    // A webhook gets only the new values of its own secret.
    for (const follower of read.isWebhook ? [] : [...places, ...flows.disabledAt(below)]) {
      for (const { secret, keys, untilMs } of await flows.sourcesOf(follower))
        entryOf(secret).reads.push({ ...read, through: { follower, keys, untilMs } });
    }
  }
  return found.values();
}

/** The places that a path may stand for. A mount may have moved since the path was recorded. */
export function placesOf(
  services: Pick<CoreServices, "mounts" | "namespaces">,
  tx: Transaction,
  within: Namespace,
  given: string,
): readonly Place[] {
  const { namespace, path } = services.namespaces.tree(tx, "read").resolve(within, given);
  if (!isOpen(namespace)) return [];
  const mounts = services.mounts.all(tx, "read");
  return refsOf(mounts.of(namespace.id), path).flatMap(({ mountUuid, path: below }) => {
    const backend = mounts.enabled(mountUuid)?.backend;
    return backend?.exposures === undefined
      ? []
      : { namespace, mountUuid, path: resolveBelow("", backend, below).path };
  });
}

/** Undefined if the mount is gone. The transaction is in the namespace of the place until the promise settles. */
export async function atPlace<T>(
  { mounts }: Pick<CoreServices, "mounts">,
  { tx, nowMs }: Pick<Review, "tx" | "nowMs">,
  { namespace, mountUuid }: Place,
  use: Use<T>,
): Promise<T | undefined> {
  mounts.guard(tx, mountUuid);
  const mount = mounts.all(tx, "read").enabled(mountUuid);
  const hooks = mount?.backend.exposures;
  if (mount === undefined || hooks === undefined) return undefined;
  const before = namespaceOf(tx);
  try {
    return await use(hooks, {
      storage: mounts.storage(enterNamespace(tx, namespace), mount),
      mount: mount.info,
      nowMs,
      mountWith: mounts.finder(tx, namespace),
      clusterVersion: () => clusterVersionOf(tx),
    });
  } finally {
    enterNamespace(tx, before);
  }
}

const EVERY_CALL: PastRead = { timeMs: Number.MAX_SAFE_INTEGER, version: 0, isWebhook: true };

export function pastRead({ path, time, version, isWebhook }: ClientRead): ReadAt {
  return { path, timeMs: Date.parse(time), version, isWebhook };
}

/** `followers` are the paths of the secrets that would get the new value too. */
function obstacleAt(
  { standing, ownerless }: Receivers,
  namespace: Namespace,
  path: string,
  followers: readonly string[],
): string {
  const receives = (each: Standing): boolean =>
    each.namespace.id === namespace.id &&
    (each.kind === "webhook" || each.state !== "stopped") &&
    each.uses.some(
      (use) =>
        use.capabilities.includes("read") &&
        (use.isFolder ? [path, ...followers].some((one) => one.startsWith(use.path)) : path === use.path),
    );
  const [own, unknown] = [standing.find((each) => each.kind === "webhook" && receives(each)), ownerless.find(receives)];
  if (own !== undefined) return "its webhook is the client's";
  return unknown === undefined ? "" : `the ${unknown.kind} ${unknown.path} has no owner`;
}
