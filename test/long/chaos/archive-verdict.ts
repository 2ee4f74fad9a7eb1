/** Replays the archive of `chaos:archive`, whole and damaged. Each check returns its violations. */
import { buffer } from "node:stream/consumers";
import {
  type BackupStore,
  encodeSegment,
  listBackups,
  MomentRefusedError,
  readSegments,
  type Segment,
  segmentFileName,
  segmentFolder,
} from "@strongroom/backup";
import { collect, MemoryStore } from "@strongroom/backup/testing";
import { peekSnapshot, ReplayError } from "@strongroom/cluster";
import { present, type Random, toHex } from "@strongroom/runtime";
import { OFFLINE_READER, openRestorePoint, readArchive, resolveMoment } from "@strongroom/server/backups";
import type { Gap, Moment } from "./archive-faults.ts";

interface Place {
  readonly store: BackupStore;
  readonly workDirectory: string;
}

type Outcome = Omit<Moment, "after"> | ReplayError | MomentRefusedError;

const NEVER = new AbortController().signal;

/** Every replay begins with the first backup, so it passes through all events before its moment. */
export async function checkMoments(place: Place, moments: readonly Moment[]): Promise<string[]> {
  const violations: string[] = [];
  for (const moment of moments) violations.push(...differences(moment, await replay(place, "first", moment.logTimeMs)));
  return violations;
}

/** A copy of the archive has one segment that is lost, cut, from another cluster, or there twice. */
export async function checkDamage(place: Place, random: Random): Promise<string[]> {
  const first = present((await listBackups(place.store, "", NEVER)).at(-1), "there is a backup");
  const snapshot = await buffer(place.store.read(first.name, NEVER));
  const { clusterId, metadata } = (await peekSnapshot(place.store.read(first.name, NEVER))).header;
  const folder = segmentFolder(place.store, first.owner);
  const segments: Segment[] = await collect(readSegments(folder, { clusterId, index: metadata.index }, NEVER));
  const candidates = segments.slice(1, -1).filter((segment, at) => {
    const isAlone =
      segments[at + 2]?.before.index === segment.after.index && segments[at]?.after.index === segment.before.index;
    return isAlone && segment.entries.length > 1;
  });
  const victim = present(candidates[random.below(candidates.length)], "a segment overlaps no other");
  const file = (segment: Segment): [string, Uint8Array] => [
    `log-${first.owner}/${segmentFileName(segment)}`,
    encodeSegment(segment),
  ];
  const withVictimAs = (...files: [string, Uint8Array][]): Place => {
    const others = segments.filter((segment) => segment !== victim).map(file);
    return { ...place, store: new MemoryStore({ files: new Map([[first.name, snapshot], ...others, ...files]) }) };
  };

  const [path, bytes] = file(victim);
  const damaged = {
    lost: withVictimAs(),
    cut: withVictimAs([path, bytes.subarray(0, random.below(bytes.length))]),
    foreign: withVictimAs(file({ ...victim, clusterId: new Uint8Array(16) })),
  };
  const violations: string[] = [];
  for (const [name, copy] of Object.entries(damaged)) {
    violations.push(...failsAt(`a ${name} segment`, await replay(copy, "first"), victim.before.logTimeMs));
    const named = await replay(copy, "first", victim.before.logTimeMs);
    if (named instanceof Error || named.index !== victim.before.index)
      violations.push(`the last good time before a ${name} segment does not restore`);
  }

  const next = present(segments[segments.indexOf(victim) + 1], "a segment follows");
  const both = { ...next, before: victim.before, entries: [...victim.entries, ...next.entries] };
  const [whole, repeated] = [
    await replay(withVictimAs(file(victim)), "first"),
    await replay(withVictimAs(file(victim), file(both)), "first"),
  ];
  if (whole instanceof Error) return [...violations, whole.message];
  return [...violations, ...differences({ ...whole, after: "a repeated segment" }, repeated)];
}

export async function checkGap(place: Place, { inside, afterwards, status }: Gap): Promise<string[]> {
  const [fromMs, toMs] = [Date.parse(String(status["archive_gap_from"])), Date.parse(String(status["archive_gap_to"]))];
  return [
    ...failsAt("a gap", await replay(place, "newest", inside.logTimeMs), fromMs),
    ...differences(afterwards, await replay(place, "newest", afterwards.logTimeMs)),
    ...(Date.parse(String(status["restorable_from"])) >= toMs ? [] : [`after a gap: ${JSON.stringify(status)}`]),
  ];
}

async function replay({ store, workDirectory }: Place, from: "first" | "newest", untilMs?: number): Promise<Outcome> {
  const first = from === "first" ? (await listBackups(store, "", NEVER)).at(-1)?.name : undefined;
  try {
    const archive = await readArchive(store, OFFLINE_READER, NEVER);
    const moment = await resolveMoment(archive, { untilMs, nowMs: Date.now(), from: first }, NEVER);
    await using state = await openRestorePoint(moment, () => workDirectory);
    const { header } = await peekSnapshot(state.open());
    return { index: header.metadata.index, logTimeMs: header.logTimeMs, digest: toHex(header.digest) };
  } catch (error) {
    if (error instanceof ReplayError || error instanceof MomentRefusedError) return error;
    throw error;
  }
}

function differences(expected: Moment, found: Outcome): string[] {
  if (found instanceof Error) return [`after "${expected.after}": ${found.message}`];
  if (found.index === expected.index && found.digest === expected.digest) return [];
  return [`the cluster had ${JSON.stringify(expected)}, and the restore has ${JSON.stringify(found)}`];
}

function failsAt(what: string, found: Outcome, lastGoodMs: number): string[] {
  if (!(found instanceof Error)) return [`a restore passed ${what}`];
  return found.lastGoodMs === lastGoodMs
    ? []
    : [`${what} after ${new Date(lastGoodMs).toISOString()}: ${found.message}`];
}
