/** Reads the archive of a snapshot in one pass: a tar file in gzip. It needs no key, and checks the plain sums. */
import { createHash } from "node:crypto";
import { pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import type { Progress } from "../copy-secrets.ts";
import { alteredError, RowError, SnapshotError } from "./errors.ts";
import { cutError, Input } from "./input.ts";
import { MEBIBYTE, MEMBER_BYTES_MAX, PATH_BYTES_MAX, ROW_BYTES_MAX } from "./limits.ts";
import { Message, VARINT_BYTES_MAX, varintAt } from "./message.ts";
import { RowStore } from "./row-store.ts";
import { StoredJson } from "./stored-json.ts";

const TAR_BLOCK = 512;
const [META, STATE, SUMS, SEALED_SUMS] = ["meta.json", "state.bin", "SHA256SUMS", "SHA256SUMS.sealed"];

export interface Archive {
  /** The index of the last Raft entry that it contains. */
  readonly index: number;
  /** When the source saved it, by the source's clock. */
  readonly savedMs: number;
  /** The cluster addresses of the source's nodes, as `host:port`. */
  readonly nodes: readonly string[];
  /** Those of them that vote. */
  readonly voters: readonly string[];
  /** The rows, still encrypted. The caller closes it. */
  readonly store: RowStore;
  /** The sums of what was read, as sorted lines of `sha256sum`. */
  readonly sums: string;
  /** The source's own sums, as a seal blob. */
  readonly sealedSums: Buffer;
}

interface Options {
  readonly store?: RowStore;
  readonly progress?: Progress | undefined;
}

interface Header {
  readonly name: string;
  readonly size: number;
  readonly modifiedMs: number;
}

/** Throws `SnapshotError`, or the error of the stream. */
export async function readArchive(
  bytes: AsyncIterable<Uint8Array>,
  { store = new RowStore(), progress }: Options = {},
): Promise<Archive> {
  const file = new Input(bytes);
  try {
    const magic = await file.peek(2);
    if (magic.length < 2) throw cutError();
    if (magic.readUInt16BE() !== 0x1f8b) throw foreignError();
    const tar = new Input(gunzipped(file.rest()));
    try {
      return await readMembers(tar, store, progress);
    } finally {
      await tar.close();
    }
  } catch (error) {
    store.close();
    throw error instanceof RowError ? alteredError("a member of its archive is malformed", { cause: error }) : error;
  } finally {
    await file.close();
  }
}

/** Returns the lines of `sha256sum` in one order, because the source writes them in any. */
export function sortedSums(text: Buffer): string {
  return text.toString("latin1").trim().split("\n").sort().join("\n");
}

async function readMembers(tar: Input, store: RowStore, progress?: Progress): Promise<Archive> {
  const members = new Map<string, Buffer>();
  const sums: string[] = [];
  let savedMs = 0;
  for (let header = await readHeader(tar); header !== undefined; header = await readHeader(tar)) {
    const { name, size } = header;
    if (![META, STATE, SUMS, SEALED_SUMS].includes(name) || members.has(name)) {
      throw members.size === 0 ? foreignError() : alteredError("its archive has an unknown member");
    }
    const hash = createHash("sha256");
    const bar = name === STATE ? progress?.("Reading the snapshot's bytes", size) : undefined;
    const take = async (count: number): Promise<Buffer> => {
      const bytes = await tar.take(count);
      hash.update(bytes);
      bar?.add(count);
      return bytes;
    };
    if (name === STATE)
      await readRows({ peek: (count) => tar.peek(count), take }, size, store).finally(() => bar?.end());
    else if (size > MEMBER_BYTES_MAX) throw tooLargeError(`Its member ${name}`, MEMBER_BYTES_MAX);
    members.set(name, name === STATE ? Buffer.alloc(0) : await take(size));
    if (name === META || name === STATE) sums.push(`${hash.digest("hex")}  ${name}`);
    savedMs ||= header.modifiedMs;
    await tar.take((TAR_BLOCK - (size % TAR_BLOCK)) % TAR_BLOCK);
  }
  // Reading to the end makes gzip check its own sum.
  if ((await tar.peek(MEMBER_BYTES_MAX)).length === MEMBER_BYTES_MAX) throw alteredError("data follows its archive");

  const member = (name: string): Buffer => {
    const bytes = members.get(name);
    if (bytes === undefined) throw members.size === 0 ? foreignError() : alteredError(`its archive lacks ${name}`);
    return bytes;
  };
  const [meta, , stated, sealedSums] = [member(META), member(STATE), member(SUMS), member(SEALED_SUMS)];
  const found = sums.sort().join("\n");
  if (sortedSums(stated) !== found) throw alteredError("its content does not match its SHA-256 sums");
  const facts = StoredJson.parse(meta.toString());
  if (facts.integer("Version") !== 1) {
    throw new SnapshotError(`The snapshot has version ${facts.integer("Version")}, and this release reads version 1.`);
  }
  const servers = facts.object("Configuration").objects("Servers");
  const nodes = servers.map((server) => server.text("Address"));
  const voters = servers.filter((server) => server.integer("Suffrage") === 0).map((server) => server.text("Address"));
  return { index: facts.integer("Index"), savedMs, nodes, voters, store, sums: found, sealedSums };
}

/** Returns undefined at the end of the archive. */
async function readHeader(tar: Input): Promise<Header | undefined> {
  const block = await tar.take(TAR_BLOCK);
  if (block.every((byte) => byte === 0)) return undefined;
  const text = (start: number, length: number): string =>
    block.toString("latin1", start, start + length).split("\0")[0] ?? "";
  const [name, size, time] = [text(0, 100), text(124, 12).trim(), text(136, 12).trim()];
  // For a larger member, tar writes an extended header first, or a size in binary.
  if (name.endsWith(`/${STATE}`) || (name === STATE && block.readUInt8(124) >= 0x80)) {
    throw tooLargeError("Its state", 8192 * MEBIBYTE);
  }
  if (!/^[0-7]{1,11}$/.test(size) || !/^[0-7]{1,12}$/.test(time)) return { name: "", size: 0, modifiedMs: 0 };
  return { name, size: Number.parseInt(size, 8), modifiedMs: 1000 * Number.parseInt(time, 8) };
}

/** Each row is its length as a varint, and a message with its path and its value. */
async function readRows(input: Pick<Input, "peek" | "take">, size: number, store: RowStore): Promise<void> {
  for (let left = size; left > 0; ) {
    const { value, end } = varintAt(await input.peek(VARINT_BYTES_MAX), 0);
    left -= end + Number(value);
    if (left < 0) throw alteredError("a row reaches beyond the end of its state");
    if (value > ROW_BYTES_MAX) throw tooLargeError("One of its rows", ROW_BYTES_MAX);
    const row = new Message((await input.take(end + Number(value))).subarray(end));
    if (row.bytes(1).length > PATH_BYTES_MAX)
      throw alteredError("the path of a row is longer than Raft storage allows");
    store.add(row.bytes(1), row.bytes(2));
  }
  store.flush();
}

async function* gunzipped(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void> {
  try {
    // The loop gets every error of the pipeline, so its callback needs none.
    yield* pipeline(chunks, createGunzip({ chunkSize: 65_536 }), () => {});
  } catch (cause) {
    const { code = "" } = cause as NodeJS.ErrnoException;
    if (code === "Z_BUF_ERROR") throw cutError();
    throw code.startsWith("Z_") ? alteredError("it cannot be decompressed", { cause }) : cause;
  }
}

function foreignError(): SnapshotError {
  return new SnapshotError(
    "The file is no snapshot of Vault's or OpenBao's Raft storage. `vault operator raft snapshot save` writes one.",
  );
}

function tooLargeError(subject: string, limit: number): SnapshotError {
  return new SnapshotError(`The snapshot is too large. ${subject} exceeds the limit of ${limit / MEBIBYTE} MiB.`);
}
