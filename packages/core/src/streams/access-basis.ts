/** Tells whether the last check of a stream's access still holds, so that an idle stream needs no other. */
import { type Invalidation, isTracked, mapKey } from "@strongroom/storage";

/** The most written rows that are remembered. Beyond that, all streams are checked. */
const WRITTEN_ROWS_MAX = 16_384;

/** What one check has rested on. It serves as the read set of the check's transaction. */
export class AccessBasis {
  /** The index of the state that was read. Until one is, the basis counts as outdated. */
  index = -1;
  /** The log time at which the first token, membership or policy of the check ends. */
  endMs: number = Number.POSITIVE_INFINITY;
  /** The `mapKey` of each row that the check has used. */
  readonly rows: string[] = [];
  usesAll = false;

  row(id: string): void {
    if (!this.rows.includes(id)) this.rows.push(id);
  }

  all(): void {
    this.usesAll = true;
  }
}

/** The writes that some stream's last check may not have seen. */
export class RecentWrites {
  /** The index of each row's last write, by `mapKey`. */
  readonly #rows = new Map<string, number>();
  /** The last write that concerns every check, such as that of a policy or a mount. */
  #generalIndex = 0;
  #lastIndex = 0;

  add(event: Invalidation): void {
    this.#lastIndex = Math.max(this.#lastIndex, event.index);
    if (event.type === "keys" && this.#rows.size < WRITTEN_ROWS_MAX && event.keys.every(isTracked)) {
      for (const key of event.keys) this.#rows.set(mapKey(key), event.index);
    } else this.#generalIndex = this.#lastIndex;
  }

  outdate({ index, rows, usesAll }: AccessBasis): boolean {
    if (index < (usesAll ? this.#lastIndex : this.#generalIndex)) return true;
    return this.#rows.size > 0 && rows.some((id) => (this.#rows.get(id) ?? 0) > index);
  }

  /** Drops the writes up to `index`, with which every stream has been compared. */
  forget(index: number): void {
    for (const [id, written] of this.#rows) if (written <= index) this.#rows.delete(id);
  }
}
