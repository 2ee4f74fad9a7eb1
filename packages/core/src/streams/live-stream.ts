/**
 * The body of a response that stays open. A listener reads it once: as messages, or as bytes with one message a line. It
 * holds no resources before the first read.
 */
import { encodeJson } from "@strongroom/logical";
import { concatBytes, LINE_FEED, utf8 } from "@strongroom/runtime";
import type { CoreResult, JsonMembers } from "../request/request.ts";

/** A JSON object, or one line of text without its line break. */
export type LiveMessage = JsonMembers | string;

/** Produces the messages, and ends soon after `signal` is aborted. */
export type LiveSource = (signal: AbortSignal) => AsyncIterable<LiveMessage>;

const CARRIAGE_RETURN = 0x0d;
const SPACE = 0x20;
const LINE_END = Uint8Array.of(LINE_FEED);

export class LiveStream implements AsyncIterable<Uint8Array> {
  readonly #source: LiveSource;
  readonly #abort = new AbortController();

  constructor(source: LiveSource) {
    this.#source = source;
  }

  /** The stream in a result, if it has one. */
  static of(result: CoreResult): LiveStream | undefined {
    return result.kind === "stream" && result.body instanceof LiveStream ? result.body : undefined;
  }

  /** Aborted by `end`, also while the listener waits for a client that does not read. */
  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** Makes the reader throw `reason`. A listener calls it without one when its client has gone. Idempotent. */
  end(reason?: unknown): void {
    this.#abort.abort(reason);
  }

  messages(): AsyncIterable<LiveMessage> {
    return this.#source(this.signal);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void> {
    for await (const message of this.messages()) yield lineOf(message);
  }
}

export function encodeMessage(message: LiveMessage): Uint8Array {
  return typeof message === "string" ? utf8(message) : encodeJson(message);
}

/** Stored JSON keeps the client's white space, which may include line breaks. */
export function lineOf(message: LiveMessage): Uint8Array {
  const bytes = encodeMessage(message);
  const isBroken = bytes.includes(LINE_FEED) || bytes.includes(CARRIAGE_RETURN);
  const line = isBroken ? bytes.map((byte) => (byte === LINE_FEED || byte === CARRIAGE_RETURN ? SPACE : byte)) : bytes;
  return concatBytes([line, LINE_END]);
}
