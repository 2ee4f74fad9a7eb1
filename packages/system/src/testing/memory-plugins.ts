/** A plugin that runs in the test's own memory, and a cluster whose leader hosts it. */
import { hash } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { PluginLinks } from "@strongroom/core";
import {
  LogicalError,
  type PluginAnswer,
  type PluginCall,
  type PluginInstance,
  type PluginLogin,
  type PluginMount,
  type PluginPaths,
  type PluginRequest,
  type RegisteredPlugin,
} from "@strongroom/logical";
import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import { type ClusterOptions, type MemoryCluster, openCluster } from "./memory-cluster.ts";

const PROGRAM = "#!/bin/sh\n";
const LEASE = { ttlSeconds: 600, maxTtlSeconds: 3600, renewable: true };

export interface StartedPlugin {
  readonly program: RegisteredPlugin;
  readonly mount: PluginMount;
}

type Data = Readonly<Record<string, string | undefined>>;

/**
 * The plugin has `data/KEY`, `creds/ROLE` with a lease, `login` for any user with the password "pw", `admin` with sudo, and
 * `public`. Any other path returns its request.
 */
export class MemoryPlugins implements PluginLinks {
  readonly running: Set<StartedPlugin> = new Set();
  readonly calls: PluginCall[] = [];
  /** The users that exist in the other system. */
  readonly issued: Set<string> = new Set();
  /** What has passed between the nodes. */
  readonly payloads: Uint8Array[] = [];
  paths: PluginPaths = { sudo: ["admin"], unauthenticated: ["login", "public/*"] };
  /** If set, each start fails with this text. */
  startFailure: string | undefined;
  /** Runs in place of a call. `usual` makes the call. */
  intercept: ((call: PluginCall, usual: () => Promise<PluginAnswer>) => Promise<PluginAnswer>) | undefined;
  /** If true, the leader's replies to requests do not arrive. */
  losesReplies = false;
  #handler: ((payload: Uint8Array) => Promise<Uint8Array>) | undefined;
  #users = 0;

  readonly host: PluginLinks["host"] = {
    backends: async () => ({ start: (program, mount) => this.#start({ program, mount }) }),
    serve: (handler) => {
      this.#handler = handler;
    },
  };

  readonly callLeader: PluginLinks["callLeader"] = async (payload) => {
    const reply = await present(this.#handler, "the leader serves")(payload);
    this.payloads.push(payload, reply);
    if (this.losesReplies && this.calls.at(-1)?.kind === "request") throw new Error("the connection was lost");
    return reply;
  };

  /** The requests that have reached the plugin. */
  get requests(): readonly PluginRequest[] {
    return this.calls.flatMap((call) => (call.kind === "request" ? call.request : []));
  }

  async #start(started: StartedPlugin): Promise<PluginInstance> {
    if (this.startFailure !== undefined) throw new LogicalError("external_error", this.startFailure);
    await started.mount.rows.put("set-up", utf8("yes"));
    this.running.add(started);
    return {
      specialPaths: this.paths,
      call: async (call) => {
        this.calls.push(call);
        const usual = (): Promise<PluginAnswer> =>
          this.#answer(started.mount, call).catch((error: Error) => failure(500, error.message));
        return this.intercept === undefined ? usual() : this.intercept(call, usual);
      },
      end: async () => void this.running.delete(started),
    };
  }

  async #answer(mount: PluginMount, call: PluginCall): Promise<PluginAnswer> {
    switch (call.kind) {
      case "request":
        return this.#request(mount, call.request);
      case "exists": {
        const { path } = call.request;
        if (!path.startsWith("data/")) return { kind: "existence" };
        return { kind: "existence", exists: (await mount.rows.get(path)) !== undefined };
      }
      case "alias-lookahead":
      case "resolve-role":
        return { kind: "name", name: (JSON.parse(call.request.data) as Data)["username"] ?? "" };
      case "help":
        return answerWith({ help: `About ${call.path}.`, openapi: { paths: { "/creds/{role}": { get: {} } } } });
      case "renew":
        return { kind: "data", data: "{}", lease: { ...LEASE, ttlSeconds: 900, internal: call.lease.internal } };
      case "revoke":
        this.issued.delete(call.lease.internal["internalData"] as string);
        return { kind: "empty" };
      case "renew-login":
        return { kind: "auth", login: { ...call.login, ttlSeconds: 900 } };
      case "periodic":
        return { kind: "empty" };
    }
  }

  async #request({ rows }: PluginMount, request: PluginRequest): Promise<PluginAnswer> {
    const { operation, path } = request;
    if (path === "login") return loginAnswer(JSON.parse(request.data) as Data);
    if (path.startsWith("creds/")) {
      const username = `user-${++this.#users}`;
      this.issued.add(username);
      return { ...answerWith({ username }), lease: { ...LEASE, internal: { internalData: username } } };
    }
    if (!path.startsWith("data/")) return answerWith(request);
    if (operation === "list") return answerWith({ keys: await rows.list(path) });
    if (operation === "read") {
      const row = await rows.get(path);
      return row === undefined ? { kind: "not-found" } : { kind: "data", data: fromUtf8(row) };
    }
    await (operation === "delete" ? rows.delete(path) : rows.put(path, utf8(request.data)));
    return { kind: "empty" };
  }
}

export interface PluginScene {
  readonly cluster: MemoryCluster;
  readonly plugins: MemoryPlugins;
  /** Registers the program, by default as the engine `vendor` in the version v1.0.0. */
  readonly register: (name?: string, version?: string) => Promise<void>;
}

/** The plugin `vendor` is mounted at `vendor/` and `auth/vendor/`, and both run. A follower gets the requests by default. */
export async function pluginScene(options: ClusterOptions = {}): Promise<PluginScene> {
  const plugins = new MemoryPlugins();
  const pluginDirectory = mkdtempSync(join(tmpdir(), "strongroom-plugins-"));
  rmSync(pluginDirectory, { recursive: true });
  const cluster = await openCluster({ role: "follower", ...options, plugins, pluginDirectory });
  const register = async (name = "secret/vendor", version = "v1.0.0"): Promise<void> => {
    mkdirSync(pluginDirectory);
    try {
      writeFileSync(join(pluginDirectory, "vendor"), PROGRAM, { mode: 0o755 });
      await cluster.write(`sys/plugins/catalog/${name}`, {
        command: "vendor",
        sha256: hash("sha256", PROGRAM),
        version,
      });
    } finally {
      rmSync(pluginDirectory, { recursive: true });
    }
  };
  await register();
  await register("auth/vendor");
  await cluster.fill({ "sys/mounts/vendor": { type: "vendor" }, "sys/auth/vendor": { type: "vendor" } });
  for (const mount of ["vendor", "auth/vendor"]) await cluster.read(`${mount}/echo`);
  plugins.calls.length = 0;
  return { cluster, plugins, register };
}

function answerWith(data: object): PluginAnswer & { readonly kind: "data" } {
  return { kind: "data", data: JSON.stringify(data) };
}

function failure(status: number, message: string): PluginAnswer & { readonly kind: "error" } {
  return { kind: "error", reason: "refused", status, message };
}

function loginAnswer({ username = "", password, policy = "app" }: Data): PluginAnswer {
  if (password !== "pw") return { ...failure(400, "invalid credentials"), reason: "wrong-credentials" };
  const login: PluginLogin = {
    displayName: username,
    aliasName: username,
    policies: [policy],
    metadata: { username },
    ttlSeconds: 600,
    maxTtlSeconds: 0,
    explicitMaxTtlSeconds: 0,
    periodSeconds: 0,
    numUses: 0,
    boundCidrs: [],
    tokenType: "default",
    noDefaultPolicy: false,
    renewable: true,
    internal: { internalData: JSON.stringify({ username }) },
  };
  return { kind: "auth", login };
}
