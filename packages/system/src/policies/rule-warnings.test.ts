import { BUILT_IN_POLICIES } from "@strongroom/policy";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene } from "../testing/scenes/approvals.ts";
import { bodyOf } from "../testing/test-node.ts";

const GATE = 'control_group = { factor "f" { identity { group_names = ["Security"] approvals = 1 } } }';
const rule = (path: string, capabilities = "read", more = "") =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(" "))} ${more} }\n`;

let world: MemoryCluster;
let count = 0;
beforeAll(async () => {
  world = await approvalScene();
  await world.write("sys/mounts/plain", { type: "kv" });
  await world.write("sys/namespaces/team", {});
  await world.write("team/sys/mounts/a/b", { type: "kv-v2" });
  const header = '# Share: {"folder":"secret/shared/"}\n';
  await world.policy(
    "share/ann-viewer-1",
    header + rule("secret/data/shared/*") + rule("secret/metadata/shared/*", "list read"),
  );
});
afterAll(() => world.close());

/** Returns the warnings of the write, after checking that the editor and the review give them too. */
async function warningsOf(policy: string, name = `p${count++}`) {
  const ask = async (path: string) =>
    await world.node.call("update", `sys/policies/${path}`, { body: { name, policy } });
  const ofRules = (response: unknown) =>
    ((response as { warnings?: string[] }).warnings ?? []).filter((each) => each.startsWith("line "));
  const [validated, reviewed] = [ofRules(bodyOf(await ask("validate"))), ofRules(await ask("diff"))];
  const own = ofRules(await ask(`acl/${name}`));
  expect([validated, reviewed]).toEqual([own, own]);
  return own;
}

describe("a rule that no route of its mount can match", () => {
  it.each([
    ["secret/shop/*", "read", '"secret/data/shop/*" for the secrets, and "secret/metadata/shop/*" to list them'],
    ["secret/shop/db", "deny", '"secret/data/shop/db" for the secrets'],
    ["secret/shop/", "list", '"secret/metadata/shop/"'],
    ["secret/", "list", '"secret/metadata/"'],
    ["secret/home/{{identity.entity.name}}", "read", '"secret/data/home/{{identity.entity.name}}" for the secrets'],
    ["team/a/b/shop", "read", '"team/a/b/data/shop" for the secrets'],
    ["auth/userpass/user/*", "read", '"auth/userpass/users/*"'],
    ["sys/polices/acl/*", "read", '"sys/policies/acl/*"'],
  ])("gets a warning with the right path: %s", async (path, capabilities, advice) => {
    const [warning, ...more] = await warningsOf(`\n${rule(path, capabilities)}`);
    expect(more).toEqual([]);
    expect(warning).toContain(`line 2: path "${path}" matches none of the routes`);
    expect(warning?.split(": use ")[1]).toBe(advice);
  });

  it("names the help if no path is near", async () => {
    expect(await warningsOf(rule("db/nothing/here"))).toEqual([expect.stringContaining("path-help db/")]);
  });

  it("is not one that a route serves, or one without a mount", async () => {
    const paths = [
      "secret/data/shop/*",
      "secret/+/shop/*",
      "secret/d*",
      "secret/metadata",
      "secret/config",
      "plain/shop/*",
    ];
    paths.push(
      "later/shop/*",
      "auth/userpass/users",
      "auth/userpass/users/",
      "auth/userpass/users/+/password",
      "sys/*",
    );
    paths.push(
      "secret/{{identity.entity.name}}/shop",
      "auth/token/accessors/*",
      "sys/replication/*",
      "secret*",
      "+/shop",
    );
    expect(await warningsOf(paths.map((path) => rule(path)).join(""))).toEqual([]);
    expect(await warningsOf(BUILT_IN_POLICIES.get("default")?.text ?? "")).toEqual([]);
  });

  it("tells a token that may not write the policy only of the mounts that it can see", async () => {
    const policy = rule("secret/shop/*") + rule("secret/*", "deny");
    const asked = async () =>
      bodyOf(await world.callAs("eve", "update", "sys/policies/validate", { body: { policy } }));
    expect(await asked()).toMatchObject({ warnings: [] });
    await world.policy("own", rule("secret/data/db"));
    expect(await asked()).toMatchObject({ warnings: [expect.stringContaining("secret/data/shop/*")] });
  });
});

describe("a later rule that a shared folder overrides", () => {
  it.each([
    ["a deny", rule("secret/*", "deny")],
    ["a deny with a wildcard segment", rule("secret/+/shared/keys/*", "deny")],
    ["a gate", rule("secret/data/*", "read", GATE)],
    ["a limit", rule("secret/data/*", "read", 'min_wrapping_ttl = "1m"')],
    ["a further right", rule("secret/data/sh*", "read update")],
  ])("gets a warning once: %s", async (_what, policy) => {
    const name = `p${count++}`;
    expect(await warningsOf(policy, name)).toEqual([
      expect.stringMatching(
        /does not apply in the shared folder "secret\/shared\/" to the holders of share\/ann-viewer-1/,
      ),
    ]);
    expect(await warningsOf(`# The same.\n${policy}`, name)).toEqual([]);
  });

  it("is not one that wins, lies elsewhere, or has the same effect", async () => {
    const narrow = [
      "secret/data/shared/*",
      "secret/data/shared/keys/*",
      "secret/data/shared/db",
      "secret/data/other/*",
    ];
    for (const path of narrow) expect(await warningsOf(rule(path, "deny"))).toEqual([]);
    expect(await warningsOf(rule("secret/data/*"))).toEqual([]);
    expect(await warningsOf(rule("secret/data/*", "deny") + rule("secret/data/shared/*", "deny"))).toEqual([]);
    expect(await warningsOf(rule("secret/data/*", "read update"), "share/bob-editor-2")).toEqual([]);
  });
});
