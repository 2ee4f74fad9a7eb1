/** The cluster's version without a read of the table, for requests that depend on it as often as every KV write does. */
import {
  CLUSTER_VERSION_KEY,
  clusterVersionOf,
  type Invalidation,
  KEY_KIND,
  mapKey,
  type Transaction,
} from "@strongroom/storage";
import { StateCache } from "./state-cache.ts";

const ID = mapKey(CLUSTER_VERSION_KEY);

export class CachedClusterVersion {
  readonly #cache = new StateCache<number>("row", 1);

  /** Works like `clusterVersionOf`. */
  of(tx: Transaction): number {
    if (tx.seesUncommittedAt(ID)) return clusterVersionOf(tx);
    const known = this.#cache.get(tx, ID);
    if (known !== undefined) return known;
    const version = clusterVersionOf(tx);
    this.#cache.fill(ID, tx.committed(), version);
    return version;
  }

  onInvalidation(event: Invalidation): void {
    if (event.type === "all" || event.keys.some((key) => key[0] === KEY_KIND.cluster)) this.#cache.clear(event.index);
  }
}
