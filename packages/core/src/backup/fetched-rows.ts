/**
 * Lets code that reads rows synchronously run on a snapshot whose rows are on another node. A read of a row that has
 * not arrived ends the run; the row is fetched, and the run starts over.
 */
import {
  compareKeys,
  type KeyedRow,
  type KeyRange,
  keyAfter,
  mapKey,
  type Row,
  type RowIterator,
  type SnapshotReader,
  Transaction,
  type TransactionPacer,
} from "@strongroom/storage";

export type FetchRows = (range: KeyRange, count: number) => Promise<readonly KeyedRow[]>;

class RowNeeded extends Error {
  readonly key: Uint8Array;

  constructor(key: Uint8Array) {
    super("a row of the snapshot has not been fetched");
    this.key = key;
  }
}

export class FetchedRows implements SnapshotReader {
  readonly appliedIndex = 0;
  readonly #fetch: FetchRows;
  readonly #rows = new Map<string, Row | undefined>();

  constructor(fetch: FetchRows) {
    this.#fetch = fetch;
  }

  /** Runs `body`, which must have no effect, until it has all rows that it reads. */
  async read<T>(body: (tx: Transaction) => Promise<T> | T, pacer?: TransactionPacer): Promise<T> {
    for (;;) {
      const tx = new Transaction(this, { readOnly: true, pacer });
      try {
        await pacer?.giveWay();
        return await body(tx);
      } catch (error) {
        if (!(error instanceof RowNeeded)) throw error;
        const [found] = await this.#fetch({ gte: error.key, lt: keyAfter(error.key) }, 1);
        this.#rows.set(mapKey(error.key), found?.row);
      } finally {
        await tx.end();
      }
    }
  }

  get(key: Uint8Array): Row | undefined {
    if (!this.#rows.has(mapKey(key))) throw new RowNeeded(Uint8Array.from(key));
    return this.#rows.get(mapKey(key));
  }

  iterate({ gte, lt }: KeyRange): RowIterator {
    let from = gte;
    return {
      next: async (count) => {
        const rows = compareKeys(from, lt) < 0 ? await this.#fetch({ gte: from, lt }, count) : [];
        const last = rows.at(-1);
        from = last === undefined ? lt : keyAfter(last.key);
        return rows;
      },
      seek: (key) => {
        from = compareKeys(key, gte) < 0 ? gte : key;
      },
      close: async () => {},
      [Symbol.asyncDispose]: async () => {},
    };
  }

  retain(): void {}

  release(): void {}

  [Symbol.dispose](): void {}
}
