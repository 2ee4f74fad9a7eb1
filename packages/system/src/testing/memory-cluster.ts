/** The fixture for nodes in memory: one or two whole cores on one store and on virtual time, and the requests that most tests need. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { approleFactory, userpassFactory } from "@strongroom/auth";
import type { CoreResult } from "@strongroom/core/request";
import { LiveStream } from "@strongroom/core/streams";
import type { BackendFactory, Operation, PasswordHasher } from "@strongroom/logical";
import { type Cancel, DAY_MS, present } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { VirtualTime } from "@strongroom/runtime/testing";
import { cubbyholeFactory, kvFactory } from "@strongroom/secrets";
import {
  CLUSTER_VERSION_KEY,
  encodeClusterVersion,
  PREVIOUS_RELEASE,
  raiseClusterVersion,
  runTransaction,
} from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import { leaseEngine, OutsideWorld } from "./lease-engine.ts";
import { StreamClient } from "./stream-client.ts";
import { authOf, bodyOf, type CallOptions, TestNode, type TestNodeOptions } from "./test-node.ts";
import { TestWorkerCalls } from "./test-worker-calls.ts";

const END_OF_LONG_TIME_MS = 600_000;

export const ROLES = ["leader", "follower"] as const;
export type Role = (typeof ROLES)[number];

/** The capabilities of each path, as a list or separated by spaces. */
export type Grants = Readonly<Record<string, string | readonly string[]>>;
type Data = Record<string, unknown>;
type Login = ReturnType<typeof authOf>;
type Person = { readonly id: string; readonly token: string };

export interface ClusterOptions extends Omit<TestNodeOptions, "background" | "backups" | "members" | "workers"> {
  /** Added to KV, cubbyhole, userpass, AppRole and the engine `lease-test`. One of the same type replaces these. */
  readonly backends?: readonly BackendFactory[];
  /** Adds a second node, and gives this role to the one that gets the requests. */
  readonly role?: Role;
  /** The wall time at the start (default: 2030). */
  readonly startMs?: number;
  /** The nodes use the machine's time instead of `time`. */
  readonly realTime?: boolean;
  /** The leader runs its background work by itself (default: only when the test says so). */
  readonly background?: boolean;
  readonly backups?: (store: MemoryStore) => NonNullable<TestNodeOptions["backups"]>;
}

/** Stores passwords as they are. */
export const PLAIN_KDF: PasswordHasher = {
  hash: async (password) => Buffer.from(password).toString("hex"),
  verify: async (password, hash) => Buffer.from(password).toString("hex") === hash,
};

/**
 * Returns an initialized and unsealed cluster without mounts.
 *
 * @example
 * const cluster = await openCluster({ role: "follower" });
 * await cluster.write("sys/mounts/secret", { type: "kv-v2" });
 * const token = await cluster.token("app", { "secret/data/db": "read" });
 * expect(await cluster.other.code("read", "secret/data/payroll", { token })).toMatch(/^permission_denied/);
 */
export function openCluster(options: ClusterOptions = {}): Promise<MemoryCluster> {
  return new MemoryCluster(options).start();
}

/** Code that yields between its steps goes on while this time stands still. */
class YieldingTime extends VirtualTime {
  override immediate(callback: () => void): Cancel {
    return nodeTimers.immediate(callback);
  }

  /** Skips all but the end of a long time, because a node has several periodic checks a second. */
  override advance(durationMs: number): void {
    const skippedMs = durationMs < DAY_MS ? 0 : durationMs - END_OF_LONG_TIME_MS;
    if (skippedMs > 0) this.skip(skippedMs);
    super.advance(durationMs - skippedMs);
  }
}

/** Requests go to `node`, with the root token unless their options name another. */
export class MemoryCluster {
  readonly time: VirtualTime;
  readonly store: MemoryStore;
  /** The system in which the leases of `lease-test` have their credentials. */
  readonly outside: OutsideWorld = new OutsideWorld();
  readonly workers: TestWorkerCalls = new TestWorkerCalls();
  readonly nodes: readonly [TestNode, ...TestNode[]];
  node: TestNode;
  /** The node that runs background work. */
  leader: TestNode;
  readonly #people = new Map<string, Person>();
  #turn = 0;

  /** The cluster is not initialized before `start`. */
  constructor({ backends = [], role, startMs, realTime, backups, seed = 1, ...rest }: ClusterOptions = {}) {
    this.time = new YieldingTime(startMs);
    this.store =
      rest.store ??
      new MemoryStore(realTime ? { clock: nodeClock, timers: nodeTimers } : { clock: this.time, timers: this.time });
    const standard = [kvFactory, cubbyholeFactory, userpassFactory, approleFactory, leaseEngine(this.outside)];
    const all = [...backends, ...standard.filter(({ type }) => !backends.some((given) => given.type === type))];
    const options = {
      kdf: PLAIN_KDF,
      background: false,
      ...rest,
      store: this.store,
      workers: this.workers,
      members: () => this.nodes,
    };
    const host = () => backups && { backups: backups(this.store) };
    this.leader = new TestNode(all, { ...options, ...host(), seed });
    // On a shared store both nodes lead, so the follower must have no instances to run.
    const plugins = rest.plugins && { ...rest.plugins, host: undefined };
    const follower = role && new TestNode(all, { ...options, ...host(), plugins, seed: seed + 1, background: false });
    if (follower === undefined) this.nodes = [this.leader];
    else this.nodes = role === "leader" ? [this.leader, follower] : [follower, this.leader];
    [this.node] = this.nodes;
  }

  /** The node that does not get the requests. */
  get other(): TestNode {
    return present(
      this.nodes.find((node) => node !== this.node),
      "a cluster with a role has two nodes",
    );
  }

  /** Returns the nodes in turn for 0, 1, 2 and so on. */
  nodeAt(turn: number): TestNode {
    return this.nodes[turn % this.nodes.length] ?? this.node;
  }

  async start(): Promise<this> {
    await this.leader.initialize();
    for (const node of this.nodes) if (node !== this.leader) await node.join(this.leader);
    return this;
  }

  /** Raises the cluster version as the leader does after an upgrade, for tests of what the next release adds. */
  async raiseVersion(clusterVersion: number): Promise<void> {
    const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
    await runTransaction(this.store, (tx) => raiseClusterVersion(tx, clusterVersion), wait);
  }

  /** Makes the cluster behave as it does while a member of the previous release is left. */
  async lowerVersion(): Promise<void> {
    const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
    const row = encodeClusterVersion(PREVIOUS_RELEASE.clusterVersion);
    await runTransaction(this.store, (tx) => tx.put(CLUSTER_VERSION_KEY, 0, row), wait);
  }

  async close(): Promise<void> {
    for (const node of this.nodes) await this.time.advanceUntil(node.core.close());
  }

  call(operation: Operation | "help", path: string, options?: CallOptions): Promise<CoreResult> {
    return this.node.call(operation, path, options);
  }

  /** Returns the outcome of a request in one line. */
  code(operation: Operation | "help", path: string, options?: CallOptions): Promise<string> {
    return this.node.code(operation, path, options);
  }

  /** Returns the data of the response, which is undefined if it has none. */
  async data<T = Data>(operation: Operation, path: string, options?: CallOptions): Promise<NoInfer<T>> {
    return bodyOf(await this.call(operation, path, options)) as T;
  }

  /** `target` is a path, and may have a query. */
  async read<T = Data>(target: string, options?: CallOptions): Promise<NoInfer<T>> {
    return bodyOf(await this.#get(target, options)) as T;
  }

  async stream(target: string, options?: CallOptions): Promise<StreamClient> {
    return new StreamClient(present(LiveStream.of(await this.#get(target, options)), "the path has a stream"));
  }

  write<T = Data>(path: string, body: object = {}, options?: CallOptions): Promise<NoInfer<T>> {
    return this.data<T>("update", path, { body, ...options });
  }

  /** Writes the bodies to their paths, in order. */
  async fill(bodies: Readonly<Record<string, object>>): Promise<void> {
    for (const [path, body] of Object.entries(bodies)) await this.write(path, body);
  }

  /** Writes a version of a secret, if KV version 2 is at `secret/`. */
  async put(name: string, data: object = { value: 1 }): Promise<void> {
    await this.write(`secret/data/${name}`, { data });
  }

  /** Returns the data of such a secret, or undefined if it is absent or deleted. */
  async get(name: string): Promise<unknown> {
    return (await this.data<Data | undefined>("read", `secret/data/${name}`))?.["data"] ?? undefined;
  }

  policy(name: string, rules: string | Grants, options?: CallOptions): Promise<Data> {
    return this.write(
      `sys/policies/acl/${name}`,
      { policy: typeof rules === "string" ? rules : policyText(rules) },
      options,
    );
  }

  /** Returns the accessor of the auth method at `auth/NAME`. */
  async accessor(name: string): Promise<string> {
    return (await this.read<{ accessor: string }>(`sys/auth/${name}`)).accessor;
  }

  /** Writes to a path that answers with a token. */
  async logIn(path: string, body: object = {}, options?: CallOptions): Promise<Login> {
    return authOf(await this.call("update", path, { body, ...options }));
  }

  /** Logs in a user of `auth/userpass`. */
  logInAs(name: string, password = "pw"): Promise<Login> {
    return this.logIn(`auth/userpass/login/${name}`, { password }, { token: null });
  }

  createToken(settings: object, options?: CallOptions): Promise<Login> {
    return this.logIn("auth/token/create", settings, options);
  }

  /** Returns a token with the display name `name`, and a new policy of that name. */
  async token(name: string, rules: string | Grants): Promise<string> {
    await this.policy(name, rules);
    return (await this.createToken({ display_name: name, policies: [name] })).token;
  }

  /** Creates a user of `auth/userpass` with an entity of the same name, and logs it in. */
  async person(name: string, policies: readonly string[] = [], password = "pw"): Promise<Person> {
    if (!("userpass/" in (await this.read("sys/auth")))) await this.write("sys/auth/userpass", { type: "userpass" });
    await this.write(`auth/userpass/users/${name}`, { password, token_policies: policies });
    const { token, entityId: id } = await this.logInAs(name, password);
    await this.write(`identity/entity/id/${id}`, { name });
    this.#people.set(name, { id, token });
    return { id, token };
  }

  /** Returns the ID of a person's entity. */
  id(person: string): string {
    return present(this.#people.get(person), `${person} is a person`).id;
  }

  tokenOf(person: string): string {
    return present(this.#people.get(person), `${person} is a person`).token;
  }

  /** Sends a person's request. The nodes take turns. */
  callAs(person: string, operation: Operation, path: string, options?: CallOptions): Promise<CoreResult> {
    return this.nodeAt(this.#turn++).call(operation, path, { token: this.tokenOf(person), ...options });
  }

  /** Lets `rival` win a race: it runs after the next transaction has decided, and before that commits. */
  beforeNextCommit(rival: () => Promise<unknown>): void {
    const commit = this.store.commit.bind(this.store);
    this.store.commit = async (...args) => {
      this.store.commit = commit;
      await rival();
      return commit(...args);
    };
  }

  /** Runs background tasks on the leader, in order. */
  async runTasks(...tasks: readonly string[]): Promise<void> {
    for (const task of tasks) await this.leader.core.background.run(task);
  }

  /** Lets time pass at once, and then runs the jobs and the expiries that are due. */
  async pass(seconds: number): Promise<void> {
    this.time.advance(seconds * 1000);
    await this.runTasks("job-keeper", "scheduler", "lease-expiry", "token-sweep");
  }

  /** Lets time pass second by second, with a turn of the event loop for what each second causes. */
  async tick(seconds: number): Promise<void> {
    for (let passed = 0; passed < seconds; passed++) {
      await nextTurn();
      this.time.advance(1000);
    }
    await nextTurn();
  }

  #get(target: string, options?: CallOptions): Promise<CoreResult> {
    const [path = "", search] = target.split("?");
    const query = new Map([...new URLSearchParams(search)].map(([name, value]) => [name, [value]]));
    return this.call("read", path, { query, ...options });
  }
}

function policyText(grants: Grants): string {
  return Object.entries(grants)
    .map(([path, may]) => [path, typeof may === "string" ? may.split(" ") : may] as const)
    .map(([path, may]) => `path "${path}" { capabilities = ${JSON.stringify(may)} }`)
    .join("\n");
}
