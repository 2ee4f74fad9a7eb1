import { execFileSync } from "node:child_process";
import fc from "fast-check";
import { expect, it } from "vitest";
import { commandLine } from "./command-line.ts";
import { apiUrl, decodePath, encodePath } from "./paths.ts";

const names = fc.string({
  unit: fc.oneof(fc.constantFrom(..." #+(%?\\'\"$`;".split(""), "%2F"), fc.string({ unit: "grapheme", maxLength: 1 })),
});

it("any name comes back from a URL as it went in", () => {
  fc.assert(
    fc.property(names, (name) => {
      const path = `secret/x${name.replaceAll("/", "")}`;
      expect(decodePath(new URL(`https://node/${encodePath(path)}`).pathname)).toBe(`/${path}`);
    }),
  );
});

it("no name leads a request out of its folder", () => {
  const pieces = fc.string({ unit: fc.constantFrom(".", "..", "/", "%2e", "\\", "\t", "x"), maxLength: 6 });
  fc.assert(
    fc.property(pieces, (name) => {
      const path = `transit/encrypt/${name}`;
      if (name.split("/").some((segment) => segment === "." || segment === "..")) {
        expect(() => apiUrl(path)).toThrow("A path cannot have");
      } else {
        expect(decodePath(new URL(apiUrl(path), "https://node").pathname)).toBe(`/v1/${path}`);
      }
    }),
  );
});

it("any name stays one argument of a command that is pasted into a shell", () => {
  const words = fc.sample(names, 200);
  const script = `strongroom() { printf '%s\\0' "$VAULT_NAMESPACE" "$@"; }; ${commandLine(words, "a b")}`;
  expect(execFileSync("bash", ["-c", script], { encoding: "utf8" }).split("\0")).toEqual(["a b", ...words, ""]);
});
