/**
 * `strongroom server -dev`: one initialised, unsealed node in one thread, with plain HTTP on loopback and a temporary
 * directory that is deleted at the end. Its output has the lines that scripts for Vault's development server look for.
 */

import { rmSync, writeFileSync } from "node:fs";
import { flushCompileCache } from "node:module";
import { join } from "node:path";
import { BodyMemory } from "@strongroom/api";
import { SharedKeys } from "@strongroom/barrier";
import {
  createServerCertificates,
  DEFAULT_PACE,
  formatHostPort,
  type HostPort,
  localChannelPair,
  NodeWalDisk,
  openInlineWal,
  type ReplicaToWorker,
  type StoredServerCertificates,
  type WorkerToReplica,
} from "@strongroom/cluster";
import { type Core, DEFAULT_TTLS } from "@strongroom/core";
import { DEFAULT_JSON_LIMITS } from "@strongroom/logical";
import { MODE, onSignals, SYSTEM, temporaryDirectory, variableLine } from "@strongroom/os";
import { replaceFile, writeTarget } from "@strongroom/os/files";
import { asError, type LogLevel, MetricsRegistry, present, utf8 } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { createLogger, type LogFormat } from "./logger.ts";
import { processMetrics } from "./node/process-metrics.ts";
import { ReplicaHost } from "./node/replica-host.ts";
import { WorkerHost } from "./node/worker-host.ts";
import { WorkerTurnover } from "./seal/worker-turnover.ts";
import { requireFreeAddresses } from "./settings/free-addresses.ts";
import { generatedTlsSettings } from "./settings/listener-tls.ts";
import type { NodeSettings } from "./settings/settings.ts";
import { SettingsError } from "./settings/settings-error.ts";
import { SharedLog } from "./shared-log.ts";
import { prepareAuditDirectory } from "./wiring/audit-directory.ts";
import { type Call, call } from "./wiring/self-initialization.ts";

export interface DevArguments {
  readonly devRootTokenId: string | undefined;
  readonly devListenAddress: string | undefined;
  readonly logLevel: LogLevel | undefined;
  readonly logFormat: LogFormat | undefined;
  /** HTTPS with a generated certificate. */
  readonly devTls?: boolean;
  /** Directory for the certificates, which are kept. Undefined: the temporary directory. */
  readonly devTlsCertDir?: string | undefined;
  /** A file for the server's description, for test tools. */
  readonly devClusterJson?: string | undefined;
  readonly devPluginDir?: string | undefined;
}

const DEFAULT_ADDRESS = "127.0.0.1:8200";
/** Distance from the HTTP port to the gRPC port, as by default on any node. */
const GRPC_PORT_OFFSET = 2;
const STEP_TIMEOUT_MS = 10_000;
/** On Windows, SIGHUP means that the console is closing. */
const STOP_SIGNALS: readonly NodeJS.Signals[] = SYSTEM === "windows" ? ["SIGINT", "SIGHUP"] : ["SIGINT", "SIGTERM"];

export async function runDevServer(args: DevArguments): Promise<number> {
  flushCompileCache();
  const { host, port } = loopback(args.devListenAddress ?? DEFAULT_ADDRESS);
  // If another program uses the port, only HTTP is served.
  const grpcPort = await requireFreeAddresses([{ host, port: port + GRPC_PORT_OFFSET }]).then(
    () => port + GRPC_PORT_OFFSET,
    () => undefined,
  );
  const dataDirectory = temporaryDirectory("strongroom-dev-");
  try {
    const certificates = args.devTls
      ? createServerCertificates({
          directory: args.devTlsCertDir ?? join(dataDirectory, "tls"),
          hosts: [...new Set([host, "localhost", "127.0.0.1", "::1"])],
          clock: nodeClock,
          entropy: nodeEntropy,
        })
      : undefined;
    const { logLevel = "warn", logFormat = "standard" } = args;
    const settings = settingsOf({ host, port, grpcPort, dataDirectory, logLevel, logFormat, certificates });
    return await serve({ ...settings, pluginDirectory: args.devPluginDir }, args, certificates?.caFile);
  } finally {
    rmSync(dataDirectory, { recursive: true, force: true });
  }
}

async function serve(settings: NodeSettings, args: DevArguments, caFile: string | undefined): Promise<number> {
  const logs = SharedLog.create(settings.logLevel);
  const logOptions = { shared: logs, format: settings.logFormat, fields: {} };
  const logger = await createLogger({ ...logOptions, name: "core" });
  const keys = SharedKeys.create();
  const metrics = new MetricsRegistry();
  const ended = Promise.withResolvers<number>();
  // Installed from the start and for repeated signals, so that an interrupted server always deletes its directory.
  onSignals(STOP_SIGNALS, () => ended.resolve(0));
  const fail = (error: Error): void => {
    logger.error("the development server is stopping", { error });
    ended.resolve(1);
  };
  const world = { clock: nodeClock, timers: nodeTimers, entropy: nodeEntropy, logger, logs, metrics };
  const replica = await ReplicaHost.open({
    ...world,
    settings,
    keys,
    logger: await createLogger({ ...logOptions, name: "raft" }),
    random: nodeRandom,
    openWal: (directory, wal, events) =>
      openInlineWal(
        wal,
        { schedule: (turn) => void nodeTimers.immediate(turn) },
        { disk: new NodeWalDisk(directory), events },
      ),
    onFatal: fail,
  });
  try {
    const [workerEnd, replicaEnd] = localChannelPair<readonly WorkerToReplica[], readonly ReplicaToWorker[]>(
      nodeTimers,
    );
    replica.attach(replicaEnd);
    prepareAuditDirectory(settings, world);
    const turnover = WorkerTurnover.create();
    let made: DevCredentials | undefined;
    const worker: WorkerHost = await WorkerHost.open({
      ...world,
      settings,
      index: 0,
      keys,
      channel: workerEnd,
      allMetrics: async () => [metrics.snapshot(), await processMetrics([])],
      // A development server has no certificate files to read.
      reload: async (subsystem) => {
        if (subsystem === "audit") worker.reopenAuditDevices();
        if (subsystem === "log-level") logs.configure(settings.logLevel);
        return true;
      },
      onCertified: () => void replica.certified().catch((error: unknown) => fail(asError(error))),
      // No other thread can take over: after sealing, a development server is unsealed with its key share.
      turnover,
      bodies: new BodyMemory({
        counts: new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT),
        slot: 0,
        limitBytes: settings.bodyMemoryBytes,
      }),
      restartWorkers: async () => turnover.end(),
      onFatal: fail,
      reusePort: false,
      loopbackHostsOnly: true,
      isTemporary: true,
      // Scripts wait until the server answers, and then write to `secret/`.
      beforeListening: async (core) => {
        made = await initialise(core);
      },
      ...(args.devRootTokenId === undefined ? {} : { firstRootToken: utf8(args.devRootTokenId) }),
    });
    try {
      const credentials = present(made, "it is initialised before it listens");
      process.stdout.write(banner(settings, caFile, credentials));
      if (args.devClusterJson !== undefined) {
        const nodes = [{ api_address: settings.apiAddress }];
        const cluster = { nodes, ca_cert_path: caFile ?? "", root_token: credentials.rootToken };
        const { kind, path } = writeTarget(args.devClusterJson);
        if (kind === "file") replaceFile(path, JSON.stringify(cluster), MODE.private);
        else writeFileSync(path, JSON.stringify(cluster));
      }
      const reopen = (): void => worker.reopenAuditDevices();
      process.on("SIGHUP", reopen);
      const code = await ended.promise;
      process.off("SIGHUP", reopen);
      return code;
    } finally {
      await worker.close(0);
    }
  } finally {
    await replica.close(0);
    keys.wipe();
  }
}

interface DevCredentials {
  readonly unsealKey: string;
  readonly rootToken: string;
}

async function initialise(core: Core): Promise<DevCredentials> {
  const parts = { core, clock: nodeClock, entropy: nodeEntropy };
  const update = (request: Omit<Call, "operation">) =>
    call(parts, { operation: "update", ...request }, STEP_TIMEOUT_MS);
  const made = await update({ path: "sys/init", data: { secret_shares: 1, secret_threshold: 1 } });
  const { keys_base64: keys, root_token: rootToken } = made as { keys_base64: string[]; root_token: string };
  const [unsealKey = ""] = keys;
  await update({ path: "sys/unseal", data: { key: unsealKey } });
  const mount = { type: "kv", options: { version: "2" }, description: "key/value secret storage" };
  await update({ path: "sys/mounts/secret", data: mount, token: rootToken });
  return { unsealKey, rootToken };
}

interface DevChoices extends HostPort, Pick<NodeSettings, "dataDirectory" | "logLevel" | "logFormat"> {
  readonly grpcPort: number | undefined;
  readonly certificates: StoredServerCertificates | undefined;
}

function settingsOf(choices: DevChoices): NodeSettings {
  const { host, port, grpcPort, dataDirectory, logLevel, logFormat, certificates } = choices;
  const listener = {
    host,
    port,
    tls: certificates && generatedTlsSettings(certificates),
    maxRequestBytes: DEFAULT_JSON_LIMITS.maxBytes,
    maxRequestDurationMs: 90_000,
    readHeaderTimeoutMs: 10_000,
    readTimeoutMs: 30_000,
    idleTimeoutMs: 300_000,
    maxConnections: 10_000,
    unauthenticatedMetrics: false,
    disableClientCerts: false,
    forwardedFor: undefined,
    proxyProtocol: undefined,
  };
  return {
    dataDirectory,
    audit: {
      directory: join(dataDirectory, "audit"),
      fsync: false,
      segmentBytes: 16 * 1024 * 1024,
      segmentAgeMs: 86_400_000,
      retentionBytes: 64 * 1024 * 1024,
      retentionAgeMs: 86_400_000,
      fileDirectories: [],
    },
    name: "dev",
    clusterName: "strongroom-dev",
    apiAddress: `${certificates === undefined ? "http" : "https"}://${formatHostPort({ host, port })}`,
    clusterAddress: "127.0.0.1:0",
    clusterListen: { host: "127.0.0.1", port: 0 },
    grpcAddress: grpcPort === undefined ? "" : formatHostPort({ host, port: grpcPort }),
    listeners: [listener],
    grpcListeners: grpcPort === undefined ? [] : [{ ...listener, port: grpcPort }],
    ui: true,
    joinToken: undefined,
    retryJoin: [],
    seal: { keyServices: [], sharesOpen: false },
    pace: DEFAULT_PACE,
    // The temporary directory needs no reserve.
    disk: { lowBytes: 0, reserveBytes: 0 },
    workers: 1,
    limits: {},
    bodyMemoryBytes: 4 * listener.maxRequestBytes,
    isMemoryShort: false,
    sharesPorts: false,
    logLevel,
    logFormat,
    leaseTtls: DEFAULT_TTLS,
    userLockout: {},
    configuredAuditDevices: [],
  };
}

/** Clients of a development server can read its root token in plain text, so it only listens on loopback. */
function loopback(address: string): HostPort {
  const match = /^(.*):(\d{1,5})$/.exec(address);
  const host = (match?.[1] ?? "").replace(/^\[|\]$/g, "");
  if (match === null || !(host === "localhost" || host === "::1" || /^127(\.\d{1,3}){3}$/.test(host))) {
    throw new SettingsError(
      `The development server listens on loopback only: use 127.0.0.1:PORT instead of ${JSON.stringify(address)}.`,
    );
  }
  return { host, port: Number(match[2]) };
}

function banner(
  { apiAddress, grpcAddress }: NodeSettings,
  caFile: string | undefined,
  { unsealKey, rootToken }: DevCredentials,
): string {
  const grpc = grpcAddress === "" ? "off, as its port is in use" : grpcAddress;
  const http = caFile === undefined ? ", over plain HTTP" : "";
  const prompt = SYSTEM === "windows" ? "" : "$ ";
  return `WARNING! This development server keeps everything in a temporary directory
and starts unsealed${http}. Never use it for a secret that matters.

Point commands and clients at it with:

    ${prompt}${variableLine("VAULT_ADDR", apiAddress)}${caFile === undefined ? "" : `\n    ${prompt}${variableLine("VAULT_CACERT", caFile)}`}

Console: ${apiAddress}/ui/
gRPC, for the client library: ${grpc}

Log in with the root token. You need the key only after you seal the server.

Unseal Key: ${unsealKey}
Root Token: ${rootToken}

Development mode should NOT be used in production installations!

`;
}
