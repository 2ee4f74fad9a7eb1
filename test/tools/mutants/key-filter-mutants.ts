/** Mutants of the key filter. Each denies a row that exists, after a certain order of flushes, restarts and scrubs. */

import type { Mutant } from "./mutant.ts";

const filter = {
  file: "packages/cluster/src/state/key-filter.ts",
  tests: ["state/key-filter"],
  simulation: "replica",
} as const;

export const KEY_FILTER_MUTANTS: readonly Mutant[] = [
  {
    ...filter,
    name: "filter-empty-after-restart",
    breaks: "a filter that has not seen the table denies its rows",
    find: "appliedIndex === undefined ? new BloomFilter() : undefined",
    replace: "new BloomFilter()",
  },
  {
    ...filter,
    name: "filter-from-old-flush",
    breaks: "a scrub of a table that was not flushed since the last scrub replaces the filter",
    find: "    if (index < this.#nextSince) return;\n",
    replace: "",
  },
  {
    ...filter,
    name: "filter-forgets-new-rows",
    breaks: "the next filter lacks the rows that were created since the flush that its scrub reads",
    find: "    this.#next.add(hash);\n",
    replace: "",
  },
];
