/**
 * A cluster of real server processes on this machine, for the demo, the benchmarks and the end-to-end tests. It uses
 * the same commands and APIs as an operator, and never touches a process that it did not start.
 */

import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { present } from "@strongroom/runtime";
import { LocalError, RemoteError } from "../errors.ts";
import type { Connection } from "../http/connection.ts";
import { type ApiRequest, type ApiResponse, ServerApi } from "../http/server-api.ts";
import {
  initialize,
  joinToken,
  type Member,
  membersOf,
  mountKv,
  unsealWith,
  untilServing,
  untilVoters,
} from "../setup/cluster-calls.ts";
import { NodeProcess } from "../setup/node-process.ts";
import { pause, waitFor } from "../wait.ts";
import { type NodeFileOptions, type NodePlan, planNodes, writeNodeFiles, writePrivately } from "./node-files.ts";
import { requireFreePorts } from "./ports.ts";

export interface LocalClusterOptions extends NodeFileOptions {
  /** Created if it does not exist; then `close`, or the end of this process, removes it. */
  readonly directory: string;
  /** Removes the directory even if it existed. */
  readonly temporary?: boolean;
  readonly nodes: number;
  readonly basePort: number;
  /** Default 5. */
  readonly shares?: number;
  /** Default 3. */
  readonly threshold?: number;
  /** The program's file `bin/strongroom.js`. Default: the one of this installation. */
  readonly launcher?: string;
}

export interface LocalNode extends NodePlan {
  /** Undefined while no process runs. */
  readonly pid: number | undefined;
}

/** Timeouts for busy machines; a process that exits is noticed at once. */
const START_TIMEOUT_MS = 120_000;
const OPEN_TIMEOUT_MS = 120_000;
const LEADER_TIMEOUT_MS = 20_000;
const STOP_TIMEOUT_MS = 10_000;

export class LocalCluster {
  readonly nodes: readonly LocalNode[];
  readonly caCertificateFile: string;
  readonly #caCertificate: string;
  readonly #directory: string;
  readonly #launcher: string | undefined;
  readonly #madeDirectory: boolean;
  readonly #shares: number;
  readonly #threshold: number;
  readonly #processes = new Map<number, NodeProcess>();
  #rootToken = "";
  #unsealKeys: readonly string[] = [];
  #closed = false;
  readonly #onExit = (): void => {
    this.#signalAll("SIGKILL");
    this.#removeDirectory();
  };

  private constructor(
    options: LocalClusterOptions,
    plans: readonly NodePlan[],
    files: { readonly caCertificateFile: string; readonly caCertificate: string; readonly madeDirectory: boolean },
  ) {
    this.#directory = options.directory;
    this.#launcher = options.launcher;
    this.#madeDirectory = files.madeDirectory;
    this.#shares = options.shares ?? 5;
    this.#threshold = options.threshold ?? 3;
    this.caCertificateFile = files.caCertificateFile;
    this.#caCertificate = files.caCertificate;
    const processes = this.#processes;
    this.nodes = plans.map((plan) => ({
      ...plan,
      get pid() {
        return processes.get(plan.index)?.pid;
      },
    }));
    // Stops the children when this process ends, unless it is killed.
    process.once("exit", this.#onExit);
  }

  /** Writes the files and starts nothing. Throws `LocalError`, also when a port is in use. */
  static async create(options: LocalClusterOptions): Promise<LocalCluster> {
    const plans = planNodes(options);
    await requireFreePorts(plans);
    const madeDirectory = options.temporary === true || !existsSync(options.directory);
    return new LocalCluster(options, plans, {
      ...writeNodeFiles(options.directory, plans, options),
      madeDirectory,
    });
  }

  /** Empty until `initialize`. */
  get rootToken(): string {
    return this.#rootToken;
  }

  /** The custodians' shares in base64; recovery keys if a key service unseals the cluster. */
  get unsealKeys(): readonly string[] {
    return this.#unsealKeys;
  }

  get threshold(): number {
    return this.#threshold;
  }

  /**
   * Resolves when the node's HTTPS listener responds. A node with data continues with it and ignores the join token.
   */
  async startNode(index: number, options: { readonly joinToken?: string } = {}): Promise<void> {
    if (this.#closed) throw new LocalError("This cluster is closed.");
    const plan = this.#plan(index);
    if (plan.pid !== undefined) throw new LocalError(`${plan.id} is already running.`);
    const started = NodeProcess.start(plan, { joinToken: options.joinToken, launcher: this.#launcher });
    this.#processes.set(index, started);
    await waitFor(`${plan.id} to respond`, START_TIMEOUT_MS, async () => {
      started.assertRunning();
      return (await this.#tryRequest(index, { method: "GET", path: "sys/seal-status" }))?.status === 200
        ? true
        : undefined;
    });
  }

  /** Initializes a cluster of one, node 0, which stays sealed unless its configuration has a key service. */
  async initialize(): Promise<void> {
    const { shares, rootToken } = await initialize(this.#api(0), { shares: this.#shares, threshold: this.#threshold });
    this.#unsealKeys = shares;
    this.#rootToken = rootToken;
  }

  /** Gives one key share to one node, once. Throws `RemoteError`. */
  async unseal(share: string, index: number): Promise<{ readonly sealed: boolean; readonly progress: number }> {
    const { sealed, progress } = await this.#api(index).put("sys/unseal", { key: share });
    return { sealed: sealed === true, progress: Number(progress ?? 0) };
  }

  /**
   * Unseals a node, and repeats the shares while the cluster has no leader to collect them. Resolves when the node
   * serves requests.
   */
  async openNode(index: number): Promise<void> {
    await unsealWith(this.#watched(index), this.#unsealKeys.slice(0, this.#threshold));
    await this.waitUntilServing(index);
  }

  /** Resolves when the node responds to a request that needs its keys, its state and a leader. */
  async waitUntilServing(index: number): Promise<void> {
    await untilServing(this.#watched(index));
  }

  /** Creates a join token for one node. */
  async joinToken(): Promise<string> {
    return (await joinToken(this.#api(await this.#anyOpenNode()))).token;
  }

  /** Enables KV version 2 at `secret/`, as on a development server. */
  async mountKv(): Promise<void> {
    await mountKv(this.#api(await this.#anyOpenNode()));
  }

  /** Starts the whole cluster: all nodes unsealed and voting, KV enabled. */
  async up(): Promise<void> {
    await this.startNode(0);
    await this.initialize();
    await this.openNode(0);
    await this.mountKv();
    await this.joinOthers();
    for (const { index } of this.nodes) await this.openNode(index);
    await this.waitForVoters(this.nodes.length);
  }

  /** Starts all nodes but the first, each with its own join token; they start sealed. */
  async joinOthers(): Promise<void> {
    const others = this.nodes.slice(1);
    const tokens: string[] = [];
    for (const _ of others) tokens.push(await this.joinToken());
    await Promise.all(
      others.map(({ index }, i) => this.startNode(index, { joinToken: present(tokens[i], "one token each") })),
    );
  }

  /** Index of the node that reports itself as the leader. */
  async leader(): Promise<number> {
    return waitFor("a leader", LEADER_TIMEOUT_MS, async () => {
      for (const { index } of this.#running()) {
        const { json } = (await this.#tryRequest(index, { method: "GET", path: "sys/leader" })) ?? {};
        if (json?.["is_self"] === true) return index;
      }
      return undefined;
    });
  }

  /** Lists the members. Throws `RemoteError` when no unsealed node responds. */
  async members(): Promise<readonly Member[]> {
    return membersOf(this.#api(await this.#anyOpenNode()));
  }

  async waitForVoters(count: number): Promise<void> {
    await untilVoters(this.#api(await this.#anyOpenNode()), count);
  }

  /** Applied Raft index, as the node reports it. */
  async appliedIndex(index: number): Promise<number> {
    return Number((await this.#api(index).get("sys/leader"))["raft_applied_index"]);
  }

  /** Resolves when the node's process has exited, at once if none runs. */
  async exited(index: number): Promise<void> {
    await this.#processes.get(index)?.exited;
  }

  /** Empty for a node that was never started. */
  lastLogLines(index: number): string {
    return this.#processes.get(index)?.lastLines() ?? "";
  }

  /** Resolves when the process is gone. */
  async kill(index: number, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const running = this.#processes.get(index);
    running?.signal(signal);
    await running?.exited;
  }

  /** Starts a node again with its data; it starts sealed. */
  async restart(index: number): Promise<void> {
    await this.startNode(index);
  }

  /**
   * Sends a request with the root token, unless it has another one. Throws `RemoteError` when the node does not
   * respond.
   */
  request(index: number, request: ApiRequest): Promise<ApiResponse> {
    return this.#api(index).send(request);
  }

  /** Writes the addresses and secrets that other programs need to use the cluster; only the owner can read the file. */
  async writeClusterFile(): Promise<void> {
    const nodes = this.nodes.map(({ id, pid, dataDir, apiAddress, grpcAddress, clusterAddress }) => ({
      id,
      pid,
      data_dir: dataDir,
      api_addr: apiAddress,
      grpc_addr: grpcAddress,
      cluster_addr: clusterAddress,
    }));
    const cluster = {
      ca_cert: this.caCertificateFile,
      root_token: this.#rootToken,
      unseal_keys: this.#unsealKeys,
      nodes,
    };
    writePrivately(join(this.#directory, "cluster.json"), `${JSON.stringify(cluster, undefined, 2)}\n`);
  }

  /** Stops all nodes, by SIGTERM and then SIGKILL, and removes the directory if it was created here. Idempotent. */
  async close(): Promise<void> {
    this.#closed = true;
    const all = [...this.#processes.values()];
    this.#signalAll("SIGTERM");
    const ended = Promise.all(all.map(({ exited }) => exited));
    const patience = new AbortController();
    await Promise.race([ended, pause(STOP_TIMEOUT_MS, patience.signal)]);
    patience.abort();
    this.#signalAll("SIGKILL");
    await ended;
    process.off("exit", this.#onExit);
    this.#removeDirectory();
  }

  /** A process that was just killed may still create a file. */
  #removeDirectory(): void {
    if (this.#madeDirectory) rmSync(this.#directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 20 });
  }

  #signalAll(signal: NodeJS.Signals): void {
    for (const running of this.#processes.values()) running.signal(signal);
  }

  #plan(index: number): LocalNode {
    const node = this.nodes[index];
    if (node === undefined) throw new LocalError(`There is no node ${index}.`);
    return node;
  }

  #running(): readonly LocalNode[] {
    return this.nodes.filter(({ pid }) => pid !== undefined);
  }

  async #isSealed(index: number): Promise<boolean> {
    const answer = await this.#tryRequest(index, { method: "GET", path: "sys/seal-status" });
    return answer?.json?.["sealed"] !== false;
  }

  async #anyOpenNode(): Promise<number> {
    return waitFor("an unsealed node", OPEN_TIMEOUT_MS, async () => {
      for (const { index } of this.#running()) if (!(await this.#isSealed(index))) return index;
      return undefined;
    });
  }

  /** The connection to a node, with the root token. */
  connection(index: number): Connection {
    return {
      address: new URL(this.#plan(index).apiAddress),
      caCertificates: [this.#caCertificate],
      skipVerify: false,
      token: this.#rootToken === "" ? undefined : this.#rootToken,
    };
  }

  #api(index: number): ServerApi {
    return new ServerApi(this.connection(index));
  }

  /** Calls a node, and fails for good once its process has exited. */
  #watched(index: number): Pick<ServerApi, "call"> {
    return {
      call: async (request, accepted) => {
        this.#processes.get(index)?.assertRunning();
        return this.#api(index).call(request, accepted);
      },
    };
  }

  /** Undefined when the node does not respond. */
  async #tryRequest(index: number, request: ApiRequest): Promise<ApiResponse | undefined> {
    try {
      return await this.request(index, request);
    } catch (error) {
      if (error instanceof RemoteError) return undefined;
      throw error;
    }
  }
}
