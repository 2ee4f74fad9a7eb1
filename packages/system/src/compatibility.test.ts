/** Checks the list of missing Vault paths in docs/reference/compatibility.md. */
import { readFileSync } from "node:fs";
import { approleFactory, userpassFactory } from "@strongroom/auth";
import { cubbyholeFactory, kvFactory } from "@strongroom/secrets";
import { describe, expect, it } from "vitest";
import { TestNode } from "./testing/test-node.ts";
import { wireCode } from "./testing/wire-code.ts";

const text = readFileSync(new URL("../../../docs/reference/compatibility.md", import.meta.url), "utf8");
const [, section = ""] = text.split("## Missing endpoints");
const absent = [...section.matchAll(/^\| (`[^|]+) \|/gm)].flatMap(([, cell = ""]) =>
  [...cell.matchAll(/`([^`]+)`/g)].map(([, path = ""]) => path),
);

describe("an endpoint that is documented as missing", () => {
  it("does not exist", async () => {
    const node = new TestNode([kvFactory, cubbyholeFactory, userpassFactory, approleFactory]);
    await node.initialize();
    expect(absent).toContain("sys/plugins/catalog");
    for (const path of absent.flatMap((base) => [base, `${base}/below`])) {
      for (const operation of ["read", "list", "update", "delete"] as const) {
        expect(await wireCode(node.call(operation, path)), `${operation} ${path}`).toMatch(/^unsupported_path/);
      }
    }
  });
});
