/**
 * Empties the ledger of a move that is no longer open. After a cut-over its leases enter the index of due leases. After an
 * abandoned move all that it has brought is removed. Each row goes in the command that does its work, so the next leader
 * continues where this one stopped.
 */
import type { BackgroundTask } from "../background/background-work.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { stateOfImport } from "../common/import-row.ts";
import type { ImportServices } from "./imported-kind.ts";
import { KIND_NAMES, type KindName } from "./imported-kinds.ts";
import { Ledger, ledgersOf } from "./ledger.ts";

const ROWS_PER_COMMAND = 256;

interface ClosedImport {
  readonly move: string;
  readonly isCutOver: boolean;
}

export function importSettler(services: ImportServices): BackgroundTask {
  return {
    name: "move-settle",
    everyMs: 2_000,
    async run(store) {
      const { barrier } = services.dependencies;
      // A move has no way back from either end, so a local state that shows one is right.
      const closed = await store.readLocally((tx) =>
        ledgersOf(services, tx).flatMap((move) => {
          const state = stateOfImport(barrier, tx, move);
          return state === "open" ? [] : [{ move, isCutOver: state === "cut-over" }];
        }),
      );
      for (const each of closed) {
        let isEmpty = true;
        for (const kind of KIND_NAMES) if (!(await settle(services, store, each, kind))) isEmpty = false;
        if (isEmpty) await store.write((tx) => new Ledger(services, tx, { ...each, nowMs: store.nowMs() }).close());
      }
    },
  };
}

/** Returns false if rows are left. */
async function settle(
  services: ImportServices,
  store: LeaderStore,
  closed: ClosedImport,
  kind: KindName,
): Promise<boolean> {
  const options = { move: closed.move, nowMs: store.nowMs() };
  let isEmpty = true;
  for (let after: Uint8Array | undefined; ; ) {
    const page = await store.read((tx) =>
      new Ledger(services, tx, options).page(kind, { after, limit: ROWS_PER_COMMAND }),
    );
    if (page.length === 0) return isEmpty;
    await store.write(async (tx) => {
      const ledger = new Ledger(services, tx, options);
      for (const { path } of page) {
        if (!ledger.settle(kind, path, closed)) isEmpty = false;
        await tx.pacer.step();
      }
    });
    after = page.at(-1)?.storageKey;
  }
}
