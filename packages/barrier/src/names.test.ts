import { createHmac } from "node:crypto";
import { toHex } from "@strongroom/runtime";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { isDirectoryHash, NameHasher, SCOPE_BYTES, SEGMENT_BYTES } from "./names.ts";
import { TEST_SCOPE } from "./testing/test-barrier.ts";

const hasher = (): NameHasher => new NameHasher((message) => createHmac("sha256", "key").update(message).digest());
const segment = fc.constantFrom("a", "b", "c", "ab");
const segments = fc.array(segment, { minLength: 1, maxLength: 5 });

describe("NameHasher", () => {
  it("gives each path its own key, in the range of its directory's key", () => {
    const names = hasher();
    fc.assert(
      fc.property(segments, segments, (a, b) => {
        const key = names.leafKey(TEST_SCOPE, a.join("/"));
        expect(key).toHaveLength(SCOPE_BYTES + SEGMENT_BYTES * a.length);
        const parent = names.directoryKey(TEST_SCOPE, a.slice(0, -1));
        expect(key.subarray(0, parent.length)).toEqual(parent);
        expect(toHex(key) === toHex(names.leafKey(TEST_SCOPE, b.join("/")))).toBe(
          a.join("/") === b.join("/") && a.length === b.length,
        );
      }),
    );
  });

  it("hashes a leaf and a directory with the same name differently, distinguished by the first bit", () => {
    fc.assert(
      fc.property(segments, (path) => {
        const names = hasher();
        const leaf = names.leafKey(TEST_SCOPE, path.join("/"));
        const directory = names.directoryKey(TEST_SCOPE, path);
        const at = leaf.length - SEGMENT_BYTES;
        expect(isDirectoryHash(leaf[at] as number)).toBe(false);
        expect(isDirectoryHash(directory[at] as number)).toBe(true);
        expect(leaf.subarray(at + 1)).not.toEqual(directory.subarray(at + 1));
      }),
    );
  });

  it("hashes one name differently in another mount, namespace or directory", () => {
    const names = hasher();
    const tail = (key: Uint8Array): string => toHex(key.subarray(-SEGMENT_BYTES));
    const tails = [
      names.leafKey(TEST_SCOPE, "x"),
      names.leafKey(TEST_SCOPE, "d/x"),
      names.leafKey(TEST_SCOPE, "e/x"),
      names.leafKey({ ...TEST_SCOPE, mountId: new Uint8Array(16) }, "x"),
      names.leafKey({ ...TEST_SCOPE, namespaceId: new Uint8Array(4) }, "x"),
    ].map(tail);
    expect(new Set(tails).size).toBe(tails.length);
  });

  it("returns the same keys with a full, an empty and a cleared cache", () => {
    const names = hasher();
    const first = names.leafKey(TEST_SCOPE, "d0/x");
    for (let i = 0; i < 10_000; i++) names.directoryKey(TEST_SCOPE, [`d${i}`]);
    expect(names.leafKey(TEST_SCOPE, "d0/x")).toEqual(first);
    names.clear();
    expect(names.leafKey(TEST_SCOPE, "d0/x")).toEqual(first);
  });
});

describe("the cache of names", () => {
  it("hashes each name once, until it holds 8,192", () => {
    let hashes = 0;
    const cache = new NameHasher(() => new Uint8Array(32).fill(++hashes));
    const [own, other] = [{ ...TEST_SCOPE }, { ...TEST_SCOPE }];
    const costOf = (path: string, at = own): number => {
      hashes = 0;
      cache.leaf(at, path);
      return hashes;
    };
    expect([costOf("a/b"), costOf("a/c"), costOf("a/b", other), costOf("a/b")]).toEqual([3, 1, 3, 0]);
    for (let n = 5; n < 8192; n++) costOf(String(n));
    expect([costOf("a/b"), costOf("last"), costOf("a/b"), costOf("a/b")]).toEqual([0, 1, 3, 0]);
  });
});
