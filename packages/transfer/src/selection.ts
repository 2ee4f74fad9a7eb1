/** The parts of a source that `-only` selects. */
import { apiPath, LocalError } from "@strongroom/client/commands";

/** The place of the ACL policies. Every other place is a mount, with a slash at the end. */
export const POLICIES = "policies";

export class Selection {
  readonly isEverything: boolean;
  readonly #given: ReadonlySet<string>;
  readonly #offered = new Set<string>();

  constructor(only: readonly string[] = [], isEverything: boolean = only.length === 0) {
    this.isEverything = isEverything;
    this.#given = new Set(only.map((path) => (path === POLICIES ? path : `${apiPath(path)}/`)));
  }

  /** The places that were named. */
  get places(): readonly string[] {
    return [...this.#given];
  }

  /** True if the place is selected. A source calls this for each place that it has. */
  includes(place: string): boolean {
    this.#offered.add(place);
    return this.isEverything || this.#given.has(place);
  }

  /** True if a place for which `test` is true may be selected. */
  mayInclude(test: (place: string) => boolean): boolean {
    return this.isEverything || [...this.#given].some(test);
  }

  /** The selected places that the source does not have. */
  get unmatched(): readonly string[] {
    return this.places.filter((place) => !this.#offered.has(place));
  }

  /** Throws `LocalError` that names each selected place that the source does not have. */
  requireMatches(): void {
    const missing = this.unmatched;
    if (missing.length === 0) return;
    throw new LocalError(
      `Nothing at the source matches ${missing.map((place) => `-only=${place}`).join(", ")}. Give the whole path of a mount that the token can see, such as secret/ or auth/approle/, or "policies". For a namespace, use -remote-namespace and -namespace.`,
    );
  }
}
