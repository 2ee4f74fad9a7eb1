/** Asks the engines which of the secrets that a client has read still have those values, and marks them as due. */
import { enterNamespace, isBehindSeal, lockedBy, type Namespace, namespaceOf } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { refsOf } from "@strongroom/core/lease";
import { resolveBelow } from "@strongroom/core/mounts";
import type { Standing } from "@strongroom/core/standing";
import type { Exposure, ExposureHooks, PastRead } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import type { ClientRead } from "../clients/client-reads.ts";
import type { Review } from "../policies/review.ts";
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
  readonly rotatePath: string | undefined;
  /** The reason why a rotation could hand the new value to the client; empty if it could not. */
  readonly obstacle: string;
  readonly place: Place;
  readonly reads: readonly PastRead[];
}

type Context = Parameters<ExposureHooks["assess"]>[0];

export async function knownSecrets(
  review: Review,
  within: Namespace,
  { reads, holdings }: { readonly reads: readonly ClientRead[]; readonly holdings: Holdings },
): Promise<KnownSecret[]> {
  const { services, tx, nowMs, pacer } = review;
  // A webhook may have taken a value although its call failed, and the records of failures are not among the reads.
  const calls = holdings.standing.flatMap(({ kind, namespace, uses: [use] }) =>
    kind === "webhook" && use ? { path: namespace.path.slice(within.path.length) + use.path, ...EVERY_CALL } : [],
  );
  const byPlace = new Map<string, { readonly place: Place; readonly reads: PastRead[] }>();
  for (const { path, ...read } of [...reads.map(pastRead), ...calls]) {
    await pacer.step();
    for (const place of placesOf(services, tx, within, path)) {
      const key = `${place.mountUuid}/${place.path}`;
      if (byPlace.get(key)?.reads.push(read) === undefined) byPlace.set(key, { place, reads: [read] });
    }
  }
  const secrets: KnownSecret[] = [];
  for (const { place, reads: past } of byPlace.values()) {
    await pacer.step();
    const secret = await atPlace(services, { tx, nowMs }, place, async (hooks, context) => {
      const exposure = await hooks.assess(context, place.path, past);
      if (exposure === undefined) return undefined;
      const mount = place.namespace.path.slice(within.path.length) + context.mount.path;
      return {
        ...exposure,
        path: mount + exposure.path,
        rotatePath: exposure.rotatePath && mount + exposure.rotatePath,
        obstacle: obstacleAt(holdings, place.namespace, context.mount.path + exposure.path),
      };
    });
    if (secret !== undefined) secrets.push({ ...secret, place, reads: past });
  }
  return secrets.sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** The places that a path may stand for. A mount may have moved since the path was recorded. */
export function placesOf(
  services: Pick<CoreServices, "mounts" | "namespaces">,
  tx: Transaction,
  within: Namespace,
  given: string,
): readonly Place[] {
  const { namespace, path } = services.namespaces.tree(tx, "read").resolve(within, given);
  if (namespace.closing || isBehindSeal(namespace) || lockedBy(namespace)) return [];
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
  use: (hooks: ExposureHooks, context: Context) => Promise<T> | T,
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
    });
  } finally {
    enterNamespace(tx, before);
  }
}

const EVERY_CALL: PastRead = { timeMs: Number.MAX_SAFE_INTEGER, version: 0, isWebhook: true };

function pastRead({ path, time, version, isWebhook }: ClientRead): PastRead & { readonly path: string } {
  return { path, timeMs: Date.parse(time), version, isWebhook };
}

function obstacleAt({ standing, ownerless }: Holdings, namespace: Namespace, path: string): string {
  const receives = (each: Standing): boolean =>
    each.namespace.id === namespace.id &&
    (each.kind === "webhook" || each.state !== "stopped") &&
    each.uses.some(
      (use) => use.capabilities.includes("read") && (use.isFolder ? path.startsWith(use.path) : path === use.path),
    );
  const [own, unknown] = [standing.find((each) => each.kind === "webhook" && receives(each)), ownerless.find(receives)];
  if (own !== undefined) return "its webhook is the client's";
  return unknown === undefined ? "" : `the ${unknown.kind} ${unknown.path} has no owner`;
}
