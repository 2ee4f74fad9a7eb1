/**
 * Leases that end while the leader cannot revoke them: their namespace is sealed, the leader's release lacks their
 * engine, or a restored cluster is on hold.
 * They are parked at the end of the index of due leases, where they cost nothing and use up no attempts. This task
 * counts them, and makes them due again.
 */
import type { Invalidation, KeyRange, Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { PARKED_MS } from "../background/due-index.ts";
import { isHeld } from "../background/hold.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { rangePages } from "../common/pages.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { LeaseEntry } from "./lease-entry.ts";
import { DUE_LEASES } from "./lease-keys.ts";
import type { LeaseMetrics } from "./lease-metrics.ts";
import { leaseOwner } from "./lease-paths.ts";
import type { LeaseRef, LeaseRows } from "./lease-rows.ts";

const LEASES_PER_PAGE = 256;
const MANY = 100_000;

/** The reasons for which a lease is parked. Clients see them as the error of its revocation. */
export const OBSTACLES = {
  sealed: "the lease's namespace is sealed",
  "no-engine": "the leader has no engine for the lease's mount: upgrade all members",
  held: "this restored cluster holds revocations until an operator runs operator raft hold release",
} as const;

export type Obstacle = keyof typeof OBSTACLES;

interface ParkedLeasesParts {
  readonly rows: LeaseRows;
  readonly mounts: Mounts;
  readonly namespaces: NamespaceStore;
  readonly keys: NamespaceKeys;
  readonly metrics: LeaseMetrics;
}

export class ParkedLeases implements BackgroundTask {
  readonly name = "lease-unpark";
  readonly everyMs = 2_000;
  readonly #parts: ParkedLeasesParts;
  #isCounted = false;

  constructor(parts: ParkedLeasesParts) {
    this.#parts = parts;
  }

  /** What keeps this node from revoking a secret's lease. `discarded`: its namespace is deleted without its key. */
  obstacleOf(tx: Transaction, ref: LeaseRef): Obstacle | "discarded" | undefined {
    const { namespaces, keys, mounts } = this.#parts;
    const namespace = namespaces.tree(tx, "read").ownerOf(leaseOwner(ref.path));
    if (namespace === undefined || namespace.discarded) return "discarded";
    if (!keys.isOpen(namespace)) return "sealed";
    const mount = mounts.all(tx, "read").of(namespace.id).byUuid.get(ref.mountUuid);
    if (mount === undefined) return "no-engine";
    return mount.backend.revoke !== undefined && isHeld(tx) ? "held" : undefined;
  }

  park(tx: Transaction, ref: LeaseRef, entry: LeaseEntry, obstacle: Obstacle): void {
    const after = { ...entry, state: "revoking", dueMs: PARKED_MS, error: OBSTACLES[obstacle] } as const;
    this.#parts.rows.replace(tx, ref, { before: entry, after });
  }

  /** Only takes note that the count is outdated; the next pass is soon enough. */
  wakesOn(event: Invalidation): boolean {
    if (DUE_LEASES.parks(event)) this.#isCounted = false;
    return false;
  }

  async run(store: LeaderStore): Promise<void> {
    const { rows, metrics } = this.#parts;
    for await (const { first, range } of DUE_LEASES.parkedByOwner(store)) {
      const obstacle = await store.readLocally((tx) => this.obstacleOf(tx, rows.refOf(first)));
      if (obstacle === undefined || obstacle === "discarded") await this.#unpark(store, range);
    }
    if (this.#isCounted) return;
    this.#isCounted = true;
    metrics.parked.set(await store.countLocal(DUE_LEASES.parked, MANY));
  }

  standBy(): void {
    this.#isCounted = false;
    this.#parts.metrics.parked.set(0);
  }

  async #unpark(store: LeaderStore, range: KeyRange): Promise<void> {
    const { rows } = this.#parts;
    for await (const page of rangePages(range, (rest) => store.rows(rest, LEASES_PER_PAGE))) {
      await store.write((tx) => {
        const dueMs = Math.floor(store.nowMs());
        for (const ref of page.map((row) => rows.refOf(row))) {
          const entry = rows.get(tx, ref);
          if (entry?.dueMs !== PARKED_MS) continue;
          rows.replace(tx, ref, { before: entry, after: { ...entry, dueMs, error: "" } });
        }
      });
    }
  }
}
