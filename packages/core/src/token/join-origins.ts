/**
 * The origins of join tokens. The row of such a token is stored in clear, so its origin has an encrypted row beside it. Both
 * are among the cluster's own rows, which can be written while the disks are nearly full.
 */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow, type Origin } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { KEY_KIND, makeKey, prefixRange, type Transaction } from "@strongroom/storage";
import type { TokenServices } from "./token-services.ts";

interface JoinOrigin {
  readonly origin: Origin;
  /** The creation of the token that asked for it. An offboarding after this time ends it. */
  readonly sinceMs: number;
  readonly expiresAtMs: number;
}

interface Parts {
  readonly dependencies: { readonly barrier: Barrier };
  readonly tokens: TokenServices;
}

const PURPOSE = "join-origin";
const ROW = new JsonRow<JoinOrigin>("the origin of a join token", { version: 1 });

/** `key` is that of the token's row. */
export function putJoinOrigin({ dependencies }: Parts, tx: Transaction, key: Uint8Array, row: JoinOrigin): void {
  dependencies.barrier.rows(tx, PURPOSE).put(keyOf(key), ROW.encode(row));
}

/** True if the token's creator was offboarded, or has lost the membership that allowed it. Guarded. */
export function hasJoinEnded(parts: Parts, tx: Transaction, key: Uint8Array): boolean {
  const stored = parts.dependencies.barrier.rows(tx, PURPOSE).get(keyOf(key));
  return stored !== undefined && hasEnded(parts, tx, ROW.decode(stored));
}

/** Yields the origins of the join tokens that have not expired. */
export async function* joinOrigins(
  parts: Parts,
  tx: Transaction,
  nowMs: number,
): AsyncGenerator<JoinOrigin & { readonly hasEnded: boolean }> {
  for await (const { key, row } of tx.rows(prefixRange(keyOf(new Uint8Array(0))))) {
    const found = ROW.decode(parts.dependencies.barrier.openValue(key, PURPOSE, row));
    if (found.expiresAtMs > nowMs) yield { ...found, hasEnded: hasEnded(parts, tx, found) };
  }
}

function hasEnded({ tokens }: Parts, tx: Transaction, { origin, sinceMs }: JoinOrigin): boolean {
  return (
    tokens.bounds.endOf(tx, origin.bounds ?? []) === 0 ||
    tokens.cutoffs.isOffboarded(tx, { accessor: "", entityId: "", origin, creationTimeMs: sinceMs })
  );
}

function keyOf(tokenKey: Uint8Array): Uint8Array {
  return makeKey(KEY_KIND.joinToken, utf8(PURPOSE), tokenKey.subarray(1));
}
