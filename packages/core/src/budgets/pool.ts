/**
 * Divides one resource among tenants and their clients. A share is not a fixed slice: an account may hold three times
 * what it leaves free. So a lone tenant gets three quarters of the limit, a lone client three quarters of that, and
 * the accounts that hold the most are refused first.
 */
import type { Gauge, Metrics } from "@strongroom/runtime";
import { ROOT_NAMESPACE } from "../common/namespace.ts";
import { BudgetError, type BudgetScope } from "./budget-error.ts";
import { budgetLimit, budgetRefusals, budgetUsed } from "./budget-metrics.ts";
import type { Resource } from "./limits.ts";

/** The party that a draw is charged to. */
export interface Account {
  /** The id of a namespace directly below the root, which stands for all namespaces in it; or the root's own id. */
  readonly tenant: string;
  /** Names a client within the tenant. */
  readonly client: string;
}

interface Holdings {
  total: number;
  /** Has only the clients that hold something. */
  readonly clients: Map<string, number>;
}

const HELD_TO_FREE = 3;
const LONE_SHARE = HELD_TO_FREE / (HELD_TO_FREE + 1);
/** The part of the limit that all tenants together leave to the root namespace. */
const ROOT_RESERVE = 1 / 8;

export class Pool {
  readonly #resource: Resource;
  readonly #limit: number;
  readonly #metrics: Metrics;
  readonly #gauge: Gauge;
  readonly #tenants = new Map<string, Holdings>();
  #used = 0;

  constructor(resource: Resource, limit: number, metrics: Metrics) {
    this.#resource = resource;
    this.#limit = limit;
    this.#metrics = metrics;
    this.#gauge = budgetUsed(metrics, resource);
    budgetLimit(metrics, resource).set(limit);
  }

  get used(): number {
    return this.#used;
  }

  /** Counts `amount` more for the account. Throws `BudgetError` and counts nothing if that exceeds a share. */
  draw(account: Account, amount: number): void {
    this.require(account, amount);
    this.add(account, amount);
  }

  /** Throws `BudgetError` unless the account could draw `amount`. */
  require(account: Account, amount: number): void {
    const holdings = this.#tenants.get(account.tenant);
    const free = this.#limit - this.#used - amount;
    const ofTenant = (holdings?.total ?? 0) + amount;
    const ofClient = (holdings?.clients.get(account.client) ?? 0) + amount;
    // What the tenant could still draw after this, since each draw also lowers what is free.
    const tenantRoom = (HELD_TO_FREE * free - ofTenant) / (HELD_TO_FREE + 1);
    const reserve = account.tenant === ROOT_NAMESPACE.id ? 0 : this.#limit * ROOT_RESERVE;
    if (amount > this.#limit * LONE_SHARE * LONE_SHARE) throw this.#refusal("request");
    if (ofClient > HELD_TO_FREE * tenantRoom || free < reserve) {
      const holdsMost = ofTenant * 2 > this.#used + amount;
      throw this.#refusal(holdsMost ? (ofClient * 2 > ofTenant ? "client" : "namespace") : "worker");
    }
  }

  /** Counts an amount without a check: one that is already in use, or a negative one that is returned. */
  add({ tenant, client }: Account, amount: number): void {
    const holdings = this.#tenants.getOrInsertComputed(tenant, () => ({ total: 0, clients: new Map() }));
    const held = (holdings.clients.get(client) ?? 0) + amount;
    if (held > 0) holdings.clients.set(client, held);
    else holdings.clients.delete(client);
    holdings.total += amount;
    if (holdings.clients.size === 0 && tenant !== ROOT_NAMESPACE.id) this.#tenants.delete(tenant);
    this.#used += amount;
    this.#gauge.set(this.#used);
  }

  /** Forgets all that was counted. */
  protected clear(): void {
    this.#tenants.clear();
    this.#used = 0;
  }

  #refusal(scope: BudgetScope): BudgetError {
    budgetRefusals(this.#metrics, this.#resource, scope).add();
    return new BudgetError(this.#resource, scope);
  }
}

/** A pool of an amount for each second. An account is charged after its work, and refused for the rest of the second. */
export class RatePool extends Pool {
  #untilMs = 0;

  /** Throws `BudgetError` if the account has used its share of the second. */
  check(account: Account, nowMs: number): void {
    if (nowMs >= this.#untilMs) {
      this.#untilMs = nowMs + 1000;
      this.clear();
    }
    this.require(account, 0);
  }
}

/** The amount that one piece of work has drawn from a pool. */
export class Hold {
  readonly #pool: Pool;
  readonly #account: Account;
  #amount = 0;
  #isReleased = false;

  constructor(pool: Pool, account: Account) {
    this.#pool = pool;
    this.#account = account;
  }

  /** Throws `BudgetError` if the account has no room. */
  draw(amount: number): void {
    if (this.#isReleased) throw new Error("work that has ended cannot draw on a budget");
    this.#pool.draw(this.#account, amount);
    this.#amount += amount;
  }

  /** Returns a part of what was drawn. */
  give(amount: number): void {
    const returned = Math.min(amount, this.#amount);
    this.#amount -= returned;
    this.#pool.add(this.#account, -returned);
  }

  /** Returns everything. Idempotent. */
  release(): void {
    this.#isReleased = true;
    this.give(this.#amount);
  }
}
