import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { followAuthorities } from "./authority-files.ts";
import { issue, temporaryDirectory } from "./testing/index.ts";

it.each(["file", "folder"])("follows the CAs of a %s, and keeps them while it has no certificate", (kind) => {
  const folder = temporaryDirectory();
  const [file, old, next] = [join(folder, "ca"), issue("old").cert, issue("next").cert];
  writeFileSync(file, old);
  const current = followAuthorities(kind === "file" ? file : folder, () => readFileSync(file, "utf8"));
  rmSync(file);
  expect(current()).toBe(old);
  for (const text of ["", "no certificate", next.slice(0, 200)]) {
    writeFileSync(file, text);
    expect(current()).toBe(old);
  }
  for (const text of [old + next, next]) {
    writeFileSync(file, text);
    expect(current()).toBe(text);
  }
});
