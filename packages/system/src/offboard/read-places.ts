/** Finds the secrets that may have the values of past reads. `SecretHistory` follows moves, copies and promotions, and `Flows` references. */
import { isOpen, type Namespace } from "@strongroom/core/common";
import { MOVE_MARGIN_MS, SecretHistory, type Whereabouts } from "@strongroom/core/history";
import type { FlowEnd, PastRead } from "@strongroom/logical";
import { Flows, type Reached } from "../access/flows.ts";
import { followersOf } from "../access/followers.ts";
import { type Place, placesOf } from "../access/places.ts";
import type { Review } from "../access/review.ts";

/** `path` is the recorded one, from the request's namespace on. */
export type ReadAt = PastRead & { readonly path: string };

/** The reads whose values a secret may have: its own, and those of its relatives. */
export interface ReadPlace {
  readonly place: Place;
  readonly flows: Flows;
  readonly reads: readonly ReadAt[];
  /** The reads of sources that it still follows. It gets its new values from these, so only they are to be replaced. */
  readonly followed: readonly ReadAt[];
}

/** A read as it bears on the secret at a present path of the namespace. */
interface Lead {
  readonly path: string;
  readonly read: ReadAt;
  /** Set if the secret still follows one that is known, and so gets a new value with it. */
  readonly isFollowing?: boolean;
}

/** Stands for a secret that is deleted, or whose mount is. */
const GONE: FlowEnd = { mountUuid: "", path: "" };

export async function readPlaces(review: Review, within: Namespace, reads: readonly ReadAt[]): Promise<ReadPlace[]> {
  const tracers = new Map<string, Tracer>();
  const found = new Map<string, { place: Place; flows: Flows; leads: Map<string, Lead> }>();
  for (const recorded of reads.toSorted((a, b) => a.timeMs - b.timeMs)) {
    await review.pacer.step();
    const { namespace, path } = review.services.namespaces.tree(review.tx, "read").resolve(within, recorded.path);
    if (!isOpen(namespace)) continue;
    const tracer = tracers.get(namespace.id) ?? new Tracer(review, namespace, await Flows.of(review, namespace));
    tracers.set(namespace.id, tracer);
    for (const lead of await tracer.leadsOf(path, recorded)) {
      for (const place of tracer.placesOf(lead.path)) {
        const key = `${place.mountUuid}/${place.path}`;
        const entry = found.getOrInsertComputed(key, () => ({ place, flows: tracer.flows, leads: new Map() }));
        // Of equal reads of one secret, the last stands for the earlier ones.
        entry.leads.set(JSON.stringify({ ...lead.read, timeMs: 0 }), lead);
      }
    }
  }
  return [...found.values()].map(({ place, flows, leads }) => {
    const all = [...leads.values()];
    const reads = all.flatMap(({ read, isFollowing }) => (isFollowing ? [] : read));
    return { place, flows, reads, followed: all.flatMap(({ read, isFollowing }) => (isFollowing ? read : [])) };
  });
}

/** Returns the reads that bear on each path of one namespace, whether or not a secret is there now. */
export async function readsByPresentPath(
  review: Review,
  { within, namespace }: Readonly<Record<"within" | "namespace", Namespace>>,
  reads: readonly ReadAt[],
): Promise<ReadonlyMap<string, readonly ReadAt[]>> {
  const tracer = new Tracer(review, namespace, await Flows.of(review, namespace));
  const start = namespace.path.slice(within.path.length);
  const found = new Map<string, ReadAt[]>();
  for (const recorded of reads.filter(({ path }) => path.startsWith(start))) {
    await review.pacer.step();
    for (const { path, read } of await tracer.leadsOf(recorded.path.slice(start.length), recorded))
      found.getOrInsertComputed(path, () => []).push(read);
  }
  return found;
}

/** Returns those of the recorded paths from which a secret was moved or copied, or which have had a copy. */
export async function pathsWithHistory(
  { services, tx, pacer }: Review,
  within: Namespace,
  reads: readonly { readonly path: string }[],
): Promise<ReadonlySet<string>> {
  const histories = new Map<string, SecretHistory>();
  const found = new Set<string>();
  for (const recorded of new Set(reads.map(({ path }) => path))) {
    await pacer.step();
    const { namespace, path } = services.namespaces.tree(tx, "read").resolve(within, recorded);
    if (!isOpen(namespace)) continue;
    const history = histories.getOrInsertComputed(namespace.id, () => new SecretHistory(services, tx, namespace));
    const hasLeft = (await history.pathsAfter(path)).length > 0;
    // If no secret has left the path, each has replaced the one before, so the first leads to the relatives of all.
    const isElsewhere = (each: Whereabouts): boolean => each.path !== path && each.relation.kind !== "promotion";
    if (hasLeft || (await history.placesOf(path, 0)).some(isElsewhere)) found.add(recorded);
  }
  return found;
}

class Tracer {
  readonly flows: Flows;
  readonly #review: Review;
  readonly #namespace: Namespace;
  readonly #history: SecretHistory;

  constructor(review: Review, namespace: Namespace, flows: Flows) {
    this.#review = review;
    this.#namespace = namespace;
    this.#history = new SecretHistory(review.services, review.tx, namespace);
    this.flows = flows;
  }

  placesOf(path: string): readonly Place[] {
    return placesOf(this.#review.services, this.#review.tx, this.#namespace, path);
  }

  /** Returns the secret that was read and its sources, the copies of these, and all that have followed any of them. */
  async leadsOf(path: string, read: ReadAt): Promise<readonly Lead[]> {
    const own = await this.#withCopies(path, read);
    // A webhook gets only the new values of its own secret, and a writer has sent its own.
    const sources = read.isWebhook || read.written ? [] : await this.#sources(path, read);
    const leads = [...own, ...sources];
    const keyOf = (lead: Lead): string => JSON.stringify([lead.path, lead.read.at]);
    const known = new Set(leads.map(keyOf));
    // The loop also visits what it appends.
    for (const lead of leads) {
      for (const next of [...(await this.#followers(lead)), ...(await this.#promotedSources(lead))]) {
        if (!known.has(keyOf(next))) leads.push(next);
        known.add(keyOf(next));
      }
    }
    return leads;
  }

  /** A copy from after the read has the version that was read. Any other is compared with the secret that was read. */
  async #withCopies(path: string, read: ReadAt, timeMs: number = read.timeMs): Promise<readonly Lead[]> {
    const all = await this.#history.placesOf(path, timeMs);
    const secrets = await this.#presentEnds(path, timeMs);
    return all.flatMap(({ path: present, relation }) => {
      const same = [{ path: present, read }];
      const compared = secrets.map((at) => ({ path: present, read: { ...read, at } }));
      if (relation.kind === "itself") return same;
      if (relation.kind === "replacement") return compared;
      if (relation.kind === "promotion")
        return secrets.map((at) => ({
          path: present,
          read: { ...read, at: { ...at, promoted: { keys: relation.keys } } },
        }));
      return [
        ...(relation.partedMs >= timeMs - MOVE_MARGIN_MS ? same : []),
        ...(relation.partedMs <= timeMs + MOVE_MARGIN_MS ? compared : []),
      ];
    });
  }

  /** A reference whose source has moved away stays open, so each secret that has left its path counts too. */
  async #sourceAt(path: string, read: ReadAt, timeMs: number): Promise<readonly Lead[]> {
    const leads = [...(await this.#withCopies(path, read, timeMs))];
    for (const stay of await this.#history.pathsAfter(path))
      if (!stay.isCopy && stay.untilMs === Infinity)
        leads.push(...(await this.#withCopies(stay.path, read, this.#review.nowMs)));
    return leads;
  }

  /** A read of a follower is also one of each secret that it follows. */
  async #sources(path: string, read: ReadAt): Promise<readonly Lead[]> {
    const followers = await this.#presentEnds(path, read.timeMs);
    const leads: Lead[] = [];
    const waiting = new Map([[path, read.timeMs]]);
    for (const [at, timeMs] of waiting) {
      for (const end of await this.#endsOf(at, timeMs)) {
        for (const { secret, keys, untilMs } of await this.flows.sourcesOf(end)) {
          const [source, thenMs] = [this.#pathOf(secret), Math.min(read.timeMs, untilMs)];
          if (!waiting.has(source)) waiting.set(source, thenMs);
          for (const follower of followers)
            leads.push(...(await this.#sourceAt(source, { ...read, through: { follower, keys, untilMs } }, thenMs)));
        }
      }
    }
    return leads;
  }

  /** A promotion may have taken a value that the secret has from a source. */
  async #promotedSources({ path, read }: Lead): Promise<readonly Lead[]> {
    const { at } = read;
    if (at?.promoted === undefined || at.following !== undefined) return [];
    const leads: Lead[] = [];
    for (const end of await this.#endsOf(path)) {
      for (const { secret, keys, untilMs } of await this.flows.sourcesOf(end)) {
        const compared = { ...read, at: { ...at, promoted: { keys } } };
        for (const each of await this.#history.placesOf(this.#pathOf(secret), Math.min(untilMs, this.#review.nowMs)))
          leads.push({ path: each.path, read: compared });
      }
    }
    return leads;
  }

  async #followers({ path, read }: Lead): Promise<readonly Lead[]> {
    const leads: Lead[] = [];
    for (const end of await this.#endsOf(path)) {
      const reached = await this.flows.followersAt(end);
      const current = await this.#currentFollowers(end, reached);
      for (const { secret, keys, cutMs, untilMs } of reached) {
        const taken = { ...read, at: { ...(read.at ?? this.#endAt(path)), following: { keys } } };
        const own = this.#pathOf(secret);
        const isCurrent = cutMs === Infinity && current.has(own);
        for (const each of await this.#history.placesOf(own, Math.min(untilMs, this.#review.nowMs)))
          leads.push({ path: each.path, read: taken, isFollowing: isCurrent && each.path === own });
      }
    }
    return leads;
  }

  /** Leaves out the followers that keep an earlier value, because a reference has stopped or lost its source. */
  async #currentFollowers({ mountUuid, path }: FlowEnd, reached: readonly Reached[]): Promise<ReadonlySet<string>> {
    const { services, tx } = this.#review;
    const mount = services.mounts.all(tx, "read").enabled(mountUuid);
    const current = new Set<string>();
    if (mount === undefined || reached.every(({ cutMs }) => cutMs < Infinity)) return current;
    const name = path.slice("data/".length);
    const selection = { namespace: this.#namespace, mount, name, covers: (each: string) => each === name };
    for (const each of await followersOf(services, this.#review, selection))
      if (await each.isCurrent()) current.add(`${each.mount.info.path}data/${each.name}`);
    return current;
  }

  /** A reference stays at its path when a secret moves or is copied, so each earlier path counts. */
  async #endsOf(path: string, timeMs?: number): Promise<readonly FlowEnd[]> {
    if (this.flows.isEmpty) return [];
    const stays = await this.#history.pathsOf(path, timeMs);
    const ends = stays.flatMap((stay) => [...this.placesOf(stay.path), ...this.flows.disabledAt(stay.path)]);
    return [
      ...new Map(ends.map(({ mountUuid, path: below }) => [mountUuid + below, { mountUuid, path: below }])).values(),
    ];
  }

  #pathOf(end: FlowEnd): string {
    return this.flows.pathsOf(end)[0] ?? "";
  }

  /** Returns the place of the secret itself. Around the time of a move there are two. */
  async #presentEnds(path: string, timeMs: number): Promise<readonly FlowEnd[]> {
    const own = (await this.#history.placesOf(path, timeMs)).filter(({ relation }) => relation.kind === "itself");
    return own.length === 0 ? [GONE] : own.map((each) => this.#endAt(each.path));
  }

  #endAt(path: string): FlowEnd {
    const [place] = this.placesOf(path);
    return place === undefined ? GONE : { mountUuid: place.mountUuid, path: place.path };
  }
}
