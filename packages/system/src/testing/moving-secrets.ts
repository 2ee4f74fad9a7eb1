/** A node with virtual time and two versioned mounts, for tests of moves. Each step takes longer than the margin of a move. */
import type { FoundRequest } from "@strongroom/audit";
import { VirtualTime } from "@strongroom/runtime/testing";
import { kvFactory } from "@strongroom/secrets";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, type CallOptions, TestNode } from "./test-node.ts";

interface Found {
  readonly requests: readonly FoundRequest[];
  readonly related?: readonly Readonly<Record<"kind" | "path" | "name", string>>[];
  readonly complete: boolean;
}

interface Options {
  readonly namespace?: string;
}

const STEP_MS = 5000;

export class MovingSecrets {
  readonly time: VirtualTime = new VirtualTime();
  readonly node: TestNode;
  readonly #namespace: string;

  private constructor(namespace: string) {
    const store = new MemoryStore({ clock: this.time, timers: this.time });
    this.node = new TestNode([kvFactory], { store, background: false });
    this.#namespace = namespace;
  }

  static async open({ namespace = "" }: Options = {}): Promise<MovingSecrets> {
    const world = new MovingSecrets(namespace);
    await world.node.initialize();
    if (namespace !== "") await world.node.call("update", `sys/namespaces/${namespace}`, { body: {} });
    for (const mount of ["kv", "other"]) await world.write(`sys/mounts/${mount}`, { type: "kv-v2" });
    return world;
  }

  call(operation: "read" | "update" | "delete", path: string, options: CallOptions = {}): ReturnType<TestNode["call"]> {
    this.time.skip(STEP_MS);
    return this.node.call(operation, path, { namespace: this.#namespace, ...options });
  }

  write(path: string, body: object, token?: string): ReturnType<TestNode["call"]> {
    return this.call("update", path, { body, ...(token && { token }) });
  }

  /** Tests tell their readers apart by address. */
  read(path: string, reader: number): ReturnType<TestNode["call"]> {
    return this.call("read", path, { remoteAddress: `10.0.0.${reader}` });
  }

  async tokenWith(name: string, policy: string): Promise<string> {
    await this.write(`sys/policies/acl/${name}`, { policy });
    return authOf(await this.write("auth/token/create", { policies: [name], no_default_policy: true })).token;
  }

  async ask<T>(path: string, given: Readonly<Record<string, string>>, options: CallOptions = {}): Promise<T> {
    const query = new Map(Object.entries(given).map(([name, value]) => [name, [value]]));
    return bodyOf(await this.call("read", path, { query, ...options })) as T;
  }

  search(given: Readonly<Record<string, string>>, options?: CallOptions): Promise<Found> {
    return this.ask("sys/audit-search", given, options);
  }

  /** Returns the last reads that `read` has made. */
  async reads(path: string, options?: CallOptions): Promise<readonly (FoundRequest & { readonly reader: number })[]> {
    const { requests } = await this.search({ path, readers: "true", address: "10.0.0.0/24" }, options);
    return requests.map((found) => ({ ...found, reader: Number(found.address.split(".")[3]) }));
  }

  async readers(path: string, options?: CallOptions): Promise<readonly number[]> {
    return [...new Set((await this.reads(path, options)).map(({ reader }) => reader))].sort((a, b) => a - b);
  }
}
