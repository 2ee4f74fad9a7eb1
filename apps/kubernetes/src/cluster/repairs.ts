/** Paces the repairs of objects that another writer keeps changing, so that the two do not fight without end. */
import { backoffMs, type Cancel, type Random, type Timers } from "@strongroom/runtime";
import { SetupError } from "./errors.ts";

/** A repair has to wait. `onDue` of `Repairs.admit` is called when it may run. */
class ConflictError extends SetupError {}

interface Fight {
  repairs: number;
  isPaused: boolean;
  onDue?: () => void;
  cancels: readonly Cancel[];
}

/** A single edit by hand, and one right after it, are undone at once. */
const FREE_REPAIRS = 2;
const PAUSE = { minMs: 2000, maxMs: 600_000 } as const;
/** A fight is forgotten after this time without a repair. */
const PEACE_MS: number = 2 * PAUSE.maxMs;

export class Repairs {
  readonly #parts: { readonly timers: Timers; readonly random: Random };
  readonly #fights = new Map<string, Fight>();

  constructor(parts: { readonly timers: Timers; readonly random: Random }) {
    this.#parts = parts;
  }

  /** Throws `ConflictError` while the repairs of `key` pause. `what` names the part that was changed. */
  admit(key: string, what: string, onDue: () => void): void {
    const fight = this.#fights.get(key);
    if (fight?.isPaused !== true) return;
    fight.onDue = onDue;
    throw new ConflictError(`another writer keeps changing ${what}: repairs pause for up to 10 minutes`);
  }

  /** Counts a repair, and begins the pause after it. */
  count(key: string): void {
    const { timers } = this.#parts;
    const fight: Fight = this.#fights.get(key) ?? { repairs: 0, isPaused: false, cancels: [] };
    this.#forget(key);
    const failures = fight.repairs++ - FREE_REPAIRS;
    fight.isPaused = failures >= 0;
    const resume = (): void => {
      fight.isPaused = false;
      fight.onDue?.();
    };
    this.#fights.set(key, fight);
    fight.cancels = [
      timers.after(PEACE_MS, () => this.#forget(key)),
      ...(fight.isPaused ? [timers.after(backoffMs(this.#parts, { ...PAUSE, failures }), resume)] : []),
    ];
  }

  /** Cancels all timers. */
  close(): void {
    for (const key of this.#fights.keys()) this.#forget(key);
  }

  #forget(key: string): void {
    for (const cancel of this.#fights.get(key)?.cancels ?? []) cancel();
    this.#fights.delete(key);
  }
}
