/** `.biome.json` exempts some files from the limit of cognitive complexity. That list only shrinks. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { ROOT } from "../../tools/repository.ts";

/** Lower these when you simplify a function, and never raise them. */
const EXEMPT = { functions: 47, complexity: 1618 };

it("the exempt files gain no complexity, and each still needs its exemption", () => {
  const listed: string[] = JSON.parse(readFileSync(`${ROOT}/.biome.json`, "utf8")).overrides[0].includes;
  const args = [
    "lint",
    "--only=complexity/noExcessiveCognitiveComplexity",
    "--reporter=github",
    "--max-diagnostics=none",
  ];
  const { stdout } = spawnSync(`${ROOT}/node_modules/.bin/biome`, [...args, ...listed], {
    cwd: ROOT,
    encoding: "utf8",
  });
  const scores = Array.from(stdout.matchAll(/complexity of (\d+)/g), ([, score]) => Number(score));
  expect(
    listed.filter((file) => !stdout.includes(`${file},`)),
    "remove these from .biome.json",
  ).toEqual([]);
  expect({ functions: scores.length, complexity: scores.reduce((sum, score) => sum + score, 0) }).toEqual(EXEMPT);
});
