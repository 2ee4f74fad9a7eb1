/** Counts what became of the contents of one mount. `what` is a plural, such as "keys". No text contains a secret. */
import { refusalReason } from "../failures.ts";
import { RowError } from "../snapshot/errors.ts";

/** The number of names that are kept for one reason. */
const NAMES_MAX = 100;

export interface Counts {
  proven: number;
  copied: number;
  left: number;
}

/** Things of one kind that stay behind for one reason. */
export interface Left {
  readonly what: string;
  readonly reason: string;
  /** The operator must mend or dismiss it before the cut-over. */
  readonly isGap: boolean;
  readonly names: string[];
  count: number;
}

/** Each thing is counted once, as proven, copied or left. A reason is a clause without a full stop. */
export class Tally {
  /** The key is `what`. */
  readonly counts: Map<string, Counts> = new Map();
  readonly reasons: Map<string, Left> = new Map();
  /** Sentences below the table, such as how long batch tokens can last. */
  readonly notes: Set<string> = new Set();

  /** They are here, and were checked against the running source. A repeated import counts them again. */
  proven(what: string, count = 1): void {
    if (count > 0) this.#of(what).proven += count;
  }

  /** They are here as the snapshot has them. A repeated import counts them again. */
  copied(what: string, count = 1): void {
    if (count > 0) this.#of(what).copied += count;
  }

  /** They stay behind by design, as expired tokens do. The move is complete without them. */
  left(what: string, reason: string, count = 1): void {
    if (count > 0) this.#leave({ what, reason, isGap: false }, count);
  }

  /** One thing should have moved and has not, or has failed its proof. `name` is its path or its accessor. */
  gap(what: string, name: string, reason: string): undefined {
    const { names } = this.#leave({ what, reason, isGap: true }, 1);
    if (names.length < NAMES_MAX) names.push(name);
  }

  /**
   * Returns the result of `work`. If a server refuses a request or a row has an unknown form, it counts a gap and returns
   * undefined. Throws if a server is unavailable.
   */
  async attempt<T>(what: string, name: string, work: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      if (error instanceof RowError) this.gap(what, name, `a row was not understood: ${error.message}`);
      else this.gap(what, name, refusalReason(error));
      return undefined;
    }
  }

  #leave(kind: Pick<Left, "isGap" | "reason" | "what">, count: number): Left {
    const key = JSON.stringify(kind);
    const left = this.reasons.getOrInsertComputed(key, () => ({ ...kind, names: [], count: 0 }));
    left.count += count;
    this.#of(kind.what).left += count;
    return left;
  }

  #of(what: string): Counts {
    return this.counts.getOrInsertComputed(what, () => ({ proven: 0, copied: 0, left: 0 }));
  }
}
