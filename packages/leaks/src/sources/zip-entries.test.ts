/** Archives of Info-ZIP's `zip`. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { afterAll, expect, it } from "vitest";
import { found, generated, SEED, scanned } from "../testing/scanning.ts";
import { Scan } from "./scan.ts";

const TEXT = `${"filler\n".repeat(99)}hvs.${generated(24)}\n`;
const folder = mkdtempSync(join(tmpdir(), "strongroom-leaks-"));
afterAll(() => rmSync(folder, { recursive: true }));

function zip(name: string, content: string | Buffer, ...flags: string[]): Buffer {
  const cwd = mkdtempSync(join(folder, "zip-"));
  writeFileSync(join(cwd, name), content);
  // In a pipe, the sizes of a file follow its content.
  if (flags.includes("-")) return execFileSync("zip", ["-q", "-", name], { cwd });
  execFileSync("zip", ["-q", ...flags, "out.zip", name], { cwd });
  return readFileSync(join(cwd, "out.zip"));
}

it.each(["-9", "-0", "-fz", "-"])("reads a zip archive inside of another (zip %s)", async (flag) => {
  expect(await found(zip("lib.jar", zip("a", TEXT, flag), flag))).toEqual(["f!lib.jar!a:100 token"]);
});

it("reads an archive after a script, and names one that it does not recognize in time", async () => {
  const program = Buffer.concat([Buffer.from("#!/bin/sh\n"), zip("a", TEXT)]);
  expect(await found(program, undefined, "app.jar")).toEqual(["app.jar!a:100 token"]);
  expect(await found(program)).toEqual([expect.stringContaining("is not opened")]);
});

it("reports an error for a named archive with a file that is encrypted, or nested too deep", async () => {
  let nested = zip("a", TEXT);
  for (let depth = 0; depth < 8; depth++) nested = zip("a", nested);
  for (const archive of [zip("a", TEXT, "-P", "x"), nested]) {
    const scan = new Scan();
    await scan.add({ file: "f", portable: "f" }, [archive], { isNamed: true });
    expect(scan.omissions).toMatchObject([{ isError: true }]);
  }
});

it("never takes a cut archive for clean", async () => {
  const archive = zip("a", TEXT);
  const property = fc.asyncProperty(fc.integer({ min: 4, max: archive.length - 1 }), async (length) => {
    const { findings, omissions } = await scanned(archive.subarray(0, length));
    expect(findings.length + omissions.filter(({ isError }) => isError).length).toBe(1);
  });
  await fc.assert(property, { seed: SEED });
});
