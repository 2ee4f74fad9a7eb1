/** Decides whether the conditions of one node explain the failures of its clients. */

/** Clients that fail for this long must be told why. */
export const UNEXPLAINED_MAX_MS = 10_000;

export interface Observation {
  readonly atMs: number;
  readonly isServed: boolean;
  /** The kinds of the node's open conditions that make requests fail. Undefined if the node is silent, which raises an alert. */
  readonly causes: readonly string[] | undefined;
}

export class Outages {
  /** The causes of each outage that has lasted for `UNEXPLAINED_MAX_MS`. */
  readonly long: Set<string>[] = [];
  #current: { readonly sinceMs: number; readonly causes: Set<string>; explainedMs: number } | undefined;

  /** Returns false once for each period in which clients have failed without a cause. */
  observe({ atMs, isServed, causes = ["silence"] }: Observation): boolean {
    if (isServed) {
      this.#current = undefined;
      return true;
    }
    this.#current ??= { sinceMs: atMs, causes: new Set(), explainedMs: atMs };
    const outage = this.#current;
    for (const cause of causes) outage.causes.add(cause);
    if (atMs - outage.sinceMs >= UNEXPLAINED_MAX_MS && this.long.at(-1) !== outage.causes)
      this.long.push(outage.causes);
    const isExplained = causes.length > 0 || atMs - outage.explainedMs < UNEXPLAINED_MAX_MS;
    if (causes.length > 0 || !isExplained) outage.explainedMs = atMs;
    return isExplained;
  }
}
