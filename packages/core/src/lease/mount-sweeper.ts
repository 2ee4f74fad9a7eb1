/**
 * Revokes the leases of disabled mounts and then deletes their rows. Disabling a mount only moves it to the table's
 * closing list, in one command with the epoch. Every concurrent write to the mount then fails at its guard, so from
 * that entry on its leases and rows can only become fewer. Its rows are kept while it has leases, because its engine
 * needs them for revocation; a lease that cannot be revoked keeps the mount closing until an operator forces it. Rows
 * are read from a state that is proven to contain the closing entry, and are deleted in commands of limited size. If a
 * sweep dies half-way, the next one finishes it. A mount in the trash keeps its rows, and closes again when it is purged.
 */

import { scopeKey } from "@strongroom/barrier";
import type { Gauge, Logger, Metrics } from "@strongroom/runtime";
import { type Invalidation, KEY_KIND } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { changesEpoch, MOUNTS_EPOCH } from "../common/epochs.ts";
import { scopeOf } from "../common/system-scope.ts";
import type { JobRows } from "../jobs/job-rows.ts";
import { isAuthMount } from "../mounts/mount-entry.ts";
import type { Mounts, SweptMount } from "../mounts/mounts.ts";
import { closingMounts } from "./lease-metrics.ts";
import type { LeaseTasks } from "./lease-tasks.ts";
import type { Revocations } from "./revocations.ts";

/** Their reads and commits share round trips, and one command removes them from the table. */
const MOUNTS_AT_A_TIME = 32;

interface MountSweeperParts {
  readonly mounts: Mounts;
  readonly jobs: JobRows;
  readonly leases: Pick<LeaseTasks, "endAll" | "hasLeases">;
  readonly revocations: Pick<Revocations, "keep">;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

export class MountSweeper implements BackgroundTask {
  readonly name = "mount-sweep";
  readonly everyMs = 60_000;
  readonly #parts: MountSweeperParts;
  readonly #closing: Gauge;
  /** UUIDs of mounts whose leases are being revoked. */
  readonly #waiting = new Set<string>();
  /** True while an auth method is closing: its leases are deleted with their tokens, not by the expiry worker. */
  #waitsForTokens = false;

  constructor(parts: MountSweeperParts) {
    this.#parts = parts;
    this.#closing = closingMounts(parts.metrics);
  }

  /** True if the last pass postponed this mount because of its leases. */
  waitsFor(mountUuid: string): boolean {
    return this.#waiting.has(mountUuid);
  }

  wakesOn(event: Invalidation): boolean {
    if (event.type === "all" || changesEpoch(event, MOUNTS_EPOCH)) return true;
    return this.#waitsForTokens && event.keys.some((key) => key[0] === KEY_KIND.accessor);
  }

  /** Sweeps all mounts that are closing now. */
  async run(store: LeaderStore): Promise<void> {
    const { table, index } = await store.read((tx) => ({
      table: this.#parts.mounts.all(tx, "read").entries,
      index: tx.appliedIndex,
    }));
    const { closing } = table;
    this.#waitsForTokens = closing.some(isAuthMount);
    let open = closing.length;
    let failure: unknown;
    this.#closing.set(open);
    const left = new Set(closing.map(({ uuid }) => uuid));
    for (const uuid of this.#waiting) if (!left.has(uuid)) this.#waiting.delete(uuid);
    for (let at = 0; at < closing.length; at += MOUNTS_AT_A_TIME) {
      const swept = await Promise.allSettled(
        closing
          .slice(at, at + MOUNTS_AT_A_TIME)
          .map((entry) => this.#sweep(store, { entry, isKept: table.trashed(entry.uuid) !== undefined }, index)),
      );
      const emptied = swept.flatMap((result) => (result.status === "fulfilled" ? (result.value ?? []) : []));
      if (emptied.length > 0) await store.write((tx) => this.#parts.mounts.remove(tx, emptied));
      open -= emptied.length;
      this.#closing.set(open);
      // A mount that fails does not stop the others.
      failure ??= swept.find((result) => result.status === "rejected")?.reason;
    }
    if (failure !== undefined) throw failure;
  }

  standBy(): void {
    this.#waitsForTokens = false;
    this.#closing.set(0);
  }

  /** Returns the mount if nothing is left to do for it. It was closing at the log index `index`. */
  async #sweep(store: LeaderStore, swept: SweptMount, index: number): Promise<SweptMount | undefined> {
    const mount = swept.entry;
    const { uuid } = mount;
    // Added before the check: leases that are revoked from here on request another pass.
    this.#waiting.add(uuid);
    if (await this.#parts.leases.hasLeases(store, mount)) {
      await this.#parts.leases.endAll(store, mount, index);
      if (await this.#parts.leases.hasLeases(store, mount)) return undefined;
    }
    if (swept.isKept) return swept;
    if (!(await this.#parts.revocations.keep(store, mount))) return undefined;
    const deleted = await this.#parts.jobs.deleteWithRows(store, scopeKey(scopeOf(mount)));
    this.#parts.logger.info("deleted the data of a disabled mount", { mount: uuid, rows: deleted });
    return swept;
  }
}
