/** The real shipper writes the archives of model clusters into one store, on virtual time. */
import { setImmediate as turn } from "node:timers/promises";
import { fromUtf8, toUuid, utf8 } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { LogShipper } from "../log/log-shipper.ts";
import { backupFileName } from "../store/backup-name.ts";
import { BackupStoreError } from "../store/backup-store.ts";
import { collect } from "../testing/collect.ts";
import { MemoryStore } from "../testing/memory-store.ts";
import { ModelLog, RECORD } from "../testing/model-log.ts";
import { NEVER } from "../testing/store-suite.ts";
import { type ArchiveReader, type BackupHeader, readArchive } from "./archive.ts";
import { type MomentRequest, resolveMoment } from "./moment.ts";
import { MomentRefusedError } from "./moment-refused.ts";
import { restoreWindows } from "./restore-windows.ts";
import { recordTimeline, type TimelineRecord } from "./timeline-record.ts";

const SECOND = 1000;
const START_MS = 1_000_000_000;

class World {
  readonly time = new VirtualTime();
  readonly store = new MemoryStore();
  readonly headers: BackupHeader[] = [];
  /** A backup holds only the number of its header. */
  readonly reader: ArchiveReader = {
    peek: async (file) => this.headers[Number(fromUtf8(Buffer.concat(await collect(file))))] as BackupHeader,
  };
  wallMs = START_MS;
  logMs = START_MS;
  #clusters = 0;

  /** `after` is the cluster to restore, with the moment. */
  async cluster(
    role: TimelineRecord["role"],
    after?: { of: Cluster; index: number; atMs: number; cause?: "divergence" },
  ): Promise<Cluster> {
    const id = toUuid(new Uint8Array(16).fill(++this.#clusters));
    const parent = after && {
      id: after.of.id,
      index: after.index,
      logTimeMs: after.atMs,
      cause: after.cause ?? ("restore" as const),
    };
    const cluster = new Cluster(this, { ...RECORD, id, clusterId: id, role, sinceMs: this.wallMs, parent });
    await cluster.start();
    return cluster;
  }

  /** The log time follows the clocks as that of a cluster does. */
  async pass(seconds: number): Promise<void> {
    for (let left = seconds; left > 0; left--) {
      this.wallMs += SECOND;
      this.logMs = Math.max(this.wallMs, this.logMs + 0.9 * SECOND);
      this.time.advance(SECOND);
      await turn();
    }
  }

  setClocks(bySeconds: number): void {
    this.wallMs += bySeconds * SECOND;
    this.logMs = Math.max(this.wallMs, this.logMs);
  }

  remove(part: string): void {
    for (const path of this.store.state.files.keys()) if (path.includes(part)) this.store.state.files.delete(path);
  }

  archive() {
    return readArchive(this.store, this.reader, NEVER);
  }

  async resolve(request: Partial<MomentRequest> = {}) {
    return resolveMoment(await this.archive(), { nowMs: this.wallMs, ...request }, NEVER);
  }

  async refusal(request: Partial<MomentRequest> = {}): Promise<MomentRefusedError> {
    const result = await this.resolve(request).catch((error: unknown) => error);
    expect(result).toBeInstanceOf(MomentRefusedError);
    return result as MomentRefusedError;
  }
}

class Cluster {
  readonly id: string;
  readonly owner: string;
  readonly log: ModelLog;
  readonly #world: World;
  #record: TimelineRecord;
  #shipper: LogShipper | undefined;
  #term = new AbortController();

  constructor(world: World, record: TimelineRecord) {
    this.#world = world;
    this.#record = record;
    this.id = record.id;
    this.owner = record.id.replaceAll("-", "").slice(0, 16);
    this.log = new ModelLog(() => world.logMs).append((record.parent?.index ?? 0) + 1);
  }

  async start(): Promise<void> {
    await recordTimeline(this.#world.store, { record: this.#record, owner: this.owner }, this.log, NEVER);
    this.backUp();
    await this.elect();
    await this.write();
  }

  backUp(): void {
    const { store, headers, logMs } = this.#world;
    const position = this.log.at(this.log.entries.length);
    const timeline = this.#record.parent && this.#record;
    const name = backupFileName({ filePrefix: "p", timeMs: logMs, owner: this.owner });
    store.state.files.set(name, utf8(`${headers.push({ ...this.#record, position, timeline }) - 1}`));
  }

  async elect(): Promise<void> {
    this.lose();
    this.#term = new AbortController();
    const world = this.#world;
    const start = this.log.at((this.#record.parent?.index ?? 0) + 1);
    const clock = () => ({ logMs: world.logMs, wallMs: world.wallMs, monotonicMs: world.time.monotonicMs() });
    this.#shipper = new LogShipper(
      { record: this.#record, owner: this.owner, start, embedsMarks: true, intervalMs: 0 },
      { store: world.store, log: this.log, timers: world.time, clock, confirm: async () => {} },
    );
    void this.#shipper.run(this.#term.signal);
    await turn();
  }

  /** Writes one entry between two quiet seconds. Returns it with the time on the wall. */
  async write(): Promise<{ index: number; atMs: number; logMs: number }> {
    await this.#world.pass(1);
    const { wallMs: atMs, logMs } = this.#world;
    this.log.append();
    this.#shipper?.notify();
    await this.#world.pass(2);
    return { index: this.log.entries.length, atMs, logMs };
  }

  async release(): Promise<void> {
    this.#record = { ...this.#record, role: "successor", sinceMs: this.#world.wallMs };
    await this.elect();
  }

  async stop(): Promise<void> {
    this.#shipper?.finish({ closes: true });
    await turn();
  }

  lose(): void {
    this.#term.abort();
  }
}

describe("a moment of one timeline", () => {
  it("is proven by a later entry or by a mark, and refused after the last mark", async () => {
    const world = new World();
    const cluster = await world.cluster("original");
    const { atMs, index } = await cluster.write();
    await world.pass(90);
    cluster.lose();
    expect((await world.resolve({ untilMs: atMs - 1 })).log).toMatchObject({ lastIndex: index, chain: undefined });
    expect(await world.resolve({ untilMs: atMs + 50 * SECOND })).toMatchObject({ isNewest: true, isClosed: false });
    const lastGoodMs = START_MS + 60 * SECOND;
    expect(await world.refusal({ untilMs: lastGoodMs + 1 })).toMatchObject({ reason: "incomplete", lastGoodMs });
    expect(await world.refusal({ untilMs: world.wallMs + 1 })).toMatchObject({ reason: "future", lastGoodMs });
    expect((await world.resolve()).atMs).toBe(lastGoodMs);
  });

  it("is refused if the store has lost the last segments but has their mark", async () => {
    const world = new World();
    const cluster = await world.cluster("original");
    const [kept, lost] = [await cluster.write(), await cluster.write()];
    await cluster.stop();
    expect(await world.resolve()).toMatchObject({ isClosed: true });
    world.remove(`log-${cluster.owner}/${String(lost.index).padStart(16, "0")}`);
    expect(await world.refusal()).toMatchObject({ reason: "gap", lastGoodMs: kept.atMs });
    expect(await world.resolve({ untilMs: kept.atMs })).toMatchObject({ isNewest: false, isClosed: false });
  });

  it("needs no later file if a mark proves it, so their damage does not matter", async () => {
    const world = new World();
    const cluster = await world.cluster("original");
    const kept = await cluster.write();
    await world.pass(54);
    const untilMs = START_MS + 60 * SECOND;
    await world.pass(1);
    cluster.backUp();
    const cut = await cluster.write();
    const { files } = world.store.state;
    for (const path of files.keys())
      if (path.includes(`/${String(cut.index).padStart(16, "0")}`)) files.set(path, new Uint8Array(0));
    const newest = (await world.archive()).timelines[0]?.backups[0]?.name;
    world.store.state.onCall = (call, path) => {
      if (call === "read" && path === newest) throw new BackupStoreError("403 InvalidObjectState");
    };
    expect(await world.resolve({ untilMs })).toMatchObject({ log: { lastIndex: kept.index }, isNewest: false });
  });

  it("is not closed once the cluster has been started again", async () => {
    const world = new World();
    const cluster = await world.cluster("original");
    await cluster.stop();
    await world.pass(300);
    await cluster.elect();
    expect(await world.resolve()).toMatchObject({ isClosed: false, atMs: world.wallMs });
    expect((await world.resolve({ untilMs: world.wallMs - 100 * SECOND })).logTimeMs).toBe(world.wallMs - 100 * SECOND);
  });

  it("is only that of a backup if the schedule has no log", async () => {
    const world = new World();
    (await world.cluster("original")).lose();
    for (const folder of ["log-", "marks-"]) world.remove(folder);
    expect(await world.refusal({ untilMs: START_MS + 1 })).toMatchObject({ lastGoodMs: START_MS });
    expect(await world.resolve({ untilMs: START_MS })).toMatchObject({ log: undefined });
    expect((await world.refusal({ untilMs: START_MS - 1 })).reason).toBe("too early");
  });

  it("fails if the store lists the segments out of order", async () => {
    const world = new World();
    await (await world.cluster("original")).write();
    const archive = await world.archive();
    const folder = (name: string) =>
      Object.assign(world.store.folder(name), {
        async *namesAfter(after: string) {
          yield* (await collect(world.store.folder(name).namesAfter(after, NEVER))).reverse();
        },
      });
    const store = Object.assign(new MemoryStore(world.store.state), { folder });
    await expect(resolveMoment({ ...archive, store }, { nowMs: world.wallMs }, NEVER)).rejects.toThrow("in order");
  });
});

describe("the operator's time", () => {
  it.each([false, true])("is that on the wall after clocks were ahead, with a new leader: %s", async (elects) => {
    const world = new World();
    const cluster = await world.cluster("original");
    const before = await cluster.write();
    world.setClocks(600);
    await cluster.write();
    world.setClocks(-600);
    const first = await cluster.write();
    if (elects) await cluster.elect();
    const [second] = [await cluster.write(), await cluster.write()];
    for (const { atMs, logMs } of [before, first, second])
      expect((await world.resolve({ untilMs: atMs })).logTimeMs).toBe(logMs);
    expect(second.logMs - second.atMs).toBeGreaterThan(590 * SECOND);
  });

  it("is refused if clocks that were behind have shown it again, and no window has it", async () => {
    const world = new World();
    const cluster = await world.cluster("original");
    await world.pass(60);
    world.setClocks(-30);
    const repeated = await cluster.write();
    world.setClocks(30);
    await cluster.write();
    await world.pass(60);
    const { reason, lastGoodMs } = await world.refusal({ untilMs: repeated.atMs });
    expect([reason, (await world.resolve({ untilMs: lastGoodMs })).logTimeMs]).toEqual(["clock", lastGoodMs]);
    const archive = await world.archive();
    const windows = await restoreWindows(archive, cluster.id, NEVER);
    for (let untilMs = START_MS - SECOND; untilMs <= world.wallMs; untilMs += 500) {
      const resolves = await resolveMoment(archive, { untilMs, nowMs: world.wallMs }, NEVER).then(Boolean, () => false);
      expect(
        windows.some(({ fromMs, toMs }) => fromMs <= untilMs && untilMs <= toMs),
        `${untilMs}`,
      ).toBe(resolves);
    }
  });
});

describe("a store with a restored cluster", () => {
  async function restoredBeforeMistake() {
    const world = new World();
    const original = await world.cluster("original");
    const [good, mistake] = [await original.write(), await original.write()];
    await world.pass(5);
    return { world, original, good, mistake, copy: await world.cluster("copy", { of: original, ...good }) };
  }

  it("gives the original and names the copy, whichever of the copy's files it has lost", async () => {
    const { world, original, copy } = await restoredBeforeMistake();
    original.lose();
    await copy.write();
    for (const lost of ["nothing", "-copy.timeline", `marks-${copy.owner}`, `log-${copy.owner}`]) {
      world.remove(lost);
      const { timeline, passedOver } = await world.resolve();
      expect([timeline.id, passedOver], lost).toEqual([original.id, [expect.stringContaining(`${copy.id}: copy of`)]]);
    }
    expect((await world.resolve({ timeline: copy.id.slice(0, 8) })).backup).toContain(copy.owner);
  });

  it("follows the successor's line, which has the moments before its branch and none of the abandoned ones", async () => {
    const { world, original, copy, good, mistake } = await restoredBeforeMistake();
    original.lose();
    await copy.release();
    expect((await world.resolve()).backup).toContain(copy.owner);
    const early = await world.resolve({ untilMs: good.atMs });
    expect([early.timeline.id, early.log?.lastIndex, early.isNewest]).toEqual([copy.id, good.index, false]);
    expect(await world.refusal({ untilMs: mistake.atMs })).toMatchObject({ reason: "branch", lastGoodMs: good.atMs });
    expect((await world.resolve({ timeline: original.id, untilMs: mistake.atMs })).log?.lastIndex).toBe(mistake.index);
    const windows = await restoreWindows(await world.archive(), copy.id, NEVER);
    expect(windows).toMatchObject([{ timeline: original.id, toMs: good.atMs }, { timeline: copy.id }]);
  });

  it("asks for a timeline while the parent writes beside its successor, and not once it has stopped", async () => {
    const { world, original, copy } = await restoredBeforeMistake();
    await copy.release();
    await original.write();
    original.backUp();
    const { reason, message } = await world.refusal();
    expect([reason, message]).toEqual(["several timelines", expect.stringMatching(`${copy.id}[^]*${original.id}`)]);
    expect((await world.resolve({ timeline: copy.id })).log).toBeDefined();
    original.lose();
    await world.pass(200);
    expect(await world.resolve()).toMatchObject({ timeline: { id: copy.id }, passedOver: [/original/] });
  });

  it("asks for a timeline if old disks of the replaced cluster have begun one", async () => {
    const { world, original, copy, good } = await restoredBeforeMistake();
    original.lose();
    await copy.release();
    copy.lose();
    await world.pass(5);
    await world.cluster("successor", { of: original, ...good, cause: "divergence" });
    expect(await world.refusal()).toMatchObject({ reason: "several timelines" });
  });

  it("has only windows that resolve, after the successor's clocks have shown its parent's times again", async () => {
    const { world, original, copy } = await restoredBeforeMistake();
    original.lose();
    await copy.release();
    world.setClocks(-17);
    await copy.write();
    world.setClocks(17);
    await copy.write();
    const windows = await restoreWindows(await world.archive(), copy.id, NEVER);
    expect(windows.map(({ timeline }) => timeline)).toContain(original.id);
    for (const { fromMs, toMs } of windows)
      for (let untilMs = fromMs; untilMs <= toMs; untilMs += 250) await world.resolve({ untilMs });
  });

  it("passes over a replaced cluster that cannot be read, with the reason, but not over its successor", async () => {
    const { world, original, copy } = await restoredBeforeMistake();
    original.lose();
    await copy.release();
    const freeze = (owner: string): void => {
      world.store.state.onCall = (call, path) => {
        if (call === "read" && path.includes(owner)) throw new BackupStoreError("403 InvalidObjectState");
      };
    };
    freeze(original.owner);
    expect((await world.resolve()).passedOver).toEqual([expect.stringContaining("InvalidObjectState")]);
    freeze(copy.owner);
    expect((await world.refusal()).message).toMatch(/cannot be read.*InvalidObjectState/s);
  });

  it("ignores a forged release if it has keys, and otherwise hands its signature on", async () => {
    const { world, original, copy } = await restoredBeforeMistake();
    original.lose();
    const [stored] = (await world.archive()).timelines;
    const record = { ...(stored as TimelineRecord), role: "successor" as const };
    const forger = { sign: () => ({ keyId: 1, mac: new Uint8Array(32).fill(1) }) };
    await recordTimeline(world.store, { record, owner: copy.owner }, forger, NEVER);
    expect((await world.resolve()).signatures.every((each) => copy.log.verify(each))).toBe(false);
    const checked = await readArchive(world.store, { ...world.reader, verify: (each) => copy.log.verify(each) }, NEVER);
    expect(checked.timelines.map(({ role }) => role)).toEqual(["copy", "original"]);
  });
});

describe("a store of release 0.7.0", () => {
  it.each(["an unrelated cluster", "an original that went on beside its copy"])(
    "asks for a timeline beside %s",
    async (kind) => {
      const world = new World();
      const first = await world.cluster("original");
      if (kind === "an unrelated cluster") first.lose();
      const second = await world.cluster("original");
      for (const { owner } of [first, second]) world.remove(`${owner}-original.timeline`);
      if (kind === "an unrelated cluster") {
        for (const folder of ["log", "marks"]) world.remove(`${folder}-${first.owner}`);
        world.headers[0] = { ...(world.headers[0] as BackupHeader), barrierId: "cd".repeat(16) };
      } else await first.write();
      expect((await world.refusal()).reason).toBe("several timelines");
      expect((await world.resolve({ timeline: second.id })).log).toBeDefined();
    },
  );

  it("restores up to its last entry, and goes on under the same timeline", async () => {
    const world = new World();
    const cluster = await world.cluster("original");
    cluster.lose();
    for (const part of ["log-", "marks-", ".timeline"]) world.remove(part);
    const last = await cluster.write();
    const [name, file] = cluster.log.segment(2, last.index, new Uint8Array(16).fill(1));
    world.store.state.files.set(`log-${cluster.owner}/${name}`, file);
    expect(await world.resolve()).toMatchObject({ timeline: { id: cluster.id }, atMs: last.atMs, isClosed: false });
    await cluster.elect();
    const later = await cluster.write();
    expect((await world.archive()).timelines).toHaveLength(1);
    for (const { atMs } of [last, later]) expect((await world.resolve({ untilMs: atMs })).logTimeMs).toBe(atMs);
  });
});
