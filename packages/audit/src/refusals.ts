/**
 * Decides which refusals are recorded completely and which are only counted. Each source, and all sources together,
 * have a number of complete records in each interval; the rest is counted by source, namespace, client and reason. Above
 * a limit, further ones count as one.
 */

const FULL_PER_SOURCE = 50;
const FULL_IN_ALL = 500;
const SOURCES_MAX = 1024;
const REASONS_MAX = 32;
const OTHER_REASONS = "other";

/** Collects refusals once there are too many subjects. */
const OTHER_SUBJECTS = '"request":{"remote_address":"other"}';

export interface CountedRefusals {
  /** The members of the record that say whose requests were counted. */
  readonly subject: string;
  readonly counts: ReadonlyMap<string, number>;
}

export class RefusalMeter {
  readonly #full = new Map<string, number>();
  #fullInAll = 0;
  readonly #counted = new Map<string, Map<string, number>>();

  /** True if this refusal is recorded completely. Otherwise the caller counts it. */
  admit(source: string): boolean {
    const full = this.#full.get(source) ?? 0;
    const known = this.#full.has(source) || this.#full.size < SOURCES_MAX;
    if (!known || full >= FULL_PER_SOURCE || this.#fullInAll >= FULL_IN_ALL) return false;
    this.#full.set(source, full + 1);
    this.#fullInAll++;
    return true;
  }

  count(subject: string, code: string): void {
    const name = this.#counted.has(subject) || this.#counted.size < SOURCES_MAX ? subject : OTHER_SUBJECTS;
    const counts = this.#counted.getOrInsertComputed(name, () => new Map());
    const reason = counts.has(code) || counts.size < REASONS_MAX ? code : OTHER_REASONS;
    counts.set(reason, (counts.get(reason) ?? 0) + 1);
  }

  /** Returns the counts since the last call and starts a new interval. */
  drain(): readonly CountedRefusals[] {
    const counted = [...this.#counted].map(([subject, counts]) => ({ subject, counts }));
    this.#full.clear();
    this.#fullInAll = 0;
    this.#counted.clear();
    return counted;
  }
}
