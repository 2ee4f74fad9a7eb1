/** Checks that each cache asks `Transaction.seesUncommitted`, and nothing that covers only some uncommitted writes. */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";

const ROOT = new URL("../../../", import.meta.url);
/** Each of these covers either a transaction's own writes or the earlier ones of its shared commit. */
const PARTIAL = /(?<!\.)\.(dirty|mustRunFirst)\b|\b(?:tx|transaction)\.(earlier)\b|\{[^{}]*\b(dirty)\b[^{}]*\} = /g;
/** A made-up source would let a `StateCache` keep anything. */
const MADE_UP = /\bseesUncommitted: false\b/;

/** These decide about the commit itself, and keep nothing. */
const NOT_CACHES = [
  "packages/barrier/src/fences.ts: dirty",
  "packages/core/src/create-scheduler.ts: dirty",
  "packages/core/src/idempotency/idempotency.ts: dirty",
  "packages/core/src/identity/group-store.ts: earlier",
  "packages/core/src/identity/group-store.ts: mustRunFirst",
  "packages/core/src/pipeline/attempt.ts: dirty",
  "packages/core/src/pipeline/batch-writes.ts: dirty",
  "packages/core/src/pipeline/pipeline.ts: dirty",
  "packages/system/src/migrations/runner.ts: dirty",
  "packages/system/src/migrations/runner.ts: dirty",
];

const sources = execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard", "packages", "apps"], {
  cwd: fileURLToPath(ROOT),
  encoding: "utf8",
})
  .split("\n")
  .filter((path) => /\/src\/.*\.ts$/.test(path) && !/\.test\.ts$|\/testing\/|^packages\/storage\//.test(path))
  .filter((path) => existsSync(new URL(path, ROOT)))
  .map((path) => ({ path, text: readFileSync(new URL(path, ROOT), "utf8") }));

function partialUses(text: string): readonly string[] {
  return [...text.matchAll(PARTIAL)].map(([, ...names]) => names.find(Boolean) ?? "");
}

describe("a cache", () => {
  it("asks only seesUncommitted whether it may keep what a transaction reads", () => {
    const uses = sources.flatMap(({ path, text }) => partialUses(text).map((name) => `${path}: ${name}`));
    expect(uses.sort()).toEqual(NOT_CACHES);
  });

  it("is filled in the name of no transaction only if each use compares the content", () => {
    const madeUp = sources.filter(({ text }) => MADE_UP.test(text)).map(({ path }) => path);
    expect(madeUp).toEqual(["packages/core/src/common/state-cache.ts"]);
    for (const { path, text } of sources) {
      for (const [, name] of text.matchAll(/(#\w+)\.fill\(\w+, ANY_SNAPSHOT/g))
        expect(text, path).toMatch(new RegExp(`${name} = new StateCache<[^=]+>\\(\\s*"content"`));
    }
  });

  it.each([
    ["if (!tx.dirty) held.set(acl, shares);", ["dirty"]],
    ["const useCache = transaction.earlier === undefined;", ["earlier"]],
    ["const { dirty } = tx;", ["dirty"]],
    ["if (!tx.seesUncommitted) held.set(acl, [...earlier]);", []],
  ])("is judged by its text: %s", (text, found) => {
    expect(partialUses(text)).toEqual(found);
  });
});
