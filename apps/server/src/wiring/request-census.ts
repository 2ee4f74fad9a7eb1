/** Collects the running requests of all workers of a node. Each worker has one census; they share a channel. */
import { BroadcastChannel, threadId } from "node:worker_threads";
import type { RunningRequest } from "@strongroom/core";
import type { Timers } from "@strongroom/runtime";
import type { NodeSettings } from "../settings/settings.ts";

type Message =
  | { readonly type: "query"; readonly id: string }
  | { readonly type: "reply"; readonly id: string; readonly requests: readonly RunningRequest[] };

/** A worker that is blocked for longer is left out. */
const TIMEOUT_MS = 1_000;

export class RequestCensus {
  readonly #channel: BroadcastChannel;
  readonly #workers: number;
  readonly #timers: Timers;
  readonly #own: () => readonly RunningRequest[];
  readonly #queries = new Map<string, (requests: readonly RunningRequest[]) => void>();
  #nextId = 1;

  constructor({ dataDirectory, workers }: NodeSettings, timers: Timers, own: () => readonly RunningRequest[]) {
    this.#workers = workers;
    this.#timers = timers;
    this.#own = own;
    this.#channel = new BroadcastChannel(`running requests of ${dataDirectory}`);
    this.#channel.addEventListener("message", ({ data }) => this.#receive(data as Message));
    this.#channel.unref();
  }

  async collect(): Promise<readonly RunningRequest[]> {
    const replies = [this.#own()];
    if (this.#workers === 1) return replies.flat();
    const id = `${threadId}/${this.#nextId++}`;
    const complete = Promise.withResolvers<void>();
    const cancel = this.#timers.after(TIMEOUT_MS, complete.resolve);
    this.#queries.set(id, (requests) => {
      if (replies.push(requests) === this.#workers) complete.resolve();
    });
    this.#channel.postMessage({ type: "query", id } satisfies Message);
    await complete.promise;
    cancel();
    this.#queries.delete(id);
    return replies.flat();
  }

  close(): void {
    this.#channel.close();
  }

  #receive(message: Message): void {
    if (message.type === "reply") this.#queries.get(message.id)?.(message.requests);
    else this.#channel.postMessage({ type: "reply", id: message.id, requests: this.#own() } satisfies Message);
  }
}
