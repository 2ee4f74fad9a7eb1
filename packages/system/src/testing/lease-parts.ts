/**
 * Leases without the request path: the real rows, worker and tasks over an in-memory store, on virtual time, with one
 * mount of the engine that grants leases. A token is only a row that exists or not.
 */
import { tokenRowKey } from "@strongroom/barrier";
import { BackgroundWork } from "@strongroom/core/background";
import { Bounds, Identities, IdentityRows } from "@strongroom/core/identity";
import { createLeases, type Leases, type NewLease, type TokenExpiry } from "@strongroom/core/lease";
import { type MountEntry, Mounts, PLAIN_MOUNT } from "@strongroom/core/mounts";
import { NamespaceKeys, NamespaceStore, VolatileSecrets } from "@strongroom/core/namespaces";
import { LeaseQuotas } from "@strongroom/core/quotas";
import { MetricsRegistry, metricsText, silentLogger, toHex } from "@strongroom/runtime";
import { runTransaction, type Transaction } from "@strongroom/storage";
import { leaseEngine } from "./lease-engine.ts";
import { MemoryCluster } from "./memory-cluster.ts";

export class LeaseParts extends MemoryCluster {
  readonly metrics: MetricsRegistry = new MetricsRegistry();
  readonly mounts: Mounts = new Mounts(this.node.barrier, [leaseEngine(this.outside)]);
  /** The expiry worker's calls to the tokens, by the first bytes of their hashes. */
  readonly tokenCalls: string[] = [];
  /** Mounts whose leases were processed, in order. */
  readonly worked: string[] = [];
  leases!: Leases;
  work!: BackgroundWork;
  #made = 0;

  /** With mounts of the engine at these paths; leases of those that begin with `quiet` have no effect to undo. */
  static async open(...paths: readonly string[]): Promise<LeaseParts> {
    const world = await new LeaseParts().start();
    world.store.onInvalidation((event) => world.mounts.onInvalidation(event));
    for (const path of paths) {
      const options = path.startsWith("quiet") ? { effect: "none" } : {};
      await world.write(`sys/mounts/${path}`, { type: "lease-test", options });
    }
    world.restart();
    return world;
  }

  /** Starts over like a new leader, with nothing but the store and the engines of `mounts`. */
  restart(mounts: Mounts = this.mounts): void {
    const { node, store, metrics, time } = this;
    const note = (word: string) => async (_store: unknown, hashes: readonly Uint8Array[]) => {
      this.tokenCalls.push(...hashes.map((hash) => `${word} ${toHex(hash.subarray(0, 2))}`));
    };
    const tokens: TokenExpiry = { expire: note("expire"), revoke: note("revoke") };
    const namespaces = new NamespaceStore(node.barrier);
    const nowMs = (): number => store.logTimeMs();
    this.leases = createLeases({
      store,
      barrier: node.barrier,
      mounts,
      namespaces,
      keys: new NamespaceKeys(node.barrier, namespaces, new VolatileSecrets(node.dependencies)),
      leaseQuotas: new LeaseQuotas(node.dependencies),
      bounds: new Bounds(new Identities(new IdentityRows(node.barrier), nowMs), namespaces, nowMs),
      entropy: node.dependencies.entropy,
      clock: time,
      timers: time,
      logger: silentLogger,
      metrics,
      tokens,
      context: (tx, mount, wait) => ({
        storage: mounts.storage(tx, mount),
        nowMs: store.logTimeMs(),
        presentMs: () => store.presentMs(),
        mount: mount.info,
        entropy: node.dependencies.entropy,
        kdf: node.dependencies.kdf,
        ...wait,
      }),
      onWorked: (mountUuid) => this.worked.push(mountUuid),
    });
    this.work = new BackgroundWork({
      store,
      barrier: node.barrier,
      budgets: node.dependencies.budgets,
      logger: silentLogger,
      metrics,
    });
    for (const task of this.leases.background) {
      this.work.register(task);
      store.onInvalidation((event) => task.wakesOn?.(event));
    }
  }

  async transact<T>(body: (tx: Transaction) => Promise<T> | T): Promise<T> {
    const options = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
    return (await runTransaction(this.store, body, options)).result;
  }

  /** Creates a secret's lease with its external credential; by default for one hour, at `database/creds/app`. */
  async grant(lease: Partial<NewLease> = {}): Promise<string> {
    return this.transact((tx) => this.grantIn(tx, lease));
  }

  grantIn(tx: Transaction, lease: Partial<NewLease> = {}): string {
    const nowMs = this.store.logTimeMs();
    const path = lease.path ?? "database/creds/app";
    const credential = `c${this.#made++}`;
    this.outside.live.add(credential);
    return this.leases.manager.register(tx, {
      kind: "secret",
      path,
      mountUuid: this.mountAt(tx, path).uuid,
      tokenHash: undefined,
      issueTimeMs: nowMs,
      expireTimeMs: nowMs + 3_600_000,
      renewable: true,
      internal: { credential },
      origin: {},
      ...lease,
    });
  }

  /** Writes a row at a token's key. */
  async putToken(hash: Uint8Array): Promise<void> {
    await this.transact((tx) => tx.put(tokenRowKey(hash), 0, hash));
  }

  mountAt(tx: Transaction, path: string): MountEntry {
    const { state, token } = this.mounts.table(tx, "read");
    const entry = [...state.mounts, token.entry].find((mount) => path.startsWith(mount.path));
    return entry ?? { ...PLAIN_MOUNT, path: "", type: "", uuid: "", accessor: "" };
  }

  /** Processes due leases until there are none. */
  expire(): Promise<void> {
    return this.work.run("lease-expiry");
  }

  /** Lets time pass in steps of a second, with the leader's work on due and failed leases after each. */
  override async pass(seconds: number): Promise<void> {
    for (let i = 0; i < seconds; i++) {
      this.time.advance(1000);
      for (const task of ["lease-retry", "lease-unpark", "lease-expiry"]) await this.work.run(task);
    }
  }

  metric(name: string): number {
    const line = metricsText([this.metrics.snapshot()])
      .split("\n")
      .find((text) => text.startsWith(`${name} `));
    return Number(line?.slice(name.length + 1));
  }

  /** Number of rows of leases and their indexes. */
  async leaseRows(): Promise<number> {
    const { rows } = this;
    return (await this.store.rows()).length - rows;
  }

  /** Number of rows without any lease; set after the mounts were created. */
  rows = 0;

  async markEmpty(): Promise<void> {
    this.rows = (await this.store.rows()).length;
  }
}
