/**
 * The ledger of one worker. Whatever grows with a client's input draws on it before it allocates, so that no tenant and
 * no client can take what the others need.
 */
import { type Clock, type Metrics, Slots, type Timers } from "@strongroom/runtime";
import { type Namespace, outermost, ROOT_NAMESPACE } from "../common/namespace.ts";
import { budgetOverruns } from "./budget-metrics.ts";
import { type BudgetLimits, defaultBudgetLimits } from "./limits.ts";
import { type Account, Hold, Pool, RatePool } from "./pool.ts";
import { Turns } from "./turns.ts";
import { type PacerParts, type WorkLimits, WorkPacer } from "./work-pacer.ts";

interface BudgetsParts {
  readonly clock: Clock;
  readonly timers: Pick<Timers, "after" | "immediate">;
  readonly metrics: Metrics;
}

/** The limit on what work reads between two chances to pause. Only tests change it. */
export interface PauseRule {
  readonly stepsMax?: number;
  /** Is called in the read that passes the limit. The work goes on unless this throws. */
  readonly onOverrun?: () => void;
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
}

/** About 50 ms: 2,500 rows, or 8 MB. */
const UNPAUSED_STEPS_MAX = 500_000;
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
  readonly #pacerParts: PacerParts;

  constructor({ clock, timers, metrics }: BudgetsParts, given: Partial<BudgetLimits> = {}, rule: PauseRule = {}) {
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
    const overruns = budgetOverruns(metrics);
    this.#pacerParts = {
      turns: this.turns,
      clock,
      timers,
      unpausedStepsMax: rule.stepsMax ?? UNPAUSED_STEPS_MAX,
      overrun() {
        overruns.add();
        rule.onOverrun?.();
      },
    };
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

  /** Returns the pacer for one request or one run of a job. */
  pacer(account: Account, limits: WorkLimits): WorkPacer {
    return new WorkPacer(this.#pacerParts, account, limits);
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
