/**
 * The whole agent in this process, on virtual time, in front of a node in memory. Its HTTP, files and commands are real.
 * Time moves only while nothing else does.
 */
import { createHook } from "node:async_hooks";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause, setImmediate as turn } from "node:timers/promises";
import { serveNode, type TestServer } from "@strongroom/api/testing";
import { NetworkError } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import { present, type Timers } from "@strongroom/runtime";
import type { VirtualTime } from "@strongroom/runtime/testing";
import { pkiFactory, sshFactory, totpFactory } from "@strongroom/secrets";
import { openCluster } from "@strongroom/system/testing";
import { Agent } from "../agent.ts";
import { parseAgentConfig } from "../config/agent-config.ts";
import type { Health } from "../health.ts";
import type { Parts } from "../parts.ts";
import { testParts } from "./test-parts.ts";

type Data = Record<string, string>;

/** One process of the agent. After a kill, none of its timers runs and none of its requests returns. */
interface Life {
  readonly agent: Agent;
  readonly exited: Promise<number>;
  readonly state: { isKilled: boolean };
}

/** A message of a stream needs several turns of the event loop to cross the socket. */
const QUIET_TURNS = 4;
const NEVER = new Promise<never>(() => {});

export class VirtualHost {
  readonly time: VirtualTime;
  readonly folder: string = mkdtempSync(join(tmpdir(), "strongroom-host-"));
  /** The paths of the agent's requests. */
  readonly requests: string[] = [];
  readonly #server: TestServer;
  readonly #client = new HttpClient();
  readonly #streams = new Set<IncomingMessage>();
  /** The asynchronous file operations that are running. Node's list of active resources omits them. */
  readonly #fileCalls = new Set<number>();
  readonly #hook = createHook({
    init: (id, type) => void (/^(?:FSREQ|FILEHANDLECLOSE)/.test(type) && this.#fileCalls.add(id)),
    after: (id) => void this.#fileCalls.delete(id),
  }).enable();
  #life: Life | undefined;
  #running = 0;
  #isCutOff = false;

  private constructor(time: VirtualTime, server: TestServer) {
    this.time = time;
    this.#server = server;
  }

  /** The agent logs in with the role `app`, whose policy `allow` sets. */
  static async create(): Promise<VirtualHost> {
    const cluster = await openCluster({ backends: [pkiFactory, sshFactory, totpFactory], background: true });
    await cluster.write("sys/mounts/secret", { type: "kv-v2" });
    const host = new VirtualHost(cluster.time, await serveNode(cluster.node, { timers: cluster.time }));
    const role = "auth/approle/role/app";
    await host.ask("sys/auth/approle", { type: "approle" });
    await host.ask(role, { token_policies: "app", token_ttl: "10m", token_max_ttl: "15m" });
    await host.allow([]);
    writeFileSync(host.path("role-id"), `${(await host.ask(`${role}/role-id`))["role_id"]}`);
    writeFileSync(host.path("secret-id"), `${(await host.ask(`${role}/secret-id`, {}))["secret_id"]}`);
    return host;
  }

  get agent(): Agent {
    return present(this.#life, "the agent runs").agent;
  }

  get health(): Health {
    return this.agent.health();
  }

  /** The state of each template, by the name of its file. */
  get states(): Record<string, string> {
    const { sinks, templates } = this.health;
    return Object.fromEntries([...sinks, ...templates].map(({ name, state }) => [name.split("/").at(-1), state]));
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  read(name: string): string | undefined {
    return existsSync(this.path(name)) ? readFileSync(this.path(name), "utf8") : undefined;
  }

  /** A request, by default with the root token: a write if it has a body. Returns `data` or `auth`, and throws for a refusal. */
  async ask(path: string, body?: object, token: string = this.#server.node.rootToken): Promise<Data> {
    const method = body === undefined ? "GET" : "POST";
    const response = await this.#server.request(method, `/v1/${path}`, {
      token,
      ...(body && { body: JSON.stringify(body) }),
    });
    const text = Buffer.from(response.body).toString();
    if (response.status >= 300) throw new Error(`${path}: ${response.status} ${text}`);
    const { data, auth } = JSON.parse(text || "{}") as { data?: Data; auth?: Data };
    return data ?? auth ?? {};
  }

  async put(name: string, value: string): Promise<void> {
    await this.ask(`secret/data/${name}`, { data: { value } });
  }

  /** Lets the agent read and write everything but these KV secrets. */
  async allow(except: readonly string[]): Promise<void> {
    const denials = except.map((name) => `path "secret/data/${name}" { capabilities = ["deny"] }`);
    const all = ["secret", "pki", "pki-new", "ssh", "totp", "auth", "identity"].map(
      (mount) => `path "${mount}/*" { capabilities = ["read", "list", "update"] }`,
    );
    await this.ask("sys/policies/acl/app", { policy: [...all, ...denials].join("\n") });
  }

  /** Mounts a CA with the role `web`. */
  async mountCa(mount: string, role: object = {}): Promise<void> {
    await this.ask(`sys/mounts/${mount}`, { type: "pki" });
    await this.ask(`${mount}/root/generate/internal`, { common_name: mount, key_type: "ec" });
    await this.ask(`${mount}/roles/web`, { allow_any_name: true, key_type: "ec", ttl: "1h", ...role });
  }

  /** A `template` block whose file is in the folder. */
  template(name: string, contents: string, more = ""): string {
    return `template {\n destination = "${this.path(name)}"\n contents = ${JSON.stringify(contents)}\n ${more}\n}\n`;
  }

  /** A `command` that runs in the folder. */
  command(script: string): string {
    return `command = ${JSON.stringify(`cd ${this.folder} && ${script}`)}`;
  }

  /** Starts the agent with these blocks, after it has killed a running one. `auth` continues `auto_auth`. */
  async start(blocks: string, auth = ""): Promise<void> {
    await this.kill();
    const files = `role_id_file_path = "${this.path("role-id")}", secret_id_file_path = "${this.path("secret-id")}"`;
    const source = `vault { address = "http://127.0.0.1:${this.#server.port}" }
      auto_auth {
        method "approle" {
          max_backoff = "10s"
          config = { ${files}, remove_secret_id_file_after_reading = false }
        }
        ${auth}
      }
      ${blocks}`;
    const config = parseAgentConfig([{ name: "agent.hcl", source }], {
      program: "agent",
      overrides: {},
      environment: {},
    });
    const state = { isKilled: false };
    // The agent loads this module when it starts, and time must not move meanwhile.
    await import("../targets/targets.ts");
    const agent = new Agent("agent", config, this.#partsOf(state));
    this.#life = { agent, state, exited: agent.run() };
    while (this.health.templates.length === 0) await Promise.race([turn(), this.#life.exited]);
    await this.settle();
  }

  /** Ends the agent as SIGKILL does. */
  async kill(): Promise<void> {
    await this.settle();
    if (this.#life !== undefined) this.#life.state.isKilled = true;
    this.#life = undefined;
    this.#endStreams();
  }

  /** Begins or ends an outage, in which the node goes on serving `ask`. */
  cutOff(isCutOff: boolean): void {
    this.#isCutOff = isCutOff;
    if (isCutOff) this.#endStreams();
  }

  async pass(seconds: number): Promise<void> {
    await this.settle();
    const endMs = this.time.monotonicMs() + seconds * 1000;
    while (this.time.step(endMs)) await this.settle();
    this.time.advance(endMs - this.time.monotonicMs());
  }

  /** Resolves when no request, file operation or command is running. No time passes. */
  async settle(): Promise<void> {
    for (let quiet = 0; quiet < QUIET_TURNS; quiet++) {
      await turn();
      const runsCommand = process.getActiveResourcesInfo().includes("ProcessWrap");
      if (runsCommand) await pause(1);
      if (runsCommand || this.#running > 0 || this.#fileCalls.size > 0) quiet = -1;
    }
  }

  async close(): Promise<void> {
    await this.kill();
    this.#hook.disable();
    this.#client.close();
    await this.time.advanceUntil(this.#server.close());
    rmSync(this.folder, { recursive: true, force: true });
  }

  #endStreams(): void {
    for (const stream of this.#streams) stream.destroy(new Error("the connection was cut"));
    this.#streams.clear();
  }

  #partsOf(state: Life["state"]): Parts {
    const send = async <T>(url: string | URL, request: () => Promise<T>): Promise<T> => {
      if (state.isKilled) return NEVER;
      if (this.#isCutOff) throw new NetworkError("the server refuses connections", { unsent: true });
      this.requests.push(new URL(url).pathname.slice("/v1/".length));
      this.#running++;
      return request().finally(() => this.#running--);
    };
    return {
      ...testParts(this.time),
      timers: timersOf(this.time, () => !state.isKilled),
      consumer: { host: "host", instance: "agent" },
      environment: { PATH: process.env["PATH"] },
      http: () => ({
        send: (request) => send(request.url, () => this.#client.send(request)),
        open: async (request) => {
          const stream = await send(request.url, async () => {
            const opened = await this.#client.open(request);
            if (opened.readableLength === 0) await once(opened, "readable");
            return opened;
          });
          this.#streams.add(stream);
          return stream;
        },
        close: () => {},
      }),
    };
  }
}

function timersOf(time: VirtualTime, isAlive = (): boolean => true): Timers {
  const guarded = (callback: () => void) => (): void => (isAlive() ? callback() : undefined);
  return {
    after: (delayMs, callback) => time.after(delayMs, guarded(callback)),
    every: (intervalMs, callback) => time.every(intervalMs, guarded(callback)),
    immediate: (callback) => time.immediate(guarded(callback)),
  };
}
