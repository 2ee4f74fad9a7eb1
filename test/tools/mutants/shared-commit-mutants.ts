/** Faults in the commit that the writers of one row share (ADR 111). */
import { type Mutant, mutantsOf } from "./mutant.ts";

const STORAGE = "packages/storage/src";
const LINE = `${STORAGE}/shared-commit.test.ts`;
const MODEL = `${STORAGE}/transaction-model.test.ts`;
const REQUESTS = "packages/core/src/pipeline/shared-commits.test.ts";

export const SHARED_COMMIT_MUTANTS: readonly Mutant[] = [
  ...mutantsOf({ file: `${STORAGE}/shared-commit.ts`, test: MODEL }, [
    ["passenger-gives-up", "a committed request is told that it was not", "waiter.hold();"],
    ["passenger-after-epoch", "a request commits under outdated settings", "shared.isClosed || "],
    ["passenger-repeated", "a write with an unknown outcome runs again", "owner.outcome = { error };", "void owner;"],
  ]),
  ...mutantsOf({ file: `${STORAGE}/shared-commit.ts`, test: LINE }, [
    ["passenger-stale", "a request runs below its ReadIndex", "owner.age > snapshot.appliedIndex || "],
  ]),
  ...mutantsOf({ file: `${STORAGE}/shared-draft.ts`, test: MODEL }, [
    ["feed-rows-collide", "a watch misses all writes of a command but one", "this.#feedRows++", "0"],
  ]),
  ...mutantsOf({ file: "packages/core/src/common/state-cache.ts", test: REQUESTS }, [
    ["passenger-fills-cache", "a cache keeps an uncommitted write", " || seesUncommitted"],
    ["passenger-reads-cache", "a cache hides an earlier write", "tx.seesUncommittedAt?.(key) ? undefined : "],
  ]),
  ...mutantsOf({ file: "packages/core/src/shares/share-store.ts", test: REQUESTS }, [
    ["passenger-ends-share", "a lost write ends a share on one worker", "!tx.seesUncommitted", "!tx.dirty"],
  ]),
  ...mutantsOf({ file: `${STORAGE}/transaction.ts`, test: `${STORAGE}/transaction.test.ts` }, [
    [
      "passenger-delete-lost",
      "the delete of a row that an earlier passenger created is dropped",
      " && !this.earlier?.has(id)",
    ],
  ]),
];
