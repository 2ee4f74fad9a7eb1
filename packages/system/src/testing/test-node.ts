/** A whole core in memory: real barrier, real seal, a single-node store, and a cluster view that the test controls. */

import { AuditArchive, AuditLog, AuditSalt, tailBatch } from "@strongroom/audit";
import { searchArchive, searchStreams } from "@strongroom/audit/search";
import { MemoryAuditDisk } from "@strongroom/audit/testing";
import { Barrier, SharedKeys } from "@strongroom/barrier";
import { type BudgetLimits, Budgets, Core, type PauseRule } from "@strongroom/core";
import { randomUuid } from "@strongroom/core/common";
import type { AuditDevicesView, CoreDependencies, CoreServices } from "@strongroom/core/endpoint";
import type { ClusterSummary, ClusterView, JoinTokenOptions } from "@strongroom/core/node";
import type { AuthInfo, CoreRequest, CoreResult, JsonMembers, WrapInfo } from "@strongroom/core/request";
import {
  type BackendFactory,
  encodeJson,
  type Operation,
  type PasswordHasher,
  type RawJson,
} from "@strongroom/logical";
import { faultOfProgram } from "@strongroom/os/plugin-program";
import { MetricsRegistry, present, SecretBytes, silentLogger, utf8 } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { ENDPOINTS } from "../index.ts";
import { inEitherTime } from "./either-time.ts";
import { SingleNodeGate } from "./single-node-gate.ts";
import { NO_BACKUP_HOST } from "./test-backup-host.ts";
import { TestLogs } from "./test-logs.ts";
import { TestWorkerCalls } from "./test-worker-calls.ts";
import { wireCode } from "./wire-code.ts";

/** Records the requests that it gets. */
export class TestClusterView implements ClusterView {
  readonly calls: string[] = [];
  summary: ClusterSummary = {
    nodeId: 1,
    leaderId: 1,
    contact: "ok",
    term: 1,
    commitIndex: 7,
    appliedIndex: 7,
    configurationIndex: 1,
    members: [
      {
        nodeId: 1,
        name: "node-1",
        voter: true,
        leader: true,
        clusterAddress: "127.0.0.1:8201",
        apiAddress: "https://127.0.0.1:8200",
        online: true,
        lastContactMs: 0,
        match: 7,
      },
    ],
  };

  readonly joinVoucher: ClusterView["joinVoucher"] = {
    challenge: async () => ({
      period: 7,
      sealedSecrets: [{ type: "static", name: "main", keyId: "1", ciphertext: Uint8Array.of(1, 2) }],
    }),
    admit: async ({ period, name, publicKey, mac }) => {
      this.calls.push(`admit ${period} ${name} ${publicKey.length} ${mac.length}`);
      return { sealedToken: Uint8Array.of(3), mac: Uint8Array.of(4) };
    },
  };

  async status(): Promise<ClusterSummary> {
    return this.summary;
  }

  damageMet(): void {
    this.calls.push("damage met");
  }

  async digest(): Promise<{ index: number; sha256: string }> {
    return { index: this.summary.appliedIndex, sha256: "5f".repeat(32) };
  }

  async leaderStatus(): Promise<ClusterSummary> {
    return this.summary;
  }

  async snapshot(): Promise<AsyncIterable<Uint8Array>> {
    this.calls.push("snapshot");
    async function* pieces(): AsyncGenerator<Uint8Array> {
      yield utf8("snap");
      yield utf8("shot");
    }
    return pieces();
  }

  async createJoinToken(options: JoinTokenOptions): Promise<{ token: SecretBytes; expiresAtMs: number }> {
    this.calls.push(`join-token ${options.ttlSeconds} ${options.nodeName ?? "-"} ${options.open}`);
    return { token: new SecretBytes(utf8("sr-join-token")), expiresAtMs: Date.UTC(2030, 0, 1) };
  }

  async removePeer(serverId: string): Promise<void> {
    this.calls.push(`remove-peer ${serverId}`);
  }

  async promote(serverId: string): Promise<void> {
    this.calls.push(`promote ${serverId}`);
  }

  async demote(serverId: string): Promise<void> {
    this.calls.push(`demote ${serverId}`);
  }

  async transferLeadership(serverId: string | undefined): Promise<void> {
    this.calls.push(`transfer ${serverId ?? "-"}`);
  }

  async stepDown(): Promise<void> {
    this.calls.push("step-down");
  }
}

export interface TestNodeOptions {
  readonly seed?: number;
  /** The release that the node reports (default 1.0.0). */
  readonly version?: string;
  readonly store?: MemoryStore;
  readonly workers?: TestWorkerCalls;
  readonly plugins?: CoreDependencies["plugins"];
  readonly limits?: Partial<BudgetLimits>;
  /** By default, a request or job fails if it reads too much without a pause. */
  readonly pauses?: PauseRule;
  /** The share of an owner in the shared audit stream (default: no limit). */
  readonly auditShareBytes?: number;
  readonly kdf?: PasswordHasher;
  readonly pluginDirectory?: string;
  readonly auditDevices?: AuditDevicesView;
  readonly backups?: CoreDependencies["backups"];
  /** False for a node that stands for one with a disk, and so needs backups (default true). */
  readonly isTemporary?: boolean;
  /** Returns the nodes whose audit streams a search reads (default: this one). */
  readonly members?: () => readonly TestNode[];
  /** Run background work, as one worker of a node does (default true); false if the test does that work itself. */
  readonly background?: boolean;
}

/** Records are written at the end of the turn, independently of the test's time. */
function soon(callback: () => void): () => void {
  queueMicrotask(callback);
  return () => undefined;
}

export interface CallOptions {
  readonly body?: unknown;
  /** The body for a path that streams it. */
  readonly upload?: CoreRequest["upload"];
  /** Serves the request in place of the node's own. */
  readonly core?: Core;
  /** Null sends none. */
  readonly token?: string | null | undefined;
  readonly namespace?: string;
  readonly query?: CoreRequest["query"];
  readonly contentType?: string;
  readonly remoteAddress?: string;
  readonly clientCertificates?: CoreRequest["clientCertificates"];
  readonly wrapTtlSeconds?: number;
  readonly idempotencyKey?: string;
  /** Shows that the client has left, as a listener does. */
  readonly leaving?: Pick<CoreRequest, "signal" | "hasClientLeft">;
  /** Keeps the result on the client's account, as if it were unread. */
  readonly holds?: CoreRequest["holds"];
  readonly engine?: CoreRequest["engine"];
  /** By lower-case name. */
  readonly headers?: Readonly<Record<string, readonly string[]>>;
}

const noKdf = (): never => {
  throw new Error("this test hashes no passwords");
};
const NO_KDF: PasswordHasher = { hash: noKdf, verify: noKdf };

const STRICT_PAUSES: PauseRule = {
  onOverrun() {
    throw new Error("this work reads too much without a pause: await pacer.step() in its loop");
  },
};

export class TestNode {
  readonly store: MemoryStore;
  readonly barrier: Barrier;
  readonly gate: SingleNodeGate;
  readonly cluster: TestClusterView = new TestClusterView();
  /** Contains the node's audit stream. */
  readonly auditDisk: MemoryAuditDisk = new MemoryAuditDisk();
  readonly logs: TestLogs = new TestLogs();
  readonly core: Core;
  readonly services: CoreServices;
  readonly dependencies: CoreDependencies;
  readonly #audit: AuditLog;
  /** Set by `initialize`. */
  rootToken = "";
  unsealKeys: readonly string[] = [];

  constructor(backends: readonly BackendFactory[], options: TestNodeOptions = {}) {
    const entropy = new SeededRandom(options.seed ?? 1);
    this.store = options.store ?? new MemoryStore();
    const { clock, timers } = this.store;
    this.barrier = new Barrier({}, { keys: SharedKeys.create(), entropy, logger: silentLogger });
    this.gate = new SingleNodeGate({
      store: this.store,
      barrier: this.barrier,
      entropy,
      clock,
      timers,
      recordStep: (step) => this.dependencies.audit.ceremony(step),
    });
    const metrics = new MetricsRegistry();
    this.#audit = new AuditLog(
      { node: "node-1", worker: "worker-0", shareBytes: options.auditShareBytes ?? Number.POSITIVE_INFINITY },
      {
        disk: this.auditDisk,
        store: this.store,
        salt: new AuditSalt(this.barrier),
        clock,
        timers: {
          after: (delayMs, callback) => timers.after(delayMs, callback),
          every: (intervalMs, callback) => timers.every(intervalMs, callback),
          immediate: soon,
        },
        entropy,
        logger: silentLogger,
        metrics,
      },
    );
    this.dependencies = {
      store: this.store,
      barrier: this.barrier,
      seal: this.gate,
      cluster: this.cluster,
      workers: options.workers ?? new TestWorkerCalls(),
      plugins: options.plugins,
      backups: options.backups ?? NO_BACKUP_HOST,
      isTemporary: options.isTemporary ?? true,
      backends,
      // Work that waits for its turn goes on while the test's time stands still, and does not fall behind when that runs fast.
      budgets: new Budgets(
        { clock, timers: inEitherTime(timers), metrics },
        options.limits,
        options.pauses ?? STRICT_PAUSES,
      ),
      clock,
      timers,
      entropy,
      kdf: options.kdf ?? NO_KDF,
      audit: this.#audit,
      process: {
        reload: async () => true,
        hostInfo: async () => ({}),
        configuration: () => ({}),
        faultOfProgram: (program) => faultOfProgram(options.pluginDirectory, program),
        runningRequests: async () => this.core.runningRequests(),
      },
      auditDevices: options.auditDevices ?? { statuses: () => [], probe: async () => undefined },
      logger: silentLogger,
      metrics,
      auditDisk: this.auditDisk,
      auditMembers: async () =>
        (options.members?.() ?? [this]).map(({ auditDisk: disk, barrier }, index) => ({
          nodeId: index + 1,
          name: `node-${index + 1}`,
          search: async (query) => searchStreams(disk, query),
          tail: (question) => tailBatch(question, { disk, salt: new AuditSalt(barrier), clock, timers }),
        })),
      auditArchive: new AuditArchive({
        stores: () => this.core.archivingCluster().state()?.stores ?? [],
        keys: this.barrier,
        retentionMs: 30 * 86_400_000,
        timers,
        run: searchArchive,
      }),
      logs: this.logs,
      allMetrics: async () => [metrics.snapshot()],
      version: options.version ?? "1.0.0",
      buildDate: "2030-01-01T00:00:00Z",
    };
    let services: CoreServices | undefined;
    this.core = Core.open(this.dependencies, {
      ...ENDPOINTS,
      backends: (own) => {
        services = own;
        return ENDPOINTS.backends(own);
      },
    });
    this.services = present(services, "core passes its services to the endpoints");
    if (options.background !== false) this.core.background.start();
  }

  /** Opens a further core on the node's store, like that of another worker. */
  openCore(overrides: Partial<CoreDependencies> = {}): Core {
    return Core.open({ ...this.dependencies, ...overrides }, ENDPOINTS);
  }

  /** Stops the node's timers. With real ones, an open node stays in memory and works for the rest of the run. */
  async close(): Promise<void> {
    await this.core.close();
    await this.#audit.close();
  }

  /** All written records, except those of the stream about itself. */
  auditRecords(): Record<string, unknown>[] {
    return this.auditDisk
      .lines()
      .map((line) => JSON.parse(line) as Record<string, unknown>)
      .filter(({ type }) => type !== "stream");
  }

  /** Initialises with 3 shares and threshold 2, and unseals. */
  async initialize(): Promise<void> {
    const init = await this.call("update", "sys/init", { body: { secret_shares: 3, secret_threshold: 2 } });
    const { keys, root_token: token } = bodyOf(init) as { keys: string[]; root_token: string };
    this.unsealKeys = keys;
    this.rootToken = token;
    await this.unseal();
  }

  async unseal(): Promise<void> {
    for (const key of this.unsealKeys.slice(0, 2)) await this.call("update", "sys/unseal", { body: { key } });
  }

  /** Unseals with the keys of a node that has the same rows, and takes its root token. */
  async join({ rootToken, unsealKeys }: TestNode): Promise<void> {
    this.rootToken = rootToken;
    this.unsealKeys = unsealKeys;
    await this.unseal();
  }

  /** Returns the outcome of a request in one line. */
  code(operation: Operation | "help", path: string, options?: CallOptions): Promise<string> {
    return wireCode(this.call(operation, path, options));
  }

  /** Sends a request with the root token or with `token`; `null` sends none. */
  call(operation: Operation | "help", path: string, options: CallOptions = {}): Promise<CoreResult> {
    const token = options.token === undefined ? this.rootToken : (options.token ?? "");
    return (options.core ?? this.core).handle({
      id: randomUuid(this.dependencies.entropy),
      ...options.leaving,
      operation,
      path,
      query: options.query ?? new Map(),
      remoteAddress: options.remoteAddress ?? "127.0.0.1",
      clientCertificates: options.clientCertificates,
      namespace: options.namespace ?? "",
      mayWait: true,
      header: (name) => options.headers?.[name] ?? [],
      deadlineMs: this.store.clock.monotonicMs() + 10_000,
      ...(token === "" ? undefined : { token: utf8(token) }),
      ...(options.upload === undefined ? undefined : { upload: options.upload }),
      ...(options.engine === undefined ? undefined : { engine: options.engine }),
      ...(options.wrapTtlSeconds === undefined ? undefined : { wrapTtlSeconds: options.wrapTtlSeconds }),
      ...(options.holds && { holds: options.holds }),
      ...(options.idempotencyKey === undefined ? undefined : { idempotencyKey: options.idempotencyKey }),
      ...(options.contentType === undefined ? undefined : { contentType: options.contentType }),
      ...(options.body === undefined ? undefined : { body: utf8(JSON.stringify(options.body)) }),
    });
  }
}

/** The token in the response to a login or a token creation. */
export function authOf(result: CoreResult): Omit<AuthInfo, "clientToken"> & { readonly token: string } {
  const { clientToken, ...auth } = present(result.kind === "data" ? result.auth : undefined, "it answers with auth");
  return { ...auth, token: Buffer.from(clientToken).toString("latin1") };
}

/** The wrapping token that was returned in place of a response. */
export function wrapOf(result: CoreResult): Omit<WrapInfo, "token"> & { readonly token: string } {
  const { token, ...wrap } = present(result.kind === "data" ? result.wrap : undefined, "it is wrapped");
  return { ...wrap, token: Buffer.from(token).toString("latin1") };
}

/** The members of a result's `data` or body as plain values; parses stored JSON in it. */
export function bodyOf(result: CoreResult): unknown {
  const members = result.kind === "data" ? result.data : result.kind === "plain" ? result.body : undefined;
  return members === undefined || members === null ? undefined : plain(members);
}

function plain(members: JsonMembers | RawJson): unknown {
  return JSON.parse(Buffer.from(encodeJson(members)).toString("utf8"));
}
