/** Runs a function for each key that has changed. A key that fails is tried again and holds up no other. */
import { asError, backoffMs, type Cancel, type Random, type Timers } from "@strongroom/runtime";

export interface WorkQueueOptions {
  readonly timers: Pick<Timers, "after">;
  readonly random: Random;
  /** Never runs twice at once for one key. */
  readonly work: (key: string) => Promise<void>;
  readonly onError: (key: string, error: Error) => void;
  /** Default: 8. */
  readonly concurrency?: number;
}

const LONGEST_PAUSE_MS = 30_000;

export class WorkQueue {
  readonly #options: WorkQueueOptions;
  readonly #waiting = new Set<string>();
  readonly #running = new Map<string, Promise<void>>();
  readonly #later = new Map<string, Cancel>();
  readonly #failures = new Map<string, number>();
  #state: "new" | "started" | "closed" = "new";

  constructor(options: WorkQueueOptions) {
    this.#options = options;
  }

  /** True if no key waits for its turn. */
  get hasRunAll(): boolean {
    return this.#waiting.size === 0;
  }

  /** Begins to work. Keys that were added earlier have waited for this. */
  start(): void {
    if (this.#state === "new") this.#state = "started";
    this.#dispatch();
  }

  /** Runs the key soon, and once more if it is running now. This replaces a run that was planned for later. */
  add(key: string): void {
    this.#cancelLater(key);
    this.#waiting.add(key);
    this.#dispatch();
  }

  /** Plans a run, in place of one that was planned before. */
  addAfter(key: string, delayMs: number): void {
    this.#cancelLater(key);
    if (this.#state === "closed") return;
    this.#later.set(
      key,
      this.#options.timers.after(delayMs, () => this.add(key)),
    );
  }

  /** Starts nothing more, and resolves when the running work has ended. */
  async close(): Promise<void> {
    this.#state = "closed";
    for (const key of this.#later.keys()) this.#cancelLater(key);
    await Promise.all(this.#running.values());
  }

  #cancelLater(key: string): void {
    this.#later.get(key)?.();
    this.#later.delete(key);
  }

  #dispatch(): void {
    const { concurrency = 8 } = this.#options;
    for (const key of this.#waiting) {
      if (this.#state !== "started" || this.#running.size >= concurrency) return;
      if (this.#running.has(key)) continue;
      this.#waiting.delete(key);
      // The key counts as running before its work begins, which may add keys.
      this.#running.set(
        key,
        Promise.resolve().then(() => this.#run(key)),
      );
    }
  }

  async #run(key: string): Promise<void> {
    try {
      await this.#options.work(key);
      this.#failures.delete(key);
    } catch (error) {
      const failures = this.#failures.get(key) ?? 0;
      this.#failures.set(key, failures + 1);
      this.addAfter(key, backoffMs(this.#options, { failures, maxMs: LONGEST_PAUSE_MS }));
      this.#options.onError(key, asError(error));
    } finally {
      this.#running.delete(key);
      this.#dispatch();
    }
  }
}
