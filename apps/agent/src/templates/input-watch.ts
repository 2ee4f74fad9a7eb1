/** Notices changes of the files that a template reads. It polls, because mounted volumes are replaced through links. */
import { statSync } from "node:fs";
import { type Cancel, orUndefined, type Timers } from "@strongroom/runtime";

const POLL_MS = 2000;

/** Returns a text that changes whenever the file does. */
export function stampOf(path: string): string {
  const stats = orUndefined(() => statSync(path));
  return stats === undefined ? "" : `${stats.ino} ${stats.size} ${stats.ctimeMs}`;
}

export class InputWatch {
  readonly #timers: Timers;
  readonly #changed: () => void;
  #cancel: Cancel | undefined;
  #closed = false;

  constructor(timers: Timers, changed: () => void) {
    this.#timers = timers;
    this.#changed = changed;
  }

  /** Watches the inputs of the latest rendering, in place of earlier ones. */
  follow(inputs: ReadonlyMap<string, string>): void {
    this.#cancel?.();
    if (this.#closed || inputs.size === 0) return;
    this.#cancel = this.#timers.after(POLL_MS, () => {
      const present = new Map([...inputs.keys()].map((path) => [path, stampOf(path)]));
      this.follow(present);
      if ([...inputs].some(([path, stamp]) => present.get(path) !== stamp)) this.#changed();
    });
  }

  close(): void {
    this.#closed = true;
    this.#cancel?.();
  }
}
