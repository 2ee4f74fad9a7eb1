/** Two workers of one in-memory cluster with users, roles and policies, for tests of identities. */
import { approleFactory, userpassFactory } from "@strongroom/auth";
import type { BackendFactory, Operation, PasswordHasher } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { kvFactory } from "@strongroom/secrets";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, type CallOptions, TestNode } from "./test-node.ts";
import { wireCode } from "./wire-code.ts";

/** Stores passwords as they are. */
export const PLAIN_KDF: PasswordHasher = {
  hash: async (password) => Buffer.from(password).toString("hex"),
  verify: async (password, hash) => Buffer.from(password).toString("hex") === hash,
};

type Body = Readonly<Record<string, unknown>>;

export class IdentityWorld {
  /** The node that gets the requests, and the other one. */
  readonly nodes: readonly [TestNode, TestNode];
  readonly time: VirtualTime;

  private constructor(nodes: readonly [TestNode, TestNode], time: VirtualTime) {
    this.nodes = nodes;
    this.time = time;
  }

  /** Has a KV engine at `secret/`, the policies `app` and `home`, and the users alice and bob. */
  static async open(more: readonly BackendFactory[] = []): Promise<IdentityWorld> {
    const time = new VirtualTime();
    const store = new MemoryStore({ clock: time, timers: time });
    const backends = [kvFactory, userpassFactory, approleFactory, ...more];
    const nodes = [1, 2].map((seed) => new TestNode(backends, { store, seed, kdf: PLAIN_KDF, background: false }));
    const [first, second] = nodes as [TestNode, TestNode];
    for (const node of nodes) node.cluster.summary = { ...node.cluster.summary, clusterVersion: 6 };
    await first.initialize();
    second.rootToken = first.rootToken;
    second.unsealKeys = first.unsealKeys;
    await second.unseal();
    const world = new IdentityWorld([first, second], time);
    await world.call("update", "sys/mounts/secret", { type: "kv" });
    await world.call("update", "sys/auth/userpass", { type: "userpass" });
    await world.call("update", "sys/auth/approle", { type: "approle" });
    const home = 'path "secret/{{identity.entity.name}}/*" { capabilities = ["read", "update", "create"] }';
    await world.call("update", "sys/policies/acl/home", { policy: home });
    const app = 'path "secret/app" { capabilities = ["read", "update", "create"] }';
    await world.call("update", "sys/policies/acl/app", { policy: app });
    await world.call("update", "secret/app", { value: "1" });
    for (const name of ["alice", "bob"]) await world.call("update", `auth/userpass/users/${name}`, { password: "pw" });
    return world;
  }

  /** The members of the response's data; undefined without any. */
  async call(operation: Operation, path: string, body?: Body, options: CallOptions = {}): Promise<Body | undefined> {
    const [node] = this.nodes;
    const result = await node.call(operation, path, { ...(body && { body }), ...options });
    return bodyOf(result) as Body | undefined;
  }

  /** The outcome of a request on the other node, in one line. */
  code(operation: Operation, path: string, token: string, body?: Body): Promise<string> {
    return wireCode(this.nodes[1].call(operation, path, { token, ...(body && { body }) }));
  }

  async login(name: string): Promise<ReturnType<typeof authOf>> {
    const options = { token: null, body: { password: "pw" } };
    return authOf(await this.nodes[0].call("update", `auth/userpass/login/${name}`, options));
  }

  async accessor(path: string): Promise<string> {
    const mounts = (await this.call("read", "sys/auth")) as Readonly<Record<string, { readonly accessor: string }>>;
    return present(mounts[path], `there is an auth method at ${path}`).accessor;
  }

  /** The id of the entity's first alias. */
  async aliasId(entityId: string): Promise<string> {
    const entity = await this.call("read", `identity/entity/id/${entityId}`);
    const { aliases } = entity as { readonly aliases: readonly { readonly id: string }[] };
    return present(aliases[0], "the entity has an alias").id;
  }
}
