/**
 * `level-file.ts`, `level-manifest.ts` and `level-image.ts` read files that are private to LevelDB. If this test fails after
 * an upgrade of `level`, compare those readers with the new formats before you change the digests.
 */
import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { utf8 } from "@strongroom/runtime";
import { expect, it, onTestFinished } from "vitest";
import { findTableDamage } from "./level-check.ts";
import { LevelTable } from "./level-table.ts";

const digest = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex").slice(0, 16);

it("level writes the files that our reader was written for", async () => {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-format-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const keys = Array.from({ length: 2000 }, (_, n) => utf8(`key ${n}`));
  const table = await LevelTable.open(directory);
  await table.write(keys.map((key) => ({ type: "put", key, value: utf8(digest(key).repeat(4)) })));
  await table.flush();
  await table.write(keys.slice(0, 500).map((key) => ({ type: "delete", key })));
  await table.flush();
  await table.close();
  // The lines of LOG have the time.
  const names = readdirSync(directory).filter((name) => !name.startsWith("LOG"));
  const files = Object.fromEntries(names.map((name) => [name, digest(readFileSync(join(directory, name)))]));
  expect(files).toMatchInlineSnapshot(`
    {
      "000005.ldb": "0da910bdb1af276c",
      "000006.log": "e3b0c44298fc1c14",
      "000007.ldb": "06474eed53e2d8cf",
      "CURRENT": "1005a525006f148c",
      "LOCK": "e3b0c44298fc1c14",
      "MANIFEST-000002": "82af4a16caff1e1d",
    }
  `);
  expect(findTableDamage(directory)).toBeUndefined();
});
