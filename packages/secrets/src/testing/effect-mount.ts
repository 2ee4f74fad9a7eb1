/**
 * An in-memory mount of an engine that changes another system. It treats leases as the core does: a lease is committed before
 * the effect and confirmed after it, and the leader revokes those of effects that failed.
 */
import {
  type BackendFactory,
  type EffectResponse,
  type EngineTransactions,
  type HeldLease,
  type Internal,
  type LeaseGrant,
  type LogicalRequest,
  type LogicalResponse,
  NoEffectError,
  parseJson,
  VaultData,
} from "@strongroom/logical";
import { runDueJobs, testContext } from "@strongroom/logical/testing";
import { present, utf8 } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { TestMount } from "./test-mount.ts";

const MOUNT_TTL_SECONDS = 3600;

export interface TestLease extends HeldLease {
  /** False until the effect has succeeded, and after a request to revoke it. */
  readonly live: boolean;
}

export class EffectMount extends TestMount {
  readonly leases: Map<string, TestLease> = new Map();
  /** The warnings that the engine has logged. */
  readonly logged: string[] = [];
  /** Throws at a commit to simulate a node that dies there. */
  beforeCommit: () => void = () => undefined;
  /** Called between the commit of a request and its effect. */
  beforeEffect: () => Promise<unknown> = () => Promise.resolve();
  /** While false, a lease keeps the data that it was committed with, and so lacks the IDs of its objects. */
  amendsLeases = true;
  timers: EngineTransactions["timers"] = nodeTimers;
  readonly #factory: BackendFactory;
  #made = 0;

  constructor(factory: BackendFactory) {
    super(factory.create({ type: factory.type, options: new Map() }));
    this.#factory = factory;
  }

  /** The latest lease. */
  get lease(): TestLease {
    return present([...this.leases.values()].at(-1), "a lease was made");
  }

  /** Another node goes on, which knows only what was committed. */
  restart(): void {
    this.backend.release?.();
    this.backend = this.#factory.create({ type: this.#factory.type, options: this.options });
  }

  close(): void {
    this.backend.release?.();
  }

  /** Replaces the latest lease with the one that a move would bring if Vault had stored `data` for its credential. */
  moveLease(data: object): TestLease {
    const context = { ...testContext({ nowMs: this.nowMs }), storage: this.storage };
    const old = { data: new VaultData(parseJson(utf8(JSON.stringify(data))).object()), move: "m", holder: undefined };
    const internal = present(this.backend.importedLeases, "the engine takes moved leases").add(context, old);
    this.leases.set(this.lease.leaseId, { ...this.lease, internal });
    return this.lease;
  }

  async renew(lease: HeldLease): Promise<void> {
    const grant = await this.backend.renew?.({ ...testContext({ nowMs: this.nowMs }), storage: this.storage }, lease);
    const renewed = { ...lease, expireTimeMs: this.#expiry(present(grant, "the engine renews")), live: true };
    this.leases.set(lease.leaseId, renewed);
    await this.backend.extend?.(this.#transactions(), renewed);
  }

  /** Revokes a lease, or those whose effect failed. */
  async revoke(lease?: HeldLease): Promise<void> {
    if (lease !== undefined) this.leases.set(lease.leaseId, { ...lease, live: false });
    for (const due of this.leases.values()) {
      if (due.live) continue;
      const kdf = { hash: () => Promise.reject(new Error("no passwords")), verify: () => Promise.resolve(false) };
      const context = { ...this.#transactions(), storage: this.storage, nowMs: this.nowMs, kdf, deadlineMs: Infinity };
      await this.backend.revoke?.(context, due);
      this.leases.delete(due.leaseId);
    }
  }

  /** Runs each job that is due once, and throws the first failure afterwards. */
  async tick(): Promise<void> {
    await runDueJobs(this.backend, this.storage, {
      ...this.#transactions(),
      someLease: (test) => Promise.resolve([...this.leases.values()].some(test)),
    });
  }

  /** Also registers the lease of a response without an effect. */
  override async respond(...request: Parameters<TestMount["respond"]>): Promise<LogicalResponse> {
    const response = await super.respond(...request);
    if (response.kind === "data" && response.lease !== undefined) {
      const lease = this.#register(response.lease, request[0].replace(/^\S+ /, ""));
      this.leases.set(lease.leaseId, { ...lease, live: true });
    }
    return response;
  }

  protected override async runEffect(effect: EffectResponse, request: LogicalRequest): Promise<LogicalResponse> {
    const lease = effect.lease === undefined ? undefined : this.#register(effect.lease, request.path);
    let amended = lease;
    const amendLease = (internal: Internal): void => {
      if (this.amendsLeases) amended = lease && { ...lease, internal };
    };
    await this.beforeEffect();
    const result = await effect.run({ ...this.#transactions(), lease, amendLease }).catch((error: unknown) => {
      if (error instanceof NoEffectError) {
        if (lease !== undefined) this.leases.delete(lease.leaseId);
        throw error.reason;
      }
      if (amended !== undefined && amended !== lease) {
        this.beforeCommit();
        this.leases.set(amended.leaseId, amended);
      }
      throw error;
    });
    this.beforeCommit();
    if (amended !== undefined) this.leases.set(amended.leaseId, { ...amended, live: true });
    return result;
  }

  #register(grant: LeaseGrant, path: string): TestLease {
    const lease = {
      leaseId: `database/${path}/${++this.#made}`,
      path,
      issueTimeMs: this.nowMs,
      expireTimeMs: this.#expiry(grant),
      incrementSeconds: 0,
      internal: grant.internal,
      live: false,
    };
    this.leases.set(lease.leaseId, lease);
    return lease;
  }

  #expiry({ ttlSeconds }: LeaseGrant): number {
    return this.nowMs + 1000 * (ttlSeconds === 0 ? MOUNT_TTL_SECONDS : ttlSeconds);
  }

  #transactions(): EngineTransactions {
    return {
      mount: testContext().mount,
      entropy: this.entropy,
      timers: this.timers,
      pacer: this.storage.pacer,
      warn: (text) => this.logged.push(text),
      signal: new AbortController().signal,
      nowMs: () => this.nowMs,
      presentMs: () => this.nowMs - this.aheadMs,
      generatePassword: (policy) => Promise.resolve(this.generatePassword(policy)),
      read: async (body) => body(this.storage),
      write: (body) =>
        this.atomically(async (storage) => {
          const result = await body(storage);
          this.beforeCommit();
          return result;
        }),
    };
  }
}

/** For a test that does not care about the margins of a rotation. */
export const WITHOUT_PAUSES: EngineTransactions["timers"] = {
  after: (_delayMs, callback) => nodeTimers.after(0, callback),
};
