/** Reads snapshots in both saved forms: the bare state, and the archive of Vault's tools. */
import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { concatBytes } from "@strongroom/runtime";
import { decodeTarHeader, TAR_BLOCK_BYTES, tarPadding } from "@strongroom/runtime/tar";
import { ARCHIVE_FILE } from "./archive.ts";
import { damaged, SnapshotRefusedError } from "./errors.ts";

const GZIP_MAGIC = [0x1f, 0x8b] as const;
/** Limit for every file but the state; the files that Strongroom writes have a few hundred bytes. */
const MAX_SMALL_FILE_BYTES = 1024 * 1024;

/** The size of a frame of the state, so that a frame consists of few pieces. */
const PIECE_BYTES = 256 * 1024;

/** The state's bytes. Throws `SnapshotDamagedError` or `SnapshotRefusedError` if an archive is incomplete. */
export async function* stateOf(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
  const input = new Input(stream);
  try {
    const start = await input.peek(GZIP_MAGIC.length);
    if (GZIP_MAGIC.every((byte, at) => start[at] === byte)) yield* unpack(gunzip(input.rest()));
    else yield* input.rest();
  } finally {
    await input.close();
  }
}

async function* gunzip(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
  const source = Readable.from(stream, { objectMode: false });
  const plain = createGunzip({ chunkSize: PIECE_BYTES });
  source.on("error", (error) => plain.destroy(error));
  try {
    for await (const bytes of source.pipe(plain)) yield bytes as Uint8Array;
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    throw code?.startsWith("Z_") === true ? damaged("its compression is invalid", cause) : cause;
  } finally {
    source.destroy();
    plain.destroy();
  }
}

async function* unpack(tar: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
  const input = new Input(tar);
  const hashes = new Map<string, string>();
  const small = new Map<string, string>();
  try {
    for (let file = await nextFile(input); file !== undefined; file = await nextFile(input)) {
      const sha256 = createHash("sha256");
      if (file.name === ARCHIVE_FILE.state && !hashes.has(file.name)) {
        for (let left = file.bytes; left > 0; ) {
          const piece = await input.some(left);
          sha256.update(piece);
          left -= piece.length;
          yield piece;
        }
      } else {
        if (file.bytes > MAX_SMALL_FILE_BYTES) throw foreign();
        const content = await input.take(file.bytes);
        sha256.update(content);
        small.set(file.name, Buffer.from(content).toString("latin1"));
      }
      hashes.set(file.name, sha256.digest("hex"));
      await input.take(tarPadding(file.bytes));
    }
    // Read to the end, which has the checksum of the whole archive.
    while ((await input.peek(1)).length > 0) await input.some(MAX_SMALL_FILE_BYTES);
  } finally {
    await input.close();
  }
  if (!hashes.has(ARCHIVE_FILE.state)) throw foreign();
  const sums = small.get(ARCHIVE_FILE.sums);
  if (sums === undefined || !small.has(ARCHIVE_FILE.sealedSums)) throw damaged("it ends too early");
  for (const line of sums.split("\n").filter((text) => text !== "")) {
    const [hash = "", name = ""] = line.split(/ +/);
    if (hashes.get(name) !== hash) throw damaged(`the hash of its ${name} is wrong`);
  }
}

async function nextFile(input: Input): Promise<ReturnType<typeof decodeTarHeader>> {
  const header = await input.take(TAR_BLOCK_BYTES);
  if (header.every((byte) => byte === 0)) return undefined;
  const file = decodeTarHeader(header);
  if (file === undefined) throw foreign();
  return file;
}

/** Reads a stream in lengths that the caller chooses. */
class Input {
  readonly #iterator: AsyncIterator<Uint8Array>;
  #buffer: Uint8Array = new Uint8Array(0);

  constructor(stream: AsyncIterable<Uint8Array>) {
    this.#iterator = stream[Symbol.asyncIterator]();
  }

  /** The next bytes, without consuming them; fewer at the end of the stream. */
  async peek(length: number): Promise<Uint8Array> {
    while (this.#buffer.length < length) {
      const { done, value } = await this.#iterator.next();
      if (done === true) break;
      this.#buffer = this.#buffer.length === 0 ? value : concatBytes([this.#buffer, value]);
    }
    return this.#buffer.subarray(0, length);
  }

  /** Exactly `length` bytes. Throws `SnapshotDamagedError` if the stream has fewer. */
  async take(length: number): Promise<Uint8Array> {
    const bytes = await this.peek(length);
    if (bytes.length < length) throw damaged("it ends too early");
    this.#buffer = this.#buffer.subarray(length);
    return bytes;
  }

  /** The available bytes, at least one and at most `most`. Throws like `take`. */
  async some(most: number): Promise<Uint8Array> {
    await this.peek(1);
    return this.take(Math.max(1, Math.min(most, this.#buffer.length)));
  }

  async *rest(): AsyncGenerator<Uint8Array, void, void> {
    for (let bytes = await this.peek(1); bytes.length > 0; bytes = await this.peek(1)) {
      const all = this.#buffer;
      this.#buffer = new Uint8Array(0);
      yield all;
    }
  }

  async close(): Promise<void> {
    await this.#iterator.return?.();
  }
}

function foreign(): SnapshotRefusedError {
  return new SnapshotRefusedError("This archive is not a Strongroom snapshot: it contains no state.");
}
