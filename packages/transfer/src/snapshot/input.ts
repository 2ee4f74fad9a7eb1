/** Takes exact numbers of bytes from a stream. */
import { SnapshotError } from "./errors.ts";

export class Input {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** Returns the next bytes without taking them. They are fewer than `count` only at the end of the stream. */
  async peek(count: number): Promise<Buffer> {
    if (this.#rest.length < count) {
      const parts: Uint8Array[] = [this.#rest];
      for (let length = this.#rest.length; length < count; ) {
        const next = await this.#chunks.next();
        if (next.done === true) break;
        parts.push(next.value);
        length += next.value.length;
      }
      this.#rest = Buffer.concat(parts);
    }
    return this.#rest.subarray(0, count);
  }

  /** Throws `SnapshotError` if the stream ends before. */
  async take(count: number): Promise<Buffer> {
    const bytes = await this.peek(count);
    if (bytes.length < count) throw cutError();
    this.#rest = this.#rest.subarray(count);
    return bytes;
  }

  /** Yields all that is left. */
  async *rest(): AsyncGenerator<Buffer, void> {
    while ((await this.peek(1)).length > 0) yield await this.take(this.#rest.length);
  }

  async close(): Promise<void> {
    await this.#chunks.return?.();
  }
}

export function cutError(): SnapshotError {
  return new SnapshotError("The snapshot is cut short. Copy it again, or save a new one.");
}
