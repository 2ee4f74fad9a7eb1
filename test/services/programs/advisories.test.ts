import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";

/** Runs the check on a database with one advisory in each given ecosystem, for all versions of the given package. */
function check(packages: Record<string, string>) {
  const database = mkdtempSync(join(tmpdir(), "strongroom-advisories-"));
  onTestFinished(() => rmSync(database, { recursive: true }));
  for (const [ecosystem, name] of Object.entries(packages)) {
    const cwd = join(database, "osv-scanner", ecosystem);
    mkdirSync(cwd, { recursive: true });
    const ranges = [{ type: ecosystem === "PyPI" ? "ECOSYSTEM" : "SEMVER", events: [{ introduced: "0" }] }];
    const affected = [{ package: { ecosystem, name }, ranges }];
    const advisory = { id: "TEST-1", modified: "2026-01-01T00:00:00Z", summary: "Leaks", affected };
    writeFileSync(join(cwd, "TEST-1.json"), JSON.stringify(advisory));
    execFileSync("zip", ["-q", "all.zip", "TEST-1.json"], { cwd });
  }
  const args = [
    "--conditions=source",
    join(import.meta.dirname, "../../long/advisories/main.ts"),
    "--database",
    database,
  ];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: "utf8" });
  return { status, stdout };
}

describe("the check for advisories", { timeout: 300_000 }, () => {
  it("names an affected dependency in each ecosystem", () => {
    const { status, stdout } = check({ npm: "ws", Go: "google.golang.org/grpc", PyPI: "grpcio" });
    expect(stdout.replaceAll(/ [\d.]+:/g, ":")).toBe(
      "npm: affected\n  ws: TEST-1 Leaks\nGo: affected\n  google.golang.org/grpc: TEST-1 Leaks\nPyPI: affected\n  grpcio: TEST-1 Leaks\n",
    );
    expect(status).toBe(1);
  });

  it("calls an ecosystem clean only if it has its database", () => {
    const unused = { npm: "unused", PyPI: "unused" };
    expect(check({ ...unused, Go: "unused" })).toEqual({ status: 0, stdout: "npm: clean\nGo: clean\nPyPI: clean\n" });
    const { status, stdout } = check(unused);
    expect(stdout).toMatch(/^npm: clean\nGo: not checked\n.*database.*\nPyPI: clean\n$/);
    expect(status).toBe(2);
  });
});
