/** A client that reads a stream of a node in memory. */

import { encodeMessage, type LiveMessage, type LiveStream } from "@strongroom/core/streams";
import { fromUtf8 } from "@strongroom/runtime";

export type Message = Readonly<Record<string, unknown>>;

export class StreamClient {
  readonly stream: LiveStream;
  readonly #messages: AsyncIterator<LiveMessage>;

  constructor(stream: LiveStream) {
    this.stream = stream;
    this.#messages = stream.messages()[Symbol.asyncIterator]();
  }

  /** A line of text has the type `line`, and the end of the stream the type `end`. */
  async next(): Promise<Message> {
    const { done, value } = await this.#messages.next();
    if (done === true) return { type: "end" };
    return typeof value === "string" ? { type: "line", line: value } : JSON.parse(fromUtf8(encodeMessage(value)));
  }

  /** The next messages that are not bookmarks. */
  async take(count: number): Promise<Message[]> {
    const messages: Message[] = [];
    while (messages.length < count) {
      const message = await this.next();
      if (message["type"] !== "bookmark") messages.push(message);
    }
    return messages;
  }

  async close(): Promise<void> {
    this.stream.end();
    await this.#messages.return?.();
  }
}
