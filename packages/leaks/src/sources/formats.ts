/** Recognizes the format of a file by its first bytes, and decodes it. */
import { Readable } from "node:stream";
import { createGunzip, createInflateRaw, createZstdDecompress } from "node:zlib";
import type { Chunks } from "./byte-reader.ts";
import { isTar } from "./tar-entries.ts";

export const HEAD_BYTES = 512;
const DECOMPRESSED_CHUNK_BYTES = 256 * 1024;

/** `lfs` is the pointer that Git LFS commits in the place of a file. */
export type Format = "plain" | "tar" | "gzip" | "zstd" | "utf-16le" | "utf-16be" | "zip" | "lfs" | Unopened;
type Unopened = "xz" | "bzip2" | "7z" | "rar" | "lz4" | "lzip" | "cab" | "deb" | "rpm" | "squashfs" | "git";

const MAGIC: readonly (readonly [Format, string])[] = [
  ["gzip", "\x1f\x8b\x08"],
  ["zstd", "\x28\xb5\x2f\xfd"],
  ["utf-16le", "\xff\xfe"],
  ["utf-16be", "\xfe\xff"],
  ["zip", "PK\x03\x04"],
  ["lfs", "version https://git-lfs.github.com/spec/v1\n"],
  ["xz", "\xfd7zXZ\0"],
  ["7z", "7z\xbc\xaf"],
  ["rar", "Rar!\x1a\x07"],
  ["lz4", "\x04\x22\x4d\x18"],
  ["lzip", "LZIP\x01"],
  ["cab", "MSCF\0\0\0\0"],
  ["deb", "!<arch>\ndebian-binary"],
  ["rpm", "\xed\xab\xee\xdb"],
  ["git", "PACK\0\0\0\x02"],
  ["git", "# v2 git bundle\n"],
  ["git", "# v3 git bundle\n"],
];
const MAGIC_BYTES_MAX = 64;
const DECOMPRESSORS = { gzip: createGunzip, zstd: createZstdDecompress, deflate: createInflateRaw } as const;

export function formatOf(head: Buffer): Format {
  const start = head.toString("latin1", 0, MAGIC_BYTES_MAX);
  const known = MAGIC.find(([, magic]) => start.startsWith(magic));
  if (known !== undefined) return known[0];
  if (/^BZh\d1AY&SY/.test(start)) return "bzip2";
  if (!head.includes(0)) return "plain";
  if (start.startsWith("hsqs")) return "squashfs";
  return isTar(head) ? "tar" : (unmarkedUtf16(head) ?? "plain");
}

/** True for the names of zip archives that may begin with a script or another header. */
export function mayBeZip(name: string): boolean {
  return /\.(?:zip|[jwe]ar|jmod|pyz|pex|crx)$/i.test(name);
}

/** Without a byte order mark, Latin text has a zero in nearly every other byte, and in none of the rest. */
function unmarkedUtf16(head: Buffer): Format | undefined {
  const zeros = (parity: number): number => head.filter((byte, i) => byte === 0 && i % 2 === parity).length;
  const [even, odd, most] = [zeros(0), zeros(1), 0.4 * head.length];
  if (even === 0 && odd >= most) return "utf-16le";
  return odd === 0 && even >= most ? "utf-16be" : undefined;
}

export async function* decompressed(format: "gzip" | "zstd" | "deflate", chunks: Chunks): AsyncGenerator<Uint8Array> {
  const output = DECOMPRESSORS[format]({ chunkSize: DECOMPRESSED_CHUNK_BYTES });
  const input = Readable.from(chunks, { highWaterMark: 1 }).on("error", (error) => output.destroy(error));
  try {
    yield* input.pipe(output) as AsyncIterable<Uint8Array>;
  } finally {
    input.destroy();
  }
}

export async function* asUtf8(format: "utf-16le" | "utf-16be", chunks: Chunks): AsyncGenerator<Uint8Array> {
  const decoder = new TextDecoder(format);
  for await (const chunk of chunks) yield Buffer.from(decoder.decode(chunk, { stream: true }));
}
