import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { run } from "../../testing/harness.ts";

const { lines } = JSON.parse(
  readFileSync(new URL("../../../../../packages/audit/testdata/audit-v1.json", import.meta.url), "utf8"),
) as { readonly lines: readonly string[] };

let directory: string;
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-audit-verify-"));
});
afterAll(() => rmSync(directory, { recursive: true }));

function file(content: readonly string[]): string {
  const path = join(directory, "audit.log");
  writeFileSync(path, `${content.join("\n")}\n`);
  return path;
}

describe("audit verify", () => {
  it("exits 0 for unchanged records, and shows the end of each stream", async () => {
    const { code, out } = await run(["audit", "verify", file(lines)]);
    expect(code).toBe(0);
    expect(out).toContain("4 records, no problems found");
    expect(out).toMatch(/000001-0c754338 +1 +4 +closed/);
  });

  it("exits 1 and names the line of a changed record", async () => {
    const path = file(lines.map((line, i) => (i === 1 ? line.replace("10.0.0.7", "10.0.0.8") : line)));
    const { code, out } = await run(["audit", "verify", path]);
    expect(code).toBe(1);
    expect(out).toContain(`${path}:3: broken: record 3 does not follow record 2`);
    const json = await run(["audit", "verify", "-format=json", path]);
    expect(json.code).toBe(1);
    expect(JSON.parse(json.out)).toMatchObject({ problemCount: 1, problems: [{ line: 3, kind: "broken" }] });
  });

  it("accepts a device's rotated files together, and reports a missing one between them", async () => {
    const logs = mkdtempSync(join(directory, "logs-"));
    const [oldest, middle, newest] = ["audit.log.2", "audit.log.1", "audit.log"].map((name) => join(logs, name));
    for (const [i, path] of [oldest, middle, newest].entries()) {
      writeFileSync(path ?? "", `${lines.slice(i, i === 2 ? undefined : i + 1).join("\n")}\n`);
    }
    writeFileSync(join(logs, "server.log"), "not a record\n");
    expect(await run(["audit", "verify", logs])).toMatchObject({
      code: 0,
      out: expect.stringContaining("4 records, no problems found"),
    });
    const { code, out } = await run(["audit", "verify", newest ?? "", oldest ?? ""]);
    expect(code).toBe(1);
    expect(out).toContain(`${newest}:1: missing: records 2 to 2 are missing`);
  });

  it("reads the gzip files of a rotation, and tells a damaged file from a changed record", async () => {
    const logs = mkdtempSync(join(directory, "logs-"));
    const [rotated, older] = [join(logs, "audit.log.2.gz"), `${lines.slice(0, 2).join("\n")}\n`];
    writeFileSync(join(logs, "audit.log"), `${lines.slice(2).join("\n")}\n`);
    writeFileSync(join(logs, "server.log.2.gz"), gzipSync("not a record\n"));
    const verified = (content: Buffer) => {
      writeFileSync(rotated, content);
      return run(["audit", "verify", logs]);
    };
    expect(await verified(gzipSync(older))).toMatchObject({ code: 0, out: expect.stringContaining("4 records, no") });
    expect((await verified(gzipSync(older.replaceAll("10.0.0.7", "10.0.0.8")))).out).toContain("broken");
    expect((await verified(gzipSync(older).subarray(0, -9))).err).toContain(`${rotated} cannot be decompressed`);
    writeFileSync(join(logs, "audit.log.3.xz"), "");
    expect((await run(["audit", "verify", join(logs, "audit.log.3.xz")])).err).toContain("decompress it first");
  });

  it("exits 1 for unreadable files and files without records", async () => {
    expect((await run(["audit", "verify", join(directory, "none")])).code).toBe(1);
    expect(await run(["audit", "verify", mkdtempSync(join(directory, "empty-"))])).toMatchObject({ code: 1 });
    expect((await run(["audit", "verify", file(["hello"])])).code).toBe(1);
  });
});
