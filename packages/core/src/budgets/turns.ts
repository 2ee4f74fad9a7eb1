/**
 * Divides a worker's CPU time. Each tenant may work for a few milliseconds in one turn of the event loop. Its further
 * work waits for a later turn, in which the tenant that has worked least goes first, and the clients of each alternate.
 */
import { asError, type Clock, type Counter, type Metrics, type Timers } from "@strongroom/runtime";
import { budgetWaits } from "./budget-metrics.ts";
import type { Account } from "./pool.ts";

/** A request needs about ten turns. So beside a light tenant, busy ones get only a slice, and rest after a longer turn. */
const TURN_MS = 4;
/** The time after which the next tenant and the next client are served. */
export const SLICE_MS = 1;
/** The charge for resuming work, which bounds how much is resumed in one turn. */
const RESUME_MS = 0.02;
/** A rest is twice as long as the turn before it. The limit is for a process that was suspended during that turn. */
const REST_MS_MAX = 2000;
/** The time for which a tenant counts as present after its last work. */
const PRESENT_MS = 1000;
/** A tenant's past work counts half once the worker has done this much more. It also counts as this much at most. */
const HALF_LIFE_MS = 100;
/** A tenant is light if it has lately worked less than this share of what the busiest one has. */
const LIGHT_SHARE = 1 / 4;

/** The account of the worker's own periodic work. It takes turns like a tenant, but no tenant slows down for it. */
export const UPKEEP: Account = { tenant: "upkeep", client: "" };

/** How far the work has come. A client's work that is further goes first, so that few of its results exist at a time. */
export type Progress = "new" | "handler" | "response";

/** The work of each client, in order of arrival. */
type Queues = Map<string, Record<Progress, (() => void)[]>>;

export class Turns {
  readonly #clock: Clock;
  readonly #timers: Pick<Timers, "after" | "immediate">;
  readonly #waits: Counter;
  /** The time that each tenant has worked since the last turn began. */
  readonly #spentMs = new Map<string, number>();
  #totalMs = 0;
  /** The time that each tenant has worked in earlier turns, which fades. */
  readonly #pastMs = new Map<string, number>();
  /** The work that waits, by tenant and client. Both maps are in the order of service. */
  readonly #waiting = new Map<string, Queues>();
  #isScheduled = false;
  #turnAtMs = Number.NEGATIVE_INFINITY;
  #claimedUntilMs = Number.NEGATIVE_INFINITY;
  /** When the last turn began, if it served work that waited. */
  #servedAtMs: number | undefined;
  /** When each light tenant last worked beside a busy one, the earliest first. */
  readonly #lightAtMs = new Map<string, number>();
  readonly #resting = new Set<string>();

  constructor(clock: Clock, timers: Pick<Timers, "after" | "immediate">, metrics: Metrics) {
    this.#clock = clock;
    this.#timers = timers;
    this.#waits = budgetWaits(metrics);
  }

  /** True if the account's work must `wait` first. */
  isBusy({ tenant }: Account): boolean {
    return (this.#spentMs.get(tenant) ?? 0) >= TURN_MS || this.#waiting.has(tenant);
  }

  /**
   * Resolves when the account may work. `onResume` runs just before, and the promise rejects with what it throws. Await
   * the promise directly, so that the work is charged before more is resumed.
   */
  wait({ tenant, client }: Account, onResume: () => void, progress: Progress = "new"): Promise<void> {
    const clients = this.#waiting.getOrInsertComputed(tenant, () => new Map());
    const queue = clients.getOrInsertComputed(client, () => ({ new: [], handler: [], response: [] }));
    this.#waits.add();
    this.schedule();
    return new Promise((resolve, reject) => {
      queue[progress].push(() => {
        try {
          resolve(onResume());
        } catch (error) {
          reject(asError(error));
        }
      });
    });
  }

  /** Charges work whose time is known in advance. Returns a promise if it must wait. */
  take(account: Account, ms: number, progress?: Progress): Promise<void> | undefined {
    if (this.isBusy(account)) return this.wait(account, () => this.spend(account, ms), progress);
    this.spend(account, ms);
    return undefined;
  }

  /** Works like `take` for a slice of work that others time, but only while a light tenant is present. */
  giveWay(account: Account): Promise<void> | undefined {
    return this.#hasCompany(this.#clock.monotonicMs()) ? this.take(account, SLICE_MS) : undefined;
  }

  /** Charges work that was done. A new turn is begun early, so that a tenant with a light load never waits for one. */
  spend({ tenant }: Account, ms: number): void {
    const spentMs = (this.#spentMs.get(tenant) ?? 0) + ms;
    this.#spentMs.set(tenant, spentMs);
    this.#totalMs += ms;
    if (spentMs >= TURN_MS / 2) this.schedule();
  }

  /**
   * Returns the time since `sinceMs` that no other work has claimed. If a turn has begun meanwhile, the work has waited for
   * an unknown part of that time, and the result is 0.
   */
  claim(sinceMs: number, nowMs: number): number {
    const fromMs = Math.max(sinceMs, this.#claimedUntilMs);
    this.#claimedUntilMs = nowMs;
    return sinceMs < this.#turnAtMs ? 0 : Math.max(0, nowMs - fromMs);
  }

  /** Begins a new turn as soon as the event loop has one. Work that may wait calls it, so that `claim` notices the wait. */
  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#timers.immediate(() => void this.#turn());
  }

  #hasCompany(nowMs: number): boolean {
    for (const [tenant, atMs] of this.#lightAtMs) {
      if (nowMs - atMs < PRESENT_MS) return true;
      this.#lightAtMs.delete(tenant);
    }
    return false;
  }

  /** The tenants that wait share one `TURN_MS`, so a turn does not grow with their number. */
  async #turn(): Promise<void> {
    this.#isScheduled = false;
    const startMs = this.#clock.monotonicMs();
    this.#turnAtMs = startMs;
    const lastTurnMs = startMs - (this.#servedAtMs ?? startMs);
    const lightMs = this.#fade() * LIGHT_SHARE;
    this.#noteLightTenants(lightMs, startMs);
    const hasCompany = this.#hasCompany(startMs);
    if (lastTurnMs > TURN_MS && hasCompany) this.#rest(lastTurnMs, lightMs);
    this.#spentMs.clear();
    this.#totalMs = 0;
    this.#servedAtMs = undefined;
    const turnMs = hasCompany ? SLICE_MS : TURN_MS;
    for (let next = this.#next(); next !== undefined && this.#totalMs < turnMs; next = this.#next()) {
      const [tenant, clients] = next;
      const [beforeMs, ownMs] = [this.#totalMs, this.#spentMs.get(tenant) ?? 0];
      this.#servedAtMs = startMs;
      await this.#slice(clients);
      this.#spentMs.set(tenant, ownMs + this.#totalMs - beforeMs);
      this.#waiting.delete(tenant);
      if (clients.size > 0) this.#waiting.set(tenant, clients);
    }
    if (this.#servedAtMs !== undefined) this.schedule();
  }

  /** Adds the last turn to the tenants' past work, and returns that of the busiest one. */
  #fade(): number {
    const factor = 0.5 ** (this.#totalMs / HALF_LIFE_MS);
    let mostMs = 0;
    for (const tenant of this.#spentMs.keys()) if (!this.#pastMs.has(tenant)) this.#pastMs.set(tenant, 0);
    for (const [tenant, pastMs] of this.#pastMs) {
      const ms = Math.min(pastMs * factor + (this.#spentMs.get(tenant) ?? 0), HALF_LIFE_MS);
      mostMs = Math.max(mostMs, ms);
      if (ms < RESUME_MS) this.#pastMs.delete(tenant);
      else this.#pastMs.set(tenant, ms);
    }
    return mostMs;
  }

  /** Returns the waiting tenant that has worked least. In equal turns, one with long steps would take nearly all the time. */
  #next(): readonly [string, Queues] | undefined {
    let [next, leastMs]: [readonly [string, Queues] | undefined, number] = [undefined, Number.POSITIVE_INFINITY];
    for (const entry of this.#waiting) {
      const ms = this.#pastOf(entry[0]) + (this.#spentMs.get(entry[0]) ?? 0);
      if (ms < leastMs && !this.#resting.has(entry[0])) [next, leastMs] = [entry, ms];
    }
    return next;
  }

  #noteLightTenants(lightMs: number, nowMs: number): void {
    const working = [...this.#spentMs].filter(([tenant]) => tenant !== UPKEEP.tenant);
    const waiting = this.#waiting.size - Number(this.#waiting.has(UPKEEP.tenant));
    if (working.length < 2 && waiting === 0) return;
    for (const [tenant, ms] of working) {
      const isLight = (ms < TURN_MS && !this.#waiting.has(tenant)) || this.#pastOf(tenant) < lightMs;
      if (!isLight) continue;
      this.#lightAtMs.delete(tenant);
      this.#lightAtMs.set(tenant, nowMs);
    }
  }

  #pastOf(tenant: string): number {
    return this.#pastMs.get(tenant) ?? 0;
  }

  /**
   * Leaves the worker to the light tenants. Their requests would otherwise meet a long turn at each stage. While the code is
   * slow, a light tenant also has long turns. So the busiest rests first, and a tenant rests only for another that does not.
   */
  #rest(turnMs: number, lightMs: number): void {
    const busy = [...new Set([...this.#spentMs.keys(), ...this.#waiting.keys()])].filter(
      (tenant) => !this.#resting.has(tenant) && this.isBusy({ tenant, client: "" }) && this.#pastOf(tenant) >= lightMs,
    );
    const light = [...this.#lightAtMs.keys()];
    for (const tenant of busy.sort((one, other) => this.#pastOf(other) - this.#pastOf(one))) {
      if (!light.some((other) => other !== tenant && !this.#resting.has(other))) continue;
      this.#resting.add(tenant);
      this.#timers.after(Math.min(2 * turnMs, REST_MS_MAX), () => {
        this.#resting.delete(tenant);
        this.schedule();
      });
    }
  }

  async #slice(clients: Queues): Promise<void> {
    const untilMs = this.#totalMs + SLICE_MS;
    for (const [client, queue] of clients) {
      if (this.#totalMs >= untilMs) return;
      const isWaiting = (): boolean => queue.response.length + queue.handler.length + queue.new.length > 0;
      while (isWaiting() && this.#totalMs < untilMs) {
        const [beforeMs, startMs] = [this.#totalMs, this.#clock.monotonicMs()];
        (queue.response.shift() ?? queue.handler.shift() ?? queue.new.shift())?.();
        // The resumed work runs before this continues.
        await Promise.resolve();
        this.#totalMs = Math.max(this.#totalMs, beforeMs + this.#clock.monotonicMs() - startMs) + RESUME_MS;
      }
      clients.delete(client);
      if (isWaiting()) clients.set(client, queue);
    }
  }
}
