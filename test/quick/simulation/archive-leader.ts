/**
 * What a server's leader does for a schedule, around the product's shipper, read-back and retention. Like a server it keeps
 * the schedule in a row, so a new leader, a restore and a disk that was set back all find what they would find there.
 */
import { createHash } from "node:crypto";
import {
  type BackupStore,
  backupFileName,
  findArchiveEnd,
  findBranch,
  LogShipper,
  notableLeadOf,
  ReadBack,
  type ReadBackFinding,
  type ReadBackProgress,
  recordTimeline,
  removeOldBackups,
  removeOldLog,
  type TimelineRecord,
} from "@strongroom/backup";
import { inspectSnapshot, positionAfter } from "@strongroom/cluster";
import type { TestNode } from "@strongroom/cluster/testing";
import type { Entry } from "@strongroom/raft";
import { fromHex, fromUtf8, present, StrongroomError, toHex, toUuid, utf8 } from "@strongroom/runtime";
import {
  CLOCK_LEAD_KEY,
  CLUSTER_KEY,
  decodeClockLead,
  decodeTimeline,
  encodeClockLead,
  encodeTimeline,
  KEY_KIND,
  LeadershipLostError,
  makeKey,
  TIMELINE_KEY,
  type TimelineRow,
} from "@strongroom/storage";
import { BARRIER_ID, isSigned, READER } from "./archive-restore.ts";
import type { Site } from "./archive-site.ts";

export const SHIPPING = { intervalMs: 250, segmentBytes: 2048, markEveryMs: 1_000, embedsMarks: true } as const;

/** The parts of a read-back that need no node. */
export const VERIFIERS: Pick<ConstructorParameters<typeof ReadBack>[0], "reader" | "log" | "verifyBackup" | "restMs"> =
  {
    reader: { ...READER, verify: isSigned },
    log: {
      positionAfter: (position, entries) => positionAfter(position, entries as readonly Entry[]),
      verify: isSigned,
    },
    verifyBackup: (file) => inspectSnapshot(file),
    restMs: 2_000,
  };

const SCHEDULE_KEY = makeKey(KEY_KIND.barrier, utf8("schedule"));

interface Schedule {
  readonly owner: string;
  readonly start?: { readonly index: number; readonly chain: string; readonly logTimeMs: number } | undefined;
  readonly verified?: { readonly file: string; readonly startMs: number };
  /** The start that the verified backup follows. */
  readonly coveredIndex?: number | undefined;
  readonly progress?: ReadBackProgress | undefined;
}

interface Place {
  readonly record: TimelineRecord;
  readonly owner: string;
  readonly store: BackupStore;
}

export function ownerOf(timeline: string): string {
  return createHash("sha256").update(timeline).digest("hex").slice(0, 16);
}

export class Leader {
  shipping: { readonly plan: string; readonly shipper: LogShipper; readonly stop: AbortController } | undefined;
  /** What `status` shows, and the instant at which that round began. */
  claim: { readonly timeline: string; readonly finding: ReadBackFinding; readonly beganMs: number } | undefined;
  readonly node: TestNode;
  readonly #site: Site;
  readonly #stopped = new AbortController();
  readonly #jobs = new Map<string, Promise<void>>();
  /** The shipper and a backup may find the same divergence. */
  readonly #left = new Set<string>();
  #reading: { readonly owner: string; readonly readBack: ReadBack; dueMs: number } | undefined;
  #pendingFile: string | undefined;
  #changing: Promise<unknown> = Promise.resolve();

  constructor(site: Site, node: TestNode) {
    this.#site = site;
    this.node = node;
  }

  get timeline(): TimelineRow {
    const clusterId = toUuid(present(this.#get(CLUSTER_KEY), "the cluster is initialized"));
    const row = decodeTimeline(this.#get(TIMELINE_KEY), clusterId);
    return row ?? { id: clusterId, clusterId, role: "original", sinceMs: 0 };
  }

  /** True if a backup follows the position from which the log is shipped. */
  get isCovered(): boolean {
    const { start, coveredIndex } = this.#schedule();
    return start !== undefined && coveredIndex === start.index;
  }

  /** Starts the work that is due. */
  tick(): void {
    const { store: shared, clock, backupEveryMs } = this.#site.world;
    const { restored: _, ...row } = this.timeline;
    const record = { ...row, barrierId: BARRIER_ID };
    const place = { record, owner: ownerOf(row.id), store: shared.of({ history: this.#site.history, record }) };
    const { start, verified } = this.#schedule();
    const plan = JSON.stringify([record, start]);
    if (this.shipping?.plan !== plan) this.shipping?.stop.abort();
    if (start !== undefined) this.#run("ship", () => this.#ship(place, { plan, start }));
    const isOld = this.node.store.logTimeMs() > (verified?.startMs ?? 0) + backupEveryMs;
    if (!this.isCovered || isOld || this.#site.wantsBackup) this.#run("back up", () => this.#backUp(place));
    const isRested = this.#reading?.owner !== place.owner || clock.nowMs >= this.#reading.dueMs;
    if (verified !== undefined && isRested) this.#run("read back", () => this.#readBack(place));
  }

  stop(): void {
    this.#stopped.abort();
    this.shipping?.stop.abort();
  }

  /** Ships the rest, and a closing mark. */
  async close(): Promise<void> {
    this.shipping?.shipper.finish({ closes: true });
    await this.#jobs.get("ship");
  }

  setTimeline(changes: Partial<TimelineRow>): Promise<void> {
    const sinceMs = Math.floor(this.node.store.presentMs());
    return this.#put(TIMELINE_KEY, () => encodeTimeline({ ...this.timeline, sinceMs, ...changes }));
  }

  /** A job that a store or the cluster has failed is repeated at the next tick. */
  #run(name: string, job: () => Promise<void>): void {
    const ended = (error: unknown): void => {
      if (!(error instanceof StrongroomError) && !this.#stopped.signal.aborted) this.#site.world.errors.push(error);
    };
    void this.#jobs.getOrInsertComputed(name, () =>
      job()
        .catch(ended)
        .finally(() => this.#jobs.delete(name)),
    );
  }

  #parts({ store }: Place) {
    const { node } = this;
    const { cluster, world } = this.#site;
    const log = {
      ...VERIFIERS.log,
      read: (index: number, maxBytes: number) => node.client.committed(index, maxBytes),
      sign: (message: Uint8Array) => cluster.keys.sign(message),
    };
    const clock = () => ({
      logMs: Math.floor(node.store.logTimeMs()),
      wallMs: Math.floor(node.store.presentMs()),
      monotonicMs: world.clock.nowMs,
    });
    const confirm = async (): Promise<void> => {
      (await node.store.linearizableSnapshot(cluster.within(5_000))).release();
      this.#requireLead();
    };
    return { store, log, timers: world.clock.time, clock, confirm };
  }

  async #ship(place: Place, { plan, start }: { plan: string; start: NonNullable<Schedule["start"]> }): Promise<void> {
    const { record, owner } = place;
    const position = { ...start, chain: fromHex(start.chain) };
    const shipper = new LogShipper({ ...SHIPPING, record, owner, start: position }, this.#parts(place));
    const stop = new AbortController();
    this.shipping = { plan, shipper, stop };
    const unsubscribe = this.node.store.onInvalidation(() => shipper.notify());
    const end = await shipper.run(stop.signal);
    unsubscribe();
    this.shipping = undefined;
    if (end.kind === "diverged") await this.#diverge(record, end.branch);
    if (end.kind !== "lost") return;
    this.#site.noteGap();
    await this.#change(owner, (now) => (now.start?.index === start.index ? { start: undefined } : {}));
  }

  async #diverge(from: TimelineRecord, branch: { readonly index: number; readonly logTimeMs: number }): Promise<void> {
    if (this.timeline.id !== from.id || this.#left.has(from.id)) return;
    this.#left.add(from.id);
    const id = toUuid(this.#site.world.random.bytes(16));
    const parent = { ...branch, id: from.id, cause: "divergence" } as const;
    this.#site.noteDivergence(id);
    await this.setTimeline({ id, role: from.role === "copy" ? "copy" : "successor", parent });
  }

  async #backUp(place: Place): Promise<void> {
    const { record, owner, store } = place;
    const [parts, { signal }] = [this.#parts(place), this.#stopped];
    await parts.confirm();
    const { applied } = await parts.log.read(0, 0);
    const startMs = Math.max(parts.clock().logMs, (this.#schedule().verified?.startMs ?? 0) + 1, applied.logTimeMs);
    if ((await findArchiveEnd(parts, { record, owner, afterIndex: 0 }, signal)).kind === "foreign")
      return this.#diverge(record, await findBranch(parts, place, signal));
    await this.#change(owner, (now) => ({ start: now.start ?? { ...applied, chain: toHex(applied.chain) } }));
    const coveredIndex = this.#schedule().start?.index;
    const leadMs = notableLeadOf(parts.clock());
    if (leadMs !== decodeClockLead(this.#get(CLOCK_LEAD_KEY)))
      await this.#put(CLOCK_LEAD_KEY, () => encodeClockLead(leadMs));
    await recordTimeline(store, { record, owner }, parts.log, signal);
    const file = backupFileName({ filePrefix: "scene", timeMs: startMs, owner });
    this.#pendingFile = file;
    await store.write(file, this.#site.snapshot(this.node.id), signal);
    const progress = this.claim?.timeline === record.id ? this.claim.finding.progress : this.#schedule().progress;
    await this.#change(owner, () => ({ verified: { file, startMs }, coveredIndex, progress }));
    [this.#pendingFile, this.#site.wantsBackup] = [undefined, false];
    await this.#removeOld(place, { verifiedMs: startMs, claimedMs: progress?.baseMs ?? startMs });
  }

  async #removeOld({ record, owner, store }: Place, times: { verifiedMs: number; claimedMs: number }): Promise<void> {
    const { windowMs, oracle } = this.#site.world;
    const windowFromMs = Math.min(this.node.store.logTimeMs() - windowMs, times.claimedMs);
    const retention = { owner, verifiedMs: times.verifiedMs, windowFromMs, retain: 1, mayGoOn: async () => true };
    oracle.noteRetention(record.id, windowMs);
    await removeOldBackups(store, retention, this.#stopped.signal);
    await removeOldLog(store, retention, this.#stopped.signal);
  }

  async #readBack({ record, owner, store }: Place): Promise<void> {
    const { clock, windowMs } = this.#site.world;
    const { start, verified, progress } = this.#schedule();
    if (this.#reading?.owner !== owner) {
      const readBack = new ReadBack({ ...VERIFIERS, store, timers: clock.time, clock: clock.time }, progress);
      this.#reading = { owner, readBack, dueMs: 0 };
    }
    const [reading, beganMs] = [this.#reading, clock.nowMs];
    const target = { timeline: record.id, owner, windowFromMs: this.node.store.logTimeMs() - windowMs };
    const files = { startIndex: start?.index, verifiedFile: verified?.file, pendingFile: this.#pendingFile };
    const finding = await reading.readBack.round({ ...target, ...files }, this.#stopped.signal);
    if (finding.damage !== undefined && this.claim?.finding.damage === undefined) this.#site.wantsBackup = true;
    this.claim = { timeline: record.id, finding, beganMs };
    reading.dueMs = clock.nowMs + finding.restMs;
  }

  /** The schedule of another timeline counts as new. */
  #schedule(): Schedule {
    const [row, owner] = [this.#get(SCHEDULE_KEY), ownerOf(this.timeline.id)];
    const schedule = row && (JSON.parse(fromUtf8(row)) as Schedule);
    return schedule?.owner === owner ? schedule : { owner };
  }

  #change(owner: string, changes: (now: Schedule) => Partial<Schedule>): Promise<void> {
    return this.#put(SCHEDULE_KEY, () => {
      const now = this.#schedule();
      return utf8(JSON.stringify(now.owner === owner ? { ...now, ...changes(now) } : now));
    });
  }

  /** Writes one row at a time, so that each sees the one before. */
  #put(key: Uint8Array, value: () => Uint8Array): Promise<void> {
    const written = this.#changing.then(() => {
      this.#requireLead();
      return this.#site.put(this.node, key, value());
    });
    this.#changing = written.catch(() => {});
    return written.then(() => {});
  }

  #get(key: Uint8Array): Uint8Array | undefined {
    using snapshot = this.node.store.localSnapshot();
    return snapshot.get(key)?.value;
  }

  #requireLead(): void {
    if (this.#stopped.signal.aborted || !this.node.store.isLeaderNode())
      throw new LeadershipLostError("another node leads");
  }
}
