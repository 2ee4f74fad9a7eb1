/** Two workers of one in-memory cluster, for tests of namespaces and quotas. Background work runs only on request. */
import { approleFactory, userpassFactory } from "@strongroom/auth";
import { NAMESPACES } from "@strongroom/core/node";
import type { Operation } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { cubbyholeFactory, kvFactory } from "@strongroom/secrets";
import { MemoryStore } from "@strongroom/storage/testing";
import { PLAIN_KDF } from "./identity-world.ts";
import { leaseEngine, OutsideWorld } from "./lease-engine.ts";
import { authOf, bodyOf, type CallOptions, TestNode, type TestNodeOptions } from "./test-node.ts";
import { TestWorkerCalls } from "./test-worker-calls.ts";
import { wireCode } from "./wire-code.ts";

type Body = Readonly<Record<string, unknown>>;

const EVERYTHING = 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }';
const TASKS = [
  "lease-tasks",
  "lease-unpark",
  "mount-sweep",
  "lease-expiry",
  "token-sweep",
  "mount-sweep",
  "namespace-sweep",
];

export class TenantWorld {
  readonly time: VirtualTime = new VirtualTime();
  readonly store: MemoryStore = new MemoryStore({ clock: this.time, timers: this.time });
  readonly outside: OutsideWorld = new OutsideWorld();
  readonly workers: TestWorkerCalls = new TestWorkerCalls();
  readonly node: TestNode;
  readonly other: TestNode;

  private constructor(options: TestNodeOptions) {
    this.node = this.#node({ ...options, seed: 1 });
    this.other = this.#node({ ...options, seed: 2 });
  }

  static async open(options: TestNodeOptions = {}): Promise<TenantWorld> {
    const world = new TenantWorld(options);
    const { node, other } = world;
    await node.initialize();
    other.rootToken = node.rootToken;
    other.unsealKeys = node.unsealKeys;
    await other.unseal();
    return world;
  }

  /**
   * Creates the namespace at `prefix` ("" is the root, `a/b/` a child of `a/`) with a KV engine at `secret/`, leases at
   * `db/creds/app`, and the user alice, who may do everything. Returns her token.
   */
  async tenant(prefix: string): Promise<string> {
    if (prefix !== "") await this.write(prefix.replace(/([^/]+)\/$/, "sys/namespaces/$1"));
    await this.write(`${prefix}sys/mounts/secret`, { type: "kv" });
    await this.write(`${prefix}sys/mounts/db`, { type: "lease-test" });
    await this.write(`${prefix}db/roles/app`, { ttl: "1h" });
    await this.write(`${prefix}sys/policies/acl/admin`, { policy: EVERYTHING });
    await this.write(`${prefix}sys/auth/userpass`, { type: "userpass" });
    await this.write(`${prefix}auth/userpass/users/alice`, { password: "pw", token_policies: "admin" });
    return this.token(`${prefix}auth/userpass/login/alice`, { password: "pw" });
  }

  /** The members of the response's data. */
  async call(operation: Operation, path: string, options: CallOptions = {}): Promise<Body> {
    return (bodyOf(await this.node.call(operation, path, options)) ?? {}) as Body;
  }

  write(path: string, body: Body = {}, options: CallOptions = {}): Promise<Body> {
    return this.call("update", path, { body, ...options });
  }

  /** The outcome of a request on the other node, in one line. */
  code(operation: Operation, path: string, options: CallOptions = {}): Promise<string> {
    return wireCode(this.other.call(operation, path, options));
  }

  /** The token that a write to `path` returns. */
  async token(path: string, body: Body = {}, options: CallOptions = {}): Promise<string> {
    return authOf(await this.node.call("update", path, { body, ...options })).token;
  }

  /** The id of a new lease in the namespace at `prefix`. */
  async lease(prefix: string, options: CallOptions = {}): Promise<string> {
    const result = await this.node.call("read", `${prefix}db/creds/app`, options);
    return present(result.kind === "data" ? result.lease : undefined, "the engine grants a lease").leaseId;
  }

  /** Runs each sweep once, in the order in which they wait for each other. */
  async sweep(node: TestNode = this.node): Promise<void> {
    for (const task of TASKS) await node.core.background.run(task);
  }

  #node(options: TestNodeOptions): TestNode {
    const backends = [kvFactory, cubbyholeFactory, userpassFactory, approleFactory, leaseEngine(this.outside)];
    const node = new TestNode(backends, {
      store: this.store,
      workers: this.workers,
      kdf: PLAIN_KDF,
      background: false,
      ...options,
    });
    node.cluster.summary = { ...node.cluster.summary, clusterVersion: NAMESPACES };
    return node;
  }
}
