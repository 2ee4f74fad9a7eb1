/** Applies `findUnusedCa` to the settings of a route, whose fields for a CA declare `isCa`. */
import { type CaUse, findUnusedCa } from "@strongroom/runtime";
import { invalidField } from "./errors.ts";

export const CA_RULE_FIELDS = {
  allow_unused_ca: {
    type: "bool",
    description:
      "Whether a CA is stored although the connection does not use it, as without TLS. It stays true until the CA is used or removed.",
  },
} as const;

/** The fields of a write. */
export interface CaRuleFields {
  get(name: "allow_unused_ca"): unknown;
}

interface Change<Settings> {
  readonly before: Settings | undefined;
  readonly after: Settings;
}

/**
 * No row stores `allow_unused_ca`: it is true for exactly those stored settings that have an unused CA. So the settings of
 * earlier releases keep working, and a read shows which of them are open.
 */
export class CaRule<Settings> {
  readonly #usesOf: (settings: Settings) => readonly CaUse[];

  constructor(usesOf: (settings: Settings) => readonly CaUse[]) {
    this.#usesOf = usesOf;
  }

  /** Throws `LogicalError` if a write would store a CA that is not used. */
  check(fields: CaRuleFields, change: Change<Settings>): void {
    const reason = this.#refusal(fields, change);
    if (reason !== undefined) throw invalidField(`${reason}. allow_unused_ca=true stores it unused`);
  }

  /** True if `check` would throw. A connection with a switch for TLS that the request leaves alone then turns it on. */
  needsTls(fields: CaRuleFields, change: Change<Settings>): boolean {
    return this.#refusal(fields, change) !== undefined;
  }

  /** The member of a read. */
  shown(settings: Settings): { readonly allow_unused_ca?: true } {
    return this.#hasUnusedCa(settings) ? { allow_unused_ca: true } : {};
  }

  #refusal(fields: CaRuleFields, { before, after }: Change<Settings>): string | undefined {
    const isAllowed = fields.get("allow_unused_ca") ?? (before !== undefined && this.#hasUnusedCa(before));
    return isAllowed ? undefined : findUnusedCa(this.#usesOf(after));
  }

  #hasUnusedCa(settings: Settings): boolean {
    return findUnusedCa(this.#usesOf(settings)) !== undefined;
  }
}
