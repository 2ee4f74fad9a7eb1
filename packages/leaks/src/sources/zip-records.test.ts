/** Archives that the test writes record by record, after PKWARE's APPNOTE §4.3. */
import { deflateRawSync, zstdCompressSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { found, generated } from "../testing/scanning.ts";
import { readZip, zipEndIn } from "./zip-entries.ts";

interface File {
  readonly name: string;
  readonly bytes: Buffer;
  readonly method?: number;
  readonly flags?: number;
}

const TOKEN = Buffer.from(`first\nhvs.${generated(24)}\n`);
const WIDE = 0xffff_ffff;

/** Each field is its length in bytes and its value. */
function record(signature: string, ...fields: readonly (readonly [number, number])[]): Buffer {
  const encoded = fields.map(([length, value]) => {
    const bytes = Buffer.alloc(length);
    bytes.writeUIntLE(value, 0, Math.min(length, 6));
    return bytes;
  });
  return Buffer.concat([Buffer.from(signature, "latin1"), ...encoded]);
}

function zip(files: readonly File[], { is64 = false, comment = "" } = {}): Buffer {
  let [body, directory] = [Buffer.alloc(0), Buffer.alloc(0)];
  for (const { name, bytes, method = 0, flags = 0 } of files) {
    const wide = record("", [2, 1], [2, 24], [8, 9999], [8, bytes.length], [8, body.length]);
    const extra = Buffer.concat([record("", [2, 0x5455], [2, 3], [3, 1]), ...(is64 ? [wide] : [])]);
    const sizes = [
      [4, is64 ? WIDE : bytes.length],
      [4, is64 ? WIDE : 9999],
    ] as const;
    const lengths = [
      [2, name.length],
      [2, extra.length],
      [2, 4],
    ] as const;
    const central = record(
      "PK\x01\x02",
      [4, 0],
      [2, flags],
      [2, method],
      [8, 0],
      ...sizes,
      ...lengths,
      [8, 0],
      [4, is64 ? WIDE : body.length],
    );
    directory = Buffer.concat([directory, central, Buffer.from(name), extra, Buffer.from("note")]);
    body = Buffer.concat([
      body,
      record("PK\x03\x04", [22, 0], [2, name.length], [2, 2]),
      Buffer.from(`${name}..`),
      bytes,
    ]);
  }
  const end64 = is64
    ? [record("PK\x06\x06", [36, 0], [8, directory.length], [8, body.length]), record("PK\x06\x07", [16, 0])]
    : [];
  const end = record(
    "PK\x05\x06",
    [8, 0],
    [4, is64 ? WIDE : directory.length],
    [4, is64 ? WIDE : body.length],
    [2, comment.length],
  );
  return Buffer.concat([body, directory, ...end64, end, Buffer.from(comment)]);
}

describe("readZip", () => {
  const files = [
    { name: "a", bytes: Buffer.from("one") },
    { name: "folder/", bytes: Buffer.from("?") },
    { name: "empty", bytes: Buffer.alloc(0) },
    { name: "folder/b", bytes: Buffer.from("second"), method: 8, flags: 8 },
  ];

  it.each([
    [false, "", ""],
    [true, "", "a comment"],
    [false, "#!/bin/sh\n", "a comment"],
    [true, "#!/bin/sh\n", ""],
  ])("returns the files and the text around them (Zip64: %s, script: %j, comment: %j)", (is64, script, comment) => {
    const archive = Buffer.concat([Buffer.from(script), zip(files, { is64, comment })]);
    const { entries, surroundings } = readZip(archive);
    expect(entries.map(({ name, method, bytes }) => `${name} ${method} ${bytes.toString()}`)).toEqual([
      "a stored one",
      "folder/b deflate second",
    ]);
    expect(surroundings.map(String)).toEqual([script, comment].filter((text) => text !== ""));
    expect(zipEndIn(archive)).toBe(archive.length - 22 - comment.length);
    expect(zipEndIn(Buffer.concat([archive, Buffer.from("more")]))).toBeUndefined();
  });

  it("refuses an archive that is cut, or whose records or sizes are wrong", () => {
    const archive = zip(files);
    const changed = (signature: string, offset: number) => {
      const at = archive.indexOf(signature, 0, "latin1") + offset;
      return Buffer.from(archive).fill(0x7f, at, at + 1);
    };
    const damaged = [
      archive.subarray(0, -3),
      archive.subarray(0, -22),
      archive.subarray(1),
      changed("PK\x01\x02", 0),
      changed("PK\x03\x04", 0),
      changed("PK\x01\x02", 22),
    ];
    for (const bytes of damaged) expect(() => readZip(bytes)).toThrow("the zip archive is damaged");
    expect([zipEndIn(zip([])), zipEndIn(zip([]).subarray(1))]).toEqual([0, undefined]);
  });
});

it("a scan reads each file of an archive and its comment, and names the files that it cannot read", async () => {
  const files = [
    { name: "stored", bytes: TOKEN },
    {
      name: "inner.jar",
      bytes: deflateRawSync(zip([{ name: "zstd", bytes: zstdCompressSync(TOKEN), method: 93 }])),
      method: 8,
    },
    { name: "locked", bytes: TOKEN, flags: 1 },
    { name: "bzip2", bytes: TOKEN, method: 12 },
  ];
  expect((await found(zip(files, { comment: TOKEN.toString() }))).sort()).toEqual([
    "f!bzip2: its compression is not supported",
    "f!inner.jar!zstd:2 token",
    "f!locked: it is encrypted",
    "f!stored:2 token",
    "f:2 token",
  ]);
  expect(await found(TOKEN, undefined, "text.jar")).toEqual(["text.jar:2 token"]);
});
