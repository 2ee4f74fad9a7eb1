/**
 * Brings the state of a snapshot forward with the archived log. It needs no keys: each segment must continue the entry
 * chain of the snapshot, so the signatures of the snapshot and of the last segment together vouch for the result. The
 * caller has them verified before anything in that state is trusted.
 */
import type { Entry } from "@strongroom/raft";
import { asError, equalBytes, StrongroomError } from "@strongroom/runtime";
import { decodeRow, SEAL_RECORD_KEY, type Table } from "@strongroom/storage";
import { headerOf } from "../snapshot/payload.ts";
import { SnapshotSource } from "../snapshot/source.ts";
import type { SnapshotHeader } from "../snapshot/types.ts";
import { nextLink } from "../state/entry-chain.ts";
import { ReplicaFatalError } from "../state/errors.ts";
import { REPLICA_STATE_KEY } from "../state/keys.ts";
import { type LogPosition, positionAfter } from "../state/log-position.ts";
import type { SnapshotTrailer } from "../state/origin.ts";
import type { LogSignature } from "../state/replayed-log.ts";
import type { StateMachine } from "../state/state-machine.ts";
import { inspectSnapshot } from "./inspect.ts";
import { OfflineState } from "./offline-state.ts";

/** A run of committed entries. It has the entry after the state, and may begin before it. */
export interface ReplayedSegment {
  /** Names it in messages. */
  readonly name: string;
  readonly before: { readonly chain: Uint8Array };
  readonly after: { readonly chain: Uint8Array; readonly logTimeMs: number };
  readonly entries: readonly Entry[];
  /** Covers `after.chain`. */
  readonly signature: LogSignature;
}

export interface ReplayInput {
  readonly snapshot: AsyncIterable<Uint8Array>;
  /** Returns the segments after the snapshot. A `StrongroomError` of theirs means that the archive is broken there. */
  readonly segments: (snapshot: SnapshotHeader) => AsyncIterable<ReplayedSegment>;
  /** The log time of the last entry to apply. */
  readonly untilMs: number;
  /**
   * The replay must reach this index, with this link of the chain, unless it meets an entry after `untilMs`. It never passes it.
   * Undefined: the snapshot has the state already.
   */
  readonly end: { readonly lastIndex: number; readonly chain: Uint8Array | undefined } | undefined;
  /** Converts a log time for the operator. */
  readonly wallTimeOf: (logTimeMs: number) => number;
}

export interface Replay {
  /** The position and log time that were reached. */
  readonly header: SnapshotHeader;
  /** The header of the snapshot. */
  readonly start: SnapshotHeader;
  /** The trailer of the snapshot. */
  readonly trailer: SnapshotTrailer;
  /** That of the last segment that was used. Undefined if none was. */
  readonly signature: LogSignature | undefined;
  /** The seal record of the moment that was reached. */
  readonly sealRecord?: Uint8Array;
}

/** The archive cannot be replayed beyond `lastGoodMs`, a time on the wall. A replay until that time succeeds. */
export class ReplayError extends StrongroomError {
  readonly code = "snapshot_damaged";
  readonly lastGoodMs: number;

  constructor(lastGoodMs: number, cause: unknown) {
    const time = new Date(lastGoodMs).toISOString();
    const reason = asError(cause).message.replace(/\.$/, "");
    super(
      `The archived log cannot be replayed beyond ${time}: ${reason}. To stop there and lose the later writes, give that time as "until".`,
      { cause },
    );
    this.lastGoodMs = lastGoodMs;
  }
}

class BrokenChainError extends StrongroomError {
  readonly code = "snapshot_damaged";
}

/**
 * Fills the empty `table` with the state of the last moment. Throws `ReplayError`, the errors of `inspectSnapshot` and
 * those of the table, which is then of no use.
 */
export async function replayArchive(table: Pick<Table, "getSync" | "write">, input: ReplayInput): Promise<Replay> {
  const { header: start, trailer } = await inspectSnapshot(input.snapshot, (rows) =>
    table.write(rows.map(({ key, value }) => ({ type: "put", key, value }))),
  );
  const state = new OfflineState(table, start.nodeId);
  const signature = await applySegments(state, input.segments(start), input);
  await state.written();
  const header = headerOf(table.getSync(REPLICA_STATE_KEY) as Uint8Array, start);
  const sealRow = table.getSync(SEAL_RECORD_KEY);
  return { signature, header, start, trailer, ...(sealRow && { sealRecord: decodeRow(sealRow).value }) };
}

/** Streams the state of a replay as a snapshot. It has no signature of its own. */
export function replayedSnapshot(table: Table, { header }: Replay): AsyncIterable<Uint8Array> {
  return new SnapshotSource(table.snapshot(), header).stream();
}

/** Returns the signature of the last segment that the result rests on. */
async function applySegments(
  state: OfflineState,
  segments: AsyncIterable<ReplayedSegment>,
  { untilMs, end, wallTimeOf }: ReplayInput,
): Promise<LogSignature | undefined> {
  if (end === undefined) return undefined;
  const { machine } = state;
  let signature: LogSignature | undefined;
  let fault: StrongroomError = new BrokenChainError("the store no longer lists the segments that follow");
  for await (const next of continuations(machine, segments)) {
    if ("fault" in next) {
      ({ fault } = next);
      break;
    }
    const lastGoodMs = machine.logTimeMs;
    const { segment } = next;
    const entries = next.entries.filter(({ index }) => index <= end.lastIndex);
    const count = segment.after.logTimeMs > untilMs ? countUntil(machine, entries, untilMs) : entries.length;
    await state.apply(entries.slice(0, count)).catch((error: unknown) => {
      throw error instanceof ReplicaFatalError ? new ReplayError(wallTimeOf(lastGoodMs), error) : error;
    });
    ({ signature } = segment);
    if (count < entries.length) return signature;
    if (machine.appliedIndex < end.lastIndex) continue;
    if (end.chain === undefined || equalBytes(end.chain, machine.chain)) return signature;
    const mismatch = new BrokenChainError(`the segment ${segment.name} is of another history than the last mark`);
    throw new ReplayError(wallTimeOf(lastGoodMs), mismatch);
  }
  if (untilMs > machine.logTimeMs) throw new ReplayError(wallTimeOf(machine.logTimeMs), fault);
  return signature;
}

type Continuation =
  | { readonly segment: ReplayedSegment; readonly entries: readonly Entry[] }
  | { readonly fault: StrongroomError };

/** Yields each segment with the entries that the state lacks, and at last the reason why the archive is broken. */
async function* continuations(
  machine: StateMachine,
  segments: AsyncIterable<ReplayedSegment>,
): AsyncGenerator<Continuation> {
  try {
    for await (const segment of segments) yield { segment, entries: newEntries(machine, segment) };
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    yield { fault: error };
  }
}

/** The whole segment is hashed before any of it is applied, since its signature covers only its end. */
function newEntries({ appliedIndex, chain }: StateMachine, segment: ReplayedSegment): readonly Entry[] {
  let link = segment.before.chain;
  let follows = false;
  for (const entry of segment.entries) {
    if (entry.index === appliedIndex + 1) follows = equalBytes(link, chain);
    link = nextLink(link, entry);
  }
  if (!equalBytes(link, segment.after.chain)) {
    throw new BrokenChainError(`the entries in the segment ${segment.name} were changed`);
  }
  if (!follows) throw new BrokenChainError(`the segment ${segment.name} continues another history`);
  return segment.entries.filter(({ index }) => index > appliedIndex);
}

/** The number of leading entries that are not later than `untilMs`. */
function countUntil(
  { appliedIndex, chain, logTimeMs }: StateMachine,
  entries: readonly Entry[],
  untilMs: number,
): number {
  let position: LogPosition = { index: appliedIndex, chain, logTimeMs };
  for (const [count, entry] of entries.entries()) {
    position = positionAfter(position, [entry]);
    if (position.logTimeMs > untilMs) return count;
  }
  return entries.length;
}
