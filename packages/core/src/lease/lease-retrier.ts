/**
 * Tries failed revocations again for as long as they fail. One lease of each failing lane serves as a probe, so an outage
 * costs the same for any number of leases. Once a revocation succeeds in the lane, all its failed leases become due.
 */
import type { Timers } from "@strongroom/runtime";
import { type Invalidation, type KeyedRow, type KeyRange, keyAfter } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { Lanes } from "../background/lanes.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { rangePages } from "../common/pages.ts";
import type { FailingLane, LaneHealth } from "./lane-health.ts";
import { DUE_LEASES, irrevocableRange, isTokenKey, mountUuidOf } from "./lease-keys.ts";
import { type LeaseRevoker, LONGEST_RETRY_MS } from "./lease-revoker.ts";
import type { LeaseRows } from "./lease-rows.ts";

const LEASES_PER_PAGE = 256;
const DISCOVER_EVERY_MS = 5_000;

export interface LeaseRetrierParts {
  readonly rows: LeaseRows;
  readonly revoker: LeaseRevoker;
  readonly health: LaneHealth;
  readonly timers: Timers;
}

export class LeaseRetrier implements BackgroundTask {
  readonly name = "lease-retry";
  readonly everyMs = 1000;
  readonly #parts: LeaseRetrierParts;
  /** The walk through the irrevocable leases continues at this key. */
  #place: Uint8Array | undefined;
  #discoveredMs = Number.NEGATIVE_INFINITY;

  constructor(parts: LeaseRetrierParts) {
    this.#parts = parts;
  }

  /** Only takes note of the mounts that issue leases; the next pass is soon enough. */
  wakesOn(event: Invalidation): boolean {
    const { health } = this.#parts;
    if (event.type !== "all" && !health.isEmpty) health.used(new Set(event.keys.filter(isTokenKey).map(mountUuidOf)));
    return false;
  }

  run(store: LeaderStore): Promise<void> {
    const { health, timers } = this.#parts;
    const lanes = new Lanes<FailingLane>(store, timers, async (batch) => {
      for (const failing of batch) await this.#retry(store, failing);
    });
    return lanes.run(async () => {
      await this.#discover(store);
      for (const failing of health.due()) lanes.offer(failing.lane, failing.lane.name, failing);
      return "end";
    });
  }

  standBy(): void {
    this.#parts.health.clear();
  }

  /** Reads the next page of irrevocable leases, which may be those of an earlier leader. */
  async #discover(store: LeaderStore): Promise<void> {
    const { rows, revoker, health } = this.#parts;
    if (store.monotonicMs() < this.#discoveredMs + DISCOVER_EVERY_MS) return;
    this.#discoveredMs = store.monotonicMs();
    const { gte, lt } = irrevocableRange();
    const page = await store.localRows({ gte: this.#place ?? gte, lt }, LEASES_PER_PAGE);
    const last = page.at(LEASES_PER_PAGE - 1);
    this.#place = last && keyAfter(last.key);
    if (page.length === 0) return;
    await store.readLocally((tx) => {
      for (const ref of page.map((row) => rows.refOf(row))) health.found(revoker.laneOf(tx, ref), ref);
    });
  }

  async #retry(store: LeaderStore, failing: FailingLane): Promise<void> {
    const { revoker, health } = this.#parts;
    const { mountUuid, samples } = failing;
    const [path] = samples;
    if (path !== undefined && !health.mayRecover(failing)) {
      samples.delete(path);
      failing.isUsed = false;
      await revoker.probe(store, { mountUuid, path });
    }
    if (!health.mayRecover(failing)) return;
    Object.assign(failing, { works: false, recoveredMs: store.monotonicMs(), triedMs: store.monotonicMs() });
    const nowMs = store.nowMs();
    await this.#requeue(store, failing, {
      gte: DUE_LEASES.key(nowMs),
      lt: DUE_LEASES.key(nowMs + LONGEST_RETRY_MS + 1),
    });
    await this.#requeue(store, failing, irrevocableRange(mountUuid));
  }

  /** Makes the failed leases of a lane due, among those that `range` names. */
  async #requeue(store: LeaderStore, failing: FailingLane, range: KeyRange): Promise<void> {
    for await (const page of rangePages(range, (rest) => store.localRows(rest, LEASES_PER_PAGE))) {
      const own = page.filter(({ key }) => mountUuidOf(key) === failing.mountUuid);
      if (own.length > 0) await this.#requeuePage(store, failing, own);
    }
  }

  async #requeuePage(store: LeaderStore, { lane }: FailingLane, page: readonly KeyedRow[]): Promise<void> {
    const { rows, revoker } = this.#parts;
    const refs = await store.readLocally((tx) =>
      page
        .map((row) => rows.refOf(row))
        .filter((ref) => rows.get(tx, ref)?.state !== "live" && revoker.laneOf(tx, ref).name === lane.name),
    );
    await store.write((tx) => {
      const dueMs = Math.floor(store.nowMs());
      for (const ref of refs) {
        const entry = rows.get(tx, ref);
        if (entry === undefined || entry.error === "" || entry.claimedUntilMs > dueMs) continue;
        rows.replace(tx, ref, { before: entry, after: { ...entry, state: "revoking", dueMs } });
      }
    });
  }
}
