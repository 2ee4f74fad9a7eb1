import { describe, expect, it } from "vitest";
import { parseServerConfig } from "./server-config.ts";

const parse = (keys: string) =>
  parseServerConfig(`storage "raft" { path = "/data"\n restore { ${keys} } }\nlistener "tcp" {}`).storage.restore;

describe("the restore block", () => {
  it("names a file", () => {
    expect(parse('file = "/b.snap"')).toMatchObject({ source: { file: "/b.snap" }, acceptUnsigned: false });
  });

  it("names a folder or a bucket with the keys of a schedule", () => {
    expect(parse('storage_type = "local"\n path_prefix = "/b"\n file_prefix = "daily"')).toMatchObject({
      source: { folder: "/b" },
      filePrefix: "daily",
      backup: undefined,
    });
    expect(parse('storage_type = "aws-s3"\n aws_s3_bucket = "b"\n backup = "one.snap"')).toMatchObject({
      source: { bucket: { bucket: "b", pathPrefix: "" } },
      backup: "one.snap",
    });
  });

  it("names a moment of the folder", () => {
    const keys = 'storage_type = "local"\n path_prefix = "/b"\n until = "2026-01-02T15:00:00+01:00"';
    expect(parse(keys)).toMatchObject({ untilMs: Date.UTC(2026, 0, 2, 14) });
  });

  it.each([
    ['storage_type = "local"\n path_prefix = "/b"\n until = "1h"', /a time such as/],
    [
      'storage_type = "local"\n path_prefix = "/b"\n backup = "a"\n until = "2026-01-02"',
      /until and timeline only for a folder/,
    ],
    ['file = "a"\n until = "2026-01-02"', /until and timeline only for a folder/],
    ["", /one of file, storage_type and from_backups/],
    ['file = "a"\n storage_type = "local"', /one of file, storage_type and from_backups/],
    ['file = "a"\n backup = "b"', /backup/],
    ['storage_type = "local"', /path_prefix/],
    ['storage_type = "aws-s3"', /aws_s3_bucket/],
    ['storage_type = "local"\n path_prefix = "/b"\n backup = "../a"', /file name/],
  ])("refuses { %s }", (keys, message) => {
    expect(() => parse(keys)).toThrow(message);
  });
});
