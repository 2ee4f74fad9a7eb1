/** Steps that watch the versioned mount with its values. A watch stays open while other steps withdraw its access. */

import { encodeMessage, LiveStream } from "@strongroom/core";
import { fromUtf8 } from "@strongroom/runtime";
import fc from "fast-check";
import { markersIn } from "../markers.ts";
import type { Token } from "../rules/state.ts";
import type { Part, World } from "../world.ts";
import { CLIENT, defineStep, KEYS, type StepKind } from "./step.ts";
import { tokenIn } from "./tokens.ts";

const MAX_OPEN = 2;

interface Watch {
  readonly stream: LiveStream;
  readonly token: Token;
  /** A slow client takes its messages only during a wait, so their values are read long after they were written. */
  readonly isSlow: boolean;
  /** The number of values that each path had held after the last step. */
  readonly seen: Map<string, number>;
}

export class Watches implements Part {
  readonly #world: World;
  readonly #open: Watch[] = [];
  #caughtUp = Promise.withResolvers<void>();
  #isWaiting = false;

  constructor(world: World) {
    this.#world = world;
  }

  add(stream: LiveStream, token: Token, isSlow: boolean): void {
    const watch = { stream, token, isSlow, seen: new Map() };
    if (this.#open.push(watch) > MAX_OPEN) this.#open.shift()?.stream.end();
    // The server ends a stream with an error.
    this.#follow(watch).catch(() => {});
  }

  /** Lets the slow clients read until the end of this step. */
  catchUp(): void {
    this.#isWaiting = true;
    this.#caughtUp.resolve();
    this.#caughtUp = Promise.withResolvers();
  }

  /** Counts the new values that the watches must not get. */
  afterStep(): void {
    const world = this.#world;
    this.#isWaiting = false;
    for (const { token, seen } of this.#open) {
      for (const path of KEYS.map((key) => world.secret(key))) {
        const count = world.state.values.get(path)?.length ?? 0;
        if (count > (seen.get(path) ?? count)) world.observe({ way: "watch", recipient: token, path }, []);
        seen.set(path, count);
      }
    }
  }

  async close(): Promise<void> {
    for (const { stream } of this.#open) stream.end();
    this.catchUp();
  }

  async #follow({ stream, token, isSlow }: Watch): Promise<void> {
    for await (const message of stream.messages()) {
      const text = fromUtf8(encodeMessage(message));
      const markers = markersIn(text);
      const path = this.#world.secret((JSON.parse(text) as { readonly path?: string }).path ?? "");
      if (markers.length > 0) this.#world.observe({ way: "watch", recipient: token, path }, markers);
      if (isSlow && !this.#isWaiting) await this.#caughtUp.promise;
    }
  }
}

export const WATCH_STEPS: readonly StepKind[] = [
  defineStep("watch", {
    weight: 5,
    args: { client: CLIENT, folder: fc.constantFrom("", "/app"), isSlow: fc.boolean() },
    async run(world, { client, folder, isSlow }) {
      const token = tokenIn(world, client);
      const options = { token: token.id, query: new Map([["values", ["true"]]]) };
      const { result } = await world.ask("read", `${world.place}sys/watch/secret${folder}`, options);
      const stream = result && LiveStream.of(result);
      if (stream !== undefined) world.part(Watches).add(stream, token, isSlow);
    },
  }),
];
