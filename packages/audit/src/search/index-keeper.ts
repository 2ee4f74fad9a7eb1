/**
 * Decides when a node indexes its segments: after an interval in which none was begun or deleted. So a node that is flooded
 * with requests spends no time on records that will soon expire. Compression does not wait for that, since it keeps them longer.
 */
import { asError, type Cancel, type RuntimeParts } from "@strongroom/runtime";
import type { SaltSource } from "../salt.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { segmentsOf } from "../stream/names.ts";
import { compressibleSegments } from "./compress-segments.ts";
import { indexableSegments, removeSpentIndexes } from "./index-segments.ts";

export interface IndexKeeperParts extends Pick<RuntimeParts, "clock" | "timers" | "logger"> {
  readonly disk: AuditDisk;
  readonly keys: Pick<SaltSource, "sealed">;
  /** Runs `indexSegments` on another thread. */
  readonly index: () => Promise<void>;
  /** Runs `compressSegments` on another thread, or returns false while the previous release may still need the files. */
  readonly compress: (names: readonly string[]) => Promise<boolean>;
}

const INTERVAL_MS = 15_000;

export class IndexKeeper {
  readonly #parts: IndexKeeperParts;
  readonly #cancel: Cancel;
  /** The names of the segments at the last check, and at the last run. */
  #seen = "";
  #indexed = "";
  /** The names of the segments that the last compression has tried. */
  #compressed = "";
  #isBusy = false;

  constructor(parts: IndexKeeperParts) {
    this.#parts = parts;
    this.#cancel = parts.timers.every(INTERVAL_MS, () => void this.#check());
  }

  /** Idempotent. */
  close(): void {
    this.#cancel();
  }

  /** A run that has failed is repeated when the segments change. Never rejects. */
  async #check(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    const { disk, keys, logger, index } = this.#parts;
    try {
      if (!keys.sealed) await this.#compress();
      const names = await disk.listAside();
      removeSpentIndexes(disk, names);
      const segments = segmentsOf(names).map(({ name }) => name);
      const before = this.#seen;
      this.#seen = segments.join();
      if (this.#seen !== before || this.#seen === this.#indexed || keys.sealed) return;
      this.#indexed = this.#seen;
      if (indexableSegments(disk).length > 0) await index();
    } catch (error) {
      logger.warn("some audit records could not be indexed, so searches take longer", { error: asError(error) });
    } finally {
      this.#isBusy = false;
    }
  }

  /** Never rejects, so that indexing goes on. */
  async #compress(): Promise<void> {
    const { disk, clock, logger, compress } = this.#parts;
    try {
      const due = compressibleSegments(disk, clock.wallMs());
      const before = this.#compressed;
      this.#compressed = due.join();
      if (due.length > 0 && this.#compressed !== before && !(await compress(due))) this.#compressed = "";
    } catch (error) {
      logger.warn("some audit records could not be compressed, so the node keeps fewer", { error: asError(error) });
    }
  }
}
