/**
 * A node in memory with every engine and auth method mounted, and the table of its routes. A test that walks the table
 * covers new endpoints without being changed.
 */
import { wireStatus } from "@strongroom/api";
import type { CoreResult } from "@strongroom/core";
import type { Backend, Operation, PathDefinition } from "@strongroom/logical";
import { asError, present } from "@strongroom/runtime";
import type { VirtualTime } from "@strongroom/runtime/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { bodyOf, MemoryCluster, type TestNode, type TestNodeOptions } from "@strongroom/system/testing";
import { SAMPLE_BODIES, SAMPLE_CAPTURES, SAMPLE_NAME, SAMPLE_PLUGIN_DIRECTORY, WALK_BODIES } from "./samples.ts";

export interface Route {
  /** The mount's path, such as `pki/`, `auth/jwt/` or `sys/`. */
  readonly mount: string;
  readonly definition: PathDefinition;
  /** The mount's path and the pattern, such as `pki/roles/:name`. */
  readonly name: string;
  /** A body that the route's write accepts; empty if `samples.ts` has none. */
  readonly sample: Readonly<Record<string, unknown>>;
}

export interface Answer {
  readonly status: number;
  readonly data?: unknown;
  readonly error?: string;
  readonly code?: string;
}

export const MOUNTS = [
  ...BACKENDS.map(({ type, category }) => ({ type, category, name: type, options: {} })),
  { type: "kv", category: "secret", name: "kv2", options: { version: "2" } },
].map((mount) => ({ ...mount, path: `${mount.category === "auth" ? "auth/" : ""}${mount.name}/` }));

/** The paths of all mounts, for `describe.each`. */
export const MOUNT_PATHS: readonly string[] = ["sys/", "auth/token/", "identity/", ...MOUNTS.map(({ path }) => path)];

export class RouteTable {
  readonly time: VirtualTime;
  readonly node: TestNode;
  readonly #cluster: MemoryCluster;

  /** A node that is not initialized. */
  constructor(options: Pick<TestNodeOptions, "pauses"> = {}) {
    this.#cluster = new MemoryCluster({ ...options, backends: BACKENDS, pluginDirectory: SAMPLE_PLUGIN_DIRECTORY });
    this.time = this.#cluster.time;
    this.node = this.#cluster.node;
  }

  /** Starts a node with the mount at `mount` and the objects of `samples.ts`. Call `cutOffNetwork` first. */
  static async open(mount: string): Promise<RouteTable> {
    return await new RouteTable().start([mount]);
  }

  /** Works like `open`, for several mounts. */
  async start(mounts: readonly string[], samples: typeof SAMPLE_BODIES = SAMPLE_BODIES): Promise<this> {
    await this.#cluster.start();
    for (const mount of mounts) await this.#fill(mount, samples);
    return this;
  }

  backend(mount: string): Backend {
    const system = this.node.core.systems.find((each) => each.mount.path === mount);
    const { type = "", category, options = {} } = MOUNTS.find(({ path }) => path === mount) ?? {};
    const factory = BACKENDS.find((each) => each.type === type && each.category === category);
    return present(system?.backend ?? factory?.create({ type, options: new Map(Object.entries(options)) }), mount);
  }

  routes(mount: string): readonly Route[] {
    return this.backend(mount).paths.map((definition) => {
      const name = mount + definition.pattern;
      return { mount, definition, name, sample: SAMPLE_BODIES[name] ?? WALK_BODIES[name] ?? {} };
    });
  }

  /** Sends `fields` in the body of a write, or else in the query. */
  call(
    operation: Operation,
    path: string,
    fields: Readonly<Record<string, unknown>> = {},
    token?: string,
  ): Promise<CoreResult> {
    const contentType = operation === "patch" ? "application/merge-patch+json" : "application/json";
    const query = new Map(Object.entries(fields).map(([name, value]) => [name, [value].flat().map(String)]));
    return this.node.call(operation === "create" ? "update" : operation, path, {
      ...(isWrite(operation) ? { body: fields, contentType } : { query }),
      ...(token === undefined ? undefined : { token }),
    });
  }

  /** Works like `call`. Errors get the status that HTTP would give them. */
  async send(...request: Parameters<RouteTable["call"]>): Promise<Answer> {
    try {
      const result = await this.call(...request);
      if (result.kind === "stream") await result.body[Symbol.asyncIterator]().return?.();
      const status = "status" in result ? result.status : { "not-found": 404, empty: 204, stream: 200 }[result.kind];
      return { status, data: bodyOf(result) };
    } catch (error) {
      const { http, code } = wireStatus(error);
      return { status: http, code, error: asError(error).message };
    }
  }

  /** Lets time pass for a request to `path` that waits for the leader's work, which this node does not do. */
  awaited<T>(path: string, request: Promise<T>): Promise<T> {
    return path.startsWith("sys/") ? this.time.advanceUntil(request) : request;
  }

  advanceTime(seconds: number): void {
    this.time.advance(seconds * 1000);
  }

  close(): Promise<void> {
    return this.node.core.close();
  }

  async #fill(mount: string, samples: typeof SAMPLE_BODIES): Promise<void> {
    const { type, category, name, options } = MOUNTS.find(({ path }) => path === mount) ?? {};
    if (type !== undefined && type !== "cubbyhole") {
      await this.#require(`sys/${category === "auth" ? "auth" : "mounts"}/${name}`, { type, options });
    }
    const routes = new Map(this.routes(mount).map((route) => [route.name, route]));
    for (const [each, body] of Object.entries(samples).filter(([pattern]) => pattern.startsWith(mount))) {
      const route = routes.get(each);
      if (route === undefined) throw new Error(`the sample ${each} has no route`);
      await this.#require(pathOf(route), body);
    }
  }

  async #require(path: string, body: Readonly<Record<string, unknown>>): Promise<void> {
    const { status, error } = await this.send("update", path, body);
    if (status >= 300) throw new Error(`${path} refused its sample: ${error ?? status}`);
  }
}

/** A path that the route serves. Captures that are not given name the objects of `samples.ts`. */
export function pathOf({ mount, definition }: Route, captures: Readonly<Record<string, string>> = {}): string {
  const own: typeof captures = definition.pattern.startsWith("plugins/") ? { type: "database" } : {};
  const filled = (_match: string, name: string): string =>
    captures[name] ?? own[name] ?? SAMPLE_CAPTURES[name] ?? SAMPLE_NAME;
  return mount + definition.pattern.replace(/[:*](\w+)/g, filled);
}

export function capturesOf({ definition }: Route): readonly string[] {
  return definition.pattern.split("/").flatMap((segment) => (/^[:*]/.test(segment) ? [segment.slice(1)] : []));
}

export function isWrite(operation: Operation): boolean {
  return operation === "create" || operation === "update" || operation === "patch";
}
