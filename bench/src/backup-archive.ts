/**
 * The part of `npm run bench -- backup` about the archived log. Three nodes take writes at full load, in turns with and
 * without an archive in a folder. The log of a longer turn is then restored.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import {
  encodeSegment,
  FolderStore,
  listBackups,
  readSegments,
  segmentFileName,
  segmentFolder,
} from "@strongroom/backup";
import type { LocalCluster } from "@strongroom/cli";
import { peekSnapshot, positionAfter } from "@strongroom/cluster";
import type { Entry } from "@strongroom/raft";
import { present } from "@strongroom/runtime";
import { AUTO, call, STRONGROOM, startArchive } from "./backup-schedule.ts";
import { median } from "./median.ts";
import { processMemory } from "./process-memory.ts";
import { type LoadResult, wrkLoad } from "./wrk.ts";

export interface ArchiveFigures {
  readonly writesPerSecond: number;
  readonly writesPerSecondArchived: number;
  /** The median of the ratios of neighbouring turns. */
  readonly keptRate: number;
  /** Counts the time by which the restore of the folder exceeds that of its backup alone. */
  readonly replayedPerSecond: number;
  /** The replay's rate over the rate at which these writes were made. */
  readonly replaySpeed: number;
  /** The peak memory of a restore: for a tenth of the log, and for all of it in few and in many segments. */
  readonly memory: readonly { readonly log: string; readonly segments: number; readonly peakMib: number }[];
}

interface ArchiveOptions {
  readonly directory: string;
  readonly seconds: number;
  readonly turns: number;
}

interface Cut {
  /** The most entries of a segment. */
  readonly size: number;
  /** The most segments. Default: no limit. */
  readonly limit?: number;
}

const CLIENTS = 64;
const LONG_TURN = 5;
const ARCHIVED_MS = 5000;
const SMALL_SEGMENT_ENTRIES = 4;
const NEVER = new AbortController().signal;

export async function measureArchive(cluster: LocalCluster, options: ArchiveOptions): Promise<ArchiveFigures> {
  const { directory, seconds, turns } = options;
  const writes = async (duration: number): Promise<LoadResult> => {
    const targets = cluster.nodes.map(({ apiAddress }) => apiAddress);
    const result = await wrkLoad({
      targets,
      clients: CLIENTS,
      token: cluster.rootToken,
      operation: "write",
      seconds: duration,
    });
    if (result.failures > 0) throw new Error(`${result.failures} writes failed`);
    return result;
  };
  const archived = async (name: string, work: () => Promise<LoadResult>): Promise<LoadResult> => {
    await startArchive(cluster, name, join(directory, name));
    const result = await work();
    const { archive_behind_since: behind, archive_gap_from: gap } = await call(cluster, `${AUTO}/status/${name}`);
    if (behind || gap) throw new Error("the archive fell behind");
    await cluster.request(0, { method: "DELETE", path: `${AUTO}/config/${name}` });
    return result;
  };

  // The long turn comes first: it warms the nodes up, and fills the history of each secret.
  const replayed = await archived("long", async () => sleep(ARCHIVED_MS, await writes(LONG_TURN * seconds)));
  const pairs: { readonly plain: number; readonly kept: number }[] = [];
  for (let turn = 0; turn < turns; turn++) {
    const before = turn % 2 === 0 ? await writes(seconds) : undefined;
    const kept = await archived(`turn-${turn}`, () => writes(seconds));
    pairs.push({ plain: (before ?? (await writes(seconds))).perSecond, kept: kept.perSecond });
  }
  await Promise.all(cluster.nodes.map(({ index }) => cluster.kill(index)));

  const [folder, target] = [join(directory, "long"), join(directory, "restored")];
  const { name } = present((await listBackups(new FolderStore(folder), "", NEVER))[0], "the folder has a backup");
  const replaySeconds = (await restore(folder, target)).seconds - (await restore(join(folder, name), target)).seconds;
  const replayedPerSecond = (replayed.requests ?? 0) / replaySeconds;
  const memoryOf = async (log: string, cut: Cut) => {
    const copy = join(directory, "cut");
    const segments = await copyInSegments(folder, copy, cut);
    const { peakMib } = await restore(copy, target);
    rmSync(copy, { recursive: true });
    return { log, segments, peakMib };
  };
  const many = await memoryOf("all", { size: SMALL_SEGMENT_ENTRIES });
  const few = await memoryOf("all", { size: 10 * SMALL_SEGMENT_ENTRIES });
  const tenth = await memoryOf("a tenth", { size: SMALL_SEGMENT_ENTRIES, limit: Math.round(many.segments / 10) });
  return {
    writesPerSecond: median(pairs.map(({ plain }) => plain)),
    writesPerSecondArchived: median(pairs.map(({ kept }) => kept)),
    keptRate: median(pairs.map(({ plain, kept }) => kept / plain)),
    replayedPerSecond,
    replaySpeed: replayedPerSecond / replayed.perSecond,
    memory: [tenth, few, many],
  };
}

export function archiveText(figures: ArchiveFigures): string {
  const { writesPerSecond, writesPerSecondArchived, keptRate, replayedPerSecond, replaySpeed, memory } = figures;
  const peaks = memory.map(
    ({ log, segments, peakMib }) => `${peakMib.toFixed(0)} MiB for ${log} in ${segments} segments`,
  );
  return (
    `archive: writes ${writesPerSecond.toFixed(0)}/s without and ${writesPerSecondArchived.toFixed(0)}/s with it (${keptRate.toFixed(2)}), ` +
    `replay ${replayedPerSecond.toFixed(0)} writes/s (${replaySpeed.toFixed(1)} times as fast), memory ${peaks.join(", ")}\n`
  );
}

async function restore(
  source: string,
  target: string,
): Promise<{ readonly seconds: number; readonly peakMib: number }> {
  const startMs = performance.now();
  const args = ["operator", "raft", "snapshot", "restore", `-data-dir=${target}`, source];
  const child = spawn(STRONGROOM, args, { stdio: ["ignore", "ignore", "pipe"] });
  const messages = text(child.stderr);
  let peakMib = 0;
  const sampling = setInterval(() => {
    // A process that has just ended reports no memory.
    peakMib = Math.max(peakMib, processMemory(present(child.pid, "the restore runs")).peakMib || 0);
  }, 20);
  const [code] = await once(child, "exit").finally(() => clearInterval(sampling));
  if (code !== 0) throw new Error(`the restore of ${source} failed: ${await messages}`);
  const seconds = (performance.now() - startMs) / 1000;
  rmSync(target, { recursive: true });
  return { seconds, peakMib };
}

/**
 * Copies a backup with the start of its log in segments of another size. Hours of a quiet cluster give small ones.
 * Returns their number. Their MACs are wrong, which only an unsealing would notice.
 */
async function copyInSegments(
  from: string,
  to: string,
  { size, limit = Number.POSITIVE_INFINITY }: Cut,
): Promise<number> {
  const store = new FolderStore(from);
  const { name, owner } = present((await listBackups(store, "", NEVER))[0], "the folder has a backup");
  const { clusterId, metadata } = (await peekSnapshot(store.read(name, NEVER))).header;
  const folder = join(to, `log-${owner}`);
  mkdirSync(folder, { recursive: true });
  copyFileSync(join(from, name), join(to, name));
  let count = 0;
  for await (const segment of readSegments(segmentFolder(store, owner), { clusterId, index: metadata.index }, NEVER)) {
    let { before } = segment;
    for (let at = 0; at < segment.entries.length; at += size) {
      const entries = segment.entries.slice(at, at + size) as Entry[];
      const small = { ...segment, before, after: positionAfter(before, entries), entries };
      writeFileSync(join(folder, segmentFileName(small)), encodeSegment(small));
      before = small.after;
      if (++count >= limit) return count;
    }
  }
  return count;
}
