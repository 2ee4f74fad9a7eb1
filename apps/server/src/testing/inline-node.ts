/** A whole node in the test's thread: its replica and one worker, with a data directory and ports on loopback. */
import { BodyMemory } from "@strongroom/api";
import { SharedKeys } from "@strongroom/barrier";
import {
  localChannelPair,
  NodeWalDisk,
  openInlineWal,
  type ReplicaToWorker,
  type WorkerToReplica,
} from "@strongroom/cluster";
import { MetricsRegistry, present } from "@strongroom/runtime";
import { nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { until } from "@strongroom/runtime/testing";
import { ReplicaHost } from "../node/replica-host.ts";
import { WorkerHost } from "../node/worker-host.ts";
import { WorkerTurnover } from "../seal/worker-turnover.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { SharedLog } from "../shared-log.ts";
import { prepareAuditDirectory } from "../wiring/audit-directory.ts";
import { loggingTo, NODE_WORLD } from "./node-config.ts";

export type Json = Readonly<Record<string, unknown>>;

export class InlineNode {
  readonly settings: NodeSettings;
  readonly keys: SharedKeys = SharedKeys.create();
  /** The messages of its log. */
  readonly logged: string[] = [];
  /** The messages of the errors that would end the process. */
  readonly fatal: string[] = [];
  token = "";
  /** Changes or drops what the worker sends to the replica. */
  intercept: ((message: WorkerToReplica) => WorkerToReplica | undefined) | undefined;
  #replica: ReplicaHost | undefined;
  #worker: WorkerHost | undefined;

  constructor(settings: NodeSettings) {
    this.settings = settings;
  }

  async start(keptRootKey?: Uint8Array): Promise<this> {
    const { settings, keys } = this;
    const metrics = new MetricsRegistry();
    const onFatal = ({ message }: Error): void => void this.fatal.push(message);
    const common = { ...NODE_WORLD, settings, keys, metrics, onFatal, logger: loggingTo(this.logged) };
    const schedule = (turn: () => void): void => void nodeTimers.immediate(turn);
    const replica = await ReplicaHost.open({
      ...common,
      random: nodeRandom,
      openWal: (directory, wal, events) =>
        openInlineWal(wal, { schedule }, { disk: new NodeWalDisk(directory), events }),
    });
    this.#replica = replica;
    const [channel, replicaEnd] = localChannelPair<readonly WorkerToReplica[], readonly ReplicaToWorker[]>(nodeTimers);
    const post = channel.post.bind(channel);
    channel.post = (messages) =>
      post(messages.flatMap((each) => (this.intercept ? (this.intercept(each) ?? []) : each)));
    replica.attach(replicaEnd);
    prepareAuditDirectory(settings, common);
    const turnover = WorkerTurnover.create();
    this.#worker = await WorkerHost.open({
      ...common,
      index: 0,
      channel,
      keptRootKey,
      turnover,
      logs: SharedLog.create(settings.logLevel),
      allMetrics: async () => [metrics.snapshot()],
      reload: async () => true,
      onCertified: () => void replica.certified().catch(onFatal),
      bodies: new BodyMemory({ counts: new SharedArrayBuffer(4), slot: 0, limitBytes: settings.bodyMemoryBytes }),
      restartWorkers: async () => turnover.end(),
      reusePort: false,
      loopbackHostsOnly: false,
    });
    return this;
  }

  /** Idempotent. The node can start again. */
  async stop(): Promise<void> {
    const [worker, replica] = [this.#worker, this.#replica];
    [this.#worker, this.#replica] = [undefined, undefined];
    await worker?.close(0);
    await replica?.close(0);
    this.keys.wipe();
  }

  send(method: string, path: string, body?: Uint8Array<ArrayBuffer> | string): Promise<Response> {
    const [address] = present(this.#worker, "the node runs").addresses;
    const headers = { "x-vault-token": this.token, connection: "close" };
    return fetch(`http://${address}/v1/${path}`, { method, headers, body: body ?? null });
  }

  /** Returns the data of the response, or its body if it has none. Throws the errors of a refusal. */
  async ask(method: string, path: string, body?: object): Promise<Json> {
    const response = await this.send(method, path, body && JSON.stringify(body));
    const json = JSON.parse((await response.text()) || "{}") as Json;
    if (!response.ok) throw new Error(`${response.status} ${String(json["errors"])}`);
    return (json["data"] ?? json) as Json;
  }

  unsealed(): Promise<void> {
    return until(async () => (await this.ask("GET", "sys/seal-status"))["sealed"] === false);
  }

  async snapshot(): Promise<Uint8Array<ArrayBuffer>> {
    return new Uint8Array(await (await this.send("GET", "sys/storage/raft/snapshot")).arrayBuffer());
  }
}
