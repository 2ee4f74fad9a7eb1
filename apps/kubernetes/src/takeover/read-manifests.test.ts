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
