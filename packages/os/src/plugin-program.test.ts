import { hash } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { verifiedProgram } from "./plugin-program.ts";

it("opens no program outside of the directory, whatever a stored entry says", async () => {
  const folder = mkdtempSync(join(tmpdir(), "strongroom-programs-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [directory, outside] = [join(folder, "plugins"), join(folder, "plugins-old")];
  mkdirSync(directory);
  for (const path of [join(directory, "inside"), outside]) writeFileSync(path, "program", { mode: 0o755 });
  symlinkSync(outside, join(directory, "link"));
  const sha256 = hash("sha256", "program");
  await (await verifiedProgram(directory, { command: "inside", sha256 })).file.close();
  for (const command of ["../plugins-old", "link", outside])
    await expect(verifiedProgram(directory, { command, sha256 })).rejects.toThrow(/leads out of|has no file/);
});
