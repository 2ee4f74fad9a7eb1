/** A node on virtual time with KV at `secret/`, and a client that reads its streams. */

import { CHANGE_FEED } from "@strongroom/core/node";
import { encodeMessage, type LiveMessage, LiveStream } from "@strongroom/core/streams";
import { fromUtf8, present } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { VirtualTime } from "@strongroom/runtime/testing";
import { kvFactory } from "@strongroom/secrets";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, TestNode } from "./test-node.ts";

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

export class StreamWorld {
  readonly time: VirtualTime = new VirtualTime();
  readonly node: TestNode = new TestNode([kvFactory], {
    store: new MemoryStore({
      clock: this.time,
      timers: {
        after: (delayMs, callback) => this.time.after(delayMs, callback),
        every: (intervalMs, callback) => this.time.every(intervalMs, callback),
        immediate: (callback) => nodeTimers.immediate(callback),
      },
    }),
    background: false,
  });

  static async create(): Promise<StreamWorld> {
    const world = new StreamWorld();
    const { node } = world;
    node.cluster.summary = { ...node.cluster.summary, clusterVersion: CHANGE_FEED };
    await node.initialize();
    await world.write("sys/mounts/secret", { type: "kv-v2" });
    return world;
  }

  async write(path: string, body: object): Promise<void> {
    await this.node.call("update", path, { body });
  }

  put(name: string, value: unknown = 1): Promise<void> {
    return this.write(`secret/data/${name}`, { data: { value } });
  }

  /** Sets the policy `client` from capabilities by path. */
  allow(rules: Readonly<Record<string, readonly string[]>>): Promise<void> {
    const blocks = Object.entries(rules).map(
      ([path, granted]) => `path "${path}" { capabilities = ${JSON.stringify(granted)} }`,
    );
    return this.write("sys/policies/acl/client", { policy: blocks.join("\n") });
  }

  /** A new token with the policy `client`. */
  async token(settings: object = {}): Promise<string> {
    return authOf(await this.node.call("update", "auth/token/create", { body: { policies: ["client"], ...settings } }))
      .token;
  }

  /** `target` is a path with its query. */
  async open(target: string, token: string = this.node.rootToken): Promise<StreamClient> {
    const [path = "", search] = target.split("?");
    const query = new Map([...new URLSearchParams(search)].map(([name, value]) => [name, [value]]));
    const result = await this.node.call("read", path, { query, token });
    return new StreamClient(present(LiveStream.of(result), "the path has a stream"));
  }

  /** Lets time pass, with the work that each second causes. */
  async pass(seconds: number): Promise<void> {
    for (let i = 0; i < seconds; i++) {
      await nextTurn();
      this.time.advance(1000);
    }
    await nextTurn();
  }
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => nodeTimers.immediate(resolve));
}
