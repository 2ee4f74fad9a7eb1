/** Follows the rotations of a static role: with a watch, and by a read at about each scheduled one. */
import { present, sleep } from "@strongroom/runtime";
import { type Context, waitFor } from "../session/context.ts";
import { type Grant, Keeper } from "../session/keeper.ts";
import { linkedController } from "../transport/signals.ts";
import type { CallOptions, DatabaseCredentials, WatchEvent } from "../types.ts";
import { followWatch } from "./follow-watch.ts";
import type { RotatingOptions, Rotation } from "./rotating.ts";

interface StaticRole extends Pick<RotatingOptions, "onRotate"> {
  readonly overlapMs: number;
  read(signal: AbortSignal): Promise<{ readonly data: DatabaseCredentials; readonly ttlSeconds: number }>;
  watch(signal: AbortSignal): AsyncIterable<Pick<WatchEvent, "type">>;
  /** Receives the oldest credential that may still be in use, and undefined at the end. */
  onUse(oldest: DatabaseCredentials | undefined): void;
}

const READ_SECONDS = { min: 5, max: 300 };

export class StaticRotation implements Rotation {
  readonly #context: Context;
  readonly #role: StaticRole;
  readonly #keeper: Keeper;
  readonly #stop: AbortController;
  /** Aborts at the next sign of a rotation. */
  #rotated = new AbortController();
  #current: DatabaseCredentials | undefined;

  /** The first `rotate` starts it. */
  constructor(context: Context, role: StaticRole) {
    this.#context = context;
    this.#role = role;
    this.#stop = linkedController(context.closed);
    this.#keeper = new Keeper(context, (signal) => this.#acquire(signal));
  }

  current(): DatabaseCredentials {
    return present(this.#current, "the first read has finished");
  }

  rotate(options: CallOptions): Promise<void> {
    return waitFor(this.#context, this.#keeper.replace(), options);
  }

  check(options: CallOptions): Promise<void> {
    return this.rotate(options);
  }

  async close(options: CallOptions): Promise<void> {
    if (!this.#stop.signal.aborted && this.#current !== undefined) this.#role.onUse(undefined);
    this.#stop.abort();
    await waitFor(this.#context, this.#keeper.stop(), options);
  }

  async #acquire(signal: AbortSignal): Promise<Grant> {
    const superseded = this.#rotated.signal;
    const { data, ttlSeconds: untilRotation } = await this.#role.read(signal);
    // A keeper acts after two thirds of the TTL.
    const ttlSeconds = Math.min(Math.max(untilRotation * 1.5, READ_SECONDS.min), READ_SECONDS.max);
    const lifetime = { ttlSeconds, renewable: false };
    return { ...lifetime, superseded, adopt: () => this.#adopt(data), renew: async () => lifetime };
  }

  async #adopt(next: DatabaseCredentials): Promise<void> {
    const previous = this.#current;
    if ((["username", "password", "privateKey"] as const).every((key) => previous?.[key] === next[key])) return;
    await this.#role.onRotate?.(next);
    this.#current = next;
    const { signal } = this.#stop;
    const use = (): void => {
      if (!signal.aborted) this.#role.onUse(next);
    };
    if (previous === undefined) {
      use();
      void followWatch(this.#context, signal, {
        open: () => this.#role.watch(signal),
        onChange: () => this.#readAgain(),
      });
    } else {
      void sleep(this.#context.backgroundTimers, this.#role.overlapMs, signal).then(use);
    }
  }

  #readAgain(): void {
    const rotated = this.#rotated;
    this.#rotated = new AbortController();
    rotated.abort();
  }
}
