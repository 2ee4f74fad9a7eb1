/**
 * The configuration of a server, with Vault's names. Keys of Vault and OpenBao that have no effect here are ignored
 * with a warning; an unknown key prevents the start.
 */

import { isAbsolute } from "node:path";
import { DEFAULT_DISK, DEFAULT_PACE } from "@strongroom/cluster/node";
import type { BudgetLimits, ConfiguredAuditDevice, LockoutDefaults } from "@strongroom/core";
import type { HclObject, Position } from "@strongroom/hcl";
import { ConfigError, interpretSources, ObjectReader, parseConfigSource } from "@strongroom/hcl/config";
import { PLUGIN_DIRECTORY } from "@strongroom/os";
import { HOUR_MS, LOG_LEVEL_NAMES, type LogLevel, logLevelOf, MIB } from "@strongroom/runtime";
import { readAuditDevices } from "./audit-devices.ts";
import { type BackupsConfig, readBackups, readBeginAnew } from "./backups-config.ts";
import { type InitialRequest, readInitialRequests } from "./initialize-config.ts";
import { readLimits } from "./limits-config.ts";
import { type ListenerConfig, readAddress, readListeners } from "./listener-config.ts";
import { readUserLockout } from "./lockout-config.ts";
import { finishBlock, IGNORED_TELEMETRY } from "./other-keys.ts";
import { type RestoreConfig, readRestore } from "./restore-config.ts";
import { type RetryJoinConfig, readRetryJoin } from "./retry-join-config.ts";
import { type NodeSealConfig, readSeal } from "./seal-config.ts";

interface AuditConfig {
  /** Undefined: `audit` in the data directory. */
  readonly path: string | undefined;
  readonly fsync: boolean;
  readonly segmentBytes: number;
  readonly segmentAgeMs: number;
  /** Undefined: it follows from the size of the volume. */
  readonly retentionBytes: number | undefined;
  readonly retentionAgeMs: number;
  /** Directories that audit devices may write to; empty: any except the system's and the node's own. */
  readonly fileDirectories: readonly string[];
}

interface RaftStorageConfig {
  readonly path: string;
  /** A display name; the numeric id is random. */
  readonly nodeName: string | undefined;
  /** Interval of a leader's heartbeats. */
  readonly heartbeatMs: number;
  /** The shortest leader silence after which other nodes start an election; the longest is twice that. */
  readonly electionMs: number;
  /** Free bytes on the file system below which the disk counts as nearly full. */
  readonly minFreeBytes: number;
  /** Members that a node without a cluster joins if its key services vouch for it. */
  readonly retryJoin: readonly RetryJoinConfig[];
  /** The node joins as a permanent non-voter, by `retry_join` or by a token. */
  readonly nonVoter?: boolean | undefined;
  readonly restore?: RestoreConfig | undefined;
}

export interface ServerConfig {
  readonly storage: RaftStorageConfig;
  readonly audit: AuditConfig;
  readonly listeners: readonly ListenerConfig[];
  readonly grpcListeners: readonly ListenerConfig[];
  readonly seal: NodeSealConfig;
  /** The URL of this node's API for other nodes and clients. */
  readonly apiAddress: string | undefined;
  /**
   * The cluster port's address for other nodes: `host:port` or `https://host:port`; undefined if it is derived from the
   * other addresses.
   */
  readonly clusterAddress: string | undefined;
  readonly clusterName: string | undefined;
  /** A join token: with it, a node with an empty data directory joins that cluster and refuses init. */
  readonly join: string | undefined;
  /** A file with the join token, which a node needs only until it is a member. */
  readonly joinFile: string | undefined;
  /** Number of request workers (default: the number of cores). */
  readonly workers: number | undefined;
  readonly limits: Partial<BudgetLimits>;
  readonly logLevel: LogLevel;
  readonly logFormat: "standard" | "json";
  readonly pidFile: string | undefined;
  /** The directory with the programs of plugins. */
  readonly pluginDirectory: string;
  readonly ui: boolean;
  readonly defaultLeaseTtlSeconds: number;
  readonly maxLeaseTtlSeconds: number;
  /** The lockout settings for auth mounts without settings of their own. */
  readonly userLockout: LockoutDefaults;
  /** Audit devices that are enabled once the cluster is unsealed. */
  readonly auditDevices: readonly ConfiguredAuditDevice[];
  /** The requests with which a new cluster sets itself up. */
  readonly initialRequests: readonly InitialRequest[];
  readonly backups: BackupsConfig | undefined;
  /** The time of the newest backup beside which a new cluster may be created. */
  readonly beginAnewMs: number | undefined;
  /** Sentences for the operator, with positions in the file. */
  readonly warnings: readonly string[];
}

const MIN_FREE_BYTES_MAX = 2 ** 50;
/** Limited by the precision of timers and by the thread's other work. */
const HEARTBEAT_MS_MIN = 10;
const ELECTION_MS_MAX = 60_000;
/** One lost or late heartbeat must not cause an election. */
const HEARTBEATS_AN_ELECTION_MIN = 4;
const VAULT_LEASE_TTL_SECONDS = 768 * 3600;
const DEFAULT_REQUEST_DURATION_MS = 90_000;
const PROMETHEUS_KEYS: ReadonlySet<string> = new Set([
  "add_lease_metrics_namespace_labels",
  "disable_hostname",
  "filter_default",
  "lease_metrics_epsilon",
  "maximum_gauge_cardinality",
  "num_lease_metrics_buckets",
  "prefix_filter",
  "prometheus_retention_time",
  "usage_gauge_period",
]);

/** Settings from the environment, which take precedence over the files'. */
export interface ConfigOverrides {
  readonly apiAddress?: string | undefined;
  readonly clusterAddress?: string | undefined;
  readonly raftPath?: string | undefined;
  readonly raftNodeId?: string | undefined;
  readonly nonVoter?: boolean | undefined;
}

/** Parses HCL or JSON. Throws `ConfigError`, whose message begins with line and column. */
export function parseServerConfig(source: string, overrides: ConfigOverrides = {}): ServerConfig {
  return serverConfigOf([parseConfigSource(source)], overrides);
}

/**
 * Merges several files into one configuration, like Vault's repeated `-config`: blocks add up, and a key may be set in
 * only one file.
 */
export function parseServerConfigs(
  sources: readonly { readonly name: string; readonly source: string }[],
  overrides: ConfigOverrides = {},
): ServerConfig {
  return interpretSources(sources, (trees) => serverConfigOf(trees, overrides));
}

function serverConfigOf(trees: readonly HclObject[], overrides: ConfigOverrides): ServerConfig {
  const warnings: string[] = [];
  const object: HclObject = {
    kind: "object",
    entries: trees.flatMap((tree) => tree.entries),
    at: { line: 1, column: 1 },
  };
  const reader = new ObjectReader(object, "the configuration", warnings);
  const maxRequestDurationMs = reader.durationMs("default_max_request_duration") || DEFAULT_REQUEST_DURATION_MS;
  const backups = readBackups(reader, warnings);
  const config: ServerConfig = {
    storage: readStorage(reader, { overrides, backups }, warnings),
    audit: readAudit(reader, warnings),
    listeners: readListeners(reader, "listener", { port: 8200, maxRequestDurationMs }, warnings),
    grpcListeners: readListeners(reader, "grpc_listener", { port: 8202, maxRequestDurationMs }, warnings),
    seal: readSeal(reader, warnings),
    apiAddress: readUrl("api_addr", readAddress(reader, "api_addr", overrides.apiAddress)),
    clusterAddress: readAddress(reader, "cluster_addr", overrides.clusterAddress),
    clusterName: reader.string("cluster_name"),
    join: reader.string("join"),
    joinFile: reader.string("join_file"),
    workers: reader.integer("workers", 1, 256),
    limits: readLimits(reader, warnings),
    logLevel: readLogLevel(reader),
    logFormat: reader.choice("log_format", ["standard", "json"]) ?? "standard",
    pidFile: reader.string("pid_file"),
    pluginDirectory: reader.string("plugin_directory") || PLUGIN_DIRECTORY,
    ui: reader.boolean("ui") ?? false,
    defaultLeaseTtlSeconds: seconds(reader.durationMs("default_lease_ttl")) ?? VAULT_LEASE_TTL_SECONDS,
    maxLeaseTtlSeconds: seconds(reader.durationMs("max_lease_ttl")) ?? VAULT_LEASE_TTL_SECONDS,
    userLockout: readUserLockout(reader, warnings),
    auditDevices: readAuditDevices(reader, warnings),
    initialRequests: readInitialRequests(reader, warnings),
    backups,
    beginAnewMs: readBeginAnew(reader),
    warnings,
  };
  readTelemetry(reader);
  finishBlock(reader, "");
  if (config.listeners.length === 0) throw new ConfigError('the configuration needs a listener "tcp" { … }');
  if (config.defaultLeaseTtlSeconds > config.maxLeaseTtlSeconds) {
    throw new ConfigError("default_lease_ttl is longer than max_lease_ttl");
  }
  return config;
}

function readStorage(
  reader: ObjectReader,
  { overrides, backups }: { readonly overrides: ConfigOverrides; readonly backups: BackupsConfig | undefined },
  warnings: string[],
): RaftStorageConfig {
  // Older files of Vault call it backend, and its tools still do.
  const [block, second] = (["storage", "backend"] as const).flatMap((key) =>
    reader.blocks(key).map((found) => ({ ...found, key })),
  );
  if (block === undefined) throw new ConfigError('the configuration needs storage "raft" { path = "…" }');
  if (second !== undefined) throw new ConfigError("there can be only one storage", second.at);
  if (block.label !== "raft") {
    throw new ConfigError(
      `${block.key} ${JSON.stringify(block.label)} is not supported; use storage "raft" { path = "…" }`,
      block.at,
    );
  }
  const storage = new ObjectReader(block.body, 'storage "raft"', warnings);
  const pathInFile = storage.string("path");
  const path = overrides.raftPath ?? pathInFile;
  if (path === undefined || path === "") throw new ConfigError('storage "raft" needs a path', block.at);
  const nodeName = storage.string("node_id");
  checkEntrySize(storage);
  const config: RaftStorageConfig = {
    path,
    nodeName: overrides.raftNodeId ?? nodeName,
    heartbeatMs: storage.durationMs("heartbeat_interval") ?? DEFAULT_PACE.heartbeatMs,
    electionMs: storage.durationMs("election_timeout") ?? DEFAULT_PACE.electionMs,
    minFreeBytes: storage.integer("min_free_bytes", 0, MIN_FREE_BYTES_MAX) ?? DEFAULT_DISK.lowBytes,
    retryJoin: readRetryJoin(storage.sections("retry_join"), warnings),
    nonVoter: storage.boolean("retry_join_as_non_voter") || overrides.nonVoter,
    restore: readRestore(storage.sections("restore"), backups, warnings),
  };
  requirePace(config, block.at);
  finishBlock(storage, "storage");
  return config;
}

function checkEntrySize(storage: ObjectReader): void {
  const at = storage.at("max_entry_size");
  const bytes = storage.integer("max_entry_size", 1024, Number.MAX_SAFE_INTEGER) ?? MIB;
  if (bytes !== MIB && at !== undefined) storage.warn(at, "max_entry_size has no effect: the limit is always 1 MiB");
}

function requirePace({ heartbeatMs, electionMs }: RaftStorageConfig, at: Position): void {
  if (heartbeatMs < HEARTBEAT_MS_MIN)
    throw new ConfigError(`heartbeat_interval must be at least ${HEARTBEAT_MS_MIN}ms`, at);
  if (electionMs < HEARTBEATS_AN_ELECTION_MIN * heartbeatMs)
    throw new ConfigError(
      `election_timeout (${electionMs}ms) must be at least ${HEARTBEATS_AN_ELECTION_MIN} times heartbeat_interval (${heartbeatMs}ms)`,
      at,
    );
  if (electionMs > ELECTION_MS_MAX)
    throw new ConfigError(`election_timeout must be at most ${ELECTION_MS_MAX / 1000}s`, at);
}

function readAudit(reader: ObjectReader, warnings: string[]): AuditConfig {
  const [section, second] = reader.sections("audit_stream");
  if (second !== undefined) throw new ConfigError("there can be only one audit_stream", second.at);
  const empty: HclObject = { kind: "object", entries: [], at: { line: 1, column: 1 } };
  const audit = new ObjectReader(section ?? empty, "audit_stream", warnings);
  const config: AuditConfig = {
    path: audit.string("path"),
    fsync: audit.boolean("fsync") ?? false,
    segmentBytes: audit.integer("segment_size", 64 * 1024, 1024 * MIB) ?? 64 * MIB,
    segmentAgeMs: audit.durationMs("segment_age") ?? 24 * HOUR_MS,
    retentionBytes: audit.integer("retention_size", MIB, Number.MAX_SAFE_INTEGER),
    retentionAgeMs: audit.durationMs("retention_age") ?? 30 * 24 * HOUR_MS,
    fileDirectories: audit.strings("file_directories") ?? [],
  };
  audit.finish();
  for (const path of [...config.fileDirectories, ...(config.path === undefined ? [] : [config.path])]) {
    if (!isAbsolute(path)) {
      throw new ConfigError(`audit_stream names ${JSON.stringify(path)}: its paths must be absolute`, section?.at);
    }
  }
  if (config.retentionBytes !== undefined && config.retentionBytes < 2 * config.segmentBytes) {
    throw new ConfigError("retention_size of audit_stream must be at least twice its segment_size", section?.at);
  }
  return config;
}

function readUrl(key: string, text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  if (!/^https?:\/\/[^\s/?#]+\/?$/.test(text)) {
    throw new ConfigError(`${key} must be a URL such as https://host:8200`);
  }
  return text.replace(/\/$/, "");
}

function readLogLevel(reader: ObjectReader): LogLevel {
  const at = reader.at("log_level");
  const name = reader.string("log_level");
  // Templated configurations leave an empty string if no level is set.
  if (name === undefined || name === "") return "info";
  const level = logLevelOf(name);
  if (level === undefined) throw new ConfigError(`log_level must be one of ${LOG_LEVEL_NAMES.join(", ")}`, at);
  return level;
}

/** Metrics are served and never pushed, so settings that only shape them for Prometheus cause no warning. */
function readTelemetry(reader: ObjectReader): void {
  for (const section of reader.sections("telemetry")) {
    const pushed = section.entries.find(({ key }) => !PROMETHEUS_KEYS.has(key));
    if (pushed !== undefined) reader.warn(pushed.at, `${pushed.key} in telemetry has no effect: ${IGNORED_TELEMETRY}`);
  }
}

function seconds(durationMs: number | undefined): number | undefined {
  return durationMs === undefined ? undefined : Math.floor(durationMs / 1000);
}
