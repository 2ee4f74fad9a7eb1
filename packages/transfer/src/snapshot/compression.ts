/** Undoes the compression of a row, whose first letter names the method. */
import { gunzipSync } from "node:zlib";
import { RowError } from "./errors.ts";
import { MEBIBYTE, ROW_BYTES_MAX } from "./limits.ts";
import { varintAt } from "./message.ts";

const SNAPPY_BLOCK_BYTES = 65_536;
const TOO_LARGE = `it is larger than ${ROW_BYTES_MAX / MEBIBYTE} MiB after decompression`;

/** Returns other bytes as they are. Use it only for JSON and for buckets: raw values may begin with any letter. */
export function decompress(bytes: Buffer): Buffer {
  const letter = bytes.toString("latin1", 0, 1);
  if (letter === "L" || letter === "4") throw new RowError("it is compressed with LZW or LZ4");
  if (letter !== "G" && letter !== "S") return bytes;
  try {
    const rest = bytes.subarray(1);
    return letter === "G" ? gunzipSync(rest, { maxOutputLength: ROW_BYTES_MAX }) : snappyFrames(rest);
  } catch (cause) {
    if (cause instanceof RowError) throw cause;
    const isTooLarge = (cause as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE";
    throw isTooLarge ? new RowError(TOO_LARGE) : damaged();
  }
}

/** Reads Snappy's framed format. The checksums are skipped, because the row's encryption has authenticated it. */
function snappyFrames(bytes: Buffer): Buffer {
  const blocks: Buffer[] = [];
  let total = 0;
  for (let at = 0; at < bytes.length; ) {
    const [type, end] = [bytes.readUInt8(at), at + 4 + bytes.readUIntLE(at + 1, 3)];
    // Chunks from 0x80 on have no data: the stream's identifier, and padding.
    if (end > bytes.length || (type > 1 && type < 0x80)) throw damaged();
    if (type <= 1) {
      const data = bytes.subarray(at + 8, end);
      const block = type === 0 ? snappyBlock(data) : data;
      total += block.length;
      if (total > ROW_BYTES_MAX) throw new RowError(TOO_LARGE);
      blocks.push(block);
    }
    at = end;
  }
  return Buffer.concat(blocks);
}

/** A block is its length, and then elements: literal bytes, or a copy of earlier output. */
function snappyBlock(bytes: Buffer): Buffer {
  const { value: size, end } = varintAt(bytes, 0);
  if (size > SNAPPY_BLOCK_BYTES) throw damaged();
  const output = Buffer.alloc(Number(size));
  let [at, written] = [end, 0];
  const next = (count: number): number => {
    at += count;
    return bytes.readUIntLE(at - count, count);
  };
  while (at < bytes.length) {
    const tag = next(1);
    const [kind, upper] = [tag & 3, tag >> 2];
    if (kind === 0) {
      const length = 1 + (upper < 60 ? upper : next(upper - 59));
      if (bytes.copy(output, written, at, at + length) !== length) throw damaged();
      [at, written] = [at + length, written + length];
      continue;
    }
    const length = kind === 1 ? 4 + (upper & 7) : 1 + upper;
    const distance = kind === 1 ? ((upper >> 3) << 8) + next(1) : next(kind === 2 ? 2 : 4);
    if (distance === 0 || distance > written || written + length > output.length) throw damaged();
    // A copy may overlap its own output, so it goes byte by byte.
    for (const stop = written + length; written < stop; written++) output[written] = output[written - distance] ?? 0;
  }
  if (written !== output.length) throw damaged();
  return output;
}

function damaged(): RowError {
  return new RowError("its compressed data is damaged");
}
