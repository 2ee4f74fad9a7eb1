import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import * as notes from "./other-keys.ts";

const MANUAL = readFileSync(new URL("../../../../docs/guides/operate/configure.md", import.meta.url), "utf8");

describe("keys without an effect", () => {
  it("are documented with their reasons", () => {
    const tables = Object.values(notes).filter((value) => typeof value === "object");
    expect(tables).toHaveLength(8);
    for (const [key, reason] of tables.flatMap((table) => Object.entries(table))) {
      const row = MANUAL.split("\n").find(
        (line) => line.startsWith("|") && line.includes(`\`${key}\``) && line.includes(reason),
      );
      expect(row, `${key}: ${reason}`).toBeDefined();
    }
  });
});
