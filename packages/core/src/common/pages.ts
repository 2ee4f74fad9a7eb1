/** Reads many rows a page at a time. */
import type { BarrierView, WalkedRow } from "@strongroom/barrier";
import { type KeyedRow, type KeyRange, keyAfter } from "@strongroom/storage";

/** Yields the pages that `read` returns for the rest of the range, until one is empty. Each may come from a newer state. */
export async function* rangePages(
  { gte, lt }: KeyRange,
  read: (rest: KeyRange) => Promise<readonly KeyedRow[]>,
): AsyncGenerator<readonly KeyedRow[]> {
  for (;;) {
    const page = await read({ gte, lt });
    const last = page.at(-1);
    if (last === undefined) return;
    yield page;
    gte = keyAfter(last.key);
  }
}

/** Yields the rows below a folder, at any depth. It guards nothing, and the last page may be empty. */
export async function* folderPages(
  view: BarrierView,
  folder: string,
  limit: number,
): AsyncGenerator<readonly WalkedRow[]> {
  for (let after: Uint8Array | undefined; ; ) {
    const page = await view.walk(folder, { after, limit });
    yield page;
    if (page.length < limit) return;
    after = page.at(-1)?.storageKey;
  }
}
