import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { describe, expect, it, onTestFinished } from "vitest";
import { storeCasOf } from "./store-cas.ts";

describe("storeCasOf", () => {
  it("trusts the present content of a file, and only for its own server", () => {
    const folder = mkdtempSync(join(tmpdir(), "store-ca-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, "a=b.pem");
    const [first = "", second = ""] = rootCertificates;
    writeFileSync(file, first);
    const cas = storeCasOf([`https://own.test:8200/=${file}`]);
    expect(["https://OWN.test:8200", "https://own.test", "https://other.test:8200"].map(cas)).toEqual([first, "", ""]);
    writeFileSync(file, second);
    expect(cas("https://own.test:8200")).toBe(second);
  });

  it.each([
    ["https://own.test", "must be an https URL, an equals sign and a file"],
    [`http://own.test=${import.meta.filename}`, "must be an https URL"],
    [`https://own.test=${import.meta.filename}`, "cannot read a certificate"],
  ])("refuses a malformed entry: %#", (entry, message) => {
    expect(() => storeCasOf([entry])).toThrow(message);
  });
});
