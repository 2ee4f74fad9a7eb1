/**
 * The worker's side of a node: listeners, core and engines over the replicated store. A node has several workers, which
 * share only the table on disk and the keys in shared memory.
 */

import { join } from "node:path";
import { type BodyMemory, type HttpTlsOptions, startGrpcServer, startHttpServer, WebSockets } from "@strongroom/api";
import type { AuditLog } from "@strongroom/audit";
import { Barrier, SharedCommandAuthenticator, type SharedKeys } from "@strongroom/barrier";
import {
  AddressKeeper,
  Autopilot,
  CheckpointKeeper,
  ClusterClient,
  DEFAULT_AUTOPILOT,
  DEFAULT_CHECKPOINTS,
  DEFAULT_LOG_TRIMMING,
  DEFAULT_VERSION_KEEPING,
  demotedNodeKey,
  JOIN_METHOD,
  JoinService,
  LogTrimmer,
  MembershipManager,
  NodeIdentity,
  type NodeRecord,
  NodeWalDisk,
  StateProver,
  serveAttestations,
  VersionKeeper,
  type WorkerChannel,
  WorkerPort,
  WorkerStore,
} from "@strongroom/cluster";
import { Core, currentAutopilotSettings, freshMemberUnsealSettings, type NodeLogs } from "@strongroom/core";
import {
  asError,
  BUILD_DATE,
  type Clock,
  type Entropy,
  type Logger,
  type MetricsRegistry,
  type MetricsSnapshot,
  type PeriodicDuty,
  type Timers,
  VERSION,
} from "@strongroom/runtime";
import type { KeyServices } from "@strongroom/seal";
import { LevelTable } from "@strongroom/storage";
import { BACKENDS } from "../backends.ts";
import { DEFAULT_PASSWORD_THREAD, PasswordThread } from "../passwords/password-hasher.ts";
import { AutoUnseal } from "../seal/auto-unseal.ts";
import { openKeyServices } from "../seal/configured-key-services.ts";
import { JoinOpening } from "../seal/join-opening.ts";
import { KeyServiceDuty } from "../seal/key-service-duty.ts";
import { MemberUnsealing } from "../seal/member-unsealing.ts";
import { NodeSealGate } from "../seal/node-seal-gate.ts";
import { SealHost } from "../seal/seal-host.ts";
import type { WorkerTurnover } from "../seal/worker-turnover.ts";
import type { ListenerCertificates } from "../settings/certificate-reloader.ts";
import type { TlsSettings } from "../settings/listener-tls.ts";
import type { ListenerSettings, NodeSettings } from "../settings/settings.ts";
import { openAudit, type WorkerAudit } from "../wiring/audit.ts";
import { hostInfo } from "../wiring/host-info.ts";
import { HttpsCertifier, serveCertificates } from "../wiring/https-certifier.ts";
import { joinAuthority } from "../wiring/join-authority.ts";
import { NodeClusterView } from "../wiring/node-cluster-view.ts";
import { NodeDirectory } from "../wiring/node-directory.ts";
import { RequestCensus } from "../wiring/request-census.ts";
import { sanitizedSettings } from "../wiring/sanitized-settings.ts";
import { initializeItself } from "../wiring/self-initialization.ts";

export interface WorkerHostParts {
  readonly settings: NodeSettings;
  readonly index: number;
  readonly keys: SharedKeys;
  readonly channel: WorkerChannel;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly entropy: Entropy;
  readonly logger: Logger;
  readonly logs: NodeLogs;
  readonly metrics: MetricsRegistry;
  /** Metrics of all threads of the node. */
  readonly allMetrics: () => Promise<readonly MetricsSnapshot[]>;
  readonly onCertified: () => void;
  /** The listeners' certificate in the data directory is a new one. */
  readonly onHttpsCertificate?: () => void;
  readonly turnover: WorkerTurnover;
  readonly bodies: BodyMemory;
  readonly restartWorkers: () => Promise<void>;
  readonly onFatal: (error: Error) => void;
  /** True if several workers share each port. */
  readonly reusePort: boolean;
  readonly loopbackHostsOnly: boolean;
  /** Runs when the core can serve requests, before the listeners open. */
  readonly beforeListening?: (core: Core) => Promise<void>;
  /** Only for a development server. */
  readonly firstRootToken?: Uint8Array;
}

interface ListeningServer {
  readonly address: { readonly host: string; readonly port: number };
  setTls(tls: HttpTlsOptions): void;
  stopListening(): Promise<void>;
  close(graceMs?: number): Promise<void>;
}

export class WorkerHost {
  readonly #closers: (() => Promise<void> | void)[];
  /** HTTP listeners, then gRPC listeners, in the order of the settings. */
  readonly #servers: readonly ListeningServer[];
  readonly core: Core;
  readonly store: WorkerStore;
  readonly #audit: WorkerAudit;

  private constructor(parts: {
    core: Core;
    store: WorkerStore;
    audit: WorkerAudit;
    servers: readonly ListeningServer[];
    closers: (() => Promise<void> | void)[];
  }) {
    this.core = parts.core;
    this.store = parts.store;
    this.#audit = parts.audit;
    this.#servers = parts.servers;
    this.#closers = parts.closers;
  }

  static async open(parts: WorkerHostParts): Promise<WorkerHost> {
    const { settings, keys, clock, timers, entropy, logger, metrics } = parts;
    const barrier = new Barrier({}, { keys, entropy, logger });
    const port = new WorkerPort(parts.channel, { timers });
    const cluster = new ClusterClient({ port, clock, timers });
    const store = await WorkerStore.open({
      port,
      signer: { sign: (message) => barrier.signCommand(message) },
      clock,
      timers,
      logger,
      openTable: (generation) => LevelTable.open(join(settings.dataDirectory, generation), { multithreading: true }),
      onFatal: parts.onFatal,
    });
    const identity = NodeIdentity.open(settings.dataDirectory);
    const self = selfRecord(settings, identity);
    const manager = new MembershipManager({ store, client: cluster, clock, timers });
    const keyServices = openKeyServices(settings.seal, parts);
    const seal = new NodeSealGate({
      store,
      cluster,
      barrier,
      self,
      clusterName: settings.clusterName,
      keyServices,
      joins: settings.joinToken !== undefined,
      isMember: () => identity.membership !== undefined,
      turnover: parts.turnover,
      restartWorkers: parts.restartWorkers,
      clock,
      timers,
      entropy,
      logger,
    });
    const passwords = new PasswordThread(DEFAULT_PASSWORD_THREAD, timers);
    const audit = openAudit({ ...parts, barrier });
    const census = new RequestCensus(settings, timers, () => core.runningRequests());
    const core: Core = Core.open({
      store,
      barrier,
      seal,
      cluster: new NodeClusterView({ store, cluster, barrier, manager, keyServices, clock, entropy }),
      process: {
        hostInfo: () => hostInfo(settings.dataDirectory, clock),
        configuration: () => sanitizedSettings(settings),
        runningRequests: () => census.collect(),
      },
      backends: BACKENDS,
      clock,
      timers,
      entropy,
      kdf: passwords,
      audit: audit.log,
      auditDevices: audit.devices,
      auditDisk: audit.disk,
      logs: parts.logs,
      logger,
      metrics,
      allMetrics: parts.allMetrics,
      ...(parts.firstRootToken === undefined ? {} : { firstRootToken: parts.firstRootToken }),
      leaseTtls: settings.leaseTtls,
      userLockout: settings.userLockout,
      configuredAuditDevices: settings.configuredAuditDevices,
      version: VERSION,
      buildDate: BUILD_DATE,
    });
    const closers: (() => Promise<void> | void)[] = [];
    if (parts.index === 0)
      closers.push(
        await startDuties({
          ...parts,
          core,
          store,
          cluster,
          barrier,
          manager,
          identity,
          self,
          seal,
          keyServices,
          auditLog: audit.log,
        }),
      );
    if (parts.index === 0) closers.push(audit.startDevices({ core, store }));
    closers.push(
      () => keyServices.close(),
      () => core.close(),
      () => census.close(),
      () => passwords.close(),
      () => audit.close(),
      () => store.close(),
      () => port.close(),
    );
    if (parts.index === 0 && settings.joinToken === undefined && settings.initialRequests?.length) {
      const requests = settings.initialRequests;
      const { dataDirectory } = settings;
      initializeItself({
        core,
        requests,
        dataDirectory,
        environment: process.env,
        clock,
        timers,
        entropy,
        logger,
      }).catch((error: unknown) => parts.onFatal(asError(error)));
    }
    try {
      await parts.beforeListening?.(core);
      const servers = await openServers(parts, core);
      return new WorkerHost({ core, store, audit, servers, closers });
    } catch (error) {
      for (const close of closers) await close();
      throw error;
    }
  }

  get addresses(): readonly string[] {
    return this.#servers.map(({ address }) => `${address.host}:${address.port}`);
  }

  /** Makes the audit devices open new files and connections. */
  reopenAuditDevices(): void {
    this.#audit.reopenDevices();
  }

  /** New handshakes use them. */
  setCertificates({ listeners, grpcListeners }: ListenerCertificates): void {
    const all = [...listeners, ...grpcListeners];
    for (const [i, server] of this.#servers.entries()) {
      const tls = all[i];
      if (tls !== undefined) server.setTls(tlsOptions(tls));
    }
  }

  /** Accepts no new connections; existing ones are still served. Idempotent. */
  async stopListening(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.stopListening()));
  }

  /** Accepts no new requests and finishes the running ones, for at most `graceMs`. Idempotent. */
  async close(graceMs: number): Promise<void> {
    this.core.endStreams();
    await Promise.all(this.#servers.map((server) => server.close(graceMs)));
    for (const close of this.#closers.splice(0)) await close();
  }
}

function selfRecord(settings: NodeSettings, identity: NodeIdentity): NodeRecord {
  const { name, clusterAddress, apiAddress, grpcAddress } = settings;
  return { name, clusterAddress, apiAddress, grpcAddress, identityPublicKey: identity.publicKeySpki };
}

interface DutyParts extends WorkerHostParts {
  readonly core: Core;
  readonly store: WorkerStore;
  readonly cluster: ClusterClient;
  readonly barrier: Barrier;
  readonly manager: MembershipManager;
  readonly identity: NodeIdentity;
  readonly self: NodeRecord;
  readonly seal: NodeSealGate;
  readonly keyServices: KeyServices;
  readonly auditLog: AuditLog;
}

/**
 * The work of the first worker for the whole node: its seal and admitting nodes, and on the leader promoting them and
 * running background work.
 */
async function startDuties(parts: DutyParts): Promise<() => Promise<void>> {
  const { store, cluster, barrier, manager, identity, self, keyServices, clock, timers, entropy, logger } = parts;
  const nodes = await NodeDirectory.open(store, logger);
  const autoUnseal = new AutoUnseal({ ...parts, open: (rootKey) => host.open(rootKey) });
  const host: SealHost = new SealHost({
    store,
    cluster,
    barrier,
    identity,
    nodes,
    prover: new StateProver({
      store,
      client: cluster,
      openLog: () => new NodeWalDisk(join(parts.settings.dataDirectory, "wal")),
      logger,
    }),
    self,
    keyServices,
    problem: () => autoUnseal.problem,
    onCertified: parts.onCertified,
    sealNode: () => parts.seal.takeKeysAway(),
    recordStep: (step) => parts.auditLog.ceremony(step),
    turnover: parts.turnover,
    clock,
    timers,
    entropy,
    logger,
  });
  await host.announce();
  const authenticator = new SharedCommandAuthenticator(parts.keys);
  serveAttestations({
    store,
    client: cluster,
    signer: { sign: (message) => (barrier.sealed ? undefined : authenticator.sign(message, "snapshot")) },
  });
  const { clusterAddress, apiAddress, grpcAddress } = self;
  const common = { store, client: cluster, isOpen: () => !barrier.sealed, clock, timers, logger };
  const signer = { sign: (message: Uint8Array) => authenticator.sign(message, "checkpoint") };
  const certifier = { ...common, cluster, barrier, nodes, entropy };
  serveCertificates(certifier);
  const { certificateHosts, dataDirectory: directory } = parts.settings;
  const duties: readonly PeriodicDuty[] = [
    ...(certificateHosts === undefined
      ? []
      : [
          new HttpsCertifier({
            ...certifier,
            directory,
            hosts: certificateHosts,
            onCertificate: () => parts.onHttpsCertificate?.(),
          }),
        ]),
    new CheckpointKeeper(DEFAULT_CHECKPOINTS, { ...common, signer }),
    new VersionKeeper(DEFAULT_VERSION_KEEPING, common),
    new AddressKeeper({ ...common, addresses: { clusterAddress, apiAddress, grpcAddress } }),
    new LogTrimmer(DEFAULT_LOG_TRIMMING, common),
    new Autopilot(DEFAULT_AUTOPILOT, {
      ...common,
      manager,
      config: () => currentAutopilotSettings(store, barrier),
      isDemoted: (nodeId) => isDemoted(store, nodeId),
    }),
    new KeyServiceDuty({
      ...common,
      barrier,
      keyServices,
      renewSeal: () => host.renewSeal(),
      metrics: parts.metrics,
    }),
  ];
  const admission = new JoinService(joinAuthority({ store, barrier, manager, nodes, clock, entropy }), {
    entropy,
    logger,
  });
  cluster.serve(JOIN_METHOD, (payload, caller) => admission.handle(payload, caller));
  const opening = new JoinOpening({
    store,
    cluster,
    barrier,
    identity,
    nodes,
    open: (rootKey) => host.open(rootKey),
    clock,
    timers,
    entropy,
    logger,
  });
  const memberUnsealing = new MemberUnsealing({
    nodeId: store.nodeId,
    settings: () => freshMemberUnsealSettings(store, barrier, clock),
    cluster,
    barrier,
    authenticator,
    identity,
    nodes,
    open: (rootKey) => host.open(rootKey),
    record: (member) => parts.auditLog.memberUnseal(member),
    clock,
    timers,
    entropy,
    logger,
  });
  const { joinToken } = parts.settings;
  // If the node was sealed after its start, an operator did it.
  const isSealedByStart = barrier.sealed && parts.turnover.number === 0;
  if (barrier.sealed && !parts.turnover.byOperator) {
    void autoUnseal.run();
    void memberUnsealing.run();
  }
  if (joinToken !== undefined && isSealedByStart) {
    opening.ask(joinToken).catch((error: unknown) => logger.warn("this node stays sealed", { error: asError(error) }));
  }
  for (const duty of duties) duty.start();
  cluster.serveStatus();
  parts.core.background.start();
  return async () => {
    opening.stop();
    autoUnseal.close();
    memberUnsealing.close();
    await Promise.all(duties.map((duty) => duty.close()));
    host.close();
    await parts.core.background.close();
  };
}

function isDemoted(store: WorkerStore, nodeId: number): boolean {
  const snapshot = store.localSnapshot();
  try {
    return snapshot.get(demotedNodeKey(nodeId)) !== undefined;
  } finally {
    snapshot.release();
  }
}

/** Opens all listeners or none. */
async function openServers(parts: WorkerHostParts, core: Core): Promise<readonly ListeningServer[]> {
  const { settings } = parts;
  const opening = await Promise.allSettled([
    ...settings.listeners.map((listener) => openHttp(parts, core, listener)),
    ...settings.grpcListeners.map((listener) => openGrpc(parts, core, listener)),
  ]);
  const servers = opening.flatMap((server) => (server.status === "fulfilled" ? [server.value] : []));
  const failed = opening.find((server) => server.status === "rejected");
  if (failed === undefined) return servers;
  for (const server of servers) await server.close(0);
  throw asError(failed.reason);
}

function openHttp(parts: WorkerHostParts, core: Core, listener: ListenerSettings): Promise<ListeningServer> {
  const { clock, timers, entropy, logger, bodies, loopbackHostsOnly } = parts;
  return startHttpServer(
    {
      ...listenerOptions(parts, listener),
      loopbackHostsOnly,
      maxRequestBytes: listener.maxRequestBytes,
      headersTimeoutMs: listener.readHeaderTimeoutMs,
      requestTimeoutMs: listener.readTimeoutMs,
      keepAliveTimeoutMs: listener.idleTimeoutMs,
      openMetrics: listener.unauthenticatedMetrics,
    },
    {
      core,
      clock,
      timers,
      entropy,
      logger,
      bodies,
      upgrades: new WebSockets({ core, clock, timers, entropy, logger }),
    },
  );
}

function openGrpc(parts: WorkerHostParts, core: Core, listener: ListenerSettings): Promise<ListeningServer> {
  const { clock, timers, entropy, logger, bodies } = parts;
  return startGrpcServer(listenerOptions(parts, listener), { core, clock, timers, entropy, logger, bodies });
}

/** The options that the HTTP and the gRPC listener share. */
function listenerOptions(
  { reusePort }: WorkerHostParts,
  { host, port, tls, maxConnections, maxRequestDurationMs, forwardedFor, proxyProtocol }: ListenerSettings,
) {
  const options = {
    host,
    port,
    reusePort,
    maxConnections,
    maxRequestDurationMs,
    ...(forwardedFor === undefined ? {} : { forwardedFor }),
    ...(proxyProtocol === undefined ? {} : { proxyProtocol }),
  };
  return tls === undefined ? options : { ...options, tls: tlsOptions(tls) };
}

function tlsOptions({ certPem, keyPem, clientCaPem, ...rest }: TlsSettings): HttpTlsOptions {
  return { ...rest, cert: certPem, key: keyPem, ...(clientCaPem === undefined ? {} : { clientCa: clientCaPem }) };
}
