/** Restores from the archive of one simulated cluster, as it was written and after damage to its segments. */
import {
  encodeSegment,
  listBackups,
  readSegments,
  type Segment,
  segmentFileName,
  segmentFolder,
} from "@strongroom/backup";
import { collect, MemoryStore } from "@strongroom/backup/testing";
import { positionAfter, type Replay } from "@strongroom/cluster";
import type { Entry } from "@strongroom/raft";
import { toUuid } from "@strongroom/runtime";
import { beforeAll, describe, expect, it } from "vitest";
import { ownerOf } from "./archive-leader.ts";
import { NEVER, restoreMoment } from "./archive-restore.ts";
import { ArchiveScene, CLUSTER_ID, plainScript } from "./archive-scene.ts";
import type { Files } from "./archive-store.ts";

const ONLY_SEED = process.env["STRONGROOM_SEED"];
const SEEDS = ONLY_SEED === undefined ? [2, 3] : ONLY_SEED.split(",").map(Number);
const OWNER = ownerOf(toUuid(CLUSTER_ID));
const FOLDER = `log-${OWNER}/`;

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
  const scene = new ArchiveScene(seed, plainScript);
  const { clock, oracle, random, tally, store: written } = scene.world;
  const { history } = scene.serving;
  beforeAll(() => scene.play(), 120_000);

  /** The oracle checks the digest and the time of every result. */
  async function attempt(files: Files, untilMs?: number) {
    const request = { untilMs, nowMs: Number.POSITIVE_INFINITY };
    const outcome = await restoreMoment(new MemoryStore({ files }), request);
    if (outcome.kind === "restored") oracle.checkState(request, outcome);
    return outcome;
  }

  async function restore(files: Files, untilMs?: number): Promise<Replay> {
    const outcome = await attempt(files, untilMs);
    if (outcome.kind === "refused") throw outcome.error;
    return outcome.replay;
  }

  /** Returns undefined after a failure whose last good time can be restored. */
  async function restoreOrFail(files: Files, untilMs?: number): Promise<Replay | undefined> {
    const outcome = await attempt(files, untilMs);
    if (outcome.kind === "restored") return outcome.replay;
    const { lastGoodMs = Number.NaN, message } = outcome.error;
    expect(message).toContain(new Date(lastGoodMs).toISOString());
    await restore(files, lastGoodMs);
    return undefined;
  }

  const lastAcknowledged = (): number => history.acknowledgedBefore(Number.POSITIVE_INFINITY);

  /** A copy of the store with the backup from which the most segments follow each other to the end, and those segments. */
  async function longestReplay(): Promise<{ readonly files: Files; readonly segments: readonly Segment[] }> {
    const files = new Map(written.files);
    const backups = await listBackups(new MemoryStore({ files }), "", NEVER);
    for (const { name } of backups.slice(0, -1)) {
      const without = new Map([...files].filter(([path]) => path !== name));
      if ((await restoreOrFail(without)) !== undefined) files.delete(name);
    }
    const from = { clusterId: CLUSTER_ID, index: (await restore(files)).start.metadata.index };
    return {
      files,
      segments: await collect(readSegments(segmentFolder(new MemoryStore({ files }), OWNER), from, NEVER)),
    };
  }

  it("restores every acknowledged write, although leaders died during uploads and the store failed", async () => {
    const { header } = await restore(written.files);
    expect(tally.marks.get("killed upload")).toBe(2);
    expect(header.metadata.index).toBeGreaterThanOrEqual(lastAcknowledged());
  });

  it("restores the digest of any moment, and fails only in a gap", async () => {
    const [first] = oracle.debtsOf(toUuid(CLUSTER_ID));
    const later = history.writes.filter(({ beganMs }) => beganMs > (first?.fromMs ?? 0));
    for (const { acknowledgedMs } of later.filter(() => random.below(12) === 0)) {
      const replay = await restoreOrFail(written.files, clock.wallAt(acknowledgedMs));
      if (replay === undefined) expect(tally.marks.get("gap")).toBeGreaterThan(0);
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
    const files = await damagedAt((count) => random.below(count - 1), damage);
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
      if (first?.after.index !== next.before.index || random.below(2) === 0) continue;
      store(files, { ...next, before: first.before, entries: [...first.entries, ...next.entries] });
      DAMAGES["cut"]?.(files, next);
    }
    expect((await restore(files)).header.metadata.index).toBeGreaterThanOrEqual(lastAcknowledged());
  });
});
