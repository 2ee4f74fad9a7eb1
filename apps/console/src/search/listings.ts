import { listingOf } from "../api/queries.ts";

/** Each list is a record in the audit trail. */
const MOST_REQUESTS = 300;

/** The lists of one survey. It makes a bounded number of requests, and notes whether it has missed any names. */
export class Listings {
  readonly #signal: AbortSignal;
  #left = MOST_REQUESTS;
  isComplete = true;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  /** Returns no names if the request fails, or if too many were made. */
  async keys(path: string, operation: "list" | "scan" = "list"): Promise<readonly string[]> {
    try {
      if (this.#left-- <= 0) throw new RangeError("too many lists");
      return (await listingOf(path, { operation, signal: this.#signal })).keys ?? [];
    } catch {
      this.isComplete = false;
      return [];
    }
  }
}
