/** Leaves out of a result the paths that its token may not search: earlier ones, and those of copies and followers. */

import type { FoundRequest, SearchQuery } from "@strongroom/audit";
import type { Namespace } from "@strongroom/core/common";
import { flatMapPaced } from "@strongroom/logical";
import { pathMatcher } from "@strongroom/runtime/typed-path";
import type { Review } from "../access/review.ts";
import { nameOfPath, secretAt } from "../access/secret-names.ts";
import type { FollowerReads } from "./follower-reads.ts";
import type { RelatedPath } from "./moved-paths.ts";

const HIDDEN = "(another path)";
const RELATED_MAX = 1000;

export class KnownPaths {
  readonly #review: Review;
  readonly #within: Namespace;
  readonly #asked: readonly ((path: string) => boolean)[];
  readonly #maySearch: (path: string) => boolean;
  readonly #known = new Map<string, boolean>();

  constructor(review: Review, within: Namespace, query: SearchQuery, maySearch: (path: string) => boolean) {
    this.#review = review;
    this.#within = within;
    this.#asked = [query.path, ...(query.alsoAt ?? [])].map(pathMatcher);
    this.#maySearch = maySearch;
  }

  /** Gives the reads of followers the paths of their sources. */
  requests(requests: readonly FoundRequest[], followers: FollowerReads): Promise<FoundRequest[]> {
    return flatMapPaced(this.#review.pacer, requests, (own) => {
      const found = followers.asReadOfSource(own);
      const { recorded_path: recorded, via, error } = found;
      if (this.#isKnown(recorded ?? own.path)) return found;
      // The enclosing request and an error may name the path too.
      const hidden = { via: via && HIDDEN, error: error && "(an error at another path)" };
      const mount = found.mount_path !== undefined && { mount_path: HIDDEN };
      return { ...found, ...hidden, ...mount, ...(recorded !== undefined && { recorded_path: HIDDEN }) };
    });
  }

  /** Returns the items of the response. */
  related(paths: readonly RelatedPath[]): Promise<Record<"kind" | "path" | "name" | "time", string>[]> {
    return flatMapPaced(this.#review.pacer, paths.slice(0, RELATED_MAX), ({ kind, path, timeMs }) => {
      const shown = this.#isKnown(path)
        ? { path, name: nameOfPath(this.#review, this.#within, path) }
        : { path: "", name: HIDDEN };
      return { kind, ...shown, time: new Date(timeMs).toISOString() };
    });
  }

  /** A rule may name a secret by any path that the search takes. */
  #isKnown(path: string): boolean {
    return this.#known.getOrInsertComputed(path, () => {
      const secret = secretAt(this.#review, this.#within, path);
      const spellings = secret === undefined ? [path] : [path, secret.mount + secret.name];
      return this.#asked.some((matches) => matches(path)) || spellings.some(this.#maySearch);
    });
  }
}
