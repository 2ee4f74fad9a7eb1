/**
 * Remembers the lanes in which revocations fail, and some of their leases. It lives in the leader's memory: the next leader
 * learns the same from its own attempts and from the index of irrevocable leases.
 */
import type { Clock } from "@strongroom/runtime";
import type { Lane } from "../background/lanes.ts";
import type { LeaseRef } from "./lease-rows.ts";

/** The pause between two probes of a lane, and the shorter one while its mount is in use. */
const PROBE_MS = 30_000;
const EARLY_PROBE_MS = 5_000;
/** Leases that fail for reasons of their own are not tried after every success in their lane. */
const RECOVERY_MS = 60_000;
const SAMPLES = 64;

export interface FailingLane {
  readonly lane: Lane;
  readonly mountUuid: string;
  /** The paths of failed leases, the next one to try first. */
  readonly samples: Set<string>;
  triedMs: number;
  recoveredMs: number;
  isUsed: boolean;
  /** True if a revocation has succeeded since the last recovery. */
  works: boolean;
}

export class LaneHealth {
  readonly #clock: Clock;
  readonly #failing = new Map<string, FailingLane>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#failing.size === 0;
  }

  /** Notes a lease that failed just now. */
  failed(lane: Lane, ref: LeaseRef): void {
    const failing = this.found(lane, ref);
    failing.triedMs = this.#clock.monotonicMs();
  }

  /** Notes a lease that failed at some time. A lane that was unknown is probed at once. */
  found(lane: Lane, { mountUuid, path }: LeaseRef): FailingLane {
    const never = Number.NEGATIVE_INFINITY;
    const failing = this.#failing.getOrInsertComputed(lane.name, () => ({
      lane,
      mountUuid,
      samples: new Set(),
      triedMs: never,
      recoveredMs: never,
      isUsed: false,
      works: false,
    }));
    if (failing.samples.size < SAMPLES) failing.samples.add(path);
    return failing;
  }

  succeeded(lane: Lane, { path }: LeaseRef): void {
    const failing = this.#failing.get(lane.name);
    if (failing === undefined) return;
    failing.samples.delete(path);
    failing.works = true;
  }

  /** Notes that leases of these mounts were created or removed, so their connections may work again. */
  used(mountUuids: ReadonlySet<string>): void {
    for (const failing of this.#failing.values()) failing.isUsed ||= mountUuids.has(failing.mountUuid);
  }

  /** The lanes that need a probe or a recovery now. Forgets those that have had no failed lease for a while. */
  due(): readonly FailingLane[] {
    const nowMs = this.#clock.monotonicMs();
    for (const [name, { samples, works, recoveredMs }] of this.#failing) {
      if (samples.size === 0 && !works && nowMs >= recoveredMs + RECOVERY_MS) this.#failing.delete(name);
    }
    return [...this.#failing.values()].filter(
      (failing) =>
        this.mayRecover(failing) ||
        (failing.samples.size > 0 && nowMs >= failing.triedMs + (failing.isUsed ? EARLY_PROBE_MS : PROBE_MS)),
    );
  }

  mayRecover({ works, recoveredMs }: FailingLane): boolean {
    return works && this.#clock.monotonicMs() >= recoveredMs + RECOVERY_MS;
  }

  clear(): void {
    this.#failing.clear();
  }
}
