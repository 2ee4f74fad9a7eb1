import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir, uptime } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { buildOnce } from "./shared-build.ts";

let folder: string;
let site: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "strongroom-build-"));
  site = join(folder, "build");
});
afterEach(() => rmSync(folder, { recursive: true }));

const version = (name: string) => async (staging: string) => {
  mkdirSync(join(staging, "assets"), { recursive: true });
  writeFileSync(join(staging, "index.html"), name);
  writeFileSync(join(staging, "assets", name), "");
};

describe("buildOnce", () => {
  it("builds once for callers that start together, and removes the previous files", async () => {
    await buildOnce(site, version("old"));
    const build = vi.fn(version("new"));
    await Promise.all([1, 2, 3].map(() => buildOnce(site, build)));
    expect(build).toHaveBeenCalledOnce();
    expect(readdirSync(join(site, "assets"))).toEqual(["new"]);
  });

  it("keeps the previous files if a build fails", async () => {
    await buildOnce(site, version("old"));
    const failing = (staging: string) => version("new")(staging).then(() => Promise.reject(new Error("broken")));
    await expect(buildOnce(site, failing)).rejects.toThrow("broken");
    expect(readFileSync(join(site, "index.html"), "utf8")).toBe("old");
    expect(readdirSync(folder)).toEqual(["build"]);
  });

  it("takes over from a process that was killed", async () => {
    const { pid } = spawnSync("true");
    writeFileSync(`${site}.lock`, `${pid} ${uptime()}`);
    mkdirSync(`${site}.${pid}`);
    await buildOnce(site, version("new"));
    expect(readdirSync(folder)).toEqual(["build"]);
  });
});
