/**
 * The lease-count quotas: one encrypted system row. Each change raises their epoch, so no lease is committed under
 * outdated quotas.
 */

import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import type { Invalidation, Transaction } from "@strongroom/storage";
import { changesEpoch, Epochs, LEASE_QUOTAS_EPOCH, raiseEpochs } from "../common/epochs.ts";
import { namespaceOf } from "../common/namespace.ts";
import { StateCache } from "../common/state-cache.ts";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";
import { WRAPPING_LEASE_PATH } from "../mounts/mount-entry.ts";
import type { MountTable } from "../mounts/mount-table.ts";
import { resolvePath } from "../mounts/resolved-path.ts";
import { countLease } from "./lease-counts.ts";
import { QuotaError } from "./quota-error.ts";
import { type Named, QuotaRules, type QuotaScope } from "./quota-rules.ts";

const PATH = "core/lease-quotas";

export interface LeaseQuota extends QuotaScope {
  /** Identifies the rows of its count: 16 random hexadecimal digits. */
  readonly id: string;
  readonly maxLeases: number;
}

/** By name. */
type Quotas = Readonly<Record<string, LeaseQuota>>;

const ROW = new JsonRow<{ readonly quotas: Quotas }>("the lease-count quotas", { version: 1 });

export class LeaseQuotas {
  readonly #barrier: Barrier;
  readonly #entropy: Entropy;
  readonly #epochs = new Epochs();
  readonly #cache = new StateCache<QuotaRules<LeaseQuota>>("epoch", 1);

  constructor(parts: { readonly barrier: Barrier; readonly entropy: Entropy }) {
    this.#barrier = parts.barrier;
    this.#entropy = parts.entropy;
  }

  all(tx: Transaction): Quotas {
    return ROW.read(this.#barrier.view(tx, SYSTEM_SCOPE), PATH)?.quotas ?? {};
  }

  save(tx: Transaction, quotas: Quotas): void {
    // Caches the snapshot's rules, so that `rules` never caches uncommitted ones.
    this.rules(tx);
    this.#barrier.view(tx, SYSTEM_SCOPE).put(PATH, ROW.encode({ quotas }));
    raiseEpochs(tx, [LEASE_QUOTAS_EPOCH]);
  }

  /** The quotas of the transaction's snapshot. The transaction fails at its commit if they have changed. */
  rules(tx: Transaction): QuotaRules<LeaseQuota> {
    this.#epochs.guard(tx, LEASE_QUOTAS_EPOCH);
    let rules = this.#cache.get(tx, PATH);
    if (rules === undefined) {
      rules = new QuotaRules(this.all(tx));
      this.#cache.fill(PATH, tx, rules);
    }
    return rules;
  }

  /** The quota for a lease from `path` in the transaction's namespace, whose mounts are in `table`. */
  find(tx: Transaction, table: MountTable, path: string, role: string | undefined): Named<LeaseQuota> | undefined {
    // A response may be wrapped after its request has taken effect, which is too late for a refusal.
    if (path === WRAPPING_LEASE_PATH) return undefined;
    const rules = this.rules(tx);
    return rules.isEmpty ? undefined : rules.find({ namespace: namespaceOf(tx), ...resolvePath(table, path) }, role);
  }

  /** Counts a new lease, and returns the id of its quota if it has one. Throws `QuotaError`. */
  admit(tx: Transaction, table: MountTable, path: string, role: string | undefined): string | undefined {
    const quota = this.find(tx, table, path, role);
    if (quota === undefined || countLease(tx, quota, this.#entropy)) return quota?.id;
    throw new QuotaError({ type: "lease count", name: quota.name, path: namespaceOf(tx).path + path, isAudited: true });
  }

  onInvalidation(event: Invalidation): void {
    this.#epochs.onInvalidation(event);
    if (changesEpoch(event, LEASE_QUOTAS_EPOCH)) this.#cache.clear(event.index);
  }
}
