import { expect, it } from "vitest";
import { bodyOf, conflictOf, inputOf, storedValue } from "./values.ts";

it("a field without a type takes text, and JSON unless it is a password", () => {
  const edits = { password: '{"a": 1}', token_period: "1h", vhosts: '{"/": {}}', policy_document: "" };
  expect(bodyOf({ password: { "x-strongroom-secret": "whole" } }, edits)).toEqual({ ...edits, vhosts: { "/": {} } });
  expect(bodyOf({}, { password: "12345678" })).toEqual({ password: "12345678" });
  expect(() => bodyOf({}, { vhosts: "{" })).toThrow("The value of vhosts is not valid JSON.");
});

it("an edit conflicts with another client's change of the same field, creation or deletion", () => {
  const shown = { policies: ["a"], ttl: 1 };
  const edits = { policies: ["a", "mine"] };
  expect(conflictOf(shown, { ...shown, ttl: 2 }, edits)).toBeUndefined();
  expect(conflictOf(undefined, undefined, edits)).toBeUndefined();
  expect(conflictOf(shown, { ...shown, policies: ["a", "theirs"] }, edits)?.("Bob")).toMatch("changed policies");
  expect(conflictOf(undefined, shown, edits)?.("Bob")).toMatch("taken meanwhile");
  expect(conflictOf(shown, undefined, edits)?.("Bob")).toMatch("deleted");
});

it("a list that a read shows as a map is edited as its pairs", () => {
  expect(inputOf({ type: "array" }, { team: "shop", tier: "web" })).toEqual(["team:shop", "tier:web"]);
});

it("the delays of the azure auth method are edited in the unit that a write takes", () => {
  const stored = { retry_delay: 4e9, max_retry_delay: 6e10, ttl: 60 };
  const shown = Object.keys(stored).map((name) => inputOf({ format: "duration" }, storedValue(stored, name)));
  expect(shown).toEqual(["4s", "1m", "1m"]);
});
