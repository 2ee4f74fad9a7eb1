import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

const VITEST = join(import.meta.dirname, "../../../node_modules/vitest/vitest.mjs");
const REPORTER = join(import.meta.dirname, "closing-line-reporter.ts");

const FILES = {
  // 1 passed, 1 failed, 1 skipped
  "packages/a/src/plain": `it("a", () => {}); it("b", fail); it.skip("c", () => {});`,
  // 2 failed
  "packages/a/src/deep/top": `beforeAll(fail); it("a", () => {}); describe("b", () => it("c", () => {}));`,
  // 1 passed, 2 failed
  "test/quick/b/nested": `describe("a", () => {
    it("b", () => {});
    describe("c", () => { beforeAll(fail); it("d", () => {}); describe("e", () => it("f", () => {})); });
  });`,
  // 1 passed, 1 failed
  "test/quick/b/steps/after": `describe("a", () => { afterAll(fail); it("b", () => {}); });`,
  // 1 failed
  load: "fail();",
};

it("counts the tests of a suite that cannot start as failed, and names the times and the failed files", () => {
  const folder = mkdtempSync(join(tmpdir(), "strongroom-reporter-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, `${name}.test.js`), `function fail() { throw new Error("no"); }\n${text}`);
  }
  const flags = ["--globals", "--no-isolate", "--maxWorkers=1", `--reporter=${REPORTER}`];
  const { status, stdout } = spawnSync(process.execPath, [VITEST, "run", ...flags], { cwd: folder, encoding: "utf8" });
  expect(status).toBe(1);
  const folders = stdout.slice(stdout.indexOf("folders:"), stdout.indexOf("slowest files:")).match(/(?<=\d s {2}).+/g);
  expect(folders?.sort()).toEqual([".", "packages/a", "test/quick/b"]);
  expect(stdout).toMatch(
    /slowest files:\n(?: +\d+\.\d s {2}[\w/]+\.test\.js\n){5}time: \d+ s of CPU .*\n(?:repeat: npx vitest run [\w/]+\.test\.js\n){5}tests: 3 passed, 7 failed, 1 skipped\n$/,
  );
});
