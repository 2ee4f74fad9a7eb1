/** The settings for a node's threads, resolved once by the main thread: plain data that can be sent to each of them. */
import { existsSync, readFileSync } from "node:fs";
import { availableParallelism, hostname } from "node:os";
import { type DiskThresholds, NodeIdentity, type Pace } from "@strongroom/cluster/node";
import type { BudgetLimits, ConfiguredAuditDevice } from "@strongroom/core";
import type { Clock, Entropy, LogLevel } from "@strongroom/runtime";
import type { Environment } from "@strongroom/seal";
import type {
  BackupsConfig,
  InitialRequest,
  ListenerConfig,
  LockoutDefaults,
  NodeSealConfig,
  RetryJoinConfig,
  ServerConfig,
} from "../config/index.ts";
import type { LogFormat } from "../logger.ts";
import { type AuditStreamSettings, auditSettings } from "./audit-settings.ts";
import { generatedHosts, type TlsSettings, tlsReader } from "./listener-tls.ts";
import { listenHost, nodeAddresses } from "./node-addresses.ts";
import { sealSettings } from "./seal-settings.ts";
import { SettingsError } from "./settings-error.ts";

export interface ListenerSettings extends Omit<ListenerConfig, "tls" | "clusterAddress"> {
  /** Undefined: plain text. */
  readonly tls: TlsSettings | undefined;
}

export interface NodeSettings {
  readonly dataDirectory: string;
  readonly audit: AuditStreamSettings;
  readonly name: string;
  readonly clusterName: string;
  readonly apiAddress: string;
  readonly clusterAddress: string;
  /** The address that the cluster port is bound to. */
  readonly clusterListen: { readonly host: string; readonly port: number };
  readonly grpcAddress: string;
  readonly listeners: readonly ListenerSettings[];
  readonly grpcListeners: readonly ListenerSettings[];
  /** True if the listeners serve the web console. */
  readonly ui?: boolean;
  readonly joinToken: string | undefined;
  /** How long the node tries that token while no member can admit it. Default: the token's whole lifetime. */
  readonly joinTimeoutMs?: number;
  /** The file in which a node without a cluster waits for its join token. */
  readonly joinFile?: string | undefined;
  /** Members that this node joins if it has no cluster. */
  readonly retryJoin: readonly RetryJoinConfig[];
  /** True if this node joins as a permanent non-voter. */
  readonly nonVoter?: boolean | undefined;
  /** The seal's configuration, with the settings of the environment. */
  readonly seal: NodeSealConfig;
  readonly pace: Pace;
  readonly disk: DiskThresholds;
  readonly workers: number;
  /** True if a container's memory limit is below the sizing for these workers. The threads then have smaller heaps. */
  readonly isMemoryShort: boolean;
  /** Limit for the bodies of all unfinished requests together. */
  readonly bodyMemoryBytes: number;
  /** The limits that differ from the defaults. */
  readonly limits: Partial<BudgetLimits>;
  /** True if several threads can listen on one port (SO_REUSEPORT). */
  readonly sharesPorts: boolean;
  readonly logLevel: LogLevel;
  readonly logFormat: LogFormat;
  readonly leaseTtls: { readonly defaultLeaseTtlSeconds: number; readonly maxLeaseTtlSeconds: number };
  readonly userLockout: LockoutDefaults;
  readonly pluginDirectory?: string | undefined;
  readonly configuredAuditDevices: readonly ConfiguredAuditDevice[];
  /** The requests with which this node sets up a new cluster; empty if it does not. */
  readonly initialRequests?: readonly InitialRequest[];
  /** The bucket of the schedule `main`, if the configuration names it. */
  readonly backups?: BackupsConfig | undefined;
  /** The time of the newest backup beside which this node may create a cluster. */
  readonly beginAnewMs?: number | undefined;
  /** The namespace of this node's pod, if the Helm chart runs it. */
  readonly kubernetesNamespace?: string | undefined;
  /** The names that the generated certificate covers; undefined if all listeners have certificate files. */
  readonly certificateHosts?: readonly string[] | undefined;
}

/** Number of bodies of the maximum size. */
const BODIES_AT_ONCE = 4;
const BODY_MEMORY_BYTES_MIN = 16 * 1024 * 1024;
const WORKER_MEMORY_BYTES = 512 * 1024 * 1024;
const SHARES_PORTS = process.platform === "linux";

export function resolveSettings(
  config: ServerConfig,
  overrides: {
    readonly joinToken: string | undefined;
    readonly logLevel: LogLevel | undefined;
    readonly logFormat?: LogFormat | undefined;
    readonly environment?: Environment;
  },
  world: { readonly clock: Clock; readonly entropy: Entropy },
): NodeSettings {
  const [first] = config.listeners;
  if (first === undefined) throw new SettingsError("the configuration has no listener");
  const name = config.storage.nodeName ?? hostname();
  const { apiAddress, apiHost, clusterAddress, clusterListen } = nodeAddresses(config, first);
  const grpc = config.grpcListeners[0];
  const readTls = tlsReader(config, world);
  const resolve = (listener: ListenerConfig): ListenerSettings => {
    const { clusterAddress: _, host, ...rest } = listener;
    return { ...rest, host: listenHost(host), tls: readTls(listener) };
  };
  const seal = sealSettings(config.seal, overrides.environment ?? {});
  if (config.storage.retryJoin.length > 0 && seal.keyServices.length === 0 && !config.joinFile) {
    throw new SettingsError(
      'retry_join needs a seal with a key service, which vouches for this node. Without one, create a join token on a running node and set join = "…" or join_file.',
    );
  }
  if (config.initialRequests.length > 0 && seal.keyServices.length === 0) {
    throw new SettingsError(
      "initialize needs a seal with a key service, because there is no client to receive key shares. Without one, run strongroom operator init.",
    );
  }
  const memoryLimitBytes = process.constrainedMemory();
  const workers = SHARES_PORTS ? (config.workers ?? defaultWorkers(availableParallelism(), memoryLimitBytes)) : 1;
  return {
    dataDirectory: config.storage.path,
    audit: auditSettings(config),
    name,
    clusterName: config.clusterName ?? `strongroom-cluster-${Buffer.from(world.entropy.bytes(4)).toString("hex")}`,
    apiAddress,
    clusterAddress,
    clusterListen,
    grpcAddress: grpc === undefined ? "" : `${apiHost}:${grpc.port}`,
    listeners: config.listeners.map(resolve),
    grpcListeners: config.grpcListeners.map(resolve),
    ui: config.ui,
    // Templated configurations leave an empty string if there is no cluster to join.
    joinToken: overrides.joinToken || config.join || tokenOfMember(config),
    joinFile: config.joinFile || undefined,
    seal,
    retryJoin: config.storage.retryJoin,
    nonVoter: config.storage.nonVoter,
    disk: { lowBytes: config.storage.minFreeBytes, reserveBytes: Math.floor(config.storage.minFreeBytes / 4) },
    pace: { heartbeatMs: config.storage.heartbeatMs, electionMs: config.storage.electionMs },
    workers,
    isMemoryShort: workers > workersWithin(memoryLimitBytes),
    bodyMemoryBytes: Math.max(
      BODY_MEMORY_BYTES_MIN,
      ...config.listeners.map(({ maxRequestBytes }) => BODIES_AT_ONCE * maxRequestBytes),
    ),
    limits: config.limits,
    sharesPorts: SHARES_PORTS,
    logLevel: overrides.logLevel ?? config.logLevel,
    logFormat: overrides.logFormat ?? config.logFormat,
    leaseTtls: {
      defaultLeaseTtlSeconds: config.defaultLeaseTtlSeconds,
      maxLeaseTtlSeconds: config.maxLeaseTtlSeconds,
    },
    userLockout: config.userLockout,
    pluginDirectory: config.pluginDirectory,
    configuredAuditDevices: config.auditDevices,
    initialRequests:
      foundsCluster(config, apiAddress) && config.storage.restore === undefined ? config.initialRequests : [],
    backups: config.backups,
    beginAnewMs: config.beginAnewMs,
    kubernetesNamespace: overrides.environment?.["STRONGROOM_POD_NAMESPACE"] || undefined,
    certificateHosts: generatedHosts(config),
  };
}

/** One worker a core, as far as the memory limit of a container allows. */
export function defaultWorkers(cores: number, memoryLimitBytes: number): number {
  return Math.max(1, Math.min(cores, workersWithin(memoryLimitBytes)));
}

/** Returns the workers that the sizing in the manual allows. A limit of 0 means none. */
function workersWithin(memoryLimitBytes: number): number {
  if (memoryLimitBytes === 0) return Number.POSITIVE_INFINITY;
  const shares = Math.floor(memoryLimitBytes / WORKER_MEMORY_BYTES);
  // On a small node the replica and the log need a share of their own.
  return shares < 4 ? shares - 1 : shares;
}

/** Of nodes that join each other with `retry_join`, only the first in the list founds the cluster. */
export function foundsCluster(
  { storage: { retryJoin, nonVoter, restore }, joinFile }: ServerConfig,
  apiAddress: string,
): boolean {
  // `setup` leaves this file on a machine that must join.
  if (nonVoter === true || (joinFile && !restore && existsSync(`${joinFile}.required`))) return false;
  const [first] = retryJoin;
  return first === undefined ? !joinFile : first.leaderApiAddress === apiAddress;
}

/** Returns undefined while the file is missing or empty. */
export function joinTokenIn(file: string | undefined): string | undefined {
  return (file && existsSync(file) && readFileSync(file, "utf8").trim()) || undefined;
}

/** A node that was admitted, and stopped before it had a log, completes its join with the same token. */
function tokenOfMember({ joinFile, storage }: ServerConfig): string | undefined {
  const token = joinTokenIn(joinFile);
  return token !== undefined && NodeIdentity.open(storage.path).membership !== undefined ? token : undefined;
}
