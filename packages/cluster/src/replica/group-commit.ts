/**
 * Decides when a leader appends the commands that wait. An entry costs every node a sync, messages and thread switches,
 * however many commands it has. Clients whose commands shared an entry get their responses together, and tend to send their
 * next commands together. So the leader waits briefly for the rest of such a group (ADR 22).
 */

/** Nothing waits for fewer clients. */
const MIN_EXPECTED = 8;
/** Larger entries save little more, and several entries in flight keep workers and disks busy at the same time. */
const MAX_AWAITED = 16;
/** Less than the whole group, so that waiting ends by itself where commands do not arrive in groups. */
const AWAITED_SHARE = 0.9;
const MAX_WAIT_MS = 10;
/** Later commands do not belong to the previous group. */
const GROUP_LIFETIME_MS = 50;

export class GroupCommit {
  /** The number of waiting commands, by the node that proposed them. */
  readonly #waiting = new Map<number, number>();
  /** Each node's share of the last entry in which it had one. */
  readonly #groups = new Map<number, { readonly commands: number; readonly takenMs: number }>();
  #missing = 0;
  #takenMs = 0;
  #deadlineMs: number | undefined;

  /** When the current wait ends at the latest, on the monotonic clock; undefined if there is none. */
  get deadlineMs(): number | undefined {
    return this.#deadlineMs;
  }

  add(origin: number, commands: number): void {
    this.#waiting.set(origin, (this.#waiting.get(origin) ?? 0) + commands);
    this.#missing -= commands;
  }

  /** True if the commands should wait for more. They wait no longer than the first of them took to follow the last entry. */
  waits(nowMs: number): boolean {
    const gapMs = nowMs - this.#takenMs;
    if (this.#missing <= 0 || gapMs > GROUP_LIFETIME_MS) return false;
    this.#deadlineMs ??= nowMs + Math.min(gapMs, MAX_WAIT_MS);
    return nowMs < this.#deadlineMs;
  }

  /** Ends the wait: the commands were appended or dropped. */
  taken(nowMs: number): void {
    for (const [origin, commands] of this.#waiting) this.#groups.set(origin, { commands, takenMs: nowMs });
    let expected = 0;
    for (const [origin, { commands, takenMs }] of this.#groups) {
      if (nowMs - takenMs > GROUP_LIFETIME_MS) this.#groups.delete(origin);
      else expected += commands;
    }
    this.#missing = expected < MIN_EXPECTED ? 0 : Math.min(MAX_AWAITED, expected * AWAITED_SHARE);
    this.#waiting.clear();
    this.#takenMs = nowMs;
    this.#deadlineMs = undefined;
  }
}
