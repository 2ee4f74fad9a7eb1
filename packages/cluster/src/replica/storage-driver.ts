/**
 * Connects Raft to the disk: its appends go to the WAL, committed entries go through the state machine into the table,
 * and a received snapshot replaces both. The order of these steps makes a crash harmless. An entry is applied only when
 * this node's WAL has it. The WAL is trimmed only below what a completed flush of the table covers. The table is
 * replaced only after the WAL has recorded it and no write to the old one is in progress.
 */
import {
  type Message,
  type MsgStorageAppend,
  type MsgStorageApply,
  type RawNode,
  type SnapshotMetadata,
  toIndex,
} from "@strongroom/raft";
import { assert, NO_BYTES } from "@strongroom/runtime";
import type { ApplyResult } from "../state/types.ts";
import { AppendQueue } from "./append-queue.ts";
import type { AppliedState, ReceivedGeneration } from "./applied-state.ts";
import { ApplyPipeline } from "./apply-pipeline.ts";
import { ArchiveBuffer } from "./archive-buffer.ts";
import type { AuthenticatorGate } from "./authenticator-gate.ts";
import type { Effect } from "./effects.ts";
import type { LogTail } from "./log-tail.ts";
import type { VerifiedEntries } from "./verified-entries.ts";

export interface StorageDriverOptions {
  readonly flushEveryBytes: number;
}

export interface StorageDriverParts {
  readonly raft: RawNode;
  readonly tail: LogTail;
  readonly state: AppliedState;
  readonly generation: string;
  /** What the table contains at the start; the tail was given the same value. */
  readonly written: SnapshotMetadata;
  readonly gate: AuthenticatorGate;
  /** Filled with entries that are verified before Raft gets them. */
  readonly verified: VerifiedEntries;
  readonly emit: (effect: Effect) => void;
  /** Sends or steps Raft's responses. */
  readonly deliver: (responses: readonly Message[]) => void;
  /** The state machine has applied this batch, and the table is about to get it. */
  readonly onApplied: (result: ApplyResult) => void;
  /** The table has this batch. */
  readonly onWritten: (result: ApplyResult) => void;
  /** The state was replaced. */
  readonly onSwitched: (received: ReceivedGeneration) => void;
}

export class StorageDriver {
  readonly applies: ApplyPipeline;
  readonly archive: ArchiveBuffer;
  readonly #options: StorageDriverOptions;
  readonly #parts: StorageDriverParts;
  readonly #appends: AppendQueue;
  #state: AppliedState;
  #generation: string;
  #written: SnapshotMetadata;
  /** A snapshot that Raft was just offered. */
  #received: ReceivedGeneration | undefined;
  /** A snapshot that Raft accepted and the WAL is recording. */
  #installing: ReceivedGeneration | undefined;
  #bytesSinceFlush: number;
  /** The checkpoint index of the newest flush. */
  #keptAbove = 0;
  #silentTicks = 0;
  #flushToken = 0;
  #flushing: { readonly token: number; readonly index: number; readonly keepAbove: number } | undefined;
  /** The newest checkpoint in the table. */
  #checkpointIndex: number;

  constructor(options: StorageDriverOptions, parts: StorageDriverParts) {
    this.#options = options;
    this.#parts = parts;
    this.#appends = new AppendQueue(parts.tail.initialState().hardState);
    this.applies = new ApplyPipeline(parts.state, {
      applyConfChange: (change) => parts.raft.applyConfChange(change),
      takeVerified: (entry) => parts.verified.take(entry),
    });
    this.archive = new ArchiveBuffer(parts.tail);
    this.#state = parts.state;
    this.#generation = parts.generation;
    this.#written = parts.written;
    this.#checkpointIndex = parts.state.checkpointIndex;
    // The recovered log counts too, or a node that restarts before each flush would never trim it.
    this.#bytesSinceFlush = parts.tail.bytes;
  }

  /** The state as of the newest applied entry; the table may not have it yet. */
  get state(): AppliedState {
    return this.#state;
  }

  get generation(): string {
    return this.#generation;
  }

  /** What the table contains: the newest batch that was written. */
  get written(): SnapshotMetadata {
    return this.#written;
  }

  append(message: MsgStorageAppend): void {
    const { snapshot } = message;
    if (snapshot !== undefined) {
      assert(this.#received !== undefined, "raft restores only what was received");
      this.#installing = this.#received;
      this.#received = undefined;
    }
    const installing = snapshot === undefined ? undefined : this.#installing;
    const installed =
      installing === undefined ? undefined : { metadata: installing.metadata, generation: installing.generation };
    const group = this.#appends.push(message, installed);
    if (group === undefined) return;
    for (const entry of group.entries) this.#bytesSinceFlush += entry.data.length;
    this.#parts.emit({ type: "append", group });
  }

  apply(message: MsgStorageApply): void {
    this.applies.enqueue(message);
  }

  synced(token: number): void {
    this.#silentTicks = 0;
    this.#appends.synced(token);
  }

  batchWritten(token: number): void {
    const { result, responses } = this.applies.written(token);
    const index = result.appliedIndex;
    const confState = result.membership.at(-1)?.confState ?? this.#written.confState;
    this.#written = { index, term: this.#parts.tail.term(index), confState };
    this.#checkpointIndex = result.checkpointIndex;
    this.#parts.tail.setWritten(this.#written);
    this.#parts.onWritten(result);
    this.#parts.deliver(responses);
  }

  /** True while a snapshot is replacing the state. */
  get isInstalling(): boolean {
    return this.#received !== undefined || this.#installing !== undefined;
  }

  /** Processes the disk's results. True if anything changed. */
  advance(): boolean {
    let moved = false;
    while (this.#finishAppend()) moved = true;
    while (this.#startBatch()) moved = true;
    return moved;
  }

  /** Counts the ticks for which the disk has not completed any pending write. */
  tick(): void {
    this.#silentTicks = this.#appends.isWaiting ? this.#silentTicks + 1 : 0;
  }

  get silentTicks(): number {
    return this.#silentTicks;
  }

  /** Offers a snapshot to Raft. By the end of the turn it is either accepted or discarded. */
  snapshotReceived(received: ReceivedGeneration): void {
    const unwanted = received.unverified === true && this.#parts.gate.isOpen;
    if (unwanted || this.#received !== undefined || this.#installing !== undefined) {
      this.#parts.emit({ type: "discard-generation", generation: received.generation });
      return;
    }
    this.#received = received;
    const { raft } = this.#parts;
    const { from, term, metadata } = received;
    const to = raft.basicStatus().id;
    raft.step({ type: "MsgSnap", from, to, term, snapshot: { metadata, data: NO_BYTES } });
  }

  /**
   * At the end of a turn: releases memory and files that are no longer needed. With `isDiskLow` the table is flushed
   * for each new checkpoint, so that the log below it can be deleted.
   */
  maintain(isDiskLow = false): void {
    const { tail, emit } = this.#parts;
    if (this.#received !== undefined) {
      // Raft did not use it: its log is already further.
      emit({ type: "discard-generation", generation: this.#received.generation });
      this.#received = undefined;
    }
    this.archive.add(tail.trim(this.#written.index));
    const keepAbove = this.#checkpointIndex;
    const isDue = this.#bytesSinceFlush >= this.#options.flushEveryBytes || (isDiskLow && keepAbove > this.#keptAbove);
    if (this.#flushing !== undefined || !isDue) return;
    this.#bytesSinceFlush = 0;
    this.#keptAbove = keepAbove;
    this.#flushing = { token: ++this.#flushToken, index: this.#written.index, keepAbove };
    emit({ type: "flush", token: this.#flushing.token });
  }

  /** Releases the entries that no member needs any more. */
  trimShared(appliedByOthers: number): void {
    this.archive.add(this.#parts.tail.trimShared(toIndex(Math.min(appliedByOthers, this.#written.index))));
  }

  flushed(token: number): void {
    const flushing = this.#flushing;
    // Another token belongs to a flush of a table that was replaced since, and says nothing about this one.
    if (flushing?.token !== token) return;
    this.#flushing = undefined;
    // Entries above the newest checkpoint are kept for unsealing this node: they prove that it applied nothing else.
    const below = Math.min(flushing.index + 1, flushing.keepAbove + 1, this.#parts.tail.firstIndex());
    this.#parts.emit({ type: "cut", below: toIndex(below) });
  }

  /** Completes the oldest append if the WAL has it. */
  #finishAppend(): boolean {
    const message = this.#appends.peek();
    if (message === undefined) return false;
    if (message.snapshot !== undefined && !this.applies.isIdle) return false;
    this.#appends.shift();
    if (message.snapshot !== undefined) this.#switch(message.snapshot.metadata);
    const { tail, deliver } = this.#parts;
    tail.append(message.entries);
    deliver(message.responses);
    return true;
  }

  #startBatch(): boolean {
    const started = this.applies.start(this.#parts.gate.isOpen);
    if (started === undefined) return false;
    this.#parts.onApplied(started.result);
    this.#parts.emit({ type: "write", token: started.token, ops: started.result.writes });
    return true;
  }

  #switch(metadata: SnapshotMetadata): void {
    const received = this.#installing;
    assert(received !== undefined && received.metadata.index === metadata.index, "one snapshot at a time");
    this.#installing = undefined;
    this.#parts.tail.reset(metadata);
    this.archive.clear();
    const responses = this.applies.reset(received.state);
    this.#state = received.state;
    this.#generation = received.generation;
    this.#written = metadata;
    this.#checkpointIndex = received.state.checkpointIndex;
    this.#flushing = undefined;
    this.#parts.emit({ type: "switch-generation", generation: received.generation });
    this.#parts.onSwitched(received);
    this.#parts.deliver(responses);
  }
}
