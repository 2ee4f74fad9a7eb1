/** Asks the engines which of the secrets that a client has read still have those values. */

import type { Namespace } from "@strongroom/core/common";
import type { Standing } from "@strongroom/core/standing";
import type { Exposure, PastRead } from "@strongroom/logical";
import type { ClientRead } from "../access/client-reads.ts";
import type { Review } from "../access/review.ts";
import { nameOfPath } from "../access/secret-names.ts";
import type { Holdings } from "./holdings.ts";
import { atPlace, type Place } from "./places.ts";
import { type ReadAt, readPlaces } from "./read-places.ts";

export interface KnownSecret extends Pick<Exposure, "keys" | "isCertain" | "isDue" | "rotateFields"> {
  /** This path and `rotatePath` begin at the request's namespace. */
  readonly path: string;
  readonly name: string;
  readonly rotatePath: string | undefined;
  /** The reason why a rotation could hand the new value to the client; empty if it could not. */
  readonly obstacle: string;
  /** The other paths at which the client has read its values: of followers, of copies, and from before a move. */
  readonly via: readonly string[];
  readonly place: Place;
  readonly reads: readonly PastRead[];
  /** The secrets that follow the known keys. They need their own marks, since they keep the values if a reference ends. */
  readonly followers: readonly Pick<KnownSecret, "place" | "reads">[];
}

type Read = Pick<ClientRead, "path" | "version" | "logTimeMs" | "isWebhook">;
type Receivers = Pick<Holdings, "standing" | "ownerless">;

export async function knownSecrets(
  review: Review,
  within: Namespace,
  { reads, holdings }: { readonly reads: readonly Read[]; readonly holdings: Receivers },
): Promise<KnownSecret[]> {
  const { services, pacer } = review;
  // The records of a webhook's calls from before cluster version 9 name no owner, and before version 10 a failed call has none.
  const calls = holdings.standing.flatMap(({ kind, namespace, owner, uses: [use] }) =>
    kind === "webhook" && use ? { path: namespace.path.slice(within.path.length) + use.path, ...everyCall(owner) } : [],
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
    if (secret === undefined) continue;
    const via = new Set(past.map(({ path }) => path).filter((path) => path !== secret.path));
    const followers = (await flows.followersAt(place, secret.keys)).map(({ secret: follower, keys }) => ({
      place: { ...follower, namespace: place.namespace },
      reads: [{ timeMs: review.nowMs, version: 0, isWebhook: false, keys }],
    }));
    secrets.push({ ...secret, place, reads: past, followers, via: [...via].sort() });
  }
  return secrets.sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** Its time is after all writes. A mark remembers the reads that it covers by their times, so each owner has another. */
function everyCall(owner: Standing["owner"]): PastRead {
  return { timeMs: Number.MAX_SAFE_INTEGER - Math.floor(owner?.sinceMs ?? 0), version: 0, isWebhook: true };
}

export function pastRead({ path, logTimeMs, version, isWebhook }: Read): ReadAt {
  return { path, timeMs: logTimeMs, version, isWebhook };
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
  if (own !== undefined) return "its webhook is the client's: replace the webhook";
  return unknown === undefined ? "" : `the ${unknown.kind} ${unknown.path} has no owner: adopt or delete it`;
}
