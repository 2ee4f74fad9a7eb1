/** Shares whose recipient has got or lost a wider policy since they were made. */
import { accessTo, endApproval, moveShares, planMove, requireApproval, share, unshare } from "@strongroom/sharing";
import { describe, expect, it } from "vitest";
import { ALL, folder, GATE, Office, rule } from "./office.ts";
import { DB, editor, HOUR_MS, PROD, PROD_DB, SHOP, viewer } from "./shop.ts";

/** Bob has the policy `wide`, with these capabilities on all values. */
async function withBob(...capabilities: string[]) {
  const office = await Office.open();
  const widen = (...now: string[]) => office.policy("wide", ...(now.length > 0 ? [rule("secret/data/*", now)] : []));
  await widen(...capabilities);
  await office.person("bob", "wide");
  const writes = async () => [await office.tries("bob", "update", DB), await office.tries("bob", "update", PROD_DB)];
  return { office, api: office.api, widen, writes };
}

describe("the share of a subfolder", () => {
  it("does not give what the enclosing share had left to a policy that is gone", async () => {
    const { office, api, widen, writes } = await withBob(...ALL);
    await share(api, editor("bob"));
    await widen();
    await share(api, viewer("bob", PROD));
    expect(await writes()).toEqual(["denied", "denied"]);
    expect(await office.tries("bob", "read", PROD_DB)).toBe("allowed");
    await share(api, editor("bob"));
    expect(await writes()).toEqual(["allowed", "allowed"]);
  });

  it("copies rights only in its own folder, and the enclosing share does not inherit that permission", async () => {
    const { api, widen, writes } = await withBob();
    await share(api, viewer("bob"));
    await widen("update");
    for (const at of [PROD, folder("secret/shop/test")]) await share(api, { ...viewer("bob", at), copiesRights: true });
    await expect(share(api, viewer("bob"))).rejects.toThrow("allow a copy of these rights");
    await widen();
    expect(await writes()).toEqual(["denied", "allowed"]);
  });

  it("does not widen the copy that the enclosing share has made", async () => {
    const { office, api, widen, writes } = await withBob("update");
    await share(api, { ...viewer("bob"), copiesRights: true });
    await widen("update", "delete");
    await share(api, { ...viewer("bob", PROD), copiesRights: true });
    expect([await writes(), await office.tries("bob", "delete", DB)]).toEqual([["allowed", "allowed"], "denied"]);
  });

  it("leaves the enclosing share the gate that it has kept", async () => {
    const { office, api, widen, writes } = await withBob();
    await office.person("ann");
    await office.group("support", []);
    await office.policy("wide", rule("secret/data/*", ["update"], GATE.replace("factor", 'ttl = "48h" factor')));
    await share(api, editor("bob"));
    for (const change of [requireApproval, endApproval]) await change(api, { folder: SHOP, approvers: ["ann"] });
    expect((await accessTo(api, SHOP)).notes).toEqual([]);
    await widen();
    await share(api, viewer("support", PROD));
    expect(await writes()).toEqual(["gated", "gated"]);
  });

  it("does not spread a member's new gate to the other editors of the enclosing folder", async () => {
    const { office, api } = await withBob();
    await office.person("ann");
    await office.group("staff", [], "ann", "bob");
    await office.group("support", []);
    await share(api, editor("staff"));
    await office.policy("wide", rule("secret/data/*", ["update"], GATE));
    await share(api, viewer("support", PROD));
    for (const path of [DB, PROD_DB]) expect(await office.tries("ann", "update", path)).toBe("allowed");
  });

  it("does not leave its paths to a wider policy that the enclosing share overrides", async () => {
    const { api, widen, writes } = await withBob();
    await share(api, viewer("bob"));
    await widen(...ALL);
    await expect(share(api, editor("bob", PROD))).rejects.toThrow("allow a copy of these rights");
    await share(api, { ...editor("bob", PROD), copiesRights: true });
    expect(await writes()).toEqual(["denied", "allowed"]);
  });

  it("leaves its paths to a wider policy if the enclosing share gives no less", async () => {
    const { api, widen } = await withBob();
    await share(api, editor("bob"));
    await widen(...ALL);
    expect((await share(api, viewer("bob", PROD))).notes).toContainEqual(expect.stringContaining("leaves out what"));
  });
});

describe("an approval that is required in a subfolder", () => {
  it("holds the editor of the folder, also after a wider policy has come and gone", async () => {
    const { office, api, widen, writes } = await withBob();
    await office.person("ann");
    await share(api, editor("bob"));
    await widen(...ALL);
    await requireApproval(api, { folder: PROD, approvers: ["ann"] });
    await widen();
    expect(await writes()).toEqual(["allowed", "gated"]);
  });

  it("leaves the editor able to ask for it when a viewer's share of the subfolder follows", async () => {
    const { office, api, writes } = await withBob();
    await office.person("ann");
    await office.policy("wide", rule("secret/data/shop/*", ALL));
    await requireApproval(api, { folder: PROD, approvers: ["ann"] });
    await share(api, editor("bob"));
    await office.policy("wide");
    await share(api, viewer("bob", PROD));
    expect(await writes()).toEqual(["allowed", "gated"]);
  });
});

describe("an editor's share that is repeated after a wider policy has come", () => {
  it.each([
    ["inside it", [viewer("bob", PROD), editor("bob")], ["allowed", "allowed"]],
    ["around it", [viewer("bob"), editor("bob", PROD)], ["denied", "allowed"]],
  ] as const)("keeps its rights beside a viewer's share %s", async (_, [viewing, editing], expected) => {
    const { api, widen, writes } = await withBob();
    for (const wish of [viewing, editing]) await share(api, wish);
    await widen(...ALL);
    await share(api, editing);
    expect(await writes()).toEqual(expected);
  });
});

describe("the permission to copy a person's rights", () => {
  const move = { from: SHOP, to: folder("secret/store") };

  it("moves with the share", async () => {
    const { office, api } = await withBob("update");
    await share(api, { ...viewer("bob"), copiesRights: true });
    expect((await planMove(api, move)).obstacles).toEqual([]);
    await office.write("secret/move/shop", { destination: "secret/store", recursive: true });
    await moveShares(api, move);
    for (const operation of ["read", "update"] as const)
      expect(await office.tries("bob", operation, "secret/data/store/db")).toBe("allowed");
  });

  it("stays when the engine gets versions", async () => {
    const { office, api } = await withBob();
    await office.policy("wide", rule("old/*", ["update"]));
    await share(api, { ...viewer("bob", folder("old/shop")), copiesRights: true });
    await office.write("sys/mounts/old/tune", { options: { version: "2" } });
    await moveShares(api, { from: folder("old/"), to: { ...folder("old/"), hasVersions: true } });
    for (const operation of ["read", "update"] as const)
      expect(await office.tries("bob", operation, "old/data/shop/db")).toBe("allowed");
  });

  it("does not spread from a subfolder in a move", async () => {
    const { api, widen } = await withBob();
    await share(api, viewer("bob"));
    await widen("update");
    await share(api, { ...viewer("bob", PROD), copiesRights: true });
    await expect(moveShares(api, move)).rejects.toThrow("secret/store/ cannot be shared");
  });
});

it("names the copy that an ended share has left, until the share is taken back", async () => {
  const { office, api, widen, writes } = await withBob("update");
  const notes = async () => (await accessTo(api, SHOP)).notes;
  await office.person("ann");
  await share(api, { ...viewer("ann"), ttlSeconds: 60 });
  await share(api, { ...viewer("bob"), copiesRights: true, ttlSeconds: 60 });
  expect(await notes()).toEqual([]);
  office.cluster.time.advance(HOUR_MS);
  await widen();
  expect(await notes()).toEqual([expect.stringContaining("bob has ended, but its copy of wider rights still applies")]);
  await office.cluster.sweepDuring(unshare(api, viewer("bob")));
  expect([await notes(), await writes()]).toEqual([[], ["denied", "denied"]]);
});

it("does not add the holder of an enclosing copy to its group again", async () => {
  const { office, api } = await withBob("update");
  await office.person("ann", "wide");
  await office.group("team", [], "bob");
  await office.group("support", [], "ann");
  await share(api, { ...viewer("team"), copiesRights: true });
  await api.send({ operation: "delete", path: `identity/entity/id/${office.ids.get("bob")}` });
  const { steps } = await share(api, { ...viewer("support", PROD), copiesRights: true, plans: true });
  expect(steps.filter((step) => step.includes("bob"))).toEqual([expect.stringMatching(/^Write the policy/)]);
});
