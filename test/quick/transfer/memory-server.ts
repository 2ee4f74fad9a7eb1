/** A node in memory behind a listener on loopback, as one end of a transfer. */
import { startTestServer } from "@strongroom/api/testing";
import { type Result, type RunOptions, run } from "@strongroom/cli/testing";
import type { CoreResult } from "@strongroom/core/request";
import type { Operation } from "@strongroom/logical";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { kvFactory } from "@strongroom/secrets";
import { BACKENDS } from "@strongroom/server/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, PLAIN_KDF, setClusterVersion, type TestNode } from "@strongroom/system/testing";
import { expect } from "vitest";

export type Body = Record<string, unknown>;
type Answer = (own: () => Promise<CoreResult>) => CoreResult | Promise<CoreResult>;

let seeds = 0;

export class MemoryServer {
  readonly node: TestNode;
  readonly host: string;
  readonly address: string;
  /** They take the place of the node's answers. The key is the operation and the path, such as `read sys/leader`. */
  readonly answers = new Map<string, Answer>();
  /** The requests so far, in the same form. */
  readonly seen: string[] = [];
  readonly close: () => Promise<void>;

  private constructor(server: Awaited<ReturnType<typeof startTestServer>>) {
    const { node, port } = server;
    this.node = node;
    this.host = `127.0.0.1:${port}`;
    this.address = `http://${this.host}`;
    this.close = () => server.close();
    const handle = node.core.handle.bind(node.core);
    node.core.handle = async (request) => {
      const key = `${request.operation} ${request.path.replace(/\/$/, "")}`;
      this.seen.push(key);
      return (this.answers.get(key) ?? ((own) => own()))(() => handle(request));
    };
  }

  /** It has KV at `secret/`. */
  static async start(): Promise<MemoryServer> {
    const server = await startTestServer(kvFactory, {
      seed: ++seeds,
      kdf: PLAIN_KDF,
      backends: BACKENDS.filter(({ type }) => type !== kvFactory.type),
      store: new MemoryStore({ clock: nodeClock, timers: nodeTimers }),
    });
    await setClusterVersion(server.node);
    return new MemoryServer(server);
  }

  async call(operation: Operation, path: string, body?: object, token = this.node.rootToken): Promise<Body> {
    const [name = "", query] = path.split("?");
    const parameters = new Map([...new URLSearchParams(query)].map(([key, value]) => [key, [value]]));
    return (bodyOf(await this.node.call(operation, name, { token, body, query: parameters })) ?? {}) as Body;
  }

  read(path: string, token?: string): Promise<Body> {
    return this.call("read", path, undefined, token);
  }

  write(path: string, body: object = {}, token?: string): Promise<Body> {
    return this.call("update", path, body, token);
  }

  /** Writes the bodies to their paths, in order. */
  async fill(bodies: Readonly<Record<string, object>>): Promise<void> {
    for (const [path, body] of Object.entries(bodies)) await this.write(path, body);
  }

  async remove(...paths: readonly string[]): Promise<void> {
    for (const path of paths) await this.call("delete", path);
  }

  async keys(path: string): Promise<unknown> {
    return (await this.call("list", path))["keys"] ?? [];
  }

  async logIn(path: string, body: object): Promise<ReturnType<typeof authOf>> {
    return authOf(await this.node.call("update", path, { body }));
  }

  async accessorOf(method: string): Promise<string> {
    return String((await this.read(`sys/auth/${method}`))["accessor"]);
  }

  refuse(key: string, status = 403): void {
    this.answers.set(key, () => ({ kind: "plain", status, body: { errors: ["refused"] } }));
  }

  /** Changes the data of an answer, as another server would spell it. */
  amend(key: string, change: (data: Body) => Body): void {
    this.answers.set(key, async (own) => {
      const result = await own();
      const data = JSON.parse(JSON.stringify(change((bodyOf(result) ?? {}) as Body)));
      return result.kind === "plain" ? { ...result, body: data } : { kind: "data", status: 200, mountType: "", data };
    });
  }

  /** Makes its status that of a Vault with Raft storage. */
  poseAsVault(status: Body = {}): void {
    this.amend("read sys/seal-status", (own) => ({ ...own, strongroom_version: undefined, ...status }));
  }

  /** Runs a command against this server. `other` is the server that the command names. */
  run(args: readonly string[], options: RunOptions & { readonly other?: MemoryServer } = {}): Promise<Result> {
    const { other } = options;
    const environment = {
      VAULT_ADDR: this.address,
      VAULT_TOKEN: this.node.rootToken,
      VAULT_MAX_RETRIES: "0",
      ...(other && { VAULT_REMOTE_TOKEN: other.node.rootToken }),
      ...options.environment,
    };
    return run([...args, ...(other ? ["-rate=0", other.address] : [])], { ...options, environment });
  }

  /** Works like `run`, and returns the members of the report beside the exit code. */
  async report(args: readonly string[], options: Parameters<MemoryServer["run"]>[1] = {}): Promise<Body> {
    const { code, out, err } = await this.run(args, { ...options, environment: { VAULT_FORMAT: "json" } });
    if (out === "") throw new Error(err);
    return { code, ...JSON.parse(out).data };
  }
}

export function rule(path: string, capability = "read", more = ""): string {
  return `path "${path}" {\n  capabilities = ["${capability}"]\n  ${more}\n}\n`;
}

export function has(text: string): unknown {
  return expect.stringContaining(text);
}
