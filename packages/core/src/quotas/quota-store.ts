/**
 * The settings of rate limits: one encrypted system row. Requests use the last state that this worker knows, which the
 * store's invalidations keep current.
 */
import type { Barrier, BarrierView } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";
import type { Invalidation, ReplicatedStore, Transaction } from "@strongroom/storage";
import { readLocally } from "../common/read-locally.ts";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";
import { QuotaRules } from "./quota-rules.ts";
import type { RateLimit } from "./rate-limiter.ts";

const PATH = "core/quotas";
const ROW = new JsonRow<QuotaSettings>("the row of rate limits", { version: 1 });

export interface QuotaSettings {
  /** The rate limits by name. */
  readonly rateLimits: Readonly<Record<string, RateLimit>>;
  /** Paths without limits; a `*` at the end stands for the rest. */
  readonly exemptPaths: readonly string[];
  /** The same, under the second name that Vault has for paths from the root namespace. */
  readonly absoluteExemptPaths?: readonly string[];
  readonly auditRefusals: boolean;
  readonly responseHeaders: boolean;
}

const NO_LIMITS: QuotaSettings = {
  rateLimits: {},
  exemptPaths: [],
  auditRefusals: false,
  responseHeaders: false,
};

interface Current {
  readonly settings: QuotaSettings;
  readonly rules: QuotaRules<RateLimit>;
  readonly storageKey: Uint8Array;
}

export class QuotaStore {
  readonly #store: ReplicatedStore;
  readonly #barrier: Barrier;
  #current: Current | undefined;
  #changedAt = 0;

  constructor(parts: { readonly store: ReplicatedStore; readonly barrier: Barrier }) {
    this.#store = parts.store;
    this.#barrier = parts.barrier;
  }

  settings(tx: Transaction): QuotaSettings {
    return ROW.read(this.#view(tx), PATH) ?? NO_LIMITS;
  }

  save(tx: Transaction, settings: QuotaSettings): void {
    ROW.write(this.#view(tx), PATH, settings);
  }

  /** Returns the quotas as this worker knows them, without a read index. Throws `SealedError`. */
  latest(): Pick<Current, "settings" | "rules"> {
    if (this.#current !== undefined) return this.#current;
    return readLocally(this.#store, (tx) => {
      const settings = this.settings(tx);
      const storageKey = this.#view(tx).storageKey(PATH);
      const current = { settings, rules: new QuotaRules(settings.rateLimits), storageKey };
      if (tx.appliedIndex >= this.#changedAt) this.#current = current;
      return current;
    });
  }

  onInvalidation(event: Invalidation): void {
    const known = this.#current?.storageKey;
    if (event.type !== "all" && known !== undefined && !event.keys.some((key) => equalBytes(key, known))) return;
    this.#changedAt = Math.max(this.#changedAt, event.index);
    this.#current = undefined;
  }

  #view(tx: Transaction): BarrierView {
    return this.#barrier.view(tx, SYSTEM_SCOPE);
  }
}
