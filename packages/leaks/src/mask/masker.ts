/**
 * Replaces values in one stream of bytes. Each run of bytes that belong to a value becomes one mark, wherever the chunks
 * end. Only text that may be the beginning of a value is held back.
 */
import type { MaskedValues } from "./masked-values.ts";

const MARK = "***";
/** The end of a prompt often begins some form of some value by chance, but hardly with more bytes than this. */
const RELEASED_BYTES_MAX = 3;

export class Masker {
  readonly #values: MaskedValues;
  /** The end of the stream, from where a value may have begun. */
  #tail = "";
  /** The number of bytes of `#tail` that have been passed on or masked already. */
  #done = 0;
  #endsInMark = false;

  constructor(values: MaskedValues) {
    this.#values = values;
  }

  /** Returns the output that is certain after this chunk. It keeps no reference to the chunk. */
  push(chunk: Buffer): Buffer {
    // Joining the bytes gives a flat string, which is searched faster than a joined one.
    const bytes = this.#tail === "" ? chunk : Buffer.concat([Buffer.from(this.#tail, "latin1"), chunk]);
    const text = bytes.toString("latin1");
    const unfinished = this.#values.unfinishedFrom(text);
    return this.#advance(text, { until: unfinished, keepFrom: unfinished });
  }

  /** Returns the held text if it is very short. Call it when the stream pauses. The rest of a value is still masked. */
  release(): Buffer {
    const until = this.#tail.length <= RELEASED_BYTES_MAX ? this.#tail.length : 0;
    return this.#advance(this.#tail, { until, keepFrom: 0 });
  }

  /** Returns the rest of the output. */
  end(): Buffer {
    return this.#advance(this.#tail, { until: this.#tail.length, keepFrom: this.#tail.length });
  }

  /** Passes on the text before `until`, and masks to the end of each value that has begun there. */
  #advance(text: string, { until, keepFrom }: { readonly until: number; readonly keepFrom: number }): Buffer {
    let output = "";
    let at = this.#done;
    const passTo = (end: number): void => {
      if (end <= at) return;
      output += text.slice(at, end);
      at = end;
      this.#endsInMark = false;
    };
    for (const [start, end] of this.#values.find(text)) {
      if (start > Math.max(at, until)) break;
      if (end <= at) continue;
      passTo(start);
      if (!this.#endsInMark) output += MARK;
      this.#endsInMark = true;
      at = end;
    }
    passTo(until);
    this.#tail = text.slice(keepFrom);
    this.#done = at - keepFrom;
    return Buffer.from(output, "latin1");
  }
}
