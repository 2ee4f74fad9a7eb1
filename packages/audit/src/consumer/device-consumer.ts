/**
 * Delivers the node's streams to one device, in order and at least once. It reads from disk at the device's pace and
 * stores its position, so a device that fails, hangs or is away for a day loses nothing and delays no other device.
 * Records that may have been lost in transit are delivered again.
 */
import { asError, backoffMs, type Cancel, type Random, type RuntimeParts } from "@strongroom/runtime";
import type { AuditDevice, DeviceConfig } from "../devices/device.ts";
import { DevicePausedError } from "../errors.ts";
import type { DeviceMark, RecordMark } from "../signing/heads.ts";
import { lineHash, type ParsedLink, parseLink } from "../stream/chain.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { bufferOf, timeOf } from "../stream/lines.ts";
import { type SegmentName, segmentFile } from "../stream/names.ts";
import { cursorFile, decodeCursor, encodeCursor, type Position } from "./position.ts";
import type { Rewriter } from "./rewrite.ts";
import { type Batch, StreamReader } from "./stream-reader.ts";

export interface DeviceStatus {
  readonly path: string;
  readonly type: string;
  /** Empty while the device accepts records. */
  readonly error: string;
  /** Bytes of records not delivered yet. */
  readonly lagBytes: number;
  readonly delivered: number;
  /** True if the error is that the device leaves the rest of the node's disk free. */
  readonly isPaused?: boolean;
  /** The file of a file device. A stored state may lack it. */
  readonly file?: string | undefined;
  /** The device's file, if it is on the disk of the node's data or streams. */
  readonly sharedFile?: string | undefined;
}

export interface DeviceConsumerParts extends RuntimeParts {
  readonly config: DeviceConfig;
  readonly device: AuditDevice;
  readonly rewriter: Rewriter;
  readonly disk: AuditDisk;
  readonly random: Random;
  /** Is called when `isTried` becomes true. */
  readonly onTried?: () => void;
}

/** One turn through all streams. Each stream with undelivered records has a batch in it. */
interface Round {
  /** The time of the round's oldest record. Once the round has ended, all older ones are known to precede it. */
  oldest: string | undefined;
  ended: boolean;
}

type RoundMark = RecordMark & { readonly round: Round };

/** The pause between two rounds, in which records gather for the next batch. */
const PAUSE_MS = 50;
/** Each round costs as much as several requests, so the pause is longer after so many rounds in a row with records. */
const BUSY = { rounds: 20, pauseMs: 200 } as const;
/** The longest wait for the system to report a write. */
const QUIET_MS = 2_000;
const BACKOFF = { minMs: 200, maxMs: 10_000 } as const;
const SAVE_MS = 500;
const CLOSE_MS = 1_000;
const EPOCH = "1970-01-01T00:00:00.000Z";

export class DeviceConsumer {
  readonly #parts: DeviceConsumerParts;
  readonly #reader: StreamReader;
  readonly #abort = new AbortController();
  /** Ends the wait for the running delivery. */
  #abandon: (reason: Error) => void = () => {};
  /** What the device was given. */
  #positions: Map<string, Position>;
  /** What the device certainly has, and when it was given the rest. */
  #settled: Map<string, Position>;
  #unsettled: {
    readonly atMs: number;
    readonly stream: string;
    readonly position: Position;
    readonly mark: RoundMark | undefined;
  }[] = [];
  readonly #received = new Map<string, RoundMark>();
  #round: Round = { oldest: undefined, ended: false };
  #hasAltered = false;
  /** Earlier records do not belong to the device. */
  readonly #since: string;
  /** The size of each segment at the start. Later records belong to the device, even if a slow clock has stamped them. */
  #backlogBytes: ReadonlyMap<string, number | undefined> | undefined;
  #savedMs = 0;
  #dirty = false;
  #saving: Promise<void> | undefined;
  #error: Error | undefined;
  #failures = 0;
  #isTried = false;
  #delivered = 0;
  #wake: Cancel = () => {};
  #wakeNow: () => void = () => {};
  /** Set if the streams were not written since before the current round began. */
  #stopWatching: Cancel | undefined;
  #isQuiet = false;
  #running: Promise<void> | undefined;

  constructor(parts: DeviceConsumerParts) {
    this.#parts = parts;
    this.#reader = new StreamReader(parts.disk);
    const { disk, config } = parts;
    const name = cursorFile(config.path);
    const cursor = disk.stat(name) === undefined ? undefined : decodeCursor(disk.read(name, 0, 64 * 1024 * 1024));
    const known = cursor?.uuid === config.uuid ? cursor.positions : new Map<string, Position>();
    this.#positions = new Map(known);
    this.#settled = new Map(known);
    this.#since = new Date(Math.floor(config.enabledMs)).toISOString();
  }

  /** The last record of each stream that the device has certainly received from this consumer. */
  get received(): readonly (Pick<DeviceMark, "seq" | "hash" | "time"> & { readonly stream: string })[] {
    return [...this.#received].map(([stream, { seq, hash, round }]) => {
      return { stream, seq, hash, time: round.ended ? (round.oldest ?? EPOCH) : EPOCH };
    });
  }

  /** True if the device was given a record in another form. */
  get hasAltered(): boolean {
    return this.#hasAltered;
  }

  /** False until the device has taken or refused a record, or none waits for it. */
  get isTried(): boolean {
    return this.#isTried;
  }

  start(): void {
    this.#running ??= this.#run();
  }

  /** Ends the running delivery and stores the device's position. Idempotent. */
  async stop(): Promise<void> {
    const reason = new Error("the audit device was stopped");
    this.#abort.abort(reason);
    this.#abandon(reason);
    this.#wakeNow();
    await this.#running;
    this.#stopWatching?.();
    await this.#saving;
    await this.#save();
    await this.#closeDevice();
  }

  /** Does not wait for an operation that hangs in a file system. */
  async #closeDevice(): Promise<void> {
    const { device, timers } = this.#parts;
    const late = Promise.withResolvers<void>();
    const cancel = timers.after(CLOSE_MS, late.resolve);
    await Promise.race([device.close(), late.promise]);
    cancel();
  }

  /** The device was disabled: deletes its stored state. */
  forget(): void {
    this.#parts.disk.remove(cursorFile(this.#parts.config.path));
    this.#dirty = false;
  }

  reopen(): void {
    this.#parts.device.reopen();
    this.#wakeNow();
  }

  /** True if the device has all of a segment with `bytes` bytes, or if the segment is older than the device. */
  hasConsumed({ stream, segment }: SegmentName, bytes: number, changedMs: number): boolean {
    const position = this.#settled.get(stream);
    if (position === undefined) return changedMs < this.#parts.config.enabledMs;
    return position.segment > segment || (position.segment === segment && position.offset >= bytes);
  }

  /** The last record of a stream that the device certainly has; 0 for none. */
  settledSeq(stream: string): number {
    return this.#settled.get(stream)?.seq ?? 0;
  }

  status(): DeviceStatus {
    const { path, type } = this.#parts.config;
    return {
      path,
      type,
      error: this.#error?.message ?? "",
      lagBytes: [...this.#reader.segments.keys()].reduce((sum, stream) => sum + this.#bytesAfter(stream), 0),
      delivered: this.#delivered,
      isPaused: this.#error instanceof DevicePausedError,
      file: this.#parts.device.file,
      sharedFile: this.#parts.device.sharedFile,
    };
  }

  async #run(): Promise<void> {
    const { signal } = this.#abort;
    let wasEmpty = true;
    let busyRounds = 0;
    while (!signal.aborted) {
      try {
        const more = await this.#step();
        if (!more && wasEmpty) this.#tried();
        if (!more) {
          busyRounds = wasEmpty ? 0 : busyRounds + 1;
          await (wasEmpty ? this.#awaitRecords() : this.#sleep(busyRounds > BUSY.rounds ? BUSY.pauseMs : PAUSE_MS));
        }
        wasEmpty = !more;
      } catch (error) {
        if (signal.aborted) break;
        this.#failed(asError(error));
        await this.#sleep(backoffMs(this.#parts, { ...BACKOFF, failures: this.#failures++ }));
      }
    }
  }

  /** Waits after a round without records. One more round follows the start of a watch, so that no write escapes both. */
  async #awaitRecords(): Promise<void> {
    this.#isQuiet = this.#stopWatching !== undefined && this.#unsettled.length === 0 && !this.#dirty;
    this.#stopWatching ??= this.#parts.disk.onNextChange(() => {
      this.#stopWatching = undefined;
      if (this.#isQuiet) this.#wakeNow();
    });
    await this.#sleep(this.#isQuiet ? QUIET_MS : PAUSE_MS);
    this.#isQuiet = false;
  }

  /** False if there was nothing to deliver. */
  async #step(): Promise<boolean> {
    const batch = await this.#reader.next(this.#positions);
    this.#backlogBytes ??= new Map(
      [...this.#reader.segments.values()].flat().map(({ name }) => [name, this.#parts.disk.stat(name)?.bytes]),
    );
    const failure = this.#parts.device.takeFailure?.();
    if (failure !== undefined && this.#unsettled.length > 0) throw failure;
    this.#settle();
    if (batch === undefined) {
      this.#round.ended = true;
      this.#round = { oldest: undefined, ended: false };
      this.#forgetGone();
      return false;
    }
    const lines = this.#linesFor(batch);
    const last = batch.lines.at(-1);
    const isSkipping = lines.length === 0 && this.#isStillSkipping(batch);
    const seq = isSkipping ? 0 : ((last && linkOf(last))?.seq ?? batch.position.seq);
    const time = lines[0] && timeOf(lines[0]);
    if (time !== undefined && time <= (this.#round.oldest ?? time)) this.#round.oldest = time;
    // A batch whose records were all skipped says nothing about the device.
    if (lines.length > 0) {
      await this.#deliver(lines);
      if (this.#error !== undefined) this.#recovered();
      this.#tried();
    }
    this.#delivered += lines.length;
    this.#given(batch.stream, { ...batch.position, seq }, markOf(lines.at(-1), this.#round));
    return true;
  }

  /** Ends with the consumer, even if the device hangs in an uninterruptible file operation. */
  #deliver(lines: readonly Uint8Array[]): Promise<void> {
    const { signal } = this.#abort;
    signal.throwIfAborted();
    return new Promise((resolve, reject) => {
      this.#abandon = reject;
      this.#parts.device.write(lines, signal).then(resolve, reject);
    });
  }

  /** Skipping ends with the stream's backlog at the latest, so that a slow clock hides no later record. */
  #isStillSkipping({ stream, lines, position }: Batch): boolean {
    if (position.seq > 0 || lines.some((line) => timeOf(line) >= this.#since)) return false;
    return this.#bytesAfter(stream, position) > 0;
  }

  #linesFor(batch: Batch): readonly Uint8Array[] {
    const { rewriter } = this.#parts;
    const isNew = batch.position.seq === 0;
    if (!isNew && rewriter.keepsAll(batch.bytes)) return batch.lines;
    const lines: Uint8Array[] = [];
    const backlogBytes = this.#backlogBytes?.get(segmentFile(batch.stream, batch.position.segment)) ?? 0;
    let end = batch.position.offset - batch.bytes.length;
    for (const line of batch.lines) {
      end += line.length;
      if (isNew && end <= backlogBytes && timeOf(line) < this.#since) continue;
      const rewritten = rewriter.rewrite(line);
      if (rewritten !== line) this.#hasAltered = true;
      if (rewritten.length > 0) lines.push(rewritten);
    }
    return lines;
  }

  #given(stream: string, position: Position, mark: RoundMark | undefined): void {
    this.#positions.set(stream, position);
    if (this.#parts.device.settleMs === 0) this.#arrived(stream, position, mark);
    else this.#unsettled.push({ atMs: this.#parts.clock.monotonicMs(), stream, position, mark });
    this.#dirty = true;
    this.#saveInAWhile();
  }

  #arrived(stream: string, position: Position, mark: RoundMark | undefined): void {
    this.#settled.set(stream, position);
    if (mark !== undefined) this.#received.set(stream, mark);
  }

  #settle(): void {
    const { clock, device } = this.#parts;
    const before = clock.monotonicMs() - device.settleMs;
    const due = this.#unsettled.findIndex(({ atMs }) => atMs > before);
    for (const { stream, position, mark } of this.#unsettled.splice(0, due < 0 ? this.#unsettled.length : due)) {
      this.#arrived(stream, position, mark);
      this.#dirty = true;
    }
    this.#saveInAWhile();
  }

  #failed(error: Error): void {
    const { logger, config } = this.#parts;
    if (this.#error === undefined)
      logger.warn("an audit device does not accept records; retrying", { device: config.path, error });
    this.#error = error;
    this.#unsettled = [];
    this.#reader.abandonBatch();
    // Records of earlier rounds may be delivered again.
    this.#round.oldest = EPOCH;
    this.#positions = new Map(this.#settled);
    this.#tried();
  }

  #tried(): void {
    if (this.#isTried) return;
    this.#isTried = true;
    this.#parts.onTried?.();
  }

  #recovered(): void {
    this.#error = undefined;
    this.#failures = 0;
    this.#parts.logger.info("an audit device accepts records again", { device: this.#parts.config.path });
  }

  /** Keeps the cursor as small as the number of existing streams. */
  #forgetGone(): void {
    for (const stream of this.#positions.keys()) {
      if (this.#reader.segments.has(stream)) continue;
      this.#positions.delete(stream);
      this.#settled.delete(stream);
      this.#received.delete(stream);
      this.#dirty = true;
    }
  }

  #saveInAWhile(): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (!this.#dirty || this.#saving !== undefined || nowMs - this.#savedMs < SAVE_MS) return;
    this.#savedMs = nowMs;
    this.#saving = this.#save().finally(() => {
      this.#saving = undefined;
    });
  }

  /** Never rejects. */
  async #save(): Promise<void> {
    if (!this.#dirty) return;
    const { disk, config, logger } = this.#parts;
    this.#dirty = false;
    try {
      await disk.replace(cursorFile(config.path), encodeCursor({ uuid: config.uuid, positions: this.#settled }));
    } catch (error) {
      this.#dirty = true;
      // Without a stored position, records are only delivered again.
      logger.debug("the position of an audit device could not be stored", {
        device: config.path,
        error: asError(error),
      });
    }
  }

  #bytesAfter(stream: string, position = this.#positions.get(stream)): number {
    let lag = 0;
    for (const { segment } of this.#reader.segments.get(stream) ?? []) {
      if (position !== undefined && segment < position.segment) continue;
      const bytes = this.#parts.disk.stat(segmentFile(stream, segment))?.bytes ?? 0;
      lag += position?.segment === segment ? Math.max(0, bytes - position.offset) : bytes;
    }
    return lag;
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        this.#wake();
        resolve();
      };
      this.#wake = this.#parts.timers.after(ms, done);
      this.#wakeNow = done;
      if (this.#abort.signal.aborted) done();
    });
  }
}

function markOf(line: Uint8Array | undefined, round: Round): RoundMark | undefined {
  const link = line && linkOf(line);
  if (line === undefined || link === undefined) return undefined;
  return { seq: link.seq, hash: link.original ?? lineHash(line.subarray(0, -1)), round };
}

function linkOf(line: Uint8Array): ParsedLink | undefined {
  return parseLink(bufferOf(line).toString("utf8", Math.max(0, line.length - 401), line.length - 1));
}
