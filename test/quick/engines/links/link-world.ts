/** A node with a KV mount, whose scheduler runs when the test says so. */

import type { Operation } from "@strongroom/logical";
import { VirtualTime } from "@strongroom/runtime/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, type CallOptions, PLAIN_KDF, setClusterVersion, TestNode } from "@strongroom/system/testing";

export type Body = Record<string, unknown>;

export interface AuditRecord {
  readonly type: string;
  readonly error?: string;
  readonly auth?: { readonly display_name?: string; readonly entity_id?: string; readonly metadata?: Body };
  readonly request: { readonly operation: string; readonly path: string; readonly namespace?: Body };
}

type TestNodeOptions = NonNullable<ConstructorParameters<typeof TestNode>[1]>;

export const rule = (path: string, ...capabilities: readonly string[]): string =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;

export const ALL_DATA: string = rule("secret/data/*", "create", "read", "update", "delete");

export const LINK_ADMIN: string = rule("secret/links/*", "update", "sudo") + rule("secret/metadata/*", "list");

export class LinkWorld {
  readonly time: VirtualTime = new VirtualTime();
  readonly node: TestNode;

  constructor(options: TestNodeOptions) {
    this.node = new TestNode(BACKENDS, {
      ...options,
      kdf: PLAIN_KDF,
      store: new MemoryStore({ clock: this.time, timers: this.time }),
    });
  }

  /** The mount is `secret/`, and the policy `link` allows all of its data. */
  static async start(clusterVersion = 9, options: TestNodeOptions = {}): Promise<LinkWorld> {
    const world = new LinkWorld(options);
    await world.node.initialize();
    await setClusterVersion(world.node, clusterVersion);
    await world.write("sys/mounts/secret", { type: "kv-v2" });
    await world.policy("link", ALL_DATA);
    return world;
  }

  async call(operation: Operation, path: string, options: CallOptions = {}): Promise<Body | undefined> {
    return bodyOf(await this.node.call(operation, path, options)) as Body | undefined;
  }

  write(path: string, body: Body = {}, options: CallOptions = {}): Promise<Body | undefined> {
    return this.call("update", path, { ...options, body });
  }

  policy(name: string, policy: string, options: CallOptions = {}): Promise<unknown> {
    return this.write(`sys/policies/acl/${name}`, { policy }, options);
  }

  async token(policies: readonly string[], options: CallOptions = {}): Promise<CallOptions> {
    const { token } = authOf(await this.node.call("update", "auth/token/create", { ...options, body: { policies } }));
    return { ...options, token };
  }

  put(key: string, data: Body): Promise<unknown> {
    return this.write(`secret/data/${key}`, { data });
  }

  /** Undefined for a secret that is absent or deleted. */
  async secret(key: string): Promise<unknown> {
    return (await this.call("read", `secret/data/${key}`))?.["data"] ?? undefined;
  }

  async version(key: string): Promise<unknown> {
    return (await this.call("read", `secret/metadata/${key}`))?.["current_version"];
  }

  /** Writes the link `cloud` for the folder `app/`, and lets it run. */
  async link(fields: Body, options: CallOptions = {}): Promise<Body | undefined> {
    await this.write("secret/links/cloud", { folder: "app", policies: "link", ...fields }, options);
    return this.pass(2);
  }

  /** Runs the jobs that are due after this time, and returns the status of the link. */
  async pass(seconds = 61): Promise<Body | undefined> {
    await this.node.core.background.run("scheduler");
    this.time.advance(seconds * 1000);
    await this.node.core.background.run("scheduler");
    return this.call("read", "secret/links/cloud");
  }

  /** The outcomes of the steps that a job has recorded. */
  records(actor = "link-cloud"): readonly AuditRecord[] {
    const all = this.node.auditRecords() as unknown as AuditRecord[];
    return all.filter(({ type, auth }) => type === "response" && auth?.display_name === actor);
  }
}
