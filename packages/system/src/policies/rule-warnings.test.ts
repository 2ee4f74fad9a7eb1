import { BUILT_IN_POLICIES } from "@strongroom/policy";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene } from "../testing/scenes/approvals.ts";
import { bodyOf } from "../testing/test-node.ts";

const rule = (path: string, capabilities = "read", more = "") =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(" "))} ${more} }\n`;

let world: MemoryCluster;
let count = 0;
beforeAll(async () => {
  world = await approvalScene();
  await world.write("sys/mounts/plain", { type: "kv" });
  await world.write("sys/namespaces/team", {});
  await world.write("team/sys/mounts/a/b", { type: "kv-v2" });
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
