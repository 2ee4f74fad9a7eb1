/** Walks the valid service tokens. */
import type { Transaction } from "@strongroom/storage";
import { namespaceOf, ownerId } from "../common/namespace.ts";
import type { TokenEntry } from "./token-entry.ts";
import { ACCESSOR_RANGE } from "./token-keys.ts";
import type { EndedAncestors, TokenStore } from "./token-store.ts";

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
  for await (const { key, row } of tx.rows(ACCESSOR_RANGE)) {
    const { hash, accessor } = store.openAccessor(key, row);
    const entry = store.live(tx, hash, "read", nowMs, known);
    if (entry !== undefined) yield { accessor: accessor || entry.accessor, entry };
  }
}
