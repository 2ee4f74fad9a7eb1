/** Says what has changed. `who` is the subject of that sentence, such as "another client". */
type Description = (who: string) => string;

/** An action has changed nothing, because the stored state is no longer the one that the user has seen. */
export class OutdatedError extends Error {
  /** True if the action cannot be confirmed for the new state either, as when its object is gone. */
  readonly isFinal: boolean;
  readonly #describe: Description;

  constructor(describe: Description, { isFinal = false, who = "another client" } = {}) {
    super(describe(who));
    this.isFinal = isFinal;
    this.#describe = describe;
  }

  /** Returns the same error for a user whose earlier attempt may have made the change. */
  afterLostAnswer(): OutdatedError {
    const who = "your earlier attempt, whose answer was lost, or another client";
    return new OutdatedError(this.#describe, { isFinal: this.isFinal, who });
  }
}
