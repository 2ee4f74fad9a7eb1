/** An in-memory node with the directory methods and the LDAP engine mounted. Its time starts now and is virtual. */

import type { Operation } from "@strongroom/logical";
import { VirtualTime } from "@strongroom/runtime/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, type CallOptions, TestNode } from "@strongroom/system/testing";

export class World {
  readonly time = new VirtualTime(Date.now());
  readonly node: TestNode;

  private constructor(seed: number) {
    const store = new MemoryStore({ clock: this.time, timers: this.time });
    this.node = new TestNode(BACKENDS, { store, seed, background: false });
  }

  static async open(seed = 1): Promise<World> {
    const world = new World(seed);
    const { node } = world;
    node.cluster.summary = { ...node.cluster.summary, clusterVersion: 6 };
    await node.initialize();
    for (const type of ["ldap", "kerberos", "radius"]) await world.write(`sys/auth/${type}`, { type });
    await world.write("sys/mounts/ldap", { type: "ldap" });
    return world;
  }

  /** The data of the response. */
  async call<T = Record<string, unknown>>(operation: Operation, path: string, options: CallOptions = {}): Promise<T> {
    return bodyOf(await this.node.call(operation, path, options)) as T;
  }

  write<T = Record<string, unknown>>(path: string, body: object = {}, options: CallOptions = {}): Promise<T> {
    return this.call("update", path, { body, ...options });
  }

  async login(path: string, body: object, options: CallOptions = {}): Promise<ReturnType<typeof authOf>> {
    return authOf(await this.node.call("update", `auth/${path}`, { body, token: null, ...options }));
  }

  renew(token: string): Promise<unknown> {
    return this.write("auth/token/renew-self", {}, { token });
  }

  async accessor(type: string): Promise<string> {
    return (await this.call<{ accessor: string }>("read", `sys/auth/${type}`)).accessor;
  }

  /** Gives the policy `external` to the members of a group of the auth method. */
  async addExternalGroup(type: string, name: string): Promise<void> {
    const { id } = await this.write("identity/group", { type: "external", policies: ["external"] });
    await this.write("identity/group-alias", { name, canonical_id: id, mount_accessor: await this.accessor(type) });
  }

  async identityPolicies(token: string): Promise<unknown> {
    return (await this.write("auth/token/lookup", { token }))["identity_policies"] ?? [];
  }
}
