/** The ways of values from secret to secret in one namespace, through chains and through references that have ended. */
import type { Namespace } from "@strongroom/core/common";
import type { MountTable } from "@strongroom/core/mounts";
import type { Flow, FlowEnd, Pacer } from "@strongroom/logical";
import type { Review } from "./review.ts";

type Side = "source" | "follower";
type Takes = (flow: Flow, at: FlowEnd) => boolean;

/** A secret at the other end of one or more flows. */
export interface Reached {
  readonly secret: FlowEnd;
  /** The secret at which the way to it begins. */
  readonly start: FlowEnd;
  /** Its keys that lie on the way; undefined if any may. */
  readonly keys: readonly string[] | undefined;
  /** The time at which the way was cut; infinite if it is open. */
  readonly untilMs: number;
  /** The same for the first of its keys whose way was cut. */
  readonly cutMs: number;
}

export class Flows {
  readonly #pacer: Pacer;
  readonly #table: MountTable;
  readonly #at: Readonly<Record<Side, Map<string, Flow[]>>> = { source: new Map(), follower: new Map() };
  /** The sources and followers in mounts that are disabled, by their paths below these. */
  readonly #disabled = new Map<string, Map<string, FlowEnd>>();

  private constructor(pacer: Pacer, table: MountTable) {
    this.#pacer = pacer;
    this.#table = table;
  }

  /** The namespace must not be sealed. */
  static async of({ services: { mounts }, tx, nowMs, pacer }: Review, namespace: Namespace): Promise<Flows> {
    const table = mounts.all(tx, "read").of(namespace.id);
    const [flows, mountWith] = [new Flows(pacer, table), mounts.finder(tx, namespace)];
    for (const uuid of table.uuids) {
      const standing = table.byUuid.get(uuid)?.backend.standing;
      const home = standing && mountWith(uuid);
      for (const flow of (home && (await standing?.flows({ ...home, nowMs, mountWith }))) ?? []) {
        flows.#add(flow);
        await pacer.step();
      }
      await pacer.step();
    }
    return flows;
  }

  get isEmpty(): boolean {
    return this.#at.source.size === 0;
  }

  /** Returns the secrets whose values this one takes or has taken. */
  sourcesOf(follower: FlowEnd): Promise<readonly Reached[]> {
    return this.#walk([follower], "follower");
  }

  /** Returns the secrets that take or have taken values of those that `selects` accepts by one of their paths. */
  async followersOf(selects: (path: string) => boolean): Promise<readonly Reached[]> {
    const sources: FlowEnd[] = [];
    for (const [flow] of this.#at.source.values()) {
      if (flow !== undefined && this.pathsOf(flow.source).some(selects)) sources.push(flow.source);
      await this.#pacer.step();
    }
    return await this.#walk(sources, "source");
  }

  /** Returns the present and former followers of a secret, which may be its own. With `keys`, only those that still follow these, or any for `*`. */
  followersAt(source: FlowEnd, keys?: readonly string[]): Promise<readonly Reached[]> {
    const wanted = new Set<string | undefined>(keys);
    return this.#walk([source], "source", (flow, at) => {
      const isFirst = idOf(at) === idOf(source) && at.key === undefined;
      return !keys || (flow.endedMs === undefined && (!isFirst || wanted.has(flow.source.key) || wanted.has("*")));
    });
  }

  /** Returns the paths under which the audit trail may have a secret. `*` stands for the unknown path of a disabled mount. */
  pathsOf({ mountUuid, mountPath = "*/", path }: FlowEnd): readonly string[] {
    const entry = this.#table.uuids.has(mountUuid) ? this.#table.byUuid.get(mountUuid)?.entry : undefined;
    return (entry === undefined ? [mountPath] : [entry.path, ...entry.formerPaths]).map((mount) => mount + path);
  }

  /** Returns the secrets in disabled mounts that a recorded path may have read. */
  disabledAt(path: string): readonly FlowEnd[] {
    if (this.#disabled.size === 0) return [];
    return [...path.matchAll(/\//g)].flatMap(({ index }) => {
      const [mount, below] = [path.slice(0, index + 1), path.slice(index + 1)];
      return [...(this.#disabled.get(below)?.values() ?? [])].filter(({ mountPath = mount }) => mountPath === mount);
    });
  }

  #add(flow: Flow): void {
    for (const side of ["source", "follower"] as const) {
      const end = flow[side];
      if (this.#at[side].get(idOf(end))?.push(flow) === undefined) this.#at[side].set(idOf(end), [flow]);
      if (this.#table.uuids.has(end.mountUuid)) continue;
      this.#disabled.set(end.path, (this.#disabled.get(end.path) ?? new Map()).set(end.mountUuid, end));
    }
  }

  /** Follows keys, so a secret is not reached through a key that it does not take. Only a walk with `takes` can reach its start. */
  async #walk(starts: readonly FlowEnd[], from: Side, takes?: Takes): Promise<readonly Reached[]> {
    const waiting = starts.map((start) => ({ start, at: { ...start, key: undefined } as FlowEnd, untilMs: Infinity }));
    const visited = new Map<string, number>();
    const reached = new Map<string, Reached>();
    for (const { start, at, untilMs: beforeMs } of waiting) {
      for (const flow of this.#at[from].get(idOf(at)) ?? []) {
        await this.#pacer.step();
        if (takes?.(flow, at) === false || !mayBeSameKey(at, flow[from])) continue;
        const next = flow[from === "source" ? "follower" : "source"];
        const [id, untilMs] = [idOf(next), Math.min(beforeMs, flow.endedMs ?? beforeMs)];
        const step = JSON.stringify([id, next.key]);
        if ((visited.get(step) ?? 0) >= untilMs) continue;
        visited.set(step, untilMs);
        waiting.push({ start, at: next, untilMs });
        const known = reached.get(id) ?? { secret: next, start, keys: [], untilMs, cutMs: untilMs };
        const keys = known.keys && next.key !== undefined ? [...known.keys, next.key] : undefined;
        const cutMs = Math.min(known.cutMs, untilMs);
        if (takes || id !== idOf(start))
          reached.set(id, { ...known, keys, cutMs, untilMs: Math.max(known.untilMs, untilMs) });
      }
    }
    return [...reached.values()];
  }
}

function mayBeSameKey(a: FlowEnd, b: FlowEnd): boolean {
  return a.key === undefined || b.key === undefined || a.key === b.key;
}

function idOf({ mountUuid, path }: FlowEnd): string {
  return `${mountUuid}/${path}`;
}
