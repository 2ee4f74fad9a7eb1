/** Walks over all entities of a namespace, with caches of their own that do not displace the entities of running requests. */
import { type BarrierView, SEGMENT_BYTES } from "@strongroom/barrier";
import { type Invalidation, mapKey, type Transaction } from "@strongroom/storage";
import { ANY_SNAPSHOT, StateCache } from "../common/state-cache.ts";
import type { Entity } from "./entity.ts";
import { decodeJson } from "./identity-rows.ts";

const ROWS_A_READ = 512;
const ENTITIES_A_PAGE = 64;
/** Enough for about 25,000 entities with one alias each. */
const CACHED_BYTES = 12 * 1024 * 1024;

interface Walk {
  /** The prefix of the storage keys of its entities. */
  readonly directory: Uint8Array;
  /** The pages hold for snapshots at or above this index. */
  readonly since: number;
  /** Set when the walk has ended. */
  pages?: readonly (readonly Entity[])[];
}

export class EntityWalks {
  /** A walk that reads the rows compares their tags, so no write invalidates these. */
  readonly #rows = new StateCache<{ readonly tag: string; readonly entity: Entity; readonly bytes: number }>(
    "content",
    CACHED_BYTES,
  );
  /** The newest walk, until one of its namespace's entities is written. A search repeats it for each typed letter. */
  #last: Walk | undefined;
  #reportedIndex = 0;

  async *pages(tx: Transaction, view: BarrierView): AsyncGenerator<readonly Entity[]> {
    tx.readSet?.all();
    const directory = view.storageKey("entity/any").slice(0, -SEGMENT_BYTES);
    const useCache = !tx.seesUncommitted;
    const last = useCache ? this.#last : undefined;
    if (last?.pages !== undefined && last.since <= tx.appliedIndex && isBelow(last, directory))
      return yield* last.pages;
    const walk: Walk = { directory, since: tx.appliedIndex };
    // Changes after the snapshot that were reported already would be missed.
    if (useCache && tx.appliedIndex >= this.#reportedIndex) this.#last = walk;
    const pages: Entity[][] = [];
    let bytes = 0;
    for (let after: Uint8Array | undefined; ; ) {
      const rows = await view.walkUnopened("entity/", { after, limit: ROWS_A_READ });
      if (rows.length === 0) break;
      for (let at = 0; at < rows.length; at += ENTITIES_A_PAGE) {
        const page = rows.slice(at, at + ENTITIES_A_PAGE).map(({ storageKey, tag, value }) => {
          const key = mapKey(storageKey);
          let known = this.#rows.get(tx, key);
          if (known?.tag !== tag) {
            const plain = value();
            known = { tag, entity: decodeJson<Entity>(plain), bytes: plain.length };
            this.#rows.fill(key, ANY_SNAPSHOT, known, known.bytes);
          }
          bytes += known.bytes;
          return known.entity;
        });
        if (bytes <= CACHED_BYTES) pages.push(page);
        await tx.pacer.step();
        yield page;
      }
      after = rows.at(-1)?.storageKey;
    }
    if (bytes <= CACHED_BYTES) walk.pages = pages;
  }

  /** After a change of everything, no entity stays in memory, since its key may have been wiped. */
  onInvalidation(event: Invalidation): void {
    this.#reportedIndex = Math.max(this.#reportedIndex, event.index);
    const last = this.#last;
    if (event.type === "all") this.#rows.clear(0);
    if (event.type === "all" || (last && event.keys.some((key) => isBelow(last, key)))) this.#last = undefined;
  }
}

function isBelow({ directory }: Walk, key: Uint8Array): boolean {
  return directory.every((byte, index) => key[index] === byte);
}
