/**
 * The messages that wait to be sent to one peer, kept as few as possible. The messages of a turn are packed into frames
 * and written together. What the socket does not accept at once waits here in order, up to a limit; beyond it appends
 * and proposals are dropped, because their senders will send newer ones. Urgent messages (heartbeats, votes, responses)
 * overtake waiting ones, even between two parts of a large entry. If even the socket is full, the newest urgent message
 * of each type is kept.
 */
import { assert, ByteWriter } from "@strongroom/runtime";
import { encodeMessage, messageBytesBound, type Route } from "./codec.ts";
import {
  encodeFrame,
  FRAME_HEADER_BYTES,
  FrameBuilder,
  type FrameKind,
  MAX_FRAME_PAYLOAD_BYTES,
  MAX_MESSAGE_BYTES,
} from "./frame.ts";
import type { PeerMessage } from "./message.ts";

/** The subset of `net.Socket` that the outbox uses. */
export interface FrameSink {
  readonly writableLength: number;
  /** Takes ownership of `bytes`. False if the sink is full; `Outbox.drained` is called once it is empty again. */
  write(bytes: Uint8Array): boolean;
  cork(): void;
  uncork(): void;
}

export interface OutboxLimits {
  /** Above this many waiting bytes (here and in the socket) appends and proposals are dropped. One may exceed it. */
  readonly backlogBytes: number;
  /** Above this many bytes in the socket urgent messages wait too, the newest of each type. */
  readonly urgentBytes: number;
}

export const DEFAULT_OUTBOX_LIMITS: OutboxLimits = { backlogBytes: 8 * 1024 * 1024, urgentBytes: 512 * 1024 };

export interface OutboxContext {
  readonly sink: FrameSink;
  readonly route: Route;
  readonly wallMs: () => number;
  readonly limits: OutboxLimits;
}

/** A message that is too large for one frame, sent in parts. */
interface Parts {
  readonly bytes: Uint8Array;
  offset: number;
  /** The memory for the remaining frames, from the first frame on. */
  room?: Uint8Array;
}

export class Outbox {
  readonly #sink: FrameSink;
  readonly #route: Route;
  readonly #wallMs: () => number;
  readonly #limits: OutboxLimits;
  /** The messages of this turn, not packed yet. */
  #turn: PeerMessage[] = [];
  #turnBytes = 0;
  #flushScheduled = false;
  /** Frames and large messages in sending order. */
  readonly #waiting: (Uint8Array | Parts)[] = [];
  #waitingBytes = 0;
  /** By type, in the order in which the types first appeared. */
  readonly #reserve: Map<PeerMessage["type"], PeerMessage> = new Map();
  #full = false;
  #closed = false;

  constructor({ sink, route, wallMs, limits }: OutboxContext) {
    this.#sink = sink;
    this.#route = route;
    this.#wallMs = wallMs;
    this.#limits = limits;
  }

  /** Accepts `messages` for the end of this turn. False if at least one was dropped. */
  offer(messages: readonly PeerMessage[]): boolean {
    if (this.#closed) return messages.length === 0;
    let kept = true;
    for (const message of messages) {
      if (isUrgent(message)) {
        if (this.#sink.writableLength < this.#limits.urgentBytes) this.#take(message, messageBytesBound(message));
        else this.#reserve.set(message.type, message);
        continue;
      }
      const bytes = messageBytesBound(message);
      const backlog = this.#sink.writableLength + this.#waitingBytes + this.#turnBytes;
      if (backlog > this.#limits.backlogBytes || bytes > MAX_MESSAGE_BYTES) kept = false;
      else this.#take(message, bytes);
    }
    return kept;
  }

  /** The socket is empty again. */
  drained(): void {
    this.#full = false;
    if (this.#closed) return;
    this.#sink.cork();
    if (this.#reserve.size > 0) {
      const urgent = [...this.#reserve.values()];
      this.#reserve.clear();
      this.#writeUrgent(urgent);
    }
    this.#pump();
    this.#sink.uncork();
  }

  /** Sends a frame without messages (a greeting or a ping) ahead of the waiting ones. */
  writeControl(kind: FrameKind, payload: Uint8Array): void {
    if (!this.#closed) this.#write(encodeFrame(kind, this.#wallMs(), payload));
  }

  /** Drops all waiting messages. */
  close(): void {
    this.#closed = true;
    this.#turn = [];
    this.#waiting.length = 0;
    this.#reserve.clear();
  }

  #take(message: PeerMessage, bytes: number): void {
    this.#turn.push(message);
    this.#turnBytes += bytes;
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    queueMicrotask(() => this.#flush());
  }

  #flush(): void {
    this.#flushScheduled = false;
    const turn = this.#turn;
    this.#turn = [];
    this.#turnBytes = 0;
    if (this.#closed || turn.length === 0) return;
    // If nothing waits, all messages keep their order and share frames.
    const overtakes = this.#waiting.length > 0;
    const urgent = overtakes ? turn.filter(isUrgent) : [];
    this.#enqueue(overtakes ? turn.filter((message) => !isUrgent(message)) : turn);
    this.#sink.cork();
    this.#writeUrgent(urgent);
    this.#pump();
    this.#sink.uncork();
  }

  #enqueue(messages: readonly PeerMessage[]): void {
    for (const item of this.#packed(messages)) {
      this.#waiting.push(item);
      this.#waitingBytes += item instanceof Uint8Array ? item.length : item.bytes.length;
    }
  }

  #writeUrgent(messages: readonly PeerMessage[]): void {
    for (const item of this.#packed(messages)) {
      assert(item instanceof Uint8Array, "an urgent message fits into a frame");
      this.#write(item);
    }
  }

  /** Packs the messages into frames, in order; larger ones become parts to be split. Copies each byte once. */
  #packed(messages: readonly PeerMessage[]): (Uint8Array | Parts)[] {
    const packed: (Uint8Array | Parts)[] = [];
    const sizes = messages.map(messageBytesBound);
    for (let first = 0; first < messages.length; ) {
      let end = first;
      let bytes = 0;
      while (end < messages.length && bytes + (sizes[end] ?? 0) <= MAX_FRAME_PAYLOAD_BYTES) bytes += sizes[end++] ?? 0;
      if (end === first) {
        const writer = new ByteWriter(sizes[first]);
        encodeMessage(writer, messages[first++] as PeerMessage, this.#route);
        packed.push({ bytes: writer.view(), offset: 0 });
        continue;
      }
      const builder = new FrameBuilder("batch", this.#wallMs(), bytes);
      while (first < end) encodeMessage(builder.writer, messages[first++] as PeerMessage, this.#route);
      packed.push(builder.seal());
    }
    return packed;
  }

  #pump(): void {
    while (!this.#full) {
      const next = this.#waiting[0];
      if (next === undefined) return;
      if (next instanceof Uint8Array) {
        this.#waiting.shift();
        this.#waitingBytes -= next.length;
        this.#write(next);
      } else this.#writePart(next);
    }
  }

  #writePart(parts: Parts): void {
    const isFirst = parts.offset === 0;
    // One block for all frames returns to the system when it is freed. Many small ones would fragment the heap.
    const frames = Math.ceil((4 + parts.bytes.length) / MAX_FRAME_PAYLOAD_BYTES);
    parts.room ??= new Uint8Array(4 + parts.bytes.length + frames * FRAME_HEADER_BYTES);
    const builder = new FrameBuilder(isFirst ? "first-part" : "next-part", this.#wallMs(), parts.room);
    if (isFirst) builder.writer.u32(parts.bytes.length);
    const end = Math.min(parts.bytes.length, parts.offset + MAX_FRAME_PAYLOAD_BYTES - builder.length);
    builder.writer.raw(parts.bytes.subarray(parts.offset, end));
    this.#waitingBytes -= end - parts.offset;
    parts.offset = end;
    if (end === parts.bytes.length) this.#waiting.shift();
    const frame = builder.seal();
    parts.room = parts.room.subarray(frame.length);
    this.#write(frame);
  }

  #write(frame: Uint8Array): void {
    if (!this.#sink.write(frame)) this.#full = true;
  }
}

/** Messages that may be large or must keep their order: a follower would reject an append that overtakes another. */
const BULK: ReadonlySet<PeerMessage["type"]> = new Set([
  "MsgApp",
  "MsgSnap",
  "propose",
  "propose-membership",
  "proposal-dropped",
]);

/** True for messages that are small, quickly outdated, and awaited by elections and commits. */
function isUrgent(message: PeerMessage): boolean {
  return !BULK.has(message.type);
}
