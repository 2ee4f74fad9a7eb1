import fc from "fast-check";
import { expect, it } from "vitest";
import { invisibleIn, piecesOf, withoutInvisible } from "./invisible.ts";

it.each([
  ["hunter2\n", "a line break at the end"],
  ["hunter2\u200b\n", "a zero-width space at the end and a line break at the end"],
  [" a\tb", "a space at the start and a tab"],
  ["a\u202eb", "the character U+202E"],
  ["a\r\nb\r\n", "a carriage return"],
  ["two words", ""],
  ["-----BEGIN\n\tindented\nEND-----\n", ""],
  ["❤️ 👩‍💻", ""],
])("%j has %j", (text, found) => {
  expect(invisibleIn(text)).toBe(found);
});

it("the pieces of a text are the text, and removing the invisible ones leaves none", () => {
  const texts = fc.string({ unit: fc.constantFrom(..."ab \n\r\t\u00a0\u200b\u200d\ufe0f❤".split("")) });
  fc.assert(
    fc.property(texts, (text) => {
      expect(piecesOf(text).reduce((all, piece) => all + piece.text, "")).toBe(text);
      expect(invisibleIn(withoutInvisible(text))).toBe("");
    }),
    { seed: 45, numRuns: 500 },
  );
});
