/**
 * The worker's side of a node: listeners, core and engines over the replicated store. A node has several workers, which
 * share only the table on disk and the keys in shared memory.
 */

import { join } from "node:path";
import type { ListeningServer } from "@strongroom/api";
import { AuditArchive } from "@strongroom/audit";
import { Barrier, SealedError } from "@strongroom/barrier";
import {
  ClusterClient,
  MembershipManager,
  NodeIdentity,
  type NodeRecord,
  WorkerPort,
  WorkerStore,
} from "@strongroom/cluster";
import { Budgets, Core, type CoreDependencies, defaultBudgetLimits, type JsonMembers } from "@strongroom/core";
import { asError, readBuild, VERSION } from "@strongroom/runtime";
import { nodeRandom } from "@strongroom/runtime/node";
import { LevelTable } from "@strongroom/storage";
import { ENDPOINTS } from "@strongroom/system";
import { allBackends } from "../backends.ts";
import { DEFAULT_PASSWORD_THREAD, PasswordThread } from "../passwords/password-hasher.ts";
import { openKeyServices } from "../seal/configured-key-services.ts";
import { NodeSealGate } from "../seal/node-seal-gate.ts";
import type { ListenerCertificates } from "../settings/certificate-reloader.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { openAudit, type WorkerAudit } from "../wiring/audit.ts";
import { flushArchive, startArchiver } from "../wiring/audit-archiving.ts";
import { configuredBackups } from "../wiring/configured-backups.ts";
import { refuseEarlierBackups } from "../wiring/earlier-backups.ts";
import { hostInfo } from "../wiring/host-info.ts";
import { LogClosing } from "../wiring/log-closing.ts";
import { NodeAuditMembers } from "../wiring/node-audit-members.ts";
import { NodeBackupHost } from "../wiring/node-backup-host.ts";
import { NodeClusterView } from "../wiring/node-cluster-view.ts";
import { NodePlugins } from "../wiring/node-plugins.ts";
import { nodeWorkerCalls } from "../wiring/node-worker-calls.ts";
import { pluginLinks } from "../wiring/plugin-links.ts";
import { RequestCensus } from "../wiring/request-census.ts";
import { sanitizedSettings } from "../wiring/sanitized-settings.ts";
import { initializeItself, watchRecoveryKey } from "../wiring/self-initialization.ts";
import { signOfCluster } from "./initialised-peer.ts";
import { tlsOptions } from "./listener-options.ts";
import { serveSurveys } from "./member-surveys.ts";
import { startDuties } from "./node-duties.ts";
import { PeerClusterWatch } from "./peer-cluster-watch.ts";
import { openServers } from "./worker-listeners.ts";
import type { WorkerHostParts } from "./worker-parts.ts";

/** `othersEnded` resolves when the other workers that end now have written their last records. `isStop`: no worker follows. */
type Closer = (othersEnded?: Promise<void>, isStop?: boolean) => Promise<void> | void;

/** The TLS settings that the HTTP listeners have now. */
interface Served {
  listeners: ListenerCertificates["listeners"];
}

export class WorkerHost {
  readonly #closers: Closer[];
  /** HTTP listeners, then gRPC listeners, in the order of the settings. */
  readonly #servers: readonly ListeningServer[];
  readonly #core: Core;
  readonly #audit: WorkerAudit;
  readonly #served: Served;

  private constructor(
    core: Core,
    audit: WorkerAudit,
    servers: readonly ListeningServer[],
    served: Served,
    closers: Closer[],
  ) {
    this.#served = served;
    this.#core = core;
    this.#audit = audit;
    this.#servers = servers;
    this.#closers = closers;
  }

  static async open(parts: WorkerHostParts): Promise<WorkerHost> {
    const { settings, keys, clock, timers, entropy, logger, metrics } = parts;
    const barrier = new Barrier({}, { keys, entropy, logger });
    const port = new WorkerPort(parts.channel, { timers });
    const cluster = new ClusterClient({ port, clock, timers });
    const store = await WorkerStore.open({
      ...parts,
      port,
      signer: {
        sign(message) {
          // A write after the archive's last mark would be acknowledged, and missing from a restore.
          if (parts.turnover.isAnnounced) throw new SealedError();
          return barrier.signCommand(message);
        },
      },
      openTable: (generation) =>
        LevelTable.open(join(settings.dataDirectory, generation), {
          multithreading: true,
          onDamage: ({ message }) => cluster.damageMet(message),
        }),
    });
    const identity = NodeIdentity.open(settings.dataDirectory);
    const self = selfRecord(settings, identity);
    const manager = new MembershipManager({ store, client: cluster, clock, timers });
    const keyServices = openKeyServices(settings.seal, parts);
    const node = { ...parts, store, cluster, barrier, manager, identity, self, keyServices, nodeId: store.nodeId };
    const seal = new NodeSealGate({
      ...node,
      clusterName: settings.clusterName,
      joins: settings.joinToken !== undefined,
      signOfCluster: () => signOfCluster(settings, parts.allMetrics),
      refuseEarlierBackups: () => refuseEarlierBackups(settings, process.env),
      beforeSeal: async () => void (await Promise.all([flushArchive(node), logClosing.beforeSeal()])),
      isMember: () => identity.membership !== undefined,
    });
    const passwords = new PasswordThread(DEFAULT_PASSWORD_THREAD, timers);
    const audit = openAudit(node);
    const census = new RequestCensus(settings, timers, () => core.runningRequests());
    const backups = new NodeBackupHost(node);
    const budgets = new Budgets(parts, { ...defaultBudgetLimits(settings.workers), ...settings.limits });
    const setBackMs = (): number => archiver?.setBackMs ?? 0;
    const auditMembers = new NodeAuditMembers({ ...node, budgets, disk: audit.disk, setBackMs });
    const host = (): Promise<JsonMembers> => hostInfo(settings.dataDirectory, clock);
    const plugins = new NodePlugins({ ...parts, random: nodeRandom, directory: settings.pluginDirectory });
    const dependencies: CoreDependencies = {
      store,
      barrier,
      seal,
      cluster: new NodeClusterView(node),
      workers: nodeWorkerCalls({ cluster, nodeId: store.nodeId, index: parts.index, workers: settings.workers }),
      plugins: pluginLinks({ cluster, store, plugins, index: parts.index }),
      process: {
        hostInfo: host,
        configuration: () => sanitizedSettings(settings),
        runningRequests: () => census.collect(),
        ...serveSurveys({ cluster, allMetrics: parts.allMetrics, hostInfo: host }),
        faultOfProgram: async (program) =>
          (await import("@strongroom/os/plugin-program")).faultOfProgram(settings.pluginDirectory, program),
        reload: parts.reload,
      },
      backups,
      backends: allBackends(undefined, () => plugins.databases()),
      budgets,
      clock,
      timers,
      entropy,
      kdf: passwords,
      audit: audit.log,
      auditDevices: audit.devices,
      auditDisk: audit.disk,
      auditMembers: () => auditMembers.list(),
      auditArchive: new AuditArchive({
        keys: barrier,
        retentionMs: settings.audit.retentionAgeMs,
        timers,
        stores: () => core.archivingCluster().state()?.stores ?? [],
        run: (search, fetch) => auditMembers.searchArchive(search, fetch),
      }),
      logs: parts.logs,
      logger,
      metrics,
      allMetrics: parts.allMetrics,
      ...(parts.firstRootToken === undefined ? {} : { firstRootToken: parts.firstRootToken }),
      isTemporary: parts.isTemporary === true,
      leaseTtls: settings.leaseTtls,
      userLockout: settings.userLockout,
      configuredAuditDevices: settings.configuredAuditDevices,
      configuredBackups: configuredBackups(settings.backups),
      kubernetesNamespace: settings.kubernetesNamespace,
      version: VERSION,
      buildDate: readBuild().date,
      commit: readBuild().commit,
    };
    const core: Core = Core.open(dependencies, ENDPOINTS);
    const archiver = startArchiver(node, { disk: audit.disk, cluster: core.archivingCluster() });
    const logClosing: LogClosing = new LogClosing({ ...node, view: dependencies.cluster }, core);
    const closers: Closer[] = [];
    const served: Served = { listeners: settings.listeners.map(({ tls }) => tls) };
    const listenerChains = (): readonly string[] => served.listeners.flatMap((tls) => tls?.certPem ?? []);
    if (parts.index === 0)
      closers.push(await startDuties({ ...node, core, seal, auditLog: audit.log, listenerChains }));
    if (parts.index === 0) closers.push(audit.startDevices({ core, store }));
    if (parts.index === 0 && settings.retryJoin.length > 0) {
      const peers = new PeerClusterWatch({ ...parts, clusterId: async () => (await seal.status()).clusterId });
      peers.start();
      void peers.look();
      closers.push(() => peers.close());
    }
    if (parts.index === 0) closers.push((othersEnded, isStop = false) => logClosing.atClose({ othersEnded, isStop }));
    closers.push(
      () => keyServices.close(),
      () => core.close(),
      () => plugins.close(),
      () => auditMembers.close(),
      () => census.close(),
      () => passwords.close(),
      () => audit.close(),
      (othersEnded) => archiver?.close(othersEnded),
      () => backups.close(),
      () => store.close(),
      () => port.close(),
    );
    if (parts.index === 0) closers.push(watchRecoveryKey(settings, parts));
    if (parts.index === 0 && settings.joinToken === undefined && settings.initialRequests?.length) {
      const requests = settings.initialRequests;
      const { dataDirectory } = settings;
      initializeItself({ ...parts, core, requests, dataDirectory, environment: process.env }).catch((error: unknown) =>
        parts.onFatal(asError(error)),
      );
    }
    try {
      await parts.beforeListening?.(core);
      const servers = await openServers(parts, core);
      return new WorkerHost(core, audit, servers, served, closers);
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
    this.#served.listeners = listeners;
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
  async close(graceMs: number, othersEnded?: Promise<void>, isStop = true): Promise<void> {
    this.#core.endStreams();
    await Promise.all(this.#servers.map((server) => server.close(graceMs)));
    for (const close of this.#closers.splice(0)) await close(othersEnded, isStop);
  }
}

function selfRecord(settings: NodeSettings, identity: NodeIdentity): NodeRecord {
  const { name, clusterAddress, apiAddress, grpcAddress } = settings;
  return { name, clusterAddress, apiAddress, grpcAddress, identityPublicKey: identity.publicKeySpki };
}
