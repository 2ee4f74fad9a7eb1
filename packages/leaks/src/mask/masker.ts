/**
 * Replaces values in one stream of bytes. Each run of bytes that belong to a value becomes one mark, wherever the chunks
 * end. Only text that may be the beginning of a value is held back.
 */
import type { MaskedValues } from "./masked-values.ts";
import { type StreamState, searchStream } from "./stream-search.ts";

const MARK = Buffer.from("***");
const EMPTY = Buffer.alloc(0);
/** Base64 of gzip is decoded from its start with each chunk, up to this length. */
const TAIL_BYTES_MAX = 1024 * 1024;

export class Masker {
  readonly #values: MaskedValues;
  /** Begins with the tail: the end of the stream, which is searched again with the next chunk. */
  #bytes = EMPTY;
  #tailBytes = 0;
  /** The number of bytes of the tail that have been passed on or masked already. */
  #done = 0;
  #endsInMark = false;

  constructor(values: MaskedValues) {
    this.#values = values;
  }

  /** Returns the output that is certain after this chunk. It keeps no reference to the chunk. */
  push(chunk: Buffer): Buffer {
    const length = this.#tailBytes + chunk.length;
    if (length > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], 2 * length);
    this.#tailBytes += chunk.copy(this.#bytes, this.#tailBytes);
    return this.#advance("flowing");
  }

  /** Returns the held text if it is very short. Call it when the stream pauses. The rest of a value is still masked. */
  release(): Buffer {
    return this.#done === this.#tailBytes ? EMPTY : this.#advance("paused");
  }

  /** Returns the rest of the output. */
  end(): Buffer {
    return this.#advance("ended");
  }

  /** Passes on the text that is not held back, and masks to the end of each value that has begun there. */
  #advance(state: StreamState): Buffer {
    const text = this.#bytes.toString("latin1", 0, this.#tailBytes);
    const { spans, heldFrom, neededFrom } = searchStream(this.#values, text, state);
    const keepFrom = state === "paused" ? 0 : Math.max(neededFrom, text.length - TAIL_BYTES_MAX);
    const until = Math.max(heldFrom, keepFrom);
    const parts: Buffer[] = [];
    let at = this.#done;
    const passTo = (end: number): void => {
      if (end <= at) return;
      parts.push(this.#bytes.subarray(at, end));
      at = end;
      this.#endsInMark = false;
    };
    for (const [start, end] of spans.toSorted(([a], [b]) => a - b)) {
      if (start > Math.max(at, until)) break;
      if (end <= at) continue;
      passTo(start);
      if (!this.#endsInMark) parts.push(MARK);
      this.#endsInMark = true;
      at = end;
    }
    passTo(until);
    const output = Buffer.concat(parts);
    this.#tailBytes = this.#bytes.copy(this.#bytes, 0, keepFrom, text.length);
    this.#done = at - keepFrom;
    return output;
  }
}
