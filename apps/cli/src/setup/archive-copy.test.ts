import {
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";
import { copyArchive } from "./archive-copy.ts";

const BACKUP = "vault-snapshot-20270131T140000.000Z-0123456789abcdef.snap";
const RECORDS = "audit-0123456789abcdef-records/one.records";
const SEGMENT = "log-0123456789abcdef/one.seg";

it("adds only the schedules' files, privately, and replaces none", async () => {
  using root = mkdtempDisposableSync(join(tmpdir(), "strongroom-archive-copy-"));
  const [source, target] = [join(root.path, "source"), join(root.path, "target")];
  const put = (folder: string, file: string, content: string) => {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), content);
  };
  const large = "0123456789".repeat(250_000);
  put(source, BACKUP, large);
  for (const file of [RECORDS, SEGMENT, "notes.txt", "photos/one.seg", `.${BACKUP}.part`]) put(source, file, "old");
  symlinkSync(join(source, "notes.txt"), join(source, "log-0123456789abcdef/link.seg"));
  put(target, SEGMENT, "kept");
  put(target, `.${BACKUP}.part`, "interrupted");

  await copyArchive(source, target, undefined);

  const files = globSync(["**/*.*", ".*"], { cwd: target }).sort();
  expect(files).toEqual([RECORDS, SEGMENT, BACKUP]);
  expect(files.map((file) => readFileSync(join(target, file), "utf8"))).toEqual(["old", "kept", large]);
  expect(statSync(join(target, RECORDS)).mode & 0o777).toBe(0o600);
});
