/** Restores from the archives of simulated clusters, as they were written and after damage. */
import {
  type ArchiveReader,
  encodeSegment,
  listBackups,
  MomentRefusedError,
  readArchive,
  readSegments,
  resolveMoment,
  type Segment,
  segmentFileName,
  segmentFolder,
} from "@strongroom/backup";
import { collect, MemoryStore } from "@strongroom/backup/testing";
import {
  inspectSnapshot,
  peekSnapshot,
  positionAfter,
  type Replay,
  ReplayError,
  replayedSnapshot,
} from "@strongroom/cluster";
import type { Entry } from "@strongroom/raft";
import { toHex } from "@strongroom/runtime";
import { replayInto } from "@strongroom/server/testing";
import { MemoryTable } from "@strongroom/storage/testing";
import { beforeAll, describe, expect, it } from "vitest";
import { ArchiveScene, CLUSTER_ID, OWNER, RECORD } from "./archive-scene.ts";

const NEVER = new AbortController().signal;
const ONLY_SEED = process.env["STRONGROOM_SEED"];
const SEEDS = ONLY_SEED === undefined ? [1, 2, 3, 6] : ONLY_SEED.split(",").map(Number);
const FOLDER = `log-${OWNER}/`;

/** The scene's seal record is only a text. */
const READER: ArchiveReader = {
  async peek(backup) {
    const { metadata, chain, logTimeMs } = (await peekSnapshot(backup)).header;
    return { ...RECORD, position: { index: metadata.index, chain, logTimeMs }, timeline: undefined };
  },
};

type Files = Map<string, Uint8Array>;
type Damage = (files: Files, segment: Segment) => void;

const pathOf = (segment: Segment): string => FOLDER + segmentFileName(segment);
const store = (files: Files, segment: Segment): void => void files.set(pathOf(segment), encodeSegment(segment));
const changed = ({ entries }: Segment): Entry[] =>
  entries.map((entry, at) => (at === 0 ? { ...entry, term: entry.term + 1 } : entry) as Entry);
const changeEntry: Damage = (files, segment) => store(files, { ...segment, entries: changed(segment) });

const DAMAGES: Readonly<Record<string, Damage>> = {
  lost: (files, segment) => void files.delete(pathOf(segment)),
  cut: (files, segment) => void files.set(pathOf(segment), encodeSegment(segment).subarray(0, -9)),
  "of another cluster": (files, segment) => store(files, { ...segment, clusterId: new Uint8Array(16) }),
  "changed under a valid checksum": changeEntry,
  "of another history of the cluster": (files, segment) => {
    const before = { ...segment.before, chain: new Uint8Array(32) };
    store(files, { ...segment, before, after: positionAfter(before, segment.entries as Entry[]) });
  },
};

describe.each(SEEDS)("the archive of the simulated cluster %i", (seed) => {
  const scene = new ArchiveScene(seed);
  beforeAll(() => scene.play(), 120_000);

  /** Checks the digest of every result, over the rows themselves. */
  async function restore(files: Files, untilMs?: number): Promise<Replay> {
    const archive = await readArchive(new MemoryStore({ files }), READER, NEVER);
    const moment = await resolveMoment(archive, { untilMs, nowMs: Number.POSITIVE_INFINITY }, NEVER);
    const table = new MemoryTable();
    const replay = await replayInto(table, moment);
    const { header } = await inspectSnapshot(replayedSnapshot(table, replay));
    expect(toHex(header.digest)).toBe(scene.digests.get(header.metadata.index));
    expect(header.logTimeMs).toBeLessThanOrEqual(untilMs ?? Number.POSITIVE_INFINITY);
    return replay;
  }

  /** Returns undefined after a failure whose last good time can be restored. */
  async function restoreOrFail(files: Files, untilMs?: number): Promise<Replay | undefined> {
    const result = await restore(files, untilMs).catch((error: unknown) => {
      if (error instanceof ReplayError || error instanceof MomentRefusedError) return error;
      throw error;
    });
    if (!(result instanceof Error)) return result;
    const { lastGoodMs = Number.NaN } = result;
    expect(result.message).toContain(new Date(lastGoodMs).toISOString());
    expect((await restore(files, lastGoodMs)).header.logTimeMs).toBe(lastGoodMs);
    return undefined;
  }

  const lastAcknowledged = (untilMs = Number.POSITIVE_INFINITY): number =>
    Math.max(...scene.acknowledged.filter(({ timeMs }) => timeMs <= untilMs).map(({ index }) => index));

  /** A copy of the store with the backup from which the most segments follow each other to the end, and those segments. */
  async function longestReplay(): Promise<{ readonly files: Files; readonly segments: readonly Segment[] }> {
    const files = new Map(scene.store.state.files);
    const backups = await listBackups(scene.store, "", NEVER);
    for (const { name } of backups.slice(0, -1)) {
      const without = new Map([...files].filter(([path]) => path !== name));
      if ((await restoreOrFail(without)) !== undefined) files.delete(name);
    }
    const from = { clusterId: CLUSTER_ID, index: (await restore(files)).start.metadata.index };
    return { files, segments: await collect(readSegments(segmentFolder(scene.store, OWNER), from, NEVER)) };
  }

  it("restores every acknowledged write, although leaders died during uploads and the store failed", async () => {
    const { header } = await restore(scene.store.state.files);
    expect(scene.killedUploads).toBe(2);
    expect(header.metadata.index).toBeGreaterThanOrEqual(lastAcknowledged());
  });

  it("restores the digest of any moment, and fails only in a gap", async () => {
    for (const { timeMs } of scene.acknowledged.slice(2).filter(() => scene.random.below(6) === 0)) {
      const replay = await restoreOrFail(scene.store.state.files, timeMs);
      if (replay === undefined) expect(scene.gaps).toBeGreaterThan(0);
      else expect(replay.header.metadata.index).toBeGreaterThanOrEqual(lastAcknowledged(timeMs));
    }
  });

  /** Returns a copy of the store in which one segment has the damage. */
  async function damagedAt(pick: (count: number) => number, damage: Damage): Promise<Files> {
    const { files, segments } = await longestReplay();
    const { index } = (segments[pick(segments.length)] as Segment).after;
    // The segments of two leaders may overlap, and one of them is enough.
    const covering = segments.filter(({ before, after }) => before.index < index && index <= after.index);
    const kept = new Set(segments.map(pathOf));
    for (const path of files.keys()) if (path.startsWith(FOLDER) && !kept.has(path)) files.delete(path);
    for (const segment of covering) damage(files, segment);
    return files;
  }

  it.each(Object.entries(DAMAGES))("names the last good time if a segment is %s", async (_name, damage) => {
    const files = await damagedAt((count) => scene.random.below(count - 1), damage);
    expect((await restoreOrFail(files))?.header.metadata.index).toBeUndefined();
  });

  it("refuses a changed entry in the last segment, which no later one contradicts", async () => {
    const files = await damagedAt((count) => count - 1, changeEntry);
    await expect(restore(files)).rejects.toThrow("were changed");
  });

  it("applies each entry once if segments are repeated and overlap, also beside a cut one", async () => {
    const { files, segments } = await longestReplay();
    for (const [at, next] of segments.entries()) {
      const first = segments[at - 1];
      if (first?.after.index !== next.before.index || scene.random.below(2) === 0) continue;
      store(files, { ...next, before: first.before, entries: [...first.entries, ...next.entries] });
      DAMAGES["cut"]?.(files, next);
    }
    expect((await restore(files)).header.metadata.index).toBeGreaterThanOrEqual(lastAcknowledged());
  });
});
