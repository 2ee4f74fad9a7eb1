/** The rows below a folder of the barrier, as the source of a `RangeCache`. */
import type { BarrierView, WalkedRow } from "@strongroom/barrier";
import type { DecodedFolder } from "@strongroom/logical";
import { mapKey, type Transaction } from "@strongroom/storage";
import { folderPages } from "./pages.ts";
import type { RangeRow, RangeSource } from "./range-cache.ts";

const ROWS_A_READ = 64;
/** A decoded row takes about this many times the memory of its bytes. */
const GROWTH = 2;

export interface CachedFolder<T> extends DecodedFolder<T> {
  readonly view: BarrierView;
}

export function folderSource<T>(tx: Transaction, cached: CachedFolder<T>): RangeSource<T> {
  const { view, folder } = cached;
  const decoded = (row: WalkedRow): RangeRow<T> => {
    const bytes = row.value();
    const value = cached.decode(bytes, row.path.slice(folder.length));
    return { id: mapKey(row.storageKey), value, bytes: cached.bytesOf?.(value) ?? bytes.length * GROWTH };
  };
  return {
    tx,
    prefix: view.directoryKey(folder),
    async *readAll() {
      for await (const page of folderPages(view, folder, ROWS_A_READ)) {
        const rows: RangeRow<T>[] = [];
        for (const row of page) {
          const read = decoded(row);
          rows.push(read);
          const turn = tx.pacer.step(read.bytes);
          if (turn !== undefined) await turn;
        }
        yield rows;
      }
    },
    readOne(key) {
      const row = view.rowAt(folder, key);
      return row && decoded(row);
    },
  };
}
