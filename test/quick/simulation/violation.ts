/** A violated invariant. Any other error in a simulation comes from the product and counts as much. */

class Violation extends Error {
  override readonly name = "Violation";
  /** The invariant, equal for all its violations. */
  readonly law: string;

  constructor(law: string, what: string) {
    super(`${law}: ${what}`);
    this.law = law;
  }
}

export function violated(law: string, what: string): never {
  throw new Violation(law, what);
}

/** Identifies a failure, so that two with the same cause are equal. */
export function lawOf(error: unknown): string {
  if (error instanceof Violation) return error.law;
  return error instanceof Error ? `${error.name} ${error.message.replaceAll(/[0-9]+/g, "n")}` : String(error);
}
