import { serveNode, type TestServer } from "@strongroom/api/testing";
import { type Result, type RunOptions, run } from "@strongroom/cli/testing";
import type { CoreResult } from "@strongroom/core/request";
import { BACKENDS } from "@strongroom/server/testing";
import { bodyOf, type ClusterOptions, MemoryCluster } from "@strongroom/system/testing";
import { expect } from "vitest";

export type Body = Record<string, unknown>;
type Answer = (own: () => Promise<CoreResult>) => CoreResult | Promise<CoreResult>;

let seeds = 0;

export class MemoryServer extends MemoryCluster {
  /** They take the place of the node's answers. The key is the operation and the path, such as `read sys/leader`. */
  readonly answers = new Map<string, Answer>();
  /** The requests so far, in the same form. */
  readonly seen: string[] = [];
  #listener!: TestServer;

  /** It has KV at `secret/`. */
  static async start(options: Pick<ClusterOptions, "kdf" | "pluginDirectory"> = {}): Promise<MemoryServer> {
    const server = await new MemoryServer({
      backends: BACKENDS,
      background: true,
      realTime: true,
      seed: ++seeds,
      ...options,
    }).start();
    await server.write("sys/mounts/secret", { type: "kv-v2" });
    server.#listener = await serveNode(server.node);
    const { core } = server.node;
    const handle = core.handle.bind(core);
    core.handle = async (request) => {
      const key = `${request.operation} ${request.path.replace(/\/$/, "")}`;
      server.seen.push(key);
      return (server.answers.get(key) ?? ((own) => own()))(() => handle(request));
    };
    return server;
  }

  /** Those of `seen` that neither read nor ask about rights. */
  get writes(): readonly string[] {
    return this.seen.filter(
      (key) => !/^(?:(?:read|list|help|scan) |update sys\/(?:capabilities-self|request-plan)$)/.test(key),
    );
  }

  get host(): string {
    return `127.0.0.1:${this.#listener.port}`;
  }

  get address(): string {
    return `http://${this.host}`;
  }

  override readonly close = (): Promise<void> => this.#listener.close();

  async remove(...paths: readonly string[]): Promise<void> {
    for (const path of paths) await this.call("delete", path);
  }

  async keys(path: string): Promise<unknown> {
    return (await this.data<Body | undefined>("list", path))?.["keys"] ?? [];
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
    const { code, out, err } = await this.run(args, {
      ...options,
      environment: { ...options.environment, VAULT_FORMAT: "json" },
    });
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
