/**
 * Leases that end while their namespace is sealed. Their engine cannot revoke them then, so they are parked at the end of
 * the index of due leases, where they cost nothing and use up no attempts. This task makes them due again.
 */
import { type KeyRange, keyAfter, prefixRange, type Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { isSealable } from "../common/namespace.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { LeaseEntry } from "./lease-entry.ts";
import { mountPrefixOf, PARKED_MS, parkedRange } from "./lease-keys.ts";
import { leaseOwner } from "./lease-paths.ts";
import type { LeaseRef, LeaseRows } from "./lease-rows.ts";

const LEASES_PER_PAGE = 256;

interface ParkedLeasesParts {
  readonly rows: LeaseRows;
  readonly namespaces: NamespaceStore;
  readonly keys: NamespaceKeys;
}

export class ParkedLeases implements BackgroundTask {
  readonly name = "lease-unpark";
  readonly everyMs = 2_000;
  readonly #parts: ParkedLeasesParts;

  constructor(parts: ParkedLeasesParts) {
    this.#parts = parts;
  }

  /** The state of a lease's namespace. `discarded`: it is deleted without its key, so the lease cannot be revoked. */
  namespaceState(tx: Transaction, ref: LeaseRef): "open" | "sealed" | "discarded" {
    const { namespaces, keys } = this.#parts;
    const namespace = namespaces.tree(tx, "read").ownerOf(leaseOwner(ref.path));
    if (namespace === undefined || namespace.discarded) return "discarded";
    return keys.isOpen(namespace) ? "open" : "sealed";
  }

  park(tx: Transaction, ref: LeaseRef, entry: LeaseEntry): void {
    this.#parts.rows.replace(tx, ref, { before: entry, after: { ...entry, state: "revoking", dueMs: PARKED_MS } });
  }

  async run(store: LeaderStore): Promise<void> {
    const { rows, namespaces } = this.#parts;
    if (!namespaces.latest.all.some(isSealable)) return;
    let { gte, lt } = parkedRange();
    for (;;) {
      const [first] = await store.localRows({ gte, lt }, 1);
      if (first === undefined) return;
      const mount = prefixRange(mountPrefixOf(first.key));
      if ((await store.read((tx) => this.namespaceState(tx, rows.refOf(first)))) !== "sealed")
        await this.#unpark(store, mount);
      gte = mount.lt;
    }
  }

  async #unpark(store: LeaderStore, { gte, lt }: KeyRange): Promise<void> {
    const { rows } = this.#parts;
    for (;;) {
      const page = await store.rows({ gte, lt }, LEASES_PER_PAGE);
      const last = page.at(-1);
      if (last === undefined) return;
      await store.write((tx) => {
        const dueMs = Math.floor(store.nowMs());
        for (const ref of page.map((row) => rows.refOf(row))) {
          const entry = rows.get(tx, ref);
          if (entry?.dueMs === PARKED_MS) rows.replace(tx, ref, { before: entry, after: { ...entry, dueMs } });
        }
      });
      gte = keyAfter(last.key);
    }
  }
}
