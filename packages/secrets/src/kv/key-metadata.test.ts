import { AssertionError, fromHex, toHex, utf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { decodeConfig, encodeConfig } from "./config.ts";
import { decodeKeyMetadata, encodeKeyMetadata, type KeyMetadata, newKeyMetadata } from "./key-metadata.ts";
import { VersionTable } from "./version-table.ts";

/** Written by hand from the format's description. */
const HEAD =
  "01" + // cas_required
  "000001000000" + // created
  "000001000001" + // updated
  "000000000007" + // current version
  "000000000006" + // oldest version
  "00000005" + // max_versions
  "000000003039" + // delete_version_after
  "00000009" +
  "7b2261223a2262227d"; // {"a":"b"}
const VERSIONS =
  "00000100000000000000000001" + // version 6: destroyed
  "00000100000100000100000200"; // version 7: deleted at 0x1000002
/** Format 4, without authors, a webhook and deletions. */
const VECTOR = ["04", HEAD, "00000000", "00", "00000000", VERSIONS].join("");

const METADATA: KeyMetadata = {
  createdMs: 0x1000000,
  updatedMs: 0x1000001,
  currentVersion: 7,
  oldestVersion: 6,
  maxVersions: 5,
  generation: 0,
  casRequired: true,
  deleteVersionAfterSeconds: 12_345,
  customMetadata: utf8('{"a":"b"}'),
  authors: new Uint8Array(0),
  deletions: new Uint8Array(0),
  versions: new VersionTable(6, new Uint8Array(0))
    .append({ createdMs: 0x1000000, deletedMs: 0, destroyed: true })
    .append({ createdMs: 0x1000001, deletedMs: 0x1000002, destroyed: false }),
};

describe("the row of a secret's metadata", () => {
  it("equals the documented format", () => {
    expect(toHex(encodeKeyMetadata(METADATA))).toBe(VECTOR);
  });

  it("is decoded as it was encoded", () => {
    const read = decodeKeyMetadata(fromHex(VECTOR));
    expect({
      ...read,
      versions: read.versions.versions().map((number) => [number, read.versions.get(number)]),
    }).toEqual({
      ...METADATA,
      versions: [
        [6, { createdMs: 0x1000000, deletedMs: 0, destroyed: true }],
        [7, { createdMs: 0x1000001, deletedMs: 0x1000002, destroyed: false }],
      ],
    });
  });

  it.each([
    ["01", "", {}],
    ["02", "0000000107", { authors: Uint8Array.of(7) }],
    ["03", "0000000107", { authors: Uint8Array.of(7), hadWebhook: true }],
  ])("is decoded from format %s", (format, authors, expected) => {
    expect(decodeKeyMetadata(fromHex(format + HEAD + authors + VERSIONS))).toEqual({ ...METADATA, ...expected });
  });

  it("is decoded without versions", () => {
    const read = decodeKeyMetadata(encodeKeyMetadata(newKeyMetadata(5)));
    expect([read.currentVersion, read.versions.count, read.versions.first]).toEqual([0, 0, 1]);
  });

  it.each([true, undefined] as const)("keeps hadWebhook=%s beside its deletions", (hadWebhook) => {
    const metadata = {
      ...decodeKeyMetadata(fromHex(VECTOR)),
      deletions: Uint8Array.of(7),
      ...(hadWebhook && { hadWebhook }),
    };
    const row = encodeKeyMetadata(metadata);
    expect(row[0]).toBe(4);
    expect(decodeKeyMetadata(row)).toEqual(metadata);
  });

  it("has a generation other than 0 after the format 5", () => {
    const row = fromHex(`0500000007${VECTOR.slice(2)}`);
    expect(decodeKeyMetadata(row)).toEqual({ ...decodeKeyMetadata(fromHex(VECTOR)), generation: 7 });
    expect(Buffer.from(encodeKeyMetadata(decodeKeyMetadata(row)))).toEqual(Buffer.from(row));
  });

  it("in an unknown format fails an assertion", () => {
    expect(() => decodeKeyMetadata(fromHex(`06${VECTOR.slice(2)}`))).toThrow(AssertionError);
  });
});

describe("the row of a mount's settings", () => {
  it.each([
    [
      { maxVersions: 7, casRequired: true, deleteVersionAfterSeconds: 60, maxAgeSeconds: 0 },
      "0201000000000700000000003c000000000000",
    ],
    [
      { maxVersions: 0, casRequired: false, deleteVersionAfterSeconds: -1, maxAgeSeconds: 0 },
      "02000100000000000000000000000000000000",
    ],
    [
      { maxVersions: 0, casRequired: false, deleteVersionAfterSeconds: 0, maxAgeSeconds: 60 },
      "0200000000000000000000000000000000003c",
    ],
  ])("%j is %s", (config, hex) => {
    expect(toHex(encodeConfig(config))).toBe(hex);
    expect(decodeConfig(fromHex(hex))).toEqual(config);
  });

  it("has no maximum age in format 1", () => {
    const config = { maxVersions: 7, casRequired: true, deleteVersionAfterSeconds: 60, maxAgeSeconds: 0 };
    expect(decodeConfig(fromHex("0101000000000700000000003c"))).toEqual(config);
  });
});

describe("VersionTable", () => {
  const table = METADATA.versions;

  it("contains only its own versions", () => {
    expect([table.get(5), table.get(8), table.get(0), table.get(-1)]).toEqual([
      undefined,
      undefined,
      undefined,
      undefined,
    ]);
  });

  it("drops the oldest versions as it grows, all of them if requested", () => {
    const grown = (from?: number) => table.append({ createdMs: 9, deletedMs: 0, destroyed: false }, from);
    expect([grown(), grown(7), grown(3), grown(8)].map((next) => next.versions())).toEqual([
      [6, 7, 8],
      [7, 8],
      [6, 7, 8],
      [8],
    ]);
    expect(grown(7).get(7)).toEqual(table.get(7));
  });

  it("changes only the given versions", () => {
    const changed = table.with(new Map([[6, { createdMs: 1, deletedMs: 2, destroyed: false }]]));
    expect([changed.get(6), changed.get(7)]).toEqual([{ createdMs: 1, deletedMs: 2, destroyed: false }, table.get(7)]);
    expect(table.get(6)?.destroyed).toBe(true);
    expect(() => table.with(new Map([[8, { createdMs: 1, deletedMs: 2, destroyed: false }]]))).toThrow(AssertionError);
  });
});
