import { fromUtf8, present, untilAborted, utf8 } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { decodeSegment, encodeSegment } from "../log/segment.ts";
import { segmentFileName } from "../log/segment-name.ts";
import { readSegments } from "../log/segment-reader.ts";
import { backupFileName } from "../store/backup-name.ts";
import { BackupStoreError } from "../store/backup-store.ts";
import { removeOldBackups, removeOldLog } from "../store/retention.ts";
import { collect } from "../testing/collect.ts";
import { MemoryStore } from "../testing/memory-store.ts";
import { CLUSTER_ID, ModelLog, OWNER, RECORD } from "../testing/model-log.ts";
import { NEVER } from "../testing/store-suite.ts";
import { type ArchiveReader, readArchive } from "../timelines/archive.ts";
import { RIGHT_CLOCKS } from "../timelines/clock-history.ts";
import { encodeMark, markFileName } from "../timelines/mark.ts";
import { resolveMoment } from "../timelines/moment.ts";
import { FileDamagedError } from "../timelines/signed-file.ts";
import { ReadBack, type ReadBackFinding, type ReadBackProgress } from "./read-back.ts";
import { mergedSpans } from "./spans.ts";

/** Entry N has the time of N times ten seconds, and a backup is its index and an exclamation mark. */
const STEP_MS = 10_000;

class Scene {
  readonly time = new VirtualTime();
  readonly log = new ModelLog((index) => index * STEP_MS).append();
  readonly store = new MemoryStore();
  readonly files = this.store.state.files;
  record = RECORD;
  owner = OWNER;
  startIndex = 1;
  windowFromMs = 0;
  pendingFile: string | undefined;
  readonly reader: ArchiveReader = {
    peek: async (file) => {
      const index = Number.parseInt(await textOf(file), 10);
      if (Number.isNaN(index)) throw new FileDamagedError("it is no backup");
      return { ...RECORD, position: this.log.at(index), timeline: index < this.startIndex ? RECORD : this.record };
    },
  };
  readBack = this.elect();

  elect(progress?: ReadBackProgress): ReadBack {
    const { store, reader, log, time } = this;
    this.readBack = new ReadBack(
      { store, reader, log, verifyBackup, timers: time, clock: time, restMs: 5000 },
      progress,
    );
    return this.readBack;
  }

  /** Takes a backup, and ships `count` segments of one entry each. */
  run(count: number): this {
    const index = this.log.entries.length;
    this.files.set(this.backup(index), utf8(`${index}!`));
    return this.ship(count);
  }

  ship(count: number): this {
    const { log, record, owner } = this;
    for (let left = count; left > 0; left--) {
      const index = log.append().entries.length;
      const [name, file] = log.segment(index, index);
      this.files.set(`log-${owner}/${name}`, file);
    }
    const position = log.at(log.entries.length);
    const mark = { position, completeMs: position.logTimeMs + 5000, isClosing: false, clock: RIGHT_CLOCKS };
    this.files.set(`marks-${owner}/${markFileName(mark)}`, encodeMark({ ...mark, record, owner }, log));
    return this;
  }

  backup(index: number): string {
    return backupFileName({ filePrefix: "b", timeMs: index * STEP_MS, owner: this.owner });
  }

  segment(index: number): string {
    return `log-${this.owner}/${this.log.segment(index, index)[0]}`;
  }

  cut(path: string, end = -1): void {
    this.files.set(path, this.files.get(path)?.subarray(0, end) ?? new Uint8Array(0));
  }

  async rounds(count = 1): Promise<ReadBackFinding> {
    const { record, owner, windowFromMs, startIndex, pendingFile } = this;
    const target = { timeline: record.id, owner, windowFromMs, startIndex, pendingFile };
    const finding = await this.readBack.round(target, NEVER);
    this.time.advance(finding.restMs);
    return count > 1 ? this.rounds(count - 1) : finding;
  }

  /** The spans in seconds, and the damage. */
  async claim(rounds = 1): Promise<[string, string | undefined]> {
    const { windows, damage } = await this.rounds(rounds);
    const spans = mergedSpans(windows).map(({ fromMs, toMs }) => `${fromMs / 1000}-${(toMs + 1) / 1000}`);
    return [spans.join(" "), damage];
  }

  /** Reads what a restore to that time reads. */
  async restore(untilMs: number): Promise<void> {
    const archive = await readArchive(this.store, this.reader, NEVER);
    const { backup, log } = await resolveMoment(archive, { timeline: this.record.id, untilMs, nowMs: untilMs }, NEVER);
    const index = await verifyBackup(this.store.read(backup, NEVER));
    for await (const { after } of log ? readSegments(log.folder, { clusterId: CLUSTER_ID, index }, NEVER) : []) {
      if (after.logTimeMs > untilMs || after.index === log?.lastIndex) return;
    }
  }
}

async function textOf(file: AsyncIterable<Uint8Array>): Promise<string> {
  return fromUtf8(Buffer.concat(await collect(file)));
}

async function verifyBackup(file: AsyncIterable<Uint8Array>): Promise<number> {
  const text = await textOf(file);
  if (!text.endsWith("!")) throw new FileDamagedError("the backup is cut");
  return Number.parseInt(text, 10);
}

/** Has backups at 10 and at 60 seconds, and a mark at 115. */
async function readScene(): Promise<Scene> {
  const scene = new Scene().run(5).run(5);
  expect(await scene.claim()).toEqual(["10-115", undefined]);
  return scene;
}

describe("ReadBack", () => {
  it("claims only as far as it has read, and writes nothing", async () => {
    const scene = await readScene();
    scene.store.state.onCall = (call) => expect(["list", "read"]).toContain(call);
    expect(await scene.ship(2).claim()).toEqual(["10-135", undefined]);
    scene.ship(2).cut(scene.segment(14));
    expect(await scene.claim()).toEqual(["10-130", expect.stringContaining("cut or damaged")]);
  });

  it.each<[string, (scene: Scene, path: string) => unknown, string]>([
    ["missing", (scene, path) => scene.files.delete(path), "no usable segment"],
    ["cut", (scene, path) => scene.cut(path), "cut or damaged"],
    ["emptied", (scene, path) => scene.cut(path, 0), "cannot be used"],
    ["signed with another key", (scene, path) => rewrite(scene, path, { mac: new Uint8Array(32).fill(1) }), "changed"],
    [
      "of another history",
      (scene, path) => scene.files.set(path, new ModelLog((index) => index * STEP_MS).append(4, 9).segment(4, 4)[1]),
      "another history",
    ],
    [
      "in cold storage",
      (scene, path) => {
        scene.store.state.onCall = (call, at) => {
          if (call === "read" && at === path) throw new BackupStoreError("InvalidObjectState");
        };
      },
      "InvalidObjectState",
    ],
  ])("shows a gap for an old segment that is %s, until it is back", async (_, damage, reason) => {
    const scene = await readScene();
    const path = scene.segment(4);
    const file = present(scene.files.get(path), "it was shipped");
    damage(scene, path);
    expect(await scene.claim(5)).toEqual(["10-30 60-115", expect.stringContaining(reason)]);
    expect(await scene.claim(5)).toEqual(["10-30 60-115", expect.stringContaining(reason)]);
    scene.files.set(path, file);
    scene.store.state.onCall = undefined;
    expect(await scene.claim()).toEqual(["10-115", undefined]);
  });

  it("misses segments that it has never seen, if a mark vouches for them", async () => {
    const scene = (await readScene()).ship(2);
    scene.files.delete(scene.segment(13));
    expect(await scene.claim()).toEqual(["10-120", expect.stringContaining("has the entry 13")]);
  });

  it("takes a gap that the shipper has left for no damage", async () => {
    const scene = await readScene();
    scene.startIndex = scene.log.append(3).entries.length;
    expect(await scene.run(1).claim()).toEqual(["10-110 140-155", undefined]);
  });

  it("leaves out the times for which a restore would take a cut backup", async () => {
    const scene = (await readScene()).run(2);
    scene.cut(scene.backup(6));
    expect(await scene.claim()).toEqual(["10-50 110-135", expect.stringContaining("the backup is cut")]);
    scene.files.delete(scene.backup(6));
    expect(await scene.claim()).toEqual(["10-135", undefined]);
  });

  it("misses the backup with which the window begins, until the window has moved on", async () => {
    const scene = await readScene();
    scene.files.delete(scene.backup(1));
    expect(await scene.claim()).toEqual(["60-115", expect.stringContaining("with which the window begins")]);
    scene.windowFromMs = 60_000;
    expect(await scene.claim()).toEqual(["60-115", undefined]);
  });

  it("waits for a backup that its writer is still verifying", async () => {
    const scene = (await readScene()).run(1);
    scene.pendingFile = scene.backup(11);
    scene.cut(scene.pendingFile);
    expect(await scene.claim()).toEqual(["10-115", undefined]);
  });

  it("keeps its claim through a short outage, and withdraws it if the store stays out of order", async () => {
    const scene = await readScene();
    const { prototype } = MemoryStore;
    using listing = vi.spyOn(prototype, "namesAfter").mockImplementation(async function* (this: MemoryStore, after) {
      yield* (await this.list("", NEVER)).flatMap(({ name }) => (name > after ? [name] : [])).reverse();
    });
    expect(await scene.claim(2)).toEqual(["10-115", undefined]);
    expect(await scene.claim(12)).toEqual(["", expect.stringContaining("in order")]);
    listing.mockRestore();
    expect(await scene.claim()).toEqual(["10-115", undefined]);
  });

  it("ends a round in which the store stays silent", async () => {
    const scene = await readScene();
    scene.store.state.onCall = (_call, _path, signal) => untilAborted(new Promise(() => {}), signal);
    const round = scene.claim();
    scene.time.advance(60_000);
    expect(await round).toEqual(["", expect.stringContaining("does not answer")]);
  });

  it("lets the next leader go on from its progress, and notice what has gone meanwhile", async () => {
    const scene = await readScene();
    scene.elect(JSON.parse(JSON.stringify((await scene.rounds()).progress)));
    scene.startIndex = 6;
    scene.files.delete(scene.segment(3));
    const reads: string[] = [];
    scene.store.state.onCall = (call, path) => void (call === "read" && path.endsWith(".seg") && reads.push(path));
    expect(await scene.claim()).toEqual(["10-20 60-115", expect.stringContaining("has the entry 3")]);
    expect(reads).toEqual([]);
  });

  it("claims the parent's log up to the branch, and takes its removal for no damage", async () => {
    const scene = new Scene().run(5);
    const parent = { id: RECORD.id, index: 4, logTimeMs: 40_000, cause: "restore" } as const;
    scene.record = { ...RECORD, id: RECORD.id.replaceAll("7", "8"), role: "successor", sinceMs: 1, parent };
    [scene.owner, scene.startIndex] = ["00000000000000bb", 6];
    expect(await scene.run(2).claim()).toEqual(["10-40 60-85", undefined]);
    for (const path of scene.files.keys()) if (path.includes(OWNER)) scene.files.delete(path);
    expect(await scene.claim()).toEqual(["60-85", undefined]);
  });

  it("reads a long log in parts, and then lists only its end", async () => {
    const scene = new Scene().run(0);
    let before = scene.log.at(1);
    for (const entry of scene.log.append(2100).entries.slice(1)) {
      const header = { clusterId: CLUSTER_ID, before, after: scene.log.positionAfter(before, [entry]) };
      const file = encodeSegment({ ...header, ...scene.log.sign(), entries: [entry] });
      scene.files.set(`log-${OWNER}/${segmentFileName(header)}`, file);
      before = header.after;
    }
    expect(await scene.run(1).claim()).toEqual(["10-20010", undefined]);
    expect(await scene.claim()).toEqual(["10-21025", undefined]);
    using listing = vi.spyOn(MemoryStore.prototype, "namesAfter");
    expect(await scene.ship(1).claim()).toEqual(["10-21035", undefined]);
    // Only the marks, and the segments that are read again, are listed from the start.
    expect(listing.mock.calls.filter(([after]) => after < "0000000000002000")).toHaveLength(2);
  });

  it("claims only times that restore, after any damage and after retention", async () => {
    const harm = fc.record({ at: fc.nat(), kind: fc.constantFrom("lose", "cut", "empty") });
    const counts = fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 4 });
    const property = fc.asyncProperty(
      counts,
      fc.array(harm, { maxLength: 3 }),
      fc.nat(12),
      async (runs, harms, from) => {
        const scene = new Scene();
        for (const count of runs) await scene.run(count).rounds();
        scene.windowFromMs = from * STEP_MS;
        for (const { at, kind } of harms) {
          const path = [...scene.files.keys()][at % scene.files.size] ?? "";
          if (kind === "lose") scene.files.delete(path);
          else scene.cut(path, kind === "cut" ? -1 : 0);
        }
        const { windows, progress } = await scene.rounds(14);
        const verifiedMs = (scene.log.entries.length - (runs.at(-1) ?? 0)) * STEP_MS;
        const retention = { owner: OWNER, verifiedMs, windowFromMs: progress.baseMs };
        await removeOldBackups(scene.store, { ...retention, retain: 1 }, NEVER);
        await removeOldLog(scene.store, { ...retention, mayGoOn: async () => true }, NEVER);
        if (harms.length === 0) expect(mergedSpans(windows)).toHaveLength(1);
        for (const { fromMs, toMs } of mergedSpans(windows)) {
          for (let timeMs = fromMs; timeMs < toMs; timeMs += STEP_MS / 2) await scene.restore(timeMs);
          await scene.restore(toMs);
        }
      },
    );
    await fc.assert(property);
  });
});

function rewrite({ files }: Scene, path: string, changes: object): void {
  files.set(path, encodeSegment({ ...decodeSegment(present(files.get(path), "it was shipped")), ...changes }));
}
