/** Asks the engines which of the secrets that a client has read or written still keep those values. */

import type { Namespace } from "@strongroom/core/common";
import type { Standing } from "@strongroom/core/standing";
import type { Exposure, PastRead } from "@strongroom/logical";
import { atPlace, type Place } from "../access/places.ts";
import type { Review } from "../access/review.ts";
import { nameOfPath } from "../access/secret-names.ts";
import type { Holdings } from "./holdings.ts";
import type { ReadAt, ReadPlace } from "./read-places.ts";

/** Without `keys` it is only to be marked: for the values of its other versions, or for those that it follows. */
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

type Receivers = Pick<Holdings, "standing" | "ownerless">;

const NO_RECEIVERS: Receivers = { standing: [], ownerless: [] };

export async function knownSecrets(
  review: Review,
  within: Namespace,
  places: readonly ReadPlace[],
  holdings: Receivers = NO_RECEIVERS,
): Promise<KnownSecret[]> {
  const { services, pacer } = review;
  const secrets: KnownSecret[] = [];
  for (const { place, flows, reads: past, followed } of places) {
    await pacer.step();
    const secret = await atPlace(services, review, place, async (hooks, context) => {
      const assess = (reads: readonly PastRead[]) =>
        reads.length > 0 ? hooks.assess(context, place.path, reads) : undefined;
      const listed = await assess(past);
      const found = listed ?? (await assess(followed));
      if (found === undefined) return undefined;
      const exposure = listed ?? { ...found, keys: [] };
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
    secrets.push({ ...secret, place, reads: [...past, ...followed], followers, via: [...via].sort() });
  }
  return secrets.sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** The records of a webhook's calls from before cluster version 9 name no owner, and before version 10 a failed call has none. */
export function webhookCalls(within: Namespace, standing: readonly Standing[]): readonly ReadAt[] {
  return standing.flatMap(({ kind, namespace, owner, uses: [use] }) => {
    if (kind !== "webhook" || use === undefined) return [];
    // Its time is after all writes. A mark remembers the reads that it covers by their times, so each owner has another.
    const timeMs = Number.MAX_SAFE_INTEGER - Math.floor(owner?.sinceMs ?? 0);
    return { path: namespace.path.slice(within.path.length) + use.path, timeMs, version: 0, isWebhook: true };
  });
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
