/** Commands of a request outside its own transaction, in its namespace and limited by its deadline. */
import {
  type ReplicatedStore,
  runTransaction,
  type Transaction,
  type TransactionPacer,
  type WaitOptions,
} from "@strongroom/storage";
import { firstRows } from "../common/first-rows.ts";
import { enterNamespace, type Namespace } from "../common/namespace.ts";
import type { Commands } from "../token/token-revoker.ts";
import type { Mode } from "../token/token-store.ts";

export function requestCommands(
  store: ReplicatedStore,
  namespace: Namespace,
  { deadlineMs, signal, pacer }: WaitOptions & { readonly pacer: TransactionPacer },
): Commands {
  const wait = { deadlineMs, signal };
  const run = async <T>(mode: Mode, body: (tx: Transaction) => Promise<T> | T): Promise<T> =>
    (await runTransaction(store, (tx) => body(enterNamespace(tx, namespace)), { mode, pacer, ...wait })).result;
  return {
    write: (body) => run("write", body),
    read: (body) => run("read", body),
    rows: async (range, count) => firstRows(await store.linearizableSnapshot(wait), range, count),
  };
}
