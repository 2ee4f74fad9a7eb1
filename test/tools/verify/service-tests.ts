/** Guesses which tests with services concern a change. Their servers are other processes, so they have no record. */

import { existsSync } from "node:fs";
import { basename, dirname } from "node:path";
import { importsOf } from "../coverage/imports.ts";
import { isProduct, isWithin, memoized, ROOT, textOf } from "../repository.ts";

/** A word that more tests contain says nothing about them. */
const MENTIONS_MAX = 12;
/** As the name of a package, such a word says nothing about the tests whose names contain it. */
const VAGUE = new Set(["secrets", "cli"]);

export function concernedBy(changed: readonly string[], tests: readonly string[]): string[] {
  const found = new Set(changed.flatMap((file) => concernedByFile(file, tests)));
  return tests.filter((test) => found.has(test));
}

function concernedByFile(file: string, tests: readonly string[]): string[] {
  if (file.endsWith(".ts") && !isProduct(file)) return tests.filter((test) => importsOf(test).has(file));
  const name = basename(file).replace(/\.(?:tsx?|sh)$/, "");
  const [top, owner = "", ...folders] = dirname(file).split("/");
  if (top !== "packages" && top !== "apps" && top !== "packaging") return mentioning(name, tests);
  const words = [VAGUE.has(owner) ? "" : owner, ...folders, name].filter((word) => word !== "src" && word !== "");
  const isNamed = (test: string): boolean =>
    test.startsWith("test/")
      ? words.some((word) => test.slice("test/services".length).includes(word))
      : isWithin(file, dirname(test)) || (isWithin(test, dirname(file)) && importsOf(test).has(file));
  return [...tests.filter(isNamed), ...words.flatMap((word) => mentioning(word, tests))];
}

/** Returns the tests that contain a rare word, themselves or in a helper beside them. */
function mentioning(word: string, tests: readonly string[]): string[] {
  const found = tests.filter((test) => ownText(test).includes(word));
  return found.length <= MENTIONS_MAX ? found : [];
}

const ownText = memoized((test) =>
  [...importsOf(test)]
    .filter((file) => dirname(file) === dirname(test) && !isProduct(file) && existsSync(`${ROOT}/${file}`))
    .map(textOf)
    .join(),
);
