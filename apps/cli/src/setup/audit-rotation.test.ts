import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryDirectory } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import { addRotation } from "./audit-rotation.ts";

describe("addRotation", () => {
  it("gives each file one rule, keeps those of an operator, and takes no path for a directive", () => {
    const folder = temporaryDirectory();
    writeFileSync(join(folder, "other"), "/ruled/*.log {\n}\n");
    writeFileSync(join(folder, "strongroom"), '"/edited/audit.log" {\n}\n');
    const odd = ['/a" {\n}', "/var/*"];
    const files = ["/ruled/audit.log", "/edited/audit.log", "/new one/audit.log", ...odd];
    for (let run = 0; run < 2; run++) expect(addRotation(files, "root root", folder)).toEqual(odd);
    expect(readFileSync(join(folder, "strongroom"), "utf8").match(/.*\{/g)).toEqual([
      '"/edited/audit.log" {',
      '"/new one/audit.log" {',
    ]);
  });
});
