import { onInterrupt } from "@strongroom/os";

/**
 * Work on files that an interrupt must not leave behind. Until this is disposed of, an interrupt aborts the work, waits
 * for its end, and then removes the files. Without the wait, another thread could create or rename one after the removal.
 */
export class InterruptibleWriter implements Disposable {
  readonly #interrupt = new AbortController();
  readonly #handler: Disposable;
  #work: Promise<unknown> | undefined;

  constructor(removeFiles: () => void) {
    this.#handler = onInterrupt(async () => {
      this.#interrupt.abort();
      await Promise.allSettled([this.#work]);
      removeFiles();
    });
  }

  run<Result>(work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const running = work(this.#interrupt.signal);
    this.#work = running;
    return running;
  }

  [Symbol.dispose](): void {
    this.#handler[Symbol.dispose]();
  }
}
