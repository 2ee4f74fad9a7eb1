import { describe, expect, it } from "vitest";
import { aclChanges } from "./acl-changes.ts";
import { aclOf, FILTER, GATE, rule } from "./testing/policies.ts";

const LIMITS = 'min_wrapping_ttl = 5 max_wrapping_ttl = 9 allowed_parameters = { "*" = [] }';

describe("aclChanges", () => {
  it.each([
    [
      rule("b", "read"),
      rule("a", "read", GATE),
      [{ path: "a", gained: ["read"], conditionsChanged: false }, { lost: ["read"] }],
    ],
    [rule("a", "read"), rule("a", "read update"), [{ gained: ["update"], conditionsChanged: false }]],
    [rule("*", "read"), rule("*", "read") + rule("a", "read"), []],
    [
      rule("a", "read", LIMITS.replace("{", "{ b = []")),
      rule("a", "read", `${LIMITS} ${GATE}`),
      [{ conditionsChanged: true, weakened: [] }],
    ],
    [rule("a", "list scan", FILTER), rule("a", "list scan"), [{ weakened: [{ capabilities: ["list", "scan"] }] }]],
  ])("compares %j with %j", async (before, after, changes) => {
    const acls = { before: aclOf(before), after: aclOf(after) };
    expect(await aclChanges(acls, (path) => ({ path }), { step: () => undefined })).toMatchObject(changes);
    // A list asks for the folder, which only the rules for lists match.
    const ofFolders = await aclChanges(acls, (path) => ({ path: `${path}/` }), { step: () => undefined });
    expect(ofFolders).toMatchObject(before.includes(FILTER) ? changes : []);
  });
});
