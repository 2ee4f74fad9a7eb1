import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readManifests } from "./read-manifests.ts";

it.each([
  ["UTF-8 with a byte-order mark", "\ufeff", "utf8"],
  ["UTF-16", "\ufeff", "utf16le"],
  ["UTF-16 without a byte-order mark", "", "utf16le"],
] as const)("reads a manifest in %s, with any line breaks", (_, mark, encoding) => {
  const folder = mkdtempSync(join(tmpdir(), "strongroom-manifests-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const lines = ["apiVersion: v1", "kind: Secret", "metadata: { name: db }", "stringData: { user: shop }"];
  writeFileSync(join(folder, "db.yaml"), `${mark}# shop\r${lines.join("\r\n")}`, encoding);
  const inventory = readManifests({ paths: [folder], namespace: "shop" });
  expect(inventory.get("Secret", { namespace: "shop", name: "db" })).toMatchObject({ data: { user: btoa("shop") } });
});

it("refuses manifests that are all empty, as a failed renderer leaves them", () => {
  const folder = mkdtempSync(join(tmpdir(), "strongroom-manifests-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "empty.yaml"), "\ufeff\n");
  const read = (paths: string[], input?: string) => () => readManifests({ paths, input, namespace: "shop" });
  expect(read([], "")).toThrow("they are empty");
  expect(read([folder])).toThrow("they are empty");
  expect(read([folder], "kind: Service")).not.toThrow();
});
