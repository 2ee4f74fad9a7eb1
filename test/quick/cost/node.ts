/**
 * A node with a server's default settings on virtual time: one worker as the server wires it, a replica, and the log's
 * thread. Log, table and audit stream are real files. The threads share this one, and the cluster's network is in memory.
 */
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { EventEmitter } from "node:events";
import { mkdirSync } from "node:fs";
import type { Server } from "node:net";
import { join } from "node:path";
import { BodyMemory } from "@strongroom/api";
import { SharedCommandAuthenticator, SharedKeys } from "@strongroom/barrier";
import {
  bootstrapTable,
  createWal,
  DEFAULT_FLUSH_EVERY_BYTES,
  DEFAULT_SCRUB,
  DEFAULT_TAIL_LIMITS,
  DISK_INTERVAL_MS,
  FileIncarnations,
  Generations,
  INITIAL_GENERATION,
  joinCluster,
  NodeIdentity,
  NodeWalDisk,
  openThreadWal,
  type PeerTransport,
  portChannel,
  ReplicaShell,
  runWalThread,
  SUPPORTED_VERSION,
  timingsFor,
} from "@strongroom/cluster";
import { endlessSpace, type MemoryNetwork } from "@strongroom/cluster/testing";
import { type NodeId, toNodeId } from "@strongroom/raft";
import { fromHex, MetricsRegistry, present, silentLogger } from "@strongroom/runtime";
import { SeededRandom, type VirtualTime } from "@strongroom/runtime/testing";
import {
  type NodeSettings,
  parseServerConfig,
  prepareAuditDirectory,
  resolveSettings,
  SharedLog,
  WorkerHost,
  WorkerTurnover,
} from "@strongroom/server/testing";
import { Connection } from "./connection.ts";
import type { Meter } from "./meter.ts";

const FIRST_NODE = toNodeId(1);
const LISTENING = "tracing:net.server.listen:asyncEnd";

export interface World {
  readonly directory: string;
  readonly time: VirtualTime;
  readonly network: MemoryNetwork;
  readonly meter: Meter;
}

export interface Node {
  readonly id: NodeId;
  readonly replica: ReplicaShell;
  readonly transport: PeerTransport;
  readonly connection: Connection;
}

/** A join token, and the member that accepts it. */
export interface Invitation {
  readonly token: string;
  readonly member: Node;
}

/** Starts a sealed node. Without an invitation it is the first of its cluster. */
export async function startNode(world: World, number: number, invitation?: Invitation): Promise<Node> {
  const { time } = world;
  const random = new SeededRandom(number);
  const settings = settingsOf(world, number, random);
  const common = {
    clock: time,
    timers: time,
    random,
    entropy: random,
    logger: silentLogger,
    keys: SharedKeys.create(),
    settings,
    onFatal: (error: Error) => {
      throw error;
    },
  };
  const member = await startReplica(world, common, invitation);
  const [workerEnd, replicaEnd] = threadPorts(world);
  await member.replica.attach(portChannel(replicaEnd));
  prepareAuditDirectory(settings, common);
  const server = await listenerOf(() =>
    WorkerHost.open({
      ...common,
      index: 0,
      channel: portChannel(workerEnd),
      logs: SharedLog.create(settings.logLevel),
      metrics: new MetricsRegistry(),
      allMetrics: async () => [],
      reload: async () => true,
      onCertified: () => {},
      turnover: WorkerTurnover.create(),
      bodies: new BodyMemory({ counts: new SharedArrayBuffer(4), slot: 0, limitBytes: settings.bodyMemoryBytes }),
      restartWorkers: async () => {},
      reusePort: false,
      loopbackHostsOnly: false,
    }),
  );
  return { ...member, connection: new Connection(server) };
}

function settingsOf({ directory, time }: World, number: number, entropy: SeededRandom): NodeSettings {
  const path = join(directory, `node-${number}`);
  mkdirSync(path, { mode: 0o700 });
  const config = parseServerConfig(`
    workers = 1
    storage "raft" {
      path    = "${path}"
      node_id = "node-${number}"
    }
    listener "tcp" {
      address     = "127.0.0.1:8${number}00"
      tls_disable = true
    }
  `);
  const settings = resolveSettings(config, { joinToken: undefined, logLevel: undefined }, { clock: time, entropy });
  return { ...settings, listeners: settings.listeners.map((one) => ({ ...one, port: 0 })), grpcListeners: [] };
}

interface ReplicaParts {
  readonly settings: NodeSettings;
  readonly keys: SharedKeys;
  readonly random: SeededRandom;
  readonly onFatal: (error: Error) => void;
}

async function startReplica(
  world: World,
  { settings, keys, random, onFatal }: ReplicaParts,
  invitation: Invitation | undefined,
): Promise<Omit<Node, "connection">> {
  const { dataDirectory } = settings;
  const outside = { clock: world.time, timers: world.time, logger: silentLogger };
  const identity = NodeIdentity.open(dataDirectory);
  const generations = await Generations.open(dataDirectory);
  const disk = new NodeWalDisk(join(dataDirectory, "wal"));
  const found = async () => {
    const table = await generations.open(INITIAL_GENERATION);
    const installed = await bootstrapTable(table, FIRST_NODE);
    await table.close();
    return createWal(disk, { nodeId: FIRST_NODE, clusterId: new Uint8Array(0) }, { installed });
  };
  const accept = async ({ token, member }: Invitation) => {
    const call: PeerTransport["call"] = (_address, ...rest) => member.transport.call(member.id, ...rest);
    const options = { ...settings, token, identity, timeoutMs: 10_000 };
    const { membership } = await joinCluster(options, { ...outside, random, transport: { call } });
    identity.adopt(membership);
    const clusterId = fromHex(membership.clusterId.replaceAll("-", ""));
    return createWal(disk, { nodeId: toNodeId(membership.nodeId), clusterId });
  };
  const wal = invitation === undefined ? await found() : await accept(invitation);
  const id = wal.identity.nodeId;
  const transport = world.network.connect(id);
  const authenticator = new SharedCommandAuthenticator(keys);
  const [port, logEnd] = threadPorts(world);
  runWalThread(logEnd, disk);
  const replica = await ReplicaShell.open(
    {
      id,
      clusterId: () => identity.membership?.clusterId,
      clusterAddress: settings.clusterAddress,
      ...timingsFor(settings.pace),
      tailLimits: DEFAULT_TAIL_LIMITS,
      flushEveryBytes: DEFAULT_FLUSH_EVERY_BYTES,
      seeds: invitation === undefined ? [] : [{ id: invitation.member.id, address: "memory" }],
      supportedVersion: SUPPORTED_VERSION,
      scrub: DEFAULT_SCRUB,
      disk: { ...settings.disk, intervalMs: DISK_INTERVAL_MS },
    },
    {
      ...outside,
      random,
      metrics: new MetricsRegistry(),
      wal,
      openWal: (contents, events) => openThreadWal(contents, { schedule: queueMicrotask }, { port, events }),
      generations,
      transport,
      authenticator,
      snapshotAuthenticator: { verify: (keyId, message, mac) => authenticator.verify(keyId, message, mac, "snapshot") },
      incarnations: FileIncarnations.open(dataDirectory),
      diskSpace: endlessSpace,
      onFatal,
    },
  );
  return { id, replica, transport };
}

/** Returns the two ends of a `MessageChannel` that delivers on virtual time. */
function threadPorts({ time, meter }: World) {
  const [a, b] = [new EventEmitter(), new EventEmitter()];
  const port = (own: EventEmitter, other: EventEmitter) => ({
    postMessage(message: unknown, transfer: ArrayBuffer[]): void {
      meter.add("thread messages");
      const copy = structuredClone(message, { transfer });
      const deliver = (): void => {
        if (!other.emit("message", copy)) other.once("newListener", () => time.immediate(deliver));
      };
      time.immediate(deliver);
    },
    on: own.on.bind(own),
    close() {},
  });
  return [port(a, b), port(b, a)] as const;
}

/** Returns the server that starts to listen during `open`. */
async function listenerOf(open: () => Promise<unknown>): Promise<Server> {
  let server: Server | undefined;
  const note = (message: unknown): void => {
    ({ server } = message as { server: Server });
  };
  subscribe(LISTENING, note);
  await open();
  unsubscribe(LISTENING, note);
  return present(server, "a worker has a listener");
}
