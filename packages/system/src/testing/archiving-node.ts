/** Another node with the keys of a test's node. It has only an audit directory, and archives that. */
import { AuditArchiver, AuditLog, AuditSalt } from "@strongroom/audit";
import { MemoryAuditDisk } from "@strongroom/audit/testing";
import type { BackupStore } from "@strongroom/backup";
import type { Barrier } from "@strongroom/barrier";
import { MetricsRegistry, silentLogger } from "@strongroom/runtime";
import { nodeEntropy } from "@strongroom/runtime/node";
import type { VirtualTime } from "@strongroom/runtime/testing";

export interface ArchivingNodeOptions {
  readonly id: number;
  readonly clusterId: string;
  readonly barrier: Barrier;
  readonly time: VirtualTime;
  readonly store: BackupStore;
  readonly disk?: MemoryAuditDisk;
  /** The ids of the other members. */
  readonly peers?: readonly number[];
  readonly restoredMs?: number;
  readonly isCopy?: boolean;
  readonly segmentBytes?: number;
}

export const RETENTION_MS: number = 30 * 86_400_000;

export class ArchivingNode {
  readonly disk: MemoryAuditDisk;
  readonly metrics: MetricsRegistry = new MetricsRegistry();
  readonly archiver: AuditArchiver;
  readonly #log: AuditLog;
  #isDead = false;
  #isTestCopy = false;

  constructor(options: ArchivingNodeOptions) {
    const { id, clusterId, barrier, time, store, peers = [], isCopy = false, segmentBytes = 2 ** 26 } = options;
    this.disk = options.disk ?? new MemoryAuditDisk();
    const unlessDead = (callback: () => void) => () => (this.#isDead ? undefined : callback());
    const timers = {
      after: (ms: number, callback: () => void) => time.after(ms, unlessDead(callback)),
      every: () => () => {},
      immediate(callback: () => void) {
        queueMicrotask(callback);
        return () => {};
      },
    };
    const { disk, metrics } = this;
    const parts = { disk, metrics, timers, clock: time, entropy: nodeEntropy, logger: silentLogger };
    const names = { node: `node-${id}`, nodeId: String(id) };
    this.#log = new AuditLog(
      { ...names, worker: "worker-0", segmentBytes },
      { ...parts, salt: new AuditSalt(barrier) },
    );
    const members = [id, ...peers].map((each) => ({ id: String(each), name: `node-${each}`, isUnsealed: true }));
    this.archiver = new AuditArchiver({
      ...parts,
      ...names,
      keys: barrier,
      retentionMs: RETENTION_MS,
      cluster: {
        state: () => ({
          clusterId,
          restoredMs: options.restoredMs ?? 0,
          isCopy,
          isTestCopy: this.#isTestCopy,
          stores: this.#isTestCopy ? [] : [{ schedule: "main", store, takesRecords: true }],
        }),
        members: async () => members,
        departures: async () => () => 0,
        logTimeMs: () => time.wallMs(),
      },
    });
    this.archiver.look();
  }

  /** Records a read of each path. */
  async read(...paths: readonly string[]): Promise<void> {
    for (const path of paths) {
      const place = { namespace: "", namespaceId: "root", remoteAddress: "10.0.0.7", remotePort: 1 };
      const recorded = this.#log.request({ ...place, id: crypto.randomUUID(), operation: "read", path });
      this.#log.response(recorded, undefined, undefined, { status: "ok" });
    }
    await this.#log.recorded();
  }

  async stop(): Promise<void> {
    await this.#log.close();
    await this.archiver.close();
  }

  /** Drops the schedule, as the release of a test copy does. */
  releaseAsCopy(): void {
    this.#isTestCopy = true;
  }

  kill(): void {
    this.#isDead = true;
  }
}
