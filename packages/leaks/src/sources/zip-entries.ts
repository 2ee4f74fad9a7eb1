/** Reads the files of a zip archive by its central directory, as PKWARE's APPNOTE describes it, including Zip64. */
import { LeakScanError } from "../errors.ts";

const END = "PK\x05\x06";
const END_BYTES = 22;
const END_REACH = END_BYTES + 0xffff;
const END_64 = "PK\x06\x06";
const LOCATOR_64 = "PK\x06\x07";
const LOCATOR_64_BYTES = 20;
const CENTRAL = "PK\x01\x02";
const CENTRAL_BYTES = 46;
const LOCAL = "PK\x03\x04";
const LOCAL_BYTES = 30;
const EXTRA_64 = 1;
const IN_EXTRA_64 = 0xffff_ffff;
const ENCRYPTED = 1;
const METHODS: Readonly<Record<number, ZipEntry["method"]>> = { 0: "stored", 8: "deflate", 93: "zstd" };

interface ZipEntry {
  readonly name: string;
  readonly method: "stored" | "deflate" | "zstd" | "encrypted" | "unknown";
  /** A view of the archive. */
  readonly bytes: Buffer;
}

export interface ZipArchive {
  readonly entries: readonly ZipEntry[];
  /** The text before the first file, such as the script of an executable jar, and the archive's comment. */
  readonly surroundings: readonly Buffer[];
}

/** Returns the offset of the record that ends a zip archive, if `bytes` end with one. */
export function zipEndIn(bytes: Buffer): number | undefined {
  if (bytes.length < END_BYTES) return undefined;
  const from = Math.max(0, bytes.length - END_REACH);
  const end = from + bytes.subarray(from).lastIndexOf(END, -END_BYTES, "latin1");
  return end >= from && end + END_BYTES + bytes.readUInt16LE(end + 20) === bytes.length ? end : undefined;
}

/** Throws `LeakScanError` for a damaged archive. */
export function readZip(archive: Buffer): ZipArchive {
  try {
    return parse(archive);
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw cause;
    throw new LeakScanError("the zip archive is damaged", { cause });
  }
}

function parse(archive: Buffer): ZipArchive {
  const expect = (signature: string, at: number): number => {
    if (at >= 0 && archive.toString("latin1", at, at + 4) === signature) return at;
    throw new RangeError("a record is missing");
  };
  const long = (at: number): number => Number(archive.readBigUInt64LE(at));
  const end = expect(END, zipEndIn(archive) ?? archive.lastIndexOf(END, archive.length, "latin1"));
  const is64 = archive.toString("latin1", end - LOCATOR_64_BYTES, end - LOCATOR_64_BYTES + 4) === LOCATOR_64;
  const last = is64 ? expect(END_64, archive.lastIndexOf(END_64, end, "latin1")) : end;
  const [size, declared] = is64
    ? [long(last + 40), long(last + 48)]
    : [archive.readUInt32LE(end + 12), archive.readUInt32LE(end + 16)];
  // The offsets of an archive that was appended to a program count from its own start.
  const shift = last - size - declared;
  const entries: ZipEntry[] = [];
  let first = last - size;
  for (let at = last - size; at < last; ) {
    expect(CENTRAL, at);
    const extra = at + CENTRAL_BYTES + archive.readUInt16LE(at + 28);
    const extraEnd = extra + archive.readUInt16LE(at + 30);
    let wide = extra;
    while (wide + 4 <= extraEnd && archive.readUInt16LE(wide) !== EXTRA_64) wide += 4 + archive.readUInt16LE(wide + 2);
    // The extra field has the original size, the stored size and the offset, each only if it needs 64 bits.
    wide -= 4;
    const [, stored = 0, offset = 0] = [24, 20, 42].map((field) => {
      const value = archive.readUInt32LE(at + field);
      if (value !== IN_EXTRA_64) return value;
      wide += 8;
      return long(wide);
    });
    const local = expect(LOCAL, offset + shift);
    const start = local + LOCAL_BYTES + archive.readUInt16LE(local + 26) + archive.readUInt16LE(local + 28);
    if (start + stored > archive.length) throw new RangeError("a file ends after the archive");
    const isEncrypted = (archive.readUInt16LE(at + 8) & ENCRYPTED) !== 0;
    const method = isEncrypted ? "encrypted" : (METHODS[archive.readUInt16LE(at + 10)] ?? "unknown");
    const name = archive.toString("utf8", at + CENTRAL_BYTES, extra);
    if (stored > 0 && !name.endsWith("/"))
      entries.push({ name, method, bytes: archive.subarray(start, start + stored) });
    first = Math.min(first, local);
    at = extraEnd + archive.readUInt16LE(at + 32);
  }
  const surroundings = [archive.subarray(0, first), archive.subarray(end + END_BYTES)];
  return { entries, surroundings: surroundings.filter(({ length }) => length > 0) };
}
