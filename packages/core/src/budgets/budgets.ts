/**
 * The ledger of one worker. Whatever grows with a client's input draws on it before it allocates, so that no tenant and
 * no client can take what the others need.
 */
import type { Pacer } from "@strongroom/logical";
import { type Clock, type Metrics, Slots, type Timers } from "@strongroom/runtime";
import { type Namespace, outermost, ROOT_NAMESPACE } from "../common/namespace.ts";
import { deadlinePassed } from "./budget-error.ts";
import { type BudgetLimits, defaultBudgetLimits } from "./limits.ts";
import { type Account, Hold, Pool, RatePool } from "./pool.ts";
import { SLICE_MS, Turns } from "./turns.ts";

interface BudgetsParts {
  readonly clock: Clock;
  readonly timers: Pick<Timers, "after" | "immediate">;
  readonly metrics: Metrics;
}

/** The members of a token's entry that decide its account. */
interface Holder {
  readonly namespaceId?: string;
  readonly entityId: string;
  readonly accessor: string;
  readonly path: string;
}

/** A request or the context of a handler that needs a token. */
interface Computation {
  readonly namespace: Namespace;
  readonly token: Holder;
  readonly request: { readonly deadlineMs: number; readonly signal?: AbortSignal };
}

/** The least charge for a step of a computation, whatever the clock says. */
const STEP_MS = 0.0001;
const FAN_OUT_MS = 0.1;

export const NEVER_ABORTED: AbortSignal = new AbortController().signal;

export class Budgets {
  readonly responses: Pool;
  readonly streams: Pool;
  readonly jobs: Pool;
  readonly audit: RatePool;
  readonly passwords: Pool;
  readonly searches: Pool;
  /** The passwords of each tenant that are at the hashing thread. The others wait here, and not before other tenants'. */
  readonly passwordSlots: Slots = new Slots(2);
  readonly turns: Turns;
  readonly clock: Clock;
  readonly #fanOutsOfClient = new Slots(4);
  readonly #fanOutsOfTenant = new Slots(8);
  readonly #fanOutBytesMax: number;

  constructor({ clock, timers, metrics }: BudgetsParts, given: Partial<BudgetLimits> = {}) {
    const limits = { ...defaultBudgetLimits(1), ...given };
    this.responses = new Pool("responses", limits.responses, metrics);
    this.streams = new Pool("streams", limits.streams, metrics);
    this.jobs = new Pool("jobs", limits.jobs, metrics);
    this.audit = new RatePool("audit", limits.audit, metrics);
    this.passwords = new Pool("passwords", limits.passwords, metrics);
    this.searches = new Pool("searches", limits.searches, metrics);
    this.turns = new Turns(clock, timers, metrics);
    this.clock = clock;
    this.#fanOutBytesMax = limits.responses / 16;
  }

  /**
   * Runs a request that starts many others, when few such requests of its client and its tenant run. Rejects with
   * `BudgetError` before any work if the client has no room for `bytes` of results.
   */
  fanOut<T>(account: Account, bytes: number, signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
    const [{ tenant, client }, ended] = [account, signal ?? NEVER_ABORTED];
    const run = async (): Promise<T> => {
      await this.turns.take(account, FAN_OUT_MS);
      this.responses.require(account, Math.min(bytes, this.#fanOutBytesMax));
      return work();
    };
    const inLine = () => this.#fanOutsOfTenant.use(ended, run, tenant);
    return this.#fanOutsOfClient.use(ended, inLine, tenant + client).catch(async (error: unknown) => {
      // Hundreds of waiting requests can be abandoned at once, and each then writes an audit record.
      if (ended.aborted) await this.turns.take(account, FAN_OUT_MS);
      throw error;
    });
  }

  /** Returns a hold for the memory in which a request collects its result. The caller releases it. */
  memoryOf({ namespace, token }: Computation): Hold {
    return new Hold(this.responses, accountOfToken(namespace, token));
  }

  /** Returns the pacer for one long computation of a request. A `SystemContext` is such a computation. */
  pacer({ namespace, token, request }: Computation): Pacer {
    const account = accountOfToken(namespace, token);
    let sinceMs = 0;
    /** The work since the computation last asked for its turn. Its first step asks. */
    let sliceMs = SLICE_MS;
    const check = (): void => {
      request.signal?.throwIfAborted();
      sinceMs = this.clock.monotonicMs();
      if (sinceMs > request.deadlineMs) throw deadlinePassed();
    };
    check();
    return {
      step: (count = 1) => {
        const beforeMs = sinceMs;
        check();
        const workedMs = Math.max(sinceMs - beforeMs, count * STEP_MS);
        this.turns.spend(account, workedMs);
        sliceMs += workedMs;
        if (sliceMs < SLICE_MS) return undefined;
        sliceMs = 0;
        return this.turns.isBusy(account) ? this.turns.wait(account, check) : undefined;
      },
    };
  }
}

/** The account of a client in a namespace. Namespaces inside another one count with the outermost. */
export function accountIn(namespace: Namespace, client: string): Account {
  return { tenant: outermost(namespace).id, client };
}

/**
 * The account of a token that acts in a namespace. The tokens of an entity count together, as do batch tokens from one
 * path without an entity. A token of the root namespace is charged there, so a tenant cannot lock its operator out.
 */
export function accountOfToken(namespace: Namespace, token: Holder): Account {
  const client = token.entityId || token.accessor || token.path;
  return token.namespaceId === undefined ? { tenant: ROOT_NAMESPACE.id, client } : accountIn(namespace, client);
}
