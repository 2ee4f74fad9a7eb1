/**
 * Keeps one store's copy of this node's audit directory: it writes the new lines as pieces, then a mark that lists all pieces,
 * and removes what the node's retention has deleted. It reads from the directory, so a store that is away needs no queue.
 */
import { asError, type Clock, type Entropy, type Logger, toHex } from "@strongroom/runtime";
import type { ExpiredRecords } from "../search/expiry.ts";
import { expiredRecords } from "../search/search-streams.ts";
import { INDEX_SUFFIX, readIndexFile } from "../search/segment-index.ts";
import { expiredSeqs } from "../signing/expiry-marker.ts";
import { MAX_HEADS } from "../signing/heads.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { segmentsOf } from "../stream/names.ts";
import {
  type ArchivedSegment,
  type BrokenSeries,
  currentMark,
  listMarks,
  MARKS_KEPT,
  type Mark,
  type NamedMark,
  newestMark,
  objectsOf,
} from "./mark.ts";
import {
  type ArchiveFolders,
  type ArchiveStore,
  type ObjectName,
  objectName,
  packObject,
  parseObjectName,
  type StoredObject,
} from "./objects.ts";
import { type PresentMember, seenMembers } from "./seen-members.ts";
import { archivedBytes, continuesOnDisk, nextPiece, PIECE_BYTES } from "./segment-pieces.ts";

export interface SeriesWriterParts {
  readonly nodeId: string;
  readonly node: string;
  readonly retentionMs: number;
  readonly disk: AuditDisk;
  readonly folders: ArchiveFolders;
  readonly key: Uint8Array;
  readonly indexKey: Uint8Array;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly logger: Logger;
}

/** What holds at the start of a pass. */
export interface Pass
  extends Pick<Mark, "clusterId" | "restoredMs" | "isCopy" | "isClosed" | "untilMs" | "untilLogMs"> {
  readonly members: readonly PresentMember[];
  /** A mark is written even if nothing else was. */
  readonly isMarkDue: boolean;
  /** The store's files are listed, to replace those that are missing or cut and to remove those that no mark needs. */
  readonly isCheckDue: boolean;
  readonly signal: AbortSignal;
}

export class SeriesWriter {
  readonly #parts: SeriesWriterParts;
  /** Empty until the store's marks were read. */
  #series = "";
  #number = 0;
  #earlier: readonly BrokenSeries[] = [];
  #members: Mark["members"] = [];
  /** It survives a failed pass, so that the next one continues. */
  #segments = new Map<string, ArchivedSegment>();
  /** The marks that stay, the newest first. */
  #marks: readonly NamedMark[] = [];
  /** The files of the series that may be in the store. */
  #stored = new Set<string>();
  #hasChanged = false;
  #expired = { files: "", records: [] as readonly ExpiredRecords[] };

  constructor(parts: SeriesWriterParts) {
    this.#parts = parts;
  }

  /** The last time of which only the archive has records, or 0. */
  get setBackMs(): number {
    return Math.max(0, ...this.#earlier.map(({ toMs }) => toMs));
  }

  /** Returns true if it has written a mark. Throws the error of the store or the disk. Passes must not overlap. */
  async run(pass: Pass): Promise<boolean> {
    const { disk, retentionMs } = this.#parts;
    if (this.#series === "") await this.#resume(pass);
    const files = await disk.listAside();
    this.#dropExpired(files);
    if (!this.#isContinued(pass.isCheckDue)) this.#beginAnew(pass);
    if (pass.isCheckDue) await this.#check(pass.signal);
    await this.#writeSegments(files, pass.signal);
    if (!this.#hasChanged && !pass.isMarkDue) return false;

    const filesNow = await disk.listAside();
    this.#dropExpired(filesNow);
    this.#findExpired(filesNow);
    this.#earlier = this.#earlier.filter(({ toMs }) => toMs + retentionMs > pass.untilMs);
    await this.#writeMark(pass);
    this.#hasChanged = false;
    if (!pass.isClosed) await this.#removeSpent(pass.signal);
    return true;
  }

  /** Continues the member's series in the store, if it has one. */
  async #resume(pass: Pass): Promise<void> {
    const { folders, nodeId, key } = this.#parts;
    const listed = await listMarks(folders.marks, `${nodeId}-`, pass.signal);
    const marks: NamedMark[] = [];
    for (const names of listed.values()) {
      const newest = await newestMark(folders.marks, names, { key, signal: pass.signal });
      if (newest !== undefined) marks.push(newest);
    }
    const last = currentMark(marks);
    if (last === undefined) {
      this.#series = this.#newSeries();
      return;
    }
    const { series, earlier, members, segments, expired, untilMs, untilLogMs, isClosed } = last.mark;
    this.#number = parseObjectName(listed.get(series)?.[0] ?? "")?.number ?? 0;
    this.#earlier = earlier;
    this.#members = members;
    this.#segments = new Map(segments.map((segment) => [segment.name, segment]));
    this.#expired = { files: "", records: expired };
    this.#marks = [last];
    // The store must not go on saying that the node serves nothing while a long pass runs.
    if (isClosed) await this.#writeMark({ ...pass, untilMs, untilLogMs, isClosed: false }, series);
    this.#series = series;
  }

  /** `isThorough` also reads the segments whose size has not changed. */
  #isContinued(isThorough: boolean): boolean {
    const { disk } = this.#parts;
    return this.#segments.values().every((segment) => {
      const bytes = disk.stat(segment.name)?.bytes;
      if (bytes === undefined) return false;
      return (bytes === archivedBytes(segment) && !isThorough) || continuesOnDisk(disk, segment);
    });
  }

  /** Leaves the series as it is: it has records that the node has lost. */
  #beginAnew({ untilMs: toMs }: Pass): void {
    const [newest, before] = this.#marks.map(({ mark }) => mark);
    if (newest !== undefined) {
      const wasClosed = before?.isClosed === true && before.untilMs === newest.untilMs;
      this.#earlier = [...this.#earlier, { series: this.#series, fromMs: wasClosed ? toMs : newest.untilMs, toMs }];
    }
    this.#parts.logger.warn("this node's audit directory lacks records that it has archived; searches read them there");
    this.#series = this.#newSeries();
    this.#segments = new Map();
    this.#marks = [];
    this.#stored = new Set();
    this.#hasChanged = true;
  }

  /** Drops the segments that retention has deleted. One that has vanished otherwise stays. */
  #dropExpired(files: readonly string[]): void {
    const { disk, clock, retentionMs } = this.#parts;
    const present = new Set(files);
    const gone = segmentsOf([...this.#segments.keys()].filter((name) => !present.has(name) || !disk.stat(name)));
    if (gone.length === 0) return;
    const seqs = expiredSeqs(disk.list());
    for (const { name, stream } of gone) {
      const { lastSeq = 0, lastMs = 0 } = this.#segments.get(name)?.pieces.at(-1) ?? {};
      // A node keeps only so many markers.
      const isMarked = (seqs.get(stream) ?? -1) >= lastSeq || seqs.size >= MAX_HEADS;
      if (isMarked || lastMs + retentionMs < clock.wallMs()) this.#segments.delete(name);
    }
  }

  #findExpired(files: readonly string[]): void {
    const listing = files.toSorted().join();
    if (listing !== this.#expired.files) this.#expired = { files: listing, records: expiredRecords(this.#parts.disk) };
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { marks, records } = this.#parts.folders;
    const prefix = `${this.#series}-`;
    const listed = [...(await marks.list(prefix, signal)), ...(await records.list(prefix, signal))];
    const sizes = new Map(listed.map(({ name, bytes }) => [name, bytes]));
    const isLost = ({ name, bytes }: StoredObject): boolean => sizes.get(name) !== bytes;
    for (const segment of this.#segments.values()) {
      if (!objectsOf({ segments: [segment] }).some(isLost)) continue;
      const firstLost = segment.pieces.findIndex(isLost);
      const pieces = firstLost < 0 ? segment.pieces : segment.pieces.slice(0, firstLost);
      this.#segments.set(segment.name, { name: segment.name, pieces });
      this.#hasChanged = true;
    }
    for (const name of sizes.keys()) if (parseObjectName(name) !== undefined) this.#stored.add(name);
    // Some stores do not let a writer list its uploads.
    for (const folder of [marks, records])
      await folder.removeUnfinished((name) => name.startsWith(`${this.#parts.nodeId}-`), signal).catch(() => {});
  }

  /** Takes the sizes first, so that a pass ends however fast the node writes. */
  async #writeSegments(files: readonly string[], signal: AbortSignal): Promise<void> {
    const { disk, indexKey } = this.#parts;
    const sizes = segmentsOf(files).map(({ name }) => ({ name, size: disk.stat(name)?.bytes ?? 0 }));
    const present = new Set(files);
    let buffer: Buffer | undefined;
    for (const { name, size } of sizes) {
      let segment = this.#segments.get(name) ?? { name, pieces: [] };
      while (archivedBytes(segment) < size && disk.stat(name) !== undefined) {
        buffer ??= Buffer.allocUnsafeSlow(PIECE_BYTES);
        const next = nextPiece(disk, segment, { size, buffer });
        if (next === undefined) break;
        const stored = await this.#write("records", next.lines, signal);
        segment = this.#note({ name, pieces: [...next.kept, { ...stored, ...next.facts }] });
      }
      if (segment.index !== undefined || segment.pieces.length < 2 || !present.has(name + INDEX_SUFFIX)) continue;
      const index = readIndexFile(disk, name, indexKey);
      if (index !== undefined) this.#note({ ...segment, index: await this.#write("index", index, signal) });
    }
  }

  #note(segment: ArchivedSegment): ArchivedSegment {
    this.#segments.set(segment.name, segment);
    this.#hasChanged = true;
    return segment;
  }

  async #writeMark(pass: Pass, series: string = this.#series): Promise<void> {
    const { node, retentionMs } = this.#parts;
    const { clusterId, restoredMs, isCopy, isClosed, untilMs, untilLogMs, signal } = pass;
    this.#members = seenMembers(this.#members, pass, retentionMs);
    const mark: Mark = {
      series,
      clusterId,
      restoredMs,
      node,
      untilMs,
      untilLogMs,
      isClosed,
      isCopy,
      retentionMs,
      members: this.#members,
      earlier: this.#earlier,
      expired: this.#expired.records,
      segments: segmentsOf([...this.#segments.keys()]).flatMap(({ name }) => this.#segments.get(name) ?? []),
    };
    const { name } = await this.#write("mark", Buffer.from(JSON.stringify(mark)), signal, series);
    this.#marks = [{ name, mark }, ...this.#marks].slice(0, MARKS_KEPT);
  }

  async #write(
    kind: ObjectName["kind"],
    content: Uint8Array,
    signal: AbortSignal,
    series: string = this.#series,
  ): Promise<StoredObject> {
    const name = objectName({ series, number: ++this.#number, timeMs: this.#parts.clock.wallMs(), kind });
    const file = await packObject(name, content, this.#parts);
    signal.throwIfAborted();
    await this.#folderOf(name).write(name, only(file), signal);
    this.#stored.add(name);
    return { name, bytes: file.length };
  }

  /** A store that refuses removals still takes records. The next check finds what is left. */
  async #removeSpent(signal: AbortSignal): Promise<void> {
    const needed = new Set(this.#marks.flatMap((each) => [each, ...objectsOf(each.mark)]).map(({ name }) => name));
    const spent = this.#stored.difference(needed);
    this.#stored = this.#stored.intersection(needed);
    try {
      for (const name of spent) await this.#folderOf(name).remove(name, signal);
    } catch (error) {
      this.#parts.logger.debug("old files of the audit archive could not be removed", { error: asError(error) });
    }
  }

  #folderOf(name: string): ArchiveStore {
    const { marks, records } = this.#parts.folders;
    return parseObjectName(name)?.kind === "mark" ? marks : records;
  }

  #newSeries(): string {
    return `${this.#parts.nodeId}-${toHex(this.#parts.entropy.bytes(4))}`;
  }
}

async function* only(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
