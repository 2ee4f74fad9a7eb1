import { parseJson } from "@strongroom/logical";
import { InvalidShareError } from "@strongroom/seal";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { shareOf } from "./share-field.ts";

const nodeOf = (json: string) => parseJson(new TextEncoder().encode(json)).root;

describe("shareOf", () => {
  it("reads a share in any JSON encoding, with the line break of its file", () => {
    const escapes = [
      (text: string) => text,
      (text: string) => text.replaceAll("/", "\\/"),
      (text: string) => text.replaceAll("+", "\\u002B"),
      (text: string) => text.replace(/./gu, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`),
    ];
    fc.assert(
      fc.property(fc.uint8Array({ minLength: 33, maxLength: 33 }), fc.constantFrom(...escapes), (share, write) => {
        for (const text of [Buffer.from(share).toString("base64"), Buffer.from(share).toString("hex")]) {
          for (const end of ["", "\\n", "\\r\\n", "\\t "]) {
            expect(shareOf(nodeOf(`"${write(text)}${end}"`))).toEqual(share);
          }
        }
      }),
    );
  });

  it("refuses escaped characters that no share contains, and wipes the text in each case", () => {
    const node = nodeOf('"ab\\u0141cd\\n"');
    expect(() => shareOf(node)).toThrow(InvalidShareError);
    expect(
      node
        .bytes()
        .subarray(1, -1)
        .every((byte) => byte === 0),
    ).toBe(true);
  });
});
