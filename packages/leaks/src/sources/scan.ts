/** One scan: reads contents of any size and format in bounded memory, and collects findings and omissions. */
import { hash } from "node:crypto";
import { asError } from "@strongroom/runtime";
import { LeakScanError } from "../errors.ts";
import type { Finding, Omission, Place } from "../finding.ts";
import type { Hit } from "../search/hit.ts";
import { Searcher } from "../search/searcher.ts";
import type { StoredValues } from "../search/stored-values.ts";
import { ByteReader, type Chunks } from "./byte-reader.ts";
import { asUtf8, decompressed, formatOf, HEAD_BYTES } from "./formats.ts";
import { forEachFile } from "./tar-entries.ts";

const CHUNK_BYTES = 1024 * 1024;
/** No secret is longer, in any encoding. */
const REACH_BYTES = 32 * 1024;
const NESTING_MAX = 8;
/** One layer of gzip expands by at most 1,032. Only archives that were built to exhaust a reader expand by much more. */
const EXPANSION_MAX = 2000;
const EXPANSION_ALLOWANCE_BYTES = 64 * 1024 * 1024;
const REDACTED = "[redacted]";

export interface ScanOptions {
  /** The cluster's values; without them only known forms are found. */
  readonly values?: StoredValues | undefined;
  /** Called after each file or commit of a source. `total` is the number of these. */
  readonly onProgress?: ((total: number) => void) | undefined;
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
  readonly onProgress: (total: number) => void;
  readonly #searcher: Searcher;
  readonly #valueIds = new Map<string, number>();

  constructor({ values, onProgress = () => {} }: ScanOptions = {}) {
    this.#searcher = new Searcher(values);
    this.onProgress = onProgress;
  }

  /** Scans a content and keeps its findings. */
  async add(place: Place, chunks: Chunks): Promise<void> {
    for (const finding of await this.findingsIn(place, chunks)) this.findings.push(finding);
  }

  /** Returns the findings of a content without keeping them. A content that cannot be read to its end is an omission. */
  async findingsIn(place: Place, chunks: Chunks): Promise<readonly Finding[]> {
    const found: Finding[] = [];
    const expansion = { stored: 0, expanded: 0 };
    const counted = counting(chunks, (bytes) => {
      expansion.stored += bytes;
    });
    await this.#content(place, counted, { found, expansion, depth: 0 });
    await counted.return();
    return found;
  }

  /** Works like `findingsIn`, for a part of a plain file that is in memory. */
  findingsInText(place: Place, bytes: Buffer, firstLine: () => number): readonly Finding[] {
    this.scanned.files++;
    this.scanned.bytes += bytes.length;
    const text = bytes.toString("latin1");
    const hits = this.#searcher.find(text);
    return hits.length === 0 ? [] : this.#findingsOf(place, text, hits, firstLine(), new Set());
  }

  omit(file: string, reason: string, isError: boolean): void {
    this.omissions.push({ file: this.#withoutSecrets(file), reason: this.#withoutSecrets(reason), isError });
  }

  async #content(
    place: Place,
    chunks: Chunks,
    state: { found: Finding[]; expansion: Expansion; depth: number },
  ): Promise<void> {
    const { found, expansion, depth } = state;
    const inner = { ...state, depth: depth + 1 };
    try {
      if (depth > NESTING_MAX) throw new LeakScanError(`it is nested in more than ${NESTING_MAX} archives`);
      const reader = new ByteReader(chunks);
      const format = formatOf(await reader.peek(HEAD_BYTES));
      if (format === "tar") {
        await forEachFile(reader, (name, content) => this.#content(inside(place, name), content, inner));
      } else if (format === "gzip" || format === "zstd") {
        await this.#content(
          place,
          counting(decompressed(format, reader.rest()), (bytes) => expand(expansion, bytes)),
          inner,
        );
      } else if (format === "utf-16le" || format === "utf-16be") {
        await this.#text(place, new ByteReader(asUtf8(format, reader.rest())), found);
      } else if (format === "plain") {
        await this.#text(place, reader, found);
      } else {
        this.omit(place.file, `${format} archives are not opened`, false);
      }
    } catch (error) {
      this.omit(place.file, reasonOf(error), true);
    }
  }

  /** Chunks overlap, and each one reports only the hits that have their whole surroundings in it. */
  async #text(place: Place, reader: ByteReader, found: Finding[]): Promise<void> {
    this.scanned.files++;
    const seen = new Set<string>();
    const step = CHUNK_BYTES - 3 * REACH_BYTES;
    for (let line = 1, start = 0; ; start = REACH_BYTES / 8) {
      const text = (await reader.peek(CHUNK_BYTES)).toString("latin1");
      const isLast = text.length < CHUNK_BYTES;
      const end = isLast ? text.length : text.length - REACH_BYTES;
      const hits = this.#searcher.find(text).filter(({ offset }) => offset >= start && offset <= end);
      for (const finding of this.#findingsOf(place, text, hits, line, seen)) found.push(finding);
      this.scanned.bytes += isLast ? text.length : step;
      if (isLast) return;
      line += lineBreaks(text, 0, step);
      await reader.read(step);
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
      if (seen.has(`${line} ${valueId}`)) return [];
      seen.add(`${line} ${valueId}`);
      return secrets.map((secret) => ({ ...shown, rule, line, secret, valueId }));
    });
  }

  /** The key is a digest, because a slice of a text would keep the whole chunk in memory. */
  #idOf(value: string): number {
    const digest = hash("sha256", value, "base64");
    const id = this.#valueIds.get(digest) ?? this.#valueIds.size;
    this.#valueIds.set(digest, id);
    return id;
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

function expand(expansion: Expansion, bytes: number): void {
  expansion.expanded += bytes;
  if (expansion.expanded <= EXPANSION_ALLOWANCE_BYTES + EXPANSION_MAX * expansion.stored) return;
  throw new LeakScanError(`it expands to more than ${EXPANSION_MAX} times its size`);
}

async function* counting(chunks: Chunks, count: (bytes: number) => void): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of chunks) {
    count(chunk.length);
    yield chunk;
  }
}

/** Counts the line breaks from `start` to `end`. */
export function lineBreaks(text: string | Buffer, start: number, end: number): number {
  const part = typeof text === "string" ? text.slice(start, end) : text.subarray(start, end);
  let count = 0;
  for (let at = part.indexOf("\n"); at >= 0; at = part.indexOf("\n", at + 1)) count++;
  return count;
}
