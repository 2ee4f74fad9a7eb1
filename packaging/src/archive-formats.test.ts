import { mkdirSync, mkdtempDisposableSync, readFileSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listSync } from "tar";
import { expect, it } from "vitest";
import { writeTarball, writeZip } from "./archive-formats.ts";

function packed(mask: number, seconds: number) {
  using release = mkdtempDisposableSync(join(tmpdir(), "archive-"));
  const folder = join(release.path, "staging/x");
  mkdirSync(folder, { recursive: true, mode: 0o777 & mask });
  for (const [name, mode] of Object.entries({ text: 0o666, program: 0o777 })) {
    writeFileSync(join(folder, name), name, { mode: mode & mask });
    utimesSync(join(folder, name), seconds, seconds);
  }
  for (const write of [writeTarball, writeZip]) write(import.meta.dirname, release.path, "x");
  const entries: string[] = [];
  const file = join(release.path, "x.tar.gz");
  listSync({ file, onReadEntry: ({ path, mode }) => void entries.push(`${path} ${mode?.toString(8)}`) });
  return { entries, bytes: [readFileSync(file), readFileSync(join(release.path, "x.zip"))] };
}

it("packs the same bytes whatever the mask and the times of the files", () => {
  const first = packed(0o700, 1);
  expect(first.entries).toEqual(["x/ 755", "x/program 755", "x/text 644"]);
  expect(packed(0o755, 2e9)).toEqual(first);
});
