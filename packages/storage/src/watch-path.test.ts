import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { onNextChange } from "./watch-path.ts";

/** Asks the kernel, which lists the inode of each watch. */
function isWatched(path: string): boolean {
  return readdirSync("/proc/self/fdinfo")
    .map((fd) => `/proc/self/fdinfo/${fd}`)
    .some(
      (info) =>
        statSync(info, { throwIfNoEntry: false }) &&
        readFileSync(info).includes(` ino:${statSync(path).ino.toString(16)} `),
    );
}

it("reports one change and then gives its watch back, and has none for a missing file", async () => {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-watch-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const { promise, resolve } = Promise.withResolvers<void>();
  expect(onNextChange(join(directory, "file"), resolve)).toBeUndefined();
  onNextChange(directory, resolve);
  expect(isWatched(directory)).toBe(true);
  appendFileSync(join(directory, "file"), "a");
  await promise;
  await nextTurn();
  expect(isWatched(directory)).toBe(false);
});
