/** The room that the budget of the disk leaves to a node's audit records, and the condition that they need more. */
import type { Clock, Logger, Metrics, NodeCondition } from "@strongroom/runtime";
import { type DiskLevel, type DiskUse, mebibytes, spareBytes } from "@strongroom/storage";
import { AUDIT_DELETED_EARLY } from "../audit-conditions.ts";
import type { AuditDisk } from "../stream/disk.ts";
import type { RoomLimits } from "./retention.ts";

interface RecordRoomParts {
  readonly disk: AuditDisk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/** The records may always take this part of `min_free_bytes`. Another program that fills the disk must not erase them all. */
const KEPT_SHARE = 1 / 4;
/** The condition clears when the disk has gained this part of `min_free_bytes` by other means. */
const MARGIN_SHARE = 1 / 4;
/** The time that a file system such as Btrfs or ZFS may take to show the space of a deleted file. */
const FREEING_MS = 30_000;
const STEP_BYTES = 1024 * 1024;
/** An empty file, for which a full disk has room too, keeps the condition through a restart. Its name ends with `#clearsAt`. */
const MARKER = "deleted-early-";

export class RecordRoom {
  readonly #parts: RecordRoomParts;
  readonly #condition: NodeCondition;
  /** The level and the limits of the last pass. */
  #last: { readonly level: DiskLevel; readonly limits: RoomLimits } | undefined;
  /** The limits do not fall below these while the space of a deletion is still to appear. */
  #held: (RoomLimits & { readonly untilMs: number }) | undefined;
  /** The free space that ends the open condition, in per cent of `min_free_bytes`. */
  #clearsAt: number | undefined;
  #deletedBytes = 0;

  constructor(parts: RecordRoomParts) {
    this.#parts = parts;
    this.#condition = parts.metrics.condition(AUDIT_DELETED_EARLY, parts.clock);
    const [marker] = this.#markers();
    if (marker !== undefined) this.#clearsAt = Number(marker.slice(MARKER.length)) || 0;
    this.#condition.set(marker === undefined ? [] : [{ name: "", detail: "it began before the node's start" }]);
  }

  /** Measures the disk. `needsPass` says that retention should run now, and `isTight` that it may have to soon. */
  look(): { readonly needsPass: boolean; readonly isTight: boolean } {
    const level = this.#parts.disk.level();
    if (this.#clearsAt !== undefined && 100 * level.freeBytes >= this.#clearsAt * level.lowBytes) {
      this.#deletedBytes = 0;
      this.#condition.clear();
      this.#mark(undefined);
    }
    const hasMoved = Math.abs(level.freeBytes - (this.#last?.level.freeBytes ?? -STEP_BYTES)) >= STEP_BYTES;
    return {
      needsPass: hasMoved && spareBytes(level, "deliveredRecords") < 0,
      isTight: spareBytes(level, "anything") < 0,
    };
  }

  /** Returns the limits for a pass that has found `retainedBytes`, or undefined if the disk has enough room. */
  limits(retainedBytes: number): RoomLimits | undefined {
    const { disk, clock } = this.#parts;
    const level = disk.level();
    if (spareBytes(level, "deliveredRecords") >= 0) return undefined;
    if (clock.monotonicMs() >= (this.#held?.untilMs ?? 0)) this.#held = undefined;
    const limit = (use: DiskUse, heldBytes = 0): number =>
      Math.max(retainedBytes + spareBytes(level, use), level.lowBytes * KEPT_SHARE, heldBytes);
    const limits = {
      deliveredBytes: limit("deliveredRecords", this.#held?.deliveredBytes),
      maxBytes: limit("records", this.#held?.maxBytes),
    };
    this.#last = { level, limits };
    return limits;
  }

  /** Reports that a pass has deleted `bytes` to meet the last limits. */
  deleted(bytes: number): void {
    if (bytes === 0 || this.#last === undefined) return;
    const { disk, clock, logger } = this.#parts;
    const level = disk.level();
    if (level.freeBytes - this.#last.level.freeBytes < bytes / 2)
      this.#held ??= { ...this.#last.limits, untilMs: clock.monotonicMs() + FREEING_MS };
    if (this.#deletedBytes === 0)
      logger.warn("the disk has no room for all audit records; deleting the oldest ones before their retention ends");
    this.#deletedBytes += bytes;
    const reachedBytes = Math.max(this.#last.level.freeBytes + bytes, level.freeBytes - spareBytes(level, "records"));
    const detail = `${mebibytes(this.#deletedBytes)} were deleted early, and ${mebibytes(level.freeBytes)} are free`;
    this.#condition.raise({ name: "", detail });
    this.#mark(Math.floor(100 * (reachedBytes / level.lowBytes + MARGIN_SHARE)));
  }

  #markers(): readonly string[] {
    return this.#parts.disk.list().filter((name) => name.startsWith(MARKER));
  }

  #mark(clearsAt: number | undefined): void {
    this.#clearsAt = clearsAt;
    const [{ disk }, before, name] = [this.#parts, this.#markers(), MARKER + clearsAt];
    if (clearsAt !== undefined && !before.includes(name)) disk.create(name).close();
    for (const other of before) if (other !== name) disk.remove(other);
  }
}
