import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { ConsoleFiles } from "./console-files.ts";
import { runBuild } from "./run-build.ts";

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "strongroom-console-"));
  mkdirSync(join(folder, "build"));
  write("source.ts", "", 100);
});
afterEach(() => rmSync(folder, { recursive: true }));

function write(name: string, text: string, seconds: number): void {
  writeFileSync(join(folder, name), text);
  utimesSync(join(folder, name), seconds, seconds);
}

/** Returns a function that gives the page, the reason of a failure or "building". Each call checks the disk. */
function open(build: () => Promise<void>): () => Promise<string> {
  let nowMs = 0;
  const clock = Object.assign(Object.create(nodeClock) as typeof nodeClock, { monotonicMs: () => nowMs });
  const files = new ConsoleFiles(
    { site: "console", built: join(folder, "build"), sources: { paths: [join(folder, "source.ts")], build } },
    { clock, timers: nodeTimers, logger: silentLogger },
  );
  return async () => {
    nowMs += 60_000;
    const state = await files.state();
    if (state.kind === "ready") return String(state.files.get("index.html"));
    return state.kind === "failed" ? state.reason : state.kind;
  };
}

describe("the console of a clone", () => {
  it("is built at the first request, and again only after a source has changed", async () => {
    let builds = 0;
    const page = open(async () => write("build/index.html", `build ${++builds}`, 200 * builds));
    expect(builds).toBe(0);
    await Promise.all([page(), page()]);
    await expect.poll(page).toBe("build 1");
    write("source.ts", "", 300);
    await expect.poll(page).toBe("build 2");
    expect(await page()).toBe("build 2");
  });

  it("shows a failed build without repeating it, until the files exist", async () => {
    writeFileSync(join(folder, "fail.mjs"), 'console.error("line 3: no such name"); process.exit(2);');
    const build = vi.fn(() => runBuild(join(folder, "fail.mjs"), "console"));
    const page = open(build);
    await expect.poll(page).toContain("line 3: no such name");
    expect(await page()).toContain("exit code 2");
    write("build/index.html", "by hand", 200);
    await expect.poll(page).toBe("by hand");
    expect(build).toHaveBeenCalledOnce();
  });
});
