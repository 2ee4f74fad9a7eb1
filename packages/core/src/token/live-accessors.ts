/** Walks the valid service tokens. */
import type { Transaction } from "@strongroom/storage";
import { namespaceOf, ownerId } from "../common/namespace.ts";
import type { TokenEntry } from "./token-entry.ts";
import { ACCESSOR_RANGE } from "./token-keys.ts";
import type { EndedAncestors, TokenStore } from "./token-store.ts";

const PAGE = 512;

/** Yields the accessors of the valid tokens of the transaction's namespace. */
export async function* liveAccessors(store: TokenStore, tx: Transaction, nowMs: number): AsyncGenerator<string> {
  for await (const { accessor, entry } of liveTokens(store, tx, nowMs)) {
    if (ownerId(entry) === namespaceOf(tx).id) yield accessor;
  }
}

/** Yields the valid tokens of all namespaces in storage order. Holds one page in memory, and a flag for each parent. */
export async function* liveTokens(
  store: TokenStore,
  tx: Transaction,
  nowMs: number,
): AsyncGenerator<{ readonly accessor: string; readonly entry: TokenEntry }> {
  const known: EndedAncestors = new Map();
  const rows = tx.iterate(ACCESSOR_RANGE);
  try {
    for (let page = await rows.next(PAGE); page.length > 0; page = await rows.next(PAGE)) {
      for (const { key, row } of page) {
        const { hash, accessor } = store.openAccessor(key, row);
        const entry = store.live(tx, hash, "read", nowMs, known);
        if (entry !== undefined) yield { accessor: accessor || entry.accessor, entry };
      }
    }
  } finally {
    await rows.close();
  }
}
