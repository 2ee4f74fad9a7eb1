/** One scan: reads contents of any size and format in bounded memory, and collects findings and omissions. */
import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { asError } from "@strongroom/runtime";
import { LeakScanError } from "../errors.ts";
import type { Finding, Omission, Place } from "../finding.ts";
import type { Hit } from "../search/hit.ts";
import { Searcher } from "../search/searcher.ts";
import type { StoredValues } from "../search/stored-values.ts";
import { openBase64At } from "../text/decoded-views.ts";
import { ByteReader, type Chunks } from "./byte-reader.ts";
import { Exclusions } from "./exclusions.ts";
import { asUtf8, formatOf, HEAD_BYTES, mayBeZip } from "./formats.ts";
import { decompressed, dumpFrames } from "./streams.ts";
import { type Doubt, type Stream, Survey } from "./survey.ts";
import { forEachFile } from "./tar-entries.ts";
import { readZip, zipEndIn } from "./zip-entries.ts";

const CHUNK_BYTES = 1024 * 1024;
/** A chunk grows to this size to hold base64 of text or gzip whole. */
const CHUNK_MIB_MAX = 32;
/** No secret is longer, in any encoding. */
const REACH_BYTES = 32 * 1024;
const NESTING_MAX = 8;
/** One layer of gzip expands by at most 1,032. Only archives that were built to exhaust a reader expand by much more. */
const EXPANSION_MAX = 2000;
const EXPANSION_ALLOWANCE_BYTES = 64 * 1024 * 1024;
/** The directory of a zip archive is at its end, so the archive is held in memory, with those around it. */
const HELD_MIB_MAX = 512;
const REDACTED = "[redacted]";
const ZIP_AT_END: Doubt = { reason: "the zip archive at its end is not opened; name it *.zip", kind: "format" };

export interface ScanOptions {
  /** The cluster's values; without them only known forms are found. */
  readonly values?: StoredValues | undefined;
  /** Patterns of the paths that are not scanned. */
  readonly exclude?: readonly string[] | undefined;
  /** Called after each file or commit of a source. `total` is the number of these. */
  readonly onProgress?: ((total: number) => void) | undefined;
}

/** What a source knows about a content. */
export interface Source {
  /** True if the user has named it, so that no part of it may be skipped. */
  readonly isNamed?: boolean;
  /** Returns the content of a file of Git LFS; undefined if it has not been fetched. */
  readonly largeFile?: (id: string) => Promise<Chunks | undefined>;
}

/** The state of the reading of one content, at one depth of its archives. */
interface Reading extends Source {
  readonly found: Finding[];
  readonly expansion: Expansion;
  readonly depth: number;
  /** The size of the zip archives around it. */
  readonly heldBytes: number;
  /** True for a file in an archive. An image has many binary files that hold no packed text, such as keyrings. */
  readonly isMember?: boolean;
  /** True for a stream inside other data. It may only look like one, so a failure is like unknown data. */
  readonly isEmbedded?: boolean;
}

/** The bytes that one file has yielded so far, before and after decompression. */
interface Expansion {
  stored: number;
  expanded: number;
}

export class Scan {
  readonly findings: Finding[] = [];
  readonly omissions: Omission[] = [];
  readonly scanned: { files: number; bytes: number; commits: number } = { files: 0, bytes: 0, commits: 0 };
  /** The number of files and folders that `exclude` has matched. */
  excluded = 0;
  readonly onProgress: (total: number) => void;
  readonly #searcher: Searcher;
  readonly #exclusions: Exclusions;
  readonly #valueIds = new Map<string, number>();

  constructor({ values, exclude = [], onProgress = () => {} }: ScanOptions = {}) {
    this.#searcher = new Searcher(values);
    this.#exclusions = new Exclusions(exclude);
    this.onProgress = onProgress;
  }

  /** True if a source must pass over this `portable` name. */
  excludes(portable: string): boolean {
    const isExcluded = this.#exclusions.has(portable);
    if (isExcluded) this.excluded++;
    return isExcluded;
  }

  /** Scans a content and keeps its findings. */
  async add(place: Place, chunks: Chunks, source: Source = {}): Promise<void> {
    for (const finding of await this.findingsIn(place, chunks, source)) this.findings.push(finding);
  }

  /** Scans a pipe that the user has named. An empty one is an error, since the program before it may have failed. */
  async addPipe(name: string, chunks: Chunks): Promise<void> {
    const reader = new ByteReader(chunks);
    if ((await reader.peek(1)).length > 0)
      await this.add({ file: name, portable: name }, reader.rest(), { isNamed: true });
    else this.omit(name, "it is empty; to scan the current folder, give . as the path", true);
  }

  /** Returns the findings of a content without keeping them. A content that cannot be read to its end is an omission. */
  async findingsIn(place: Place, chunks: Chunks, source: Source = {}): Promise<readonly Finding[]> {
    const found: Finding[] = [];
    const expansion = { stored: 0, expanded: 0 };
    const counted = counting(chunks, (bytes) => {
      expansion.stored += bytes;
    });
    await this.#content(place, counted, { ...source, found, expansion, depth: 0, heldBytes: 0 });
    await counted.return();
    return found;
  }

  /** Works like `findingsIn`, for a part of a plain file that is in memory. */
  findingsInText(place: Place, whole: Buffer, part: readonly [start: number, end: number]): readonly Finding[] {
    const [start, end] = this.#searcher.needsWhole(whole) ? [0, whole.length] : part;
    const bytes = whole.subarray(start, end);
    this.scanned.files++;
    this.scanned.bytes += bytes.length;
    const text = bytes.toString("latin1");
    const hits = this.#hitsIn(place, text);
    return hits.length === 0 ? [] : this.#findingsOf(place, text, hits, 1 + lineBreaks(whole, 0, start), new Set());
  }

  omit(file: string, reason: string, isError: boolean): void {
    const omission = { file: this.#withoutSecrets(file), reason: this.#withoutSecrets(reason), isError };
    // Each layer of an archive meets the same failure, and so does each version of a file.
    if (!isDeepStrictEqual(omission, this.omissions.at(-1))) this.omissions.push(omission);
  }

  async #content(place: Place, chunks: Chunks, reading: Reading): Promise<void> {
    const { depth } = reading;
    const inner = { ...reading, depth: depth + 1 };
    try {
      if (depth > NESTING_MAX) throw new LeakScanError(`it is nested in more than ${NESTING_MAX} archives`);
      const reader = new ByteReader(chunks);
      const format = formatOf(await reader.peek(HEAD_BYTES));
      if (format === "tar") {
        await forEachFile(reader, (name, content) => this.#member(inside(place, name), content, inner));
      } else if (format === "zip" || (format === "plain" && mayBeZip(place.portable))) {
        await this.#zip(place, reader, inner);
      } else if (format === "gzip" || format === "zstd") {
        const isWhole = await this.#stream(place, decompressed(format, reader), inner);
        if (isWhole && (await reader.peek(1)).length > 0)
          await this.#content(from(place, reader.position), reader.rest(), inner);
      } else if (format === "utf-16le" || format === "utf-16be") {
        await this.#text(place, new ByteReader(asUtf8(format, reader)), inner);
      } else if (format === "lfs") {
        await this.#largeFile(place, reader, inner);
      } else if (format === "plain") {
        await this.#text(place, reader, inner);
      } else {
        this.omit(place.file, `${format} archives are not opened`, reading.isNamed === true);
      }
    } catch (error) {
      this.#fail(place, error, reading);
    }
  }

  #fail(place: Place, error: unknown, reading: Reading): void {
    this.omit(place.file, reasonOf(error), reading.isEmbedded !== true || isErrorIn(reading, "part"));
  }

  /** Scans decompressed data, and returns true if it was read to its end. */
  async #stream(place: Place, content: Chunks, reading: Reading): Promise<boolean> {
    let isWhole = false;
    const chunks = (async function* () {
      yield* expanding(content, reading.expansion);
      isWhole = true;
    })();
    await this.#content(place, chunks, reading);
    try {
      while ((await chunks.next()).done !== true);
    } catch (error) {
      this.#fail(place, error, reading);
    }
    return isWhole;
  }

  /** Scans the stream at which the reader stands, and returns the number of line breaks in its bytes. */
  async #embedded(place: Place, reader: ByteReader, { format, isFramed }: Stream, reading: Reading): Promise<number> {
    let breaks = 0;
    reader.onRead = (bytes) => {
      breaks += lineBreaks(bytes, 0, bytes.length);
    };
    const content = decompressed(format, isFramed ? new ByteReader(dumpFrames(reader)) : reader);
    await this.#stream(from(place, reader.position), content, { ...reading, isEmbedded: true });
    reader.onRead = undefined;
    return breaks;
  }

  async #member(place: Place, chunks: Chunks, reading: Reading): Promise<void> {
    if (!this.excludes(place.portable)) await this.#content(place, chunks, { ...reading, isMember: true });
  }

  async #zip(place: Place, reader: ByteReader, reading: Reading): Promise<void> {
    const room = HELD_MIB_MAX * 2 ** 20 - reading.heldBytes;
    const archive = await reader.read(room + 1);
    if (archive.length > room) throw new LeakScanError(`zip archives are opened up to ${HELD_MIB_MAX} MiB; unpack it`);
    if (formatOf(archive.subarray(0, HEAD_BYTES)) !== "zip" && zipEndIn(archive) === undefined)
      return await this.#text(place, new ByteReader([archive]), reading);
    const { entries, surroundings } = readZip(archive);
    const inner = { ...reading, heldBytes: reading.heldBytes + archive.length };
    for (const bytes of surroundings) await this.#text(place, new ByteReader([bytes]), inner);
    for (const { name, method, bytes } of entries) {
      // Entries may share their bytes, so the limit ends the whole archive, and stored ones count too.
      expand(reading.expansion, bytes.length);
      const member = inside(place, name);
      if (method !== "encrypted" && method !== "unknown") {
        const content =
          method === "stored" ? [bytes] : expanding(decompressed(method, new ByteReader([bytes])), reading.expansion);
        await this.#member(member, content, inner);
      } else if (!this.excludes(member.portable)) {
        const reason = method === "encrypted" ? "it is encrypted" : "its compression is not supported";
        this.omit(member.file, reason, reading.isNamed === true);
      }
    }
  }

  /** A pointer has a few lines. Anything longer is a text that begins like one. */
  async #largeFile(place: Place, reader: ByteReader, reading: Reading): Promise<void> {
    const pointer = await reader.peek(HEAD_BYTES);
    const id = /^oid sha256:([\da-f]{64})$/m.exec(pointer.toString())?.[1];
    if (id === undefined || pointer.length === HEAD_BYTES) return await this.#text(place, reader, reading);
    const content = await reading.largeFile?.(id);
    const counted = (bytes: number): void => {
      reading.expansion.stored += bytes;
    };
    if (content !== undefined) return await this.#content(place, counting(content, counted), reading);
    const isError = reading.isNamed === true || reading.largeFile !== undefined;
    const command = reading.largeFile === undefined ? "pull" : "fetch --all";
    this.omit(place.file, `its content is in Git LFS: run git lfs ${command}`, isError);
  }

  #hitsIn({ file, portable }: Place, text: string): readonly Hit[] {
    return this.#searcher.find(text, { name: portable, onUnread: (reason) => this.omit(file, reason, true) });
  }

  /** Chunks overlap, and each one reports only the hits that have their whole surroundings in it. */
  async #text(place: Place, reader: ByteReader, reading: Reading): Promise<void> {
    if (reading.isEmbedded !== true) this.scanned.files++;
    const seen = new Set<string>();
    const survey = new Survey(await reader.peek(HEAD_BYTES), place.portable);
    for (let line = 1, start = 0; ; ) {
      const chunk = await this.#chunk(place, reader, start);
      const stream = survey.next(chunk.bytes, { position: reader.position, end: chunk.end });
      const text = chunk.bytes.toString("latin1", 0, stream?.at);
      const hits = this.#hitsIn(place, text).filter(({ offset }) => offset >= start && offset < chunk.end);
      for (const finding of this.#findingsOf(place, text, hits, line, seen)) reading.found.push(finding);
      const step = stream?.at ?? (chunk.isLast ? text.length : chunk.end - 2 * REACH_BYTES);
      this.scanned.bytes += step;
      if (stream === undefined && chunk.isLast) {
        const endsInZip = !text.startsWith("PK") && zipEndIn(chunk.bytes) !== undefined;
        const doubt = endsInZip ? ZIP_AT_END : survey.doubt;
        if (doubt !== undefined) this.omit(place.file, doubt.reason, isErrorIn(reading, doubt.kind));
        return;
      }
      line += lineBreaks(text, 0, step);
      await reader.read(step);
      start = stream === undefined ? REACH_BYTES / 8 : 0;
      const isNamed = reading.isNamed === true && !survey.isOrdinary;
      if (stream !== undefined) line += await this.#embedded(place, reader, stream, { ...reading, isNamed });
    }
  }

  /** Peeks at the next chunk. Hits from `end` on belong to the one after it, and so does base64 that the chunk cuts. */
  async #chunk(
    place: Place,
    reader: ByteReader,
    start: number,
  ): Promise<{ readonly bytes: Buffer; readonly end: number; readonly isLast: boolean }> {
    for (let size = CHUNK_BYTES; ; size *= 2) {
      const bytes = await reader.peek(size);
      if (bytes.length < size) return { bytes, end: bytes.length, isLast: true };
      const chunk = { bytes, end: size - REACH_BYTES, isLast: false };
      const open = openBase64At(bytes);
      if (open === undefined || open < start) return chunk;
      if (open >= CHUNK_BYTES / 2) return { ...chunk, end: Math.min(open, chunk.end) };
      if (size >= CHUNK_MIB_MAX * 2 ** 20) {
        this.omit(place.file, `its base64 is decoded only up to ${CHUNK_MIB_MAX} MiB; decode it first`, true);
        return chunk;
      }
    }
  }

  #findingsOf(
    place: Place,
    text: string,
    hits: readonly Hit[],
    firstLine: number,
    seen: Set<string>,
  ): readonly Finding[] {
    if (hits.length === 0) return [];
    const shown = { ...place, file: this.#withoutSecrets(place.file), portable: this.#withoutSecrets(place.portable) };
    let [line, counted] = [firstLine, 0];
    return hits.flatMap(({ rule, offset, value, secrets = [undefined] }) => {
      line += lineBreaks(text, counted, offset);
      counted = offset;
      const valueId = this.#idOf(`${rule} ${value}`);
      if (secrets.length === 0 || seen.has(`${line} ${valueId}`)) return [];
      seen.add(`${line} ${valueId}`);
      return secrets.map((secret) => ({ ...shown, rule, line, secret, valueId }));
    });
  }

  /** The key is a digest, because a slice of a text would keep the whole chunk in memory. */
  #idOf(value: string): number {
    const digest = hash("sha256", value, "base64");
    return this.#valueIds.getOrInsert(digest, this.#valueIds.size);
  }

  /** The name of a file may be a secret too. */
  #withoutSecrets(name: string): string {
    const hasSecret = (text: string): boolean => this.#searcher.find(Buffer.from(text).toString("latin1")).length > 0;
    if (!hasSecret(name)) return name;
    const parts = name.replace(/[^/!]+/g, (part) => (hasSecret(part) ? REDACTED : part));
    return hasSecret(parts) ? REDACTED : parts;
  }
}

/** Returns the reason of a failure, without the path that Node's errors repeat. */
export function reasonOf(error: unknown): string {
  const { message } = asError(error);
  return /^E[A-Z]+: ([^,]+)/.exec(message)?.[1] ?? message;
}

function inside(place: Place, name: string): Place {
  return { ...place, file: `${place.file}!${name}`, portable: `${place.portable}!${name}` };
}

function from(place: Place, offset: number): Place {
  return offset === 0 ? place : inside(place, `byte-${offset}`);
}

/** Only an input that the user has named makes a scan incomplete by what it contains. */
function isErrorIn({ isNamed, isMember }: Reading, kind: Doubt["kind"]): boolean {
  return isNamed === true && (kind === "format" || (kind === "part" && isMember !== true));
}

function expand(expansion: Expansion, bytes: number): void {
  expansion.expanded += bytes;
  if (expansion.expanded <= EXPANSION_ALLOWANCE_BYTES + EXPANSION_MAX * expansion.stored) return;
  throw new LeakScanError(`it expands to more than ${EXPANSION_MAX} times its size`);
}

function expanding(chunks: Chunks, expansion: Expansion): Chunks {
  return counting(chunks, (bytes) => expand(expansion, bytes));
}

async function* counting(chunks: Chunks, count: (bytes: number) => void): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of chunks) {
    count(chunk.length);
    yield chunk;
  }
}

/** Counts the line breaks from `start` to `end`. */
function lineBreaks(text: string | Buffer, start: number, end: number): number {
  const part = typeof text === "string" ? text.slice(start, end) : text.subarray(start, end);
  let count = 0;
  for (let at = part.indexOf("\n"); at >= 0; at = part.indexOf("\n", at + 1)) count++;
  return count;
}
