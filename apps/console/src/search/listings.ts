import { FIRST_PAGE, findNames } from "../api/pages.ts";
import { listingOf } from "../api/queries.ts";
import { listSecrets, type SecretListing } from "../api/secret-lists.ts";

/** Each list is a record in the audit trail. */
const MOST_REQUESTS = 300;

/** The lists of one survey. It makes a bounded number of requests, and notes whether it has missed any names. */
export class Listings {
  readonly #signal: AbortSignal;
  #left = MOST_REQUESTS;
  isComplete = true;
  /** True if `firstKeys` has left out names. */
  hasMore = false;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  keys(path: string): Promise<readonly string[]> {
    return this.#counted([], async () => (await listingOf(path, { signal: this.#signal })).keys ?? []);
  }

  secrets(path: string, hasVersions: boolean, operation: "list" | "scan"): Promise<SecretListing> {
    const call = { operation, signal: this.#signal };
    return this.#counted({ names: [], deleted: [] }, () => listSecrets(path, hasVersions, call));
  }

  /** Returns one page of the names that `shows` accepts. */
  firstKeys(path: string, shows: (name: string) => boolean): Promise<readonly string[]> {
    return this.#counted([], async () => {
      const { items, hasMore } = await findNames(path, FIRST_PAGE, { shows, signal: this.#signal });
      this.hasMore ||= hasMore;
      return items;
    });
  }

  /** Returns `none` if the request fails, or if too many were made. */
  async #counted<T>(none: NoInfer<T>, list: () => Promise<T>): Promise<T> {
    try {
      if (this.#left-- <= 0) throw new RangeError("too many lists");
      return await list();
    } catch {
      this.isComplete = false;
      return none;
    }
  }
}
