import { describe, expect, it } from "vitest";
import { PLAIN_TOKEN, type TokenEntry } from "./token-entry.ts";
import { creatorsWith, gatesOfChild } from "./token-origin.ts";

/** Returns the last of a chain of tokens, each with its own accessor, entity and policy. */
function descendant(depth: number): TokenEntry {
  const name = String(depth);
  const token = {
    ...PLAIN_TOKEN,
    accessor: name,
    entityId: name,
    policies: [name],
    displayName: name,
    path: "",
    creationTimeMs: 0,
  };
  if (depth === 0) return token;
  const parent = descendant(depth - 1);
  return { ...token, origin: { creator: creatorsWith(parent), gates: gatesOfChild(parent, token) } };
}

describe("the origin of a token", () => {
  it("names the 15 nearest creators and the login", () => {
    const names = [...Array.from({ length: 15 }, (_, n) => String(16 - n)), "0"];
    expect(creatorsWith(descendant(16))).toEqual({
      accessors: names,
      entityIds: names,
      roles: [],
      entityId: "0",
      displayName: "0",
    });
    expect(creatorsWith(descendant(0))).not.toHaveProperty("entityIds");
  });

  it("keeps the gates of all creators with other rights, or is refused", () => {
    expect(gatesOfChild(descendant(0), descendant(0))).toBeUndefined();
    expect(descendant(16).origin?.gates).toHaveLength(16);
    expect(() => descendant(17)).toThrow("at most 16 creators");
  });
});
