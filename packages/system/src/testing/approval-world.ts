/** Two workers of one in-memory cluster with a requester, two approvers and an outsider, for tests of approvals. */

import { approleFactory, userpassFactory } from "@strongroom/auth";
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import { requestCommands } from "@strongroom/core/pipeline";
import type { CoreResult } from "@strongroom/core/request";
import { LiveStream } from "@strongroom/core/streams";
import type { Operation } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { cubbyholeFactory, kvFactory } from "@strongroom/secrets";
import { UNPACED } from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import { setClusterVersion } from "./cluster-version.ts";
import { PLAIN_KDF } from "./identity-world.ts";
import { leaseEngine, OutsideWorld } from "./lease-engine.ts";
import { StreamClient } from "./stream-world.ts";
import { authOf, bodyOf, type CallOptions, TestNode } from "./test-node.ts";
import { TestWorkerCalls } from "./test-worker-calls.ts";

const USERS = ["ann", "bob", "cat", "eve"] as const;
type User = (typeof USERS)[number];
type Body = Readonly<Record<string, unknown>>;

export class ApprovalWorld {
  readonly time: VirtualTime = new VirtualTime();
  readonly outside: OutsideWorld = new OutsideWorld();
  /** The operator uses the first node, and the users take turns. */
  readonly nodes: readonly [TestNode, TestNode];
  readonly #logins = new Map<User, { readonly token: string; readonly entityId: string }>();
  #turn = 0;

  private constructor() {
    const shared = { store: new MemoryStore({ clock: this.time, timers: this.time }), workers: new TestWorkerCalls() };
    const backends = [cubbyholeFactory, kvFactory, approleFactory, userpassFactory, leaseEngine(this.outside)];
    const node = (seed: number): TestNode =>
      new TestNode(backends, { ...shared, seed, kdf: PLAIN_KDF, background: false });
    this.nodes = [node(1), node(2)];
  }

  /** All users have the policies `own` and `more`, which do not exist yet. Bob and cat are the group `Security`. */
  static async open(version?: number): Promise<ApprovalWorld> {
    const world = new ApprovalWorld();
    const [first, second] = world.nodes;
    await first.initialize();
    second.rootToken = first.rootToken;
    second.unsealKeys = first.unsealKeys;
    await second.unseal();
    for (const node of world.nodes) await setClusterVersion(node, version);
    await world.write("sys/mounts/secret", { type: "kv-v2" });
    await world.write("sys/mounts/db", { type: "lease-test" });
    await world.write("db/roles/app", { ttl: "8h" });
    await world.write("secret/data/db", { data: { password: "hunter2" } });
    await world.write("sys/auth/userpass", { type: "userpass" });
    await world.policy("approve", 'path "sys/control-group/authorize" { capabilities = ["update"] }');
    for (const user of USERS) {
      await world.write(`auth/userpass/users/${user}`, { password: "pw", token_policies: ["own", "more", "approve"] });
      const login = authOf(await first.call("update", `auth/userpass/login/${user}`, { body: { password: "pw" } }));
      await world.write(`identity/entity/id/${login.entityId}`, { name: user });
      world.#logins.set(user, login);
    }
    await world.approvers("bob", "cat");
    return world;
  }

  id(user: User): string {
    return present(this.#logins.get(user), "the user has logged in").entityId;
  }

  token(user: User): string {
    return present(this.#logins.get(user), "the user has logged in").token;
  }

  /** Writes as the operator, and returns the data of the response. */
  async write(path: string, body: Body): Promise<Body> {
    return (bodyOf(await this.nodes[0].call("update", path, { body })) ?? {}) as Body;
  }

  async read(path: string): Promise<Body> {
    return (bodyOf(await this.nodes[0].call("read", path)) ?? {}) as Body;
  }

  policy(name: string, policy: string): Promise<Body> {
    return this.write(`sys/policies/acl/${name}`, { policy });
  }

  approvers(...users: readonly User[]): Promise<Body> {
    return this.write("identity/group/name/Security", { member_entity_ids: users.map((user) => this.id(user)) });
  }

  call(user: User, operation: Operation, path: string, options: CallOptions = {}): Promise<CoreResult> {
    return this.nodes[this.#turn++ % 2 === 0 ? 0 : 1].call(operation, path, { token: this.token(user), ...options });
  }

  /** Sends the ID of a request to an endpoint below `sys/`, and returns the data of the response. */
  async send(user: User, path: string, accessor: unknown, more: Body = {}): Promise<Body> {
    return bodyOf(await this.call(user, "update", `sys/${path}`, { body: { accessor, ...more } })) as Body;
  }

  async stream(user: User, path: string): Promise<StreamClient> {
    return new StreamClient(present(LiveStream.of(await this.call(user, "read", path)), "the path has a stream"));
  }

  /** Lets time pass, and runs the leader's work that is due. */
  async pass(seconds: number): Promise<void> {
    this.time.advance(seconds * 1000);
    for (const task of ["job-keeper", "scheduler", "lease-expiry", "token-sweep"])
      await this.nodes[0].core.background.run(task);
  }

  /** The paths of the rows in the identity store that begin with `prefix`. */
  rows(prefix: string): Promise<readonly string[]> {
    const { store, services } = this.nodes[0];
    return requestCommands(store, ROOT_NAMESPACE, { deadlineMs: Number.POSITIVE_INFINITY, pacer: UNPACED }).read(
      async (tx) => {
        const rows = await services.identities.rows.view(tx).walk("", { limit: 10_000 });
        return rows.map(({ path }) => path).filter((path) => path.startsWith(prefix));
      },
    );
  }

  async close(): Promise<void> {
    for (const node of this.nodes) await this.time.advanceUntil(node.core.close());
  }
}
