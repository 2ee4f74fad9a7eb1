/**
 * Replaces the `:authority` in what a client sends over HTTP/2. The Secrets Store CSI driver 1.5 sends the path of the
 * socket there, and Node resets such a stream before any JavaScript sees it.
 *
 * HPACK (RFC 7541) needs no decoding for this. The replacement is never longer than the original, so the server's dynamic
 * table keeps every entry that the client's has, at the same index.
 */
import { type Duplex, pipeline, Transform, type TransformCallback } from "node:stream";

const PREFACE_BYTES = 24;
const FRAME_HEADER_BYTES = 9;
/** The default of SETTINGS_MAX_FRAME_SIZE, which the server does not raise. */
const MAX_PAYLOAD_BYTES = 16_384;
const HEADERS = 0x1;
const PADDED = 0x8;
const PRIORITY = 0x20;
/** The index of `:authority` in the static table. */
const AUTHORITY = 1;
/** A string literal of one character. */
const REPLACEMENT = Buffer.from("\x01x");

/** Joins a client to a connection with the server. An error on either side ends both. */
export function relay({ client, server }: { readonly client: Duplex; readonly server: Duplex }): void {
  const endBoth = (error: Error | null): void => {
    if (error) for (const side of [client, server]) side.destroy();
  };
  pipeline(client, new AuthorityRewriter(), server, endBoth);
  pipeline(server, client, endBoth);
}

export class AuthorityRewriter extends Transform {
  #rest: Buffer = Buffer.alloc(0);
  #hasPreface = false;

  override _transform(chunk: Buffer, _encoding: BufferEncoding, done: TransformCallback): void {
    let bytes = Buffer.concat([this.#rest, chunk]);
    while (bytes.length >= FRAME_HEADER_BYTES) {
      const size = this.#hasPreface ? FRAME_HEADER_BYTES + bytes.readUIntBE(0, 3) : PREFACE_BYTES;
      if (size > FRAME_HEADER_BYTES + MAX_PAYLOAD_BYTES) {
        done(new Error("an HTTP/2 frame is too large"));
        return;
      }
      if (bytes.length < size) break;
      const frame = bytes.subarray(0, size);
      this.push(this.#hasPreface && frame[3] === HEADERS ? rewritten(frame) : frame);
      this.#hasPreface = true;
      bytes = bytes.subarray(size);
    }
    this.#rest = bytes;
    done();
  }
}

/** Pseudo-headers come first, so CONTINUATION frames need no look. A malformed frame is left for the server to refuse. */
function rewritten(frame: Buffer): Buffer {
  const flags = frame[4] ?? 0;
  const padding = flags & PADDED ? (frame[FRAME_HEADER_BYTES] ?? 0) : 0;
  const block = frame.subarray(0, Math.max(0, frame.length - padding));
  let at = FRAME_HEADER_BYTES + (flags & PADDED ? 1 : 0) + (flags & PRIORITY ? 5 : 0);
  while (at < block.length) {
    const first = block[at] ?? 0;
    const isLiteral = first < 0x20 || (first >= 0x40 && first < 0x80);
    // §6: an indexed field, a literal with indexing, a change of the table's size, or another literal.
    const index = integerAt(block, at, first >= 0x80 ? 7 : first >= 0x40 ? 6 : first >= 0x20 ? 5 : 4);
    at = index.end;
    if (!isLiteral) continue;
    const valueAt = index.value === 0 ? stringEnd(block, at) : at;
    at = stringEnd(block, valueAt);
    if (index.value !== AUTHORITY || at > block.length || at - valueAt < REPLACEMENT.length) continue;
    const result = Buffer.concat([frame.subarray(0, valueAt), REPLACEMENT, frame.subarray(at)]);
    result.writeUIntBE(result.length - FRAME_HEADER_BYTES, 0, 3);
    return result;
  }
  return frame;
}

/** §5.1. */
function integerAt(block: Buffer, start: number, prefixBits: number): { readonly value: number; readonly end: number } {
  const limit = 2 ** prefixBits - 1;
  let value = (block[start] ?? 0) & limit;
  let end = start + 1;
  for (let scale = 1, continues = value === limit; continues && scale < 2 ** 35; scale *= 128) {
    const byte = block[end++] ?? 0;
    value += (byte & 0x7f) * scale;
    continues = byte >= 0x80;
  }
  return { value, end };
}

/** §5.2. */
function stringEnd(block: Buffer, start: number): number {
  const { value, end } = integerAt(block, start, 7);
  return end + value;
}
