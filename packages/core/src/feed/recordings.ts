/**
 * Decides whose changes enter the feed. A recording is a row that watchers create and renew, for one mount or for all.
 * Its start and its end raise an epoch that every write to the mount guards, so no write after the start misses the feed.
 */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow, type SecretChange } from "@strongroom/logical";
import { fromHex, toUuid } from "@strongroom/runtime";
import {
  type Invalidation,
  KEY_KIND,
  type KeyRange,
  makeKey,
  prefixRange,
  type Row,
  type Transaction,
} from "@strongroom/storage";
import { CLUSTER_EPOCH, type Epoch, mountEpoch, raiseEpochs } from "../common/epochs.ts";
import { StateCache } from "../common/state-cache.ts";
import { appendChanges } from "./feed-rows.ts";
import { endOfEntry, type Position } from "./position.ts";

/** The subject of a recording, if it is not the UUID of a mount. */
export const ALL_MOUNTS = "";

/** How long changes are kept, and the least time for which a recording outlasts its last watcher. */
export const RETENTION_MS = 3_600_000;

const RECORDING = Uint8Array.of(1);
export const RECORDINGS_RANGE: KeyRange = prefixRange(makeKey(KEY_KIND.feedState, RECORDING));

interface RecordingRow {
  /** In log time. */
  readonly untilMs: number;
  /** The log index of the start. Absent until the first renewal: it is the row's own. */
  readonly sinceIndex?: number;
}

const ROW = new JsonRow<RecordingRow>("a recording", { version: 1 });
const CACHED_SUBJECTS = 4096;

export class Recordings {
  readonly #barrier: Barrier;
  readonly #cache = new StateCache<{ readonly since: Position | undefined }>("epoch", CACHED_SUBJECTS);
  readonly #gathered = new WeakMap<Transaction, Map<string, SecretChange[]>>();

  constructor(barrier: Barrier) {
    this.#barrier = barrier;
  }

  /** Adds the changes of the mount with the UUID `mount` to the feed, if it is being recorded. */
  record(tx: Transaction, mount: string, changes: readonly SecretChange[], nowMs: number): void {
    if (this.since(tx, mount) === undefined && this.since(tx, ALL_MOUNTS) === undefined) return;
    const gathered = this.#gathered.get(tx);
    if (gathered === undefined) appendChanges(tx, this.#barrier, { mount, timeMs: Math.floor(nowMs), changes });
    else gathered.set(mount, [...(gathered.get(mount) ?? []), ...changes]);
  }

  /** Lets the changes of many writes share rows, of which a command has few. Returns the function that adds them. */
  gather(tx: Transaction, nowMs: number): () => void {
    const gathered = new Map<string, SecretChange[]>();
    this.#gathered.set(tx, gathered);
    return () => {
      this.#gathered.delete(tx);
      for (const [mount, changes] of gathered) this.record(tx, mount, changes, nowMs);
    };
  }

  /** The position after which all changes of `subject` entered the feed; undefined if it is not being recorded. */
  since(tx: Transaction, subject: string): Position | undefined {
    let cached = this.#cache.get(tx, subject);
    if (cached === undefined) {
      const committed = tx.committed();
      const row = committed.peek(keyOf(subject));
      cached = { since: row === undefined ? undefined : endOfEntry(decode(row).sinceIndex) };
      this.#cache.fill(subject, committed, cached);
    }
    return cached.since;
  }

  onInvalidation(event: Invalidation): void {
    if (event.type === "all") this.#cache.clear(event.index);
    else for (const key of event.keys) if (isRecording(key)) this.#cache.drop(subjectOf(key), event.index);
  }
}

/** Starts a recording, or renews it if that is due. Returns the log time of the next renewal. */
export function keepRecording(tx: Transaction, subject: string, nowMs: number): number {
  const key = keyOf(subject);
  const row = tx.get(key);
  const running = row === undefined ? undefined : decode(row);
  if (running !== undefined && running.untilMs - RETENTION_MS > nowMs) return running.untilMs - RETENTION_MS;
  if (running === undefined) raiseEpochs(tx, [epochOf(subject)]);
  tx.put(key, 0, ROW.encode({ ...running, untilMs: nowMs + 2 * RETENTION_MS }));
  return nowMs + RETENTION_MS;
}

export function endRecording(tx: Transaction, key: Uint8Array): void {
  tx.delete(key);
  raiseEpochs(tx, [epochOf(subjectOf(key))]);
}

export function hasLapsed(recording: Row | undefined, nowMs: number): boolean {
  return recording !== undefined && decode(recording).untilMs <= nowMs;
}

function decode({ value, revision }: Row): Required<RecordingRow> {
  return { sinceIndex: revision.index, ...ROW.decode(value) };
}

function epochOf(subject: string): Epoch {
  return subject === ALL_MOUNTS ? CLUSTER_EPOCH : mountEpoch(subject);
}

function isRecording(key: Uint8Array): boolean {
  return key[0] === KEY_KIND.feedState && key[1] === RECORDING[0];
}

function subjectOf(key: Uint8Array): string {
  return key.length === 2 ? ALL_MOUNTS : toUuid(key.subarray(2));
}

function keyOf(subject: string): Uint8Array {
  return makeKey(KEY_KIND.feedState, RECORDING, fromHex(subject.replaceAll("-", "")));
}
