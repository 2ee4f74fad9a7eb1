/** The files of the audit archive: their folders, names and bytes (docs/formats/audit-archive.md). */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync } from "node:crypto";
import { promisify } from "node:util";
import { constants, zstdCompress, zstdCompressSync, zstdDecompress, zstdDecompressSync } from "node:zlib";
import { type Entropy, StrongroomError } from "@strongroom/runtime";
import type { SaltSource } from "../salt.ts";

/** The part of a store of backups that the archive uses. */
export interface ArchiveStore {
  url(name: string): string;
  folder(name: string): ArchiveStore;
  write(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number>;
  read(name: string, signal: AbortSignal): AsyncIterable<Uint8Array>;
  list(prefix: string, signal: AbortSignal): Promise<readonly StoredObject[]>;
  remove(name: string, signal: AbortSignal): Promise<void>;
  removeUnfinished(isOurs: (name: string) => boolean, signal: AbortSignal): Promise<void>;
}

export interface StoredObject {
  readonly name: string;
  readonly bytes: number;
}

export interface ArchiveFolders {
  readonly marks: ArchiveStore;
  /** The pieces of segments, and their indexes. */
  readonly records: ArchiveStore;
}

export interface ObjectName {
  /** The member's id, a hyphen, and 8 random hexadecimal digits. */
  readonly series: string;
  /** Rises within a series, whatever the clock does. */
  readonly number: number;
  readonly timeMs: number;
  readonly kind: "mark" | "records" | "index";
}

/** A file of the archive is cut or changed, or was written under another name or key. */
export class DamagedObjectError extends StrongroomError {
  readonly code = "bad_audit_file";
}

const MAGIC = Buffer.from("SRAUDT\x00\x01", "latin1");
const KEY_SALT = "strongroom audit.archive 1";
const KEY_BYTES = 32;
const SALT_BYTES = 24;
const TAG_BYTES = 16;
const BODY_START = MAGIC.length + SALT_BYTES;
/** Each file has a key of its own. */
const NONCE = Buffer.alloc(12);
const OBJECT_BYTES_MAX = 64 * 1024 * 1024;
const NAME = /^(\d{1,16}-[0-9a-f]{8})-(\d{12})-(\d{1,15})\.(mark|records|index)$/;
/** Each chunk of output costs a turn of the caller's thread. */
const CHUNK_BYTES = 1024 * 1024;
/** Less costs the caller's thread no more than handing it to the thread pool would. */
const INLINE_BYTES = 64 * 1024;
const USUAL_RATIO = 10;
const compress = promisify(zstdCompress);
const decompress = promisify(zstdDecompress);

/**
 * Returns the key of the archive, which the caller wipes. Throws while sealed. No rotation changes the audit key, so a cluster
 * that was restored to any moment reads what was archived later.
 */
export function archiveKey(keys: SaltSource): Uint8Array {
  using auditKey = keys.auditKey();
  return new Uint8Array(hkdfSync("sha256", auditKey.expose(), KEY_SALT, "", KEY_BYTES));
}

/** A cluster shares its folders with all that were restored from it, and with no other. */
export function foldersIn(store: ArchiveStore, key: Uint8Array): ArchiveFolders {
  const id = createHmac("sha256", key).update("folder").digest("hex").slice(0, 16);
  return { marks: store.folder(`audit-${id}`), records: store.folder(`audit-${id}-records`) };
}

export function objectName({ series, number, timeMs, kind }: ObjectName): string {
  return `${series}-${String(number).padStart(12, "0")}-${Math.floor(timeMs)}.${kind}`;
}

/** Returns undefined for a name that the archive does not give. */
export function parseObjectName(name: string): ObjectName | undefined {
  const [, series, number, time, kind] = NAME.exec(name) ?? [];
  if (series === undefined) return undefined;
  return { series, number: Number(number), timeMs: Number(time), kind: kind as ObjectName["kind"] };
}

/** Compresses large content off the caller's thread, so `content` must not change until the result is there. */
export async function packObject(
  name: string,
  content: Uint8Array,
  { key, entropy }: { readonly key: Uint8Array; readonly entropy: Entropy },
): Promise<Uint8Array> {
  const options = { chunkSize: chunkFor(content.length), params: { [constants.ZSTD_c_compressionLevel]: 1 } };
  const compressed = await (content.length < INLINE_BYTES ? zstdCompressSync : compress)(content, options);
  const salt = entropy.bytes(SALT_BYTES);
  const cipher = createCipheriv("aes-256-gcm", objectKey(key, salt), NONCE).setAAD(Buffer.from(name));
  return Buffer.concat([MAGIC, salt, cipher.update(compressed), cipher.final(), cipher.getAuthTag()]);
}

/** Throws `DamagedObjectError`. */
export async function unpackObject(name: string, file: Uint8Array, key: Uint8Array): Promise<Buffer> {
  const damaged = (): Error => new DamagedObjectError(`${name} is cut or changed`);
  if (file.length < BODY_START + TAG_BYTES || !MAGIC.equals(file.subarray(0, MAGIC.length))) throw damaged();
  const decipher = createDecipheriv("aes-256-gcm", objectKey(key, file.subarray(MAGIC.length, BODY_START)), NONCE);
  decipher.setAAD(Buffer.from(name)).setAuthTag(file.subarray(-TAG_BYTES));
  const compressed = decipher.update(file.subarray(BODY_START, -TAG_BYTES));
  try {
    decipher.final();
  } catch {
    throw damaged();
  }
  const bytes = USUAL_RATIO * compressed.length;
  return await (bytes < INLINE_BYTES ? zstdDecompressSync : decompress)(compressed, { chunkSize: chunkFor(bytes) });
}

/** Returns a file as it is stored. Throws the store's error, and `DamagedObjectError` for one that is too large. */
export async function fetchObject(folder: ArchiveStore, name: string, signal: AbortSignal): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of folder.read(name, signal)) {
    bytes += chunk.length;
    if (bytes > OBJECT_BYTES_MAX) throw new DamagedObjectError(`${name} is too large for a file of the archive`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function objectKey(key: Uint8Array, salt: Uint8Array): Buffer {
  return createHmac("sha256", key).update(MAGIC).update(salt).digest();
}

function chunkFor(bytes: number): number {
  return Math.min(CHUNK_BYTES, Math.max(constants.Z_DEFAULT_CHUNK, bytes));
}
