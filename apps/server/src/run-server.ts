/** `strongroom server`: reads the configuration, starts the node, and runs until it is asked to stop. */

import { writeFileSync } from "node:fs";
import { flushCompileCache } from "node:module";
import { formatHostPort, NodeIdentity, roundTripMsFor } from "@strongroom/cluster/node";
import type { Subsystem } from "@strongroom/core";
import { keepNewFilesPrivate } from "@strongroom/os";
import { notifyReady } from "@strongroom/os/service-manager";
import {
  asError,
  LOG_LEVEL_NAMES,
  type Logger,
  type LogLevel,
  logLevelOf,
  MetricsRegistry,
  readBuild,
  sleep,
  VERSION,
} from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { type ConfigOverrides, parseServerConfigs, readConfigFiles, type ServerConfig } from "./config/index.ts";
import type { DevArguments } from "./dev-server.ts";
import { createLogger, type LogFormat } from "./logger.ts";
import { Admission } from "./node/admission.ts";
import { createWithRoom } from "./node/full-disk.ts";
import { trimIdleHeap } from "./node/idle-heap.ts";
import { hasCluster } from "./node/retry-join.ts";
import { startThread, tuneThreads } from "./node/start-thread.ts";
import type { Supervisor } from "./node/supervisor.ts";
import { WaitingListener } from "./node/waiting-listener.ts";
import { auditSettings } from "./settings/audit-settings.ts";
import { CertificateReloader, withCertificates } from "./settings/certificate-reloader.ts";
import { refuseOthersData } from "./settings/data-owner.ts";
import { requireFreeAddresses } from "./settings/free-addresses.ts";
import { endOfGeneratedCa, generatedCaFingerprint, tlsReader } from "./settings/listener-tls.ts";
import { type ListenerSettings, type NodeSettings, resolveSettings } from "./settings/settings.ts";
import { SettingsError } from "./settings/settings-error.ts";
import { CA_UNUSED, type UnusedCa, unusedCasOf } from "./settings/unused-ca-conditions.ts";
import { SharedLog } from "./shared-log.ts";

export interface ServerArguments extends Omit<DevArguments, "logLevel" | "logFormat"> {
  readonly configFiles: readonly string[];
  readonly joinToken: string | undefined;
  readonly dev: boolean;
  readonly logLevel: string | undefined;
  /** Settings from the environment, which take precedence over the configuration's. */
  readonly overrides?: ConfigOverrides;
  readonly logFormat?: string | undefined;
}

/** Each returns false if it has failed, and logs the reason. */
type Reloaders = Readonly<Record<Subsystem, () => boolean>>;

interface Threads {
  readonly start: typeof startThread;
  readonly tune: typeof tuneThreads;
}

const OWN_THREADS: Threads = { start: startThread, tune: tuneThreads };

/** A member must hear of a node that has just joined before it certifies it. */
const CERTIFICATE_WAIT_MS = 10_000;
const CERTIFICATE_ROUND_TRIPS = 20;

/** Returns the process's exit code when the node has ended. Throws a typed error if it cannot start. */
export async function runServer(args: ServerArguments, threads: Threads = OWN_THREADS): Promise<number> {
  // The mask is that of the whole process, so it is set before any thread starts.
  keepNewFilesPrivate();
  const logLevel = args.logLevel === undefined ? undefined : levelOf(args.logLevel);
  const logFormat = args.logFormat === undefined ? undefined : logFormatOf(args.logFormat);
  if (args.dev) {
    // Loads the workers' code, which the main thread of a node never needs.
    const { runDevServer } = await import("./dev-server.ts");
    return runDevServer({ ...args, logLevel, logFormat });
  }
  flushCompileCache();
  const config = readConfig(args.configFiles, args.overrides);
  refuseOthersData(config.storage.path);
  process.stdout.write(`    data in ${config.storage.path}\n\n`);
  const world = { clock: nodeClock, timers: nodeTimers, entropy: nodeEntropy };
  const overrides = { joinToken: args.joinToken, logLevel, logFormat, environment: process.env };
  const directories = { dataDirectory: config.storage.path, audit: auditSettings(config) };
  const { resolved, isNew } = await createWithRoom(directories, nodeTimers, () => ({
    resolved: resolveSettings(config, overrides, world),
    isNew: NodeIdentity.open(config.storage.path).membership === undefined,
  }));
  const logs = SharedLog.create(resolved.logLevel);
  const logger = await createLogger({
    shared: logs,
    name: "server",
    format: resolved.logFormat,
    fields: { node: resolved.name, thread: "main" },
  });
  for (const warning of config.warnings) logger.warn(warning);
  const unusedCas = unusedCasOf(resolved);
  // A node with data may be restarted by an unattended upgrade, and must not lock its clients out.
  if (unusedCas.length > 0 && !hasCluster(resolved.dataDirectory)) throw unusedCaError(unusedCas);
  for (const { name, detail } of unusedCas) logger.warn(`${name}: ${detail}`);
  refuseInspector();
  keepMemoryOutOfCoreDumps();
  await requireFreeAddresses([...resolved.listeners, ...resolved.grpcListeners]);
  const reloaders = Promise.withResolvers<Reloaders>();
  const ended = Promise.withResolvers<number>();
  const certified = Promise.withResolvers<void>();
  const main = { ...world, logger, metrics: new MetricsRegistry() };
  main.metrics.condition(CA_UNUSED, nodeClock).set(unusedCas);
  let running: Supervisor | undefined;
  let hasFailed = false;
  const certificates: CertificateReloader = new CertificateReloader({
    ...main,
    config,
    apiAddress: resolved.apiAddress,
    dataDirectory: resolved.dataDirectory,
    current: {
      listeners: resolved.listeners.map(({ tls }) => tls),
      grpcListeners: resolved.grpcListeners.map(({ tls }) => tls),
    },
    read: tlsReader(config, world),
    apply: () => {
      waiting.reloadCertificates();
      running?.reloadCertificates();
    },
  });
  const waiting = new WaitingListener({ ...main, settings: () => withCertificates(resolved, certificates.current) });
  // A renewal may send the signal while the node starts or waits; without a handler it would end the process.
  process.on("SIGHUP", () => {
    if (running === undefined) certificates.reload();
    void reloaders.promise.then((ready) => reloadAll(ready, logger));
  });
  certificates.start();
  const admission = new Admission(config, resolved, { ...main, waiting });
  const { supervisor, settings } = await admission
    .start({
      ...main,
      waiting,
      certificates: () => certificates.current,
      logBuffer: logs.buffer,
      startThread: threads.start,
      onHttpsCertificate: () => {
        certificates.reload();
        certified.resolve();
      },
      reload: async (subsystem) => (await reloaders.promise)[subsystem](),
      onFatal: (error) => {
        logger.error("this node is stopping", { error });
        hasFailed = true;
        ended.resolve(1);
      },
    })
    .catch((error: unknown) => {
      certificates.close();
      throw error;
    });
  running = supervisor;
  threads.tune();
  // The certificates may have changed while the workers started.
  supervisor.reloadCertificates();
  const joinsNow = isNew && settings.joinToken !== undefined;
  if (settings.joinToken === undefined) {
    admission.joinLater(supervisor).catch((thrown: unknown) => {
      logger.error("this node cannot join the cluster", { error: asError(thrown) });
      ended.resolve(1);
    });
  }
  // Clients that know the cluster's CA can then reach the node as soon as it reports that it has started.
  if (joinsNow && settings.certificateHosts !== undefined) {
    const waitMs = Math.max(CERTIFICATE_WAIT_MS, CERTIFICATE_ROUND_TRIPS * roundTripMsFor(settings.pace));
    await Promise.race([certified.promise, sleep(nodeTimers, waitMs)]);
  }
  certificates.reload();
  if (config.pidFile !== undefined) writeFileSync(config.pidFile, `${process.pid}\n`);
  const caFingerprint = generatedCaFingerprint(config, world);
  const caEnd = caFingerprint && endOfGeneratedCa(config, settings.joinToken !== undefined);
  if (!hasFailed) process.stdout.write(banner(settings, { fingerprint: caFingerprint, end: caEnd }));
  stopOnSignals(ended, logger);
  reloaders.resolve({
    audit: () => {
      supervisor.reopenAuditDevices();
      return true;
    },
    tls: () => certificates.reload(),
    "log-level": () => reloadLogLevel(args, logs, logger),
  });
  if (!hasFailed) notifyReady(process.env, logger);
  const stopTrimming = trimIdleHeap(nodeTimers);
  const code = await ended.promise;
  stopTrimming();
  admission.close();
  certificates.close();
  await supervisor.close();
  await waiting.close();
  return code;
}

function reloadAll(reloaders: Reloaders, logger: Logger): void {
  logger.info("reloading certificates, log level and audit devices");
  for (const reload of Object.values(reloaders)) reload();
}

/** The rest of the configuration takes effect at the next start. */
function reloadLogLevel(args: ServerArguments, logs: SharedLog, logger: Logger): boolean {
  try {
    const { logLevel, configFiles, overrides } = args;
    logs.configure(logLevel === undefined ? readConfig(configFiles, overrides).logLevel : levelOf(logLevel));
    return true;
  } catch (error) {
    logger.error("keeping the log level: the configuration cannot be read", { error: asError(error) });
    return false;
  }
}

/** The warnings of a start with these files. Throws the errors of a new node's start, but starts nothing. */
export function checkConfig(files: readonly string[], overrides?: ConfigOverrides): readonly string[] {
  const { seal, storage, warnings } = readConfig(files, overrides);
  const unusedCas = unusedCasOf({ seal, retryJoin: storage.retryJoin });
  if (unusedCas.length > 0) throw unusedCaError(unusedCas);
  return warnings;
}

function unusedCaError(unusedCas: readonly UnusedCa[]): SettingsError {
  return new SettingsError(unusedCas.map(({ name, detail }) => `${name}: ${detail}.`).join("\n"));
}

function readConfig(files: readonly string[], overrides: ConfigOverrides = {}): ServerConfig {
  if (files.length === 0) {
    throw new SettingsError(
      "Say which configuration to use with -config=FILE, or start a development server with -dev.",
    );
  }
  return parseServerConfigs(readConfigFiles(files), overrides);
}

function levelOf(text: string): LogLevel {
  const level = logLevelOf(text);
  if (level === undefined) {
    throw new SettingsError(`Unknown log level "${text}"; use one of ${LOG_LEVEL_NAMES.join(", ")}.`);
  }
  return level;
}

function logFormatOf(text: string): LogFormat {
  const format = text.toLowerCase();
  if (format === "standard" || format === "json") return format;
  throw new SettingsError(`Unknown log format "${text}"; use standard or json.`);
}

/** A debugger can read every key. */
function refuseInspector(): void {
  const options = { NODE_OPTIONS: process.env["NODE_OPTIONS"] ?? "", "An option of Node": process.execArgv.join(" ") };
  const [source] = Object.entries(options).find(([, text]) => text.includes("--inspect")) ?? [];
  if (source !== undefined)
    throw new SettingsError(`${source} enables a debugger, which could read every key; start the server without it.`);
}

/** Node cannot lower its limit for core dumps, and a pod's specification has no such setting. */
function keepMemoryOutOfCoreDumps(): void {
  try {
    writeFileSync("/proc/self/coredump_filter", "0");
  } catch {
    // Only Linux has this file. `operator diagnose` warns if the write has had no effect.
  }
}

function banner(settings: NodeSettings, ca: Record<"fingerprint" | "end", string | undefined>): string {
  const describe = (listener: ListenerSettings): string =>
    `tcp (addr: "${formatHostPort(listener)}", tls: "${listener.tls === undefined ? "disabled" : "enabled"}")`;
  const lines: (readonly [string, string])[] = [
    ["Api Address", settings.apiAddress],
    ["Cluster Address", settings.clusterAddress],
    ...(settings.ui === true ? [["Console", new URL("/ui/", settings.apiAddress).href] as const] : []),
    ...settings.listeners.map((listener, i) => [`Listener ${i + 1}`, describe(listener)] as const),
    ...settings.grpcListeners.map((listener) => ["gRPC Listener", describe(listener)] as const),
    ["Storage", `raft (${settings.dataDirectory})`],
    ...(ca.fingerprint === undefined ? [] : [["CA Fingerprint", ca.fingerprint] as const]),
    ...(ca.end ? [["CA Validity", `temporary: this node uses its cluster's CA once ${ca.end}`] as const] : []),
    ["Version", `Strongroom v${VERSION}`],
    ["Commit", readBuild().commit],
  ];
  const width = Math.max(...lines.map(([name]) => name.length));
  return `==> Strongroom server configuration:\n\n${lines.map(([name, value]) => `${name.padStart(width + 13)}: ${value}`).join("\n")}\n\n==> Strongroom server started! Log data will stream in below:\n\n`;
}

/**
 * The same signal may arrive twice, from a terminal and from a launcher that forwards it. The second one must not end
 * the process before it has transferred leadership.
 */
function stopOnSignals(ended: PromiseWithResolvers<number>, logger: Logger): void {
  let stopping = false;
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => {
      if (!stopping) logger.info("stopping", { signal });
      stopping = true;
      ended.resolve(0);
    });
  }
}
