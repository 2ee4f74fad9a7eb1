/** The row that lists a revoked token for the sweep. Its value says what happens to the token's children. */
import type { Transaction } from "@strongroom/storage";
import { closingKey } from "./token-keys.ts";

/** What happens to a closing token's children: `tree` closes them too, `orphan` keeps them without a parent. */
export type Closing = "tree" | "orphan";

const MODE_BYTE: Readonly<Record<Closing, number>> = { tree: 1, orphan: 2 };

export function putClosing(tx: Transaction, hash: Uint8Array, closing: Closing): void {
  tx.put(closingKey(hash), 0, Uint8Array.of(MODE_BYTE[closing]));
}

/** Says what happens to the children of a marked token. */
export function closingOf(tx: Transaction, hash: Uint8Array): Closing {
  const row = tx.peek(closingKey(hash));
  return row === undefined ? "tree" : decodeClosing(row.value);
}

export function decodeClosing(value: Uint8Array): Closing {
  return value[0] === MODE_BYTE.orphan ? "orphan" : "tree";
}
