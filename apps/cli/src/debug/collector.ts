/** Collects the files of a support bundle from every member. A failed request is noted and stops nothing else. */
import { asError } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { clusterFindings } from "../diagnose/cluster.ts";
import { healthOf, serverFindings } from "../diagnose/server.ts";
import { RemoteError } from "../errors.ts";
import type { Connection } from "../http/connection.ts";
import { streamLines } from "../http/live-stream.ts";
import { type ApiBody, type ApiRequest, type ApiResponse, ServerApi } from "../http/server-api.ts";
import { pause } from "../wait.ts";
import { withoutOptions, withoutPaths, withoutTokens } from "./redact.ts";

export const TARGETS = ["cluster", "config", "host", "log", "metrics", "requests", "server-status"] as const;
export type Target = (typeof TARGETS)[number];

export interface CollectOptions {
  readonly targets: readonly Target[];
  readonly intervalMs: number;
  readonly metricsIntervalMs: number;
  readonly logFormat: string;
  /** Ends the samples and the log. */
  readonly signal: AbortSignal;
}

export interface Collected {
  /** The text of each file, by its path in the bundle. */
  readonly files: ReadonlyMap<string, string>;
  /** The reason for each file that is missing or incomplete. */
  readonly errors: ReadonlyMap<string, string>;
}

const TIMEOUT_MS = 10_000;
const LOG_CHARACTERS_MAX = 64 * 1024 * 1024;
const FOLDER_NAME_MAX = 40;

const CLUSTER_FILES: readonly (readonly [file: string, path: string, redact?: (body: ApiBody) => unknown])[] = [
  ["members.json", "sys/ha-status"],
  ["raft.json", "sys/storage/raft/configuration"],
  ["autopilot.json", "sys/storage/raft/autopilot/state"],
  ["mounts.json", "sys/mounts", withoutOptions],
  ["auth.json", "sys/auth", withoutOptions],
  ["audit.json", "sys/audit", withoutOptions],
];

export class Collector {
  readonly #connection: Connection;
  readonly #options: CollectOptions;
  readonly #files = new Map<string, string>();
  readonly #errors = new Map<string, string>();

  constructor(connection: Connection, options: CollectOptions) {
    // These paths exist only in the root namespace.
    this.#connection = { ...connection, namespace: undefined, timeoutMs: TIMEOUT_MS, retries: 0 };
    this.#options = options;
  }

  /** Resolves soon after the signal aborts. Throws if the given node does not respond. */
  async collect(): Promise<Collected> {
    const api = new BriefApi(this.#connection);
    await healthOf(api);
    const own = this.#node("node", this.#connection);
    const others = this.#otherMembers(api).then((members) =>
      Promise.all(members.map(({ folder, address }) => this.#node(folder, { ...this.#connection, address }))),
    );
    await Promise.all([own, others, this.#cluster(api)]);
    return { files: this.#files, errors: this.#errors };
  }

  async #otherMembers(api: ServerApi): Promise<readonly { readonly folder: string; readonly address: URL }[]> {
    const members = await this.#attempt("members/", async () => {
      const [status, config] = await Promise.all([
        api.get("sys/ha-status"),
        api.get("sys/config/state/sanitized").catch(() => undefined),
      ]);
      const nodes = (status.data?.["nodes"] ?? []) as readonly { hostname: string; api_address: string }[];
      const own = [config?.data?.["api_addr"], this.#connection.address.origin];
      return nodes.filter(({ api_address }) => !own.includes(api_address));
    });
    return (members ?? []).flatMap(({ hostname, api_address }, index) => {
      const folder = `members/${index + 1}-${hostname.replace(/[^\w.-]/g, "_").slice(0, FOLDER_NAME_MAX)}`;
      const address = URL.parse(api_address);
      // The token must not travel with less protection than the operator chose.
      if (address?.protocol === "https:" || address?.protocol === this.#connection.address.protocol) {
        return [{ folder, address }];
      }
      this.#errors.set(`${folder}/`, "the member has no HTTPS address");
      return [];
    });
  }

  async #cluster(api: ServerApi): Promise<void> {
    if (!this.#options.targets.includes("cluster")) return;
    await Promise.all([
      ...CLUSTER_FILES.map(([file, path, redact = (body: ApiBody): unknown => body]) =>
        this.#once(`cluster/${file}`, async () => redact(await api.get(path))),
      ),
      this.#once("cluster/diagnose.json", async () => {
        const { findings, isServing } = await serverFindings(this.#connection, { pid: undefined, isLocal: false });
        return isServing ? [...findings, ...(await clusterFindings(this.#connection))] : findings;
      }),
    ]);
  }

  async #node(folder: string, connection: Connection): Promise<void> {
    const api = new BriefApi(connection);
    if ((await this.#attempt(`${folder}/`, () => healthOf(api))) === undefined) return;
    const { targets, intervalMs, metricsIntervalMs } = this.#options;
    const status = async (): Promise<unknown> => ({
      health: await healthOf(api),
      seal: await api.get("sys/seal-status"),
    });
    const requests = async (): Promise<unknown> => withoutPaths(await api.get("sys/in-flight-req"));
    const collectors: Record<Target, () => Promise<void> | undefined> = {
      cluster: () => undefined,
      config: () => this.#once(`${folder}/config.json`, () => api.get("sys/config/state/sanitized")),
      host: () => this.#sample(`${folder}/host_info.json`, intervalMs, () => api.get("sys/host-info")),
      log: () => this.#log(`${folder}/server.log`, new BriefApi({ ...connection, timeoutMs: 0 })),
      metrics: () => this.#sample(`${folder}/metrics.json`, metricsIntervalMs, () => api.get("sys/metrics")),
      requests: () => this.#sample(`${folder}/requests.json`, intervalMs, requests),
      "server-status": () => this.#sample(`${folder}/server_status.json`, intervalMs, status),
    };
    await Promise.all(targets.map(async (target) => collectors[target]()));
  }

  async #once(file: string, get: () => Promise<unknown>): Promise<void> {
    const value = await this.#attempt(file, get);
    if (value !== undefined) this.#put(file, JSON.stringify(value, undefined, 2));
  }

  async #sample(file: string, intervalMs: number, get: () => Promise<unknown>): Promise<void> {
    const { signal } = this.#options;
    const samples = [];
    do {
      const timestamp = new Date(nodeClock.wallMs()).toISOString();
      const value = await this.#attempt(file, get);
      if (value !== undefined) samples.push({ timestamp, value });
      await pause(intervalMs, signal);
    } while (!signal.aborted);
    if (samples.length > 0) this.#put(file, JSON.stringify(samples, undefined, 2));
  }

  async #log(file: string, api: ServerApi): Promise<void> {
    const { signal, logFormat } = this.#options;
    const query = { log_level: "debug", log_format: logFormat };
    let text = "";
    await this.#attempt(file, async () => {
      try {
        for await (const line of streamLines(api, { method: "GET", path: "sys/monitor", query, signal })) {
          text += `${line}\n`;
          if (text.length > LOG_CHARACTERS_MAX) throw new Error("the log was cut at 64 MiB");
        }
      } catch (error) {
        if (!signal.aborted) throw error;
      }
    });
    if (text !== "" || !this.#errors.has(file)) this.#put(file, text.trimEnd());
  }

  async #attempt<T>(file: string, get: () => Promise<T>): Promise<T | undefined> {
    try {
      return await get();
    } catch (error) {
      this.#errors.set(file, withoutTokens(asError(error).message.replace(/\s+/g, " "), this.#connection.token));
      return undefined;
    }
  }

  #put(file: string, text: string): void {
    this.#files.set(file, `${withoutTokens(text, this.#connection.token)}\n`);
  }
}

/** Its errors omit the URL and the request's ID, so that the files with one cause have one reason. */
class BriefApi extends ServerApi {
  override failure(request: ApiRequest, response: ApiResponse): RemoteError {
    const words = [response.json?.errors ?? []].flat().join(" ").trim();
    if (words === "") return super.failure(request, response);
    return new RemoteError(`${words} (status ${response.status})`, response.status);
  }
}
