/** The linters and the unit tests of the libraries for Go and Python. A command that fails throws with its output. */
import { join } from "node:path";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import { run } from "../../../long/install/command.ts";
import { GO_LIBRARY, go, PYTHON_LIBRARY, python, ROOT } from "./toolchains.ts";

describe("the library for Go", { timeout: SERVICE_START_MS }, () => {
  it("passes gofmt and go vet", async () => {
    const gofmt = join((await go(["env", "GOROOT"])).trim(), "bin/gofmt");
    const others = ["bench/libraries", "test/programs"].map((folder) => join(ROOT, folder));
    expect(await run(gofmt, ["-l", GO_LIBRARY, ...others])).toBe("");
    expect(await go(["vet", "./..."])).toBe("");
  });

  it("passes its tests with the race detector", async () => {
    expect(await go(["test", "./..."])).toMatch(/^ok\s+strongroom\s/m);
  });
});

describe("the library for Python", { timeout: SERVICE_START_MS }, () => {
  const tool = async (cwd: string, ...args: string[]) => run(await python(), ["-m", ...args], { cwd });

  it("passes ruff, like all other Python code", async () => {
    expect(await tool(ROOT, "ruff", "check")).toContain("All checks passed");
    expect(await tool(ROOT, "ruff", "format", "--check")).toContain("already formatted");
  });

  it("passes mypy", async () => {
    expect(await tool(PYTHON_LIBRARY, "mypy")).toContain("Success");
  });

  it("passes its tests", async () => {
    expect(await tool(PYTHON_LIBRARY, "pytest", "-q", "-p", "no:cacheprovider")).toMatch(/^\d+ passed/m);
  });
});
