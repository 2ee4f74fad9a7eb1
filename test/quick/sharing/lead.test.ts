/** A team lead shares one folder with the few rules of the guide, and gains nothing else. */
import { readFileSync } from "node:fs";
import { wrapOf } from "@strongroom/system/testing";
import { accessTo, requireApproval, share, unshare } from "@strongroom/workflows/shares";
import { describe, expect, it } from "vitest";
import { ALL, GATE, type Office, rule } from "./office.ts";
import { DB, editor, PROD, PROD_DB, SHOP, viewer, withAnn } from "./shop.ts";

const GUIDE = readFileSync(new URL("../../../docs/guides/access/sharing.md", import.meta.url), "utf8");
const LEAD = /```hcl\n([^`]+)```/.exec(GUIDE)?.[1] ?? "";
const SHARES = rule("sys/shares/secret/shop/*", ["update", "delete"]);

async function withLead(policy: string): Promise<Office> {
  const office = await withAnn();
  await office.policy("lead", policy);
  await office.person("lea", "lead");
  return office;
}

const gives = (office: Office, path: string) => office.tries("lea", "update", `sys/shares/secret/${path}`, {});

describe("a team lead", () => {
  it("shares, protects, lists and takes back one folder, and no other", async () => {
    const office = await withLead(LEAD);
    const api = office.as("lea");
    await share(api, editor("ann"));
    await requireApproval(api, { folder: PROD, approvers: [] });
    expect([await office.tries("ann", "update", DB), await office.tries("ann", "update", PROD_DB)]).toEqual([
      "allowed",
      "gated",
    ]);
    expect(await accessTo(api, SHOP)).toMatchObject({
      shares: [{ name: "userpass-ann" }],
      verdict: { answer: "unknown" },
    });
    for (const path of ["viewer:lea", "shopping/viewer:lea", "team/viewer:lea"])
      expect(await gives(office, path)).toBe("denied");
    expect((await unshare(api, viewer("ann"))).verdict?.answer).toBe("unknown");
    expect(await office.tries("ann", "read", DB)).toBe("denied");
  });

  it("is told of the shares above and below the folder that remain", async () => {
    const office = await withLead(LEAD);
    for (const at of [SHOP, PROD]) await share(office.api, editor("ann", at));
    expect((await unshare(office.as("lea"), viewer("ann"))).verdict).toMatchObject({
      answer: "no",
      reasons: expect.arrayContaining(["ann is still editor of secret/shop/prod/"]),
    });
  });

  it.each([
    ["nothing", SHARES, "denied denied"],
    ["reads", SHARES + rule("secret/*", ["read", "list"]), "allowed denied"],
    ["a deny inside", LEAD + rule("secret/data/shop/+/db", ["deny"]), "denied denied"],
    ["a limit inside", LEAD + rule(DB, ALL, 'min_wrapping_ttl = "1m"'), "denied denied"],
    ["a gate inside", LEAD + rule(PROD_DB, ALL, GATE), "gated gated"],
    ["sudo", rule("sys/shares/*", ALL), "allowed allowed"],
    ["sudo and a deny", rule("*", ALL) + rule(DB, ["deny"]), "denied denied"],
  ])("gives no more than the own policies allow: %s", async (_, policy, outcomes) => {
    const office = await withLead(policy);
    await share(office.api, editor("lea"));
    await requireApproval(office.api, { folder: PROD, approvers: ["ann"] });
    const [asViewer, asEditor] = outcomes.split(" ");
    expect(await gives(office, "shop/viewer:ann")).toBe(asViewer);
    await unshare(office.api, editor("lea"));
    expect([await gives(office, "shop/editor:ann"), await gives(office, "shop/approver:lea")]).toEqual([
      asEditor,
      asEditor,
    ]);
    expect(await office.tries("lea", "delete", "sys/shares/secret/shop/approver:lea")).toBe(
      asEditor === "allowed" ? "gated" : asEditor,
    );
  });

  describe.each([
    ["the route", SHARES, rule("secret/*", ALL)],
    ["the folder", rule("secret/*", ALL), SHARES],
    ["sudo", rule("sys/shares/secret/shop/*", ALL), SHARES],
  ])("who has %s through a timed membership", (_, timed, lasting) => {
    async function onCall(): Promise<readonly [Office, string]> {
      const office = await withLead(lasting);
      await office.policy("timed", timed);
      await office.group("on-call", ["timed"]);
      const membership = `identity/membership/${office.ids.get("on-call")}/${office.ids.get("lea")}`;
      await office.write(membership, { ttl: 60 });
      return [office, membership];
    }

    it.each(["expires", "is withdrawn", "loses its group"])("gives only until it %s", async (end) => {
      const [office, membership] = await onCall();
      // The second write must not take the first for another giver's.
      for (const who of ["lea", "ann", "ann"]) await gives(office, `shop/viewer:${who}`);
      expect(await office.tries("ann", "read", DB)).toBe("allowed");
      const path = end === "is withdrawn" ? membership : "identity/group/name/on-call";
      if (end === "expires") office.cluster.time.advance(61_000);
      else await office.api.send({ operation: "delete", path });
      if (end === "is withdrawn") await office.write(membership, { ttl: 60 });
      expect([await office.tries("ann", "read", DB), await office.objects()]).toEqual(["denied", []]);
    });

    it("ends neither a protection nor another giver's share with it", async () => {
      const [office, membership] = await onCall();
      await share(office.api, editor("ann"));
      for (const path of ["shop/editor:ann", "shop/approver:lea"]) expect(await gives(office, path)).toBe("allowed");
      await office.api.send({ operation: "delete", path: membership });
      expect(await office.tries("ann", "update", DB)).toBe("gated");
    });
  });

  it.each([
    ["ANN", ["deny"], "", "denied"],
    ["person:*", ["deny"], "", "denied"],
    ["userpass-ann", ["update"], GATE, "gated"],
  ])("meets a rule for the holder %s under each of its names", async (name, capabilities, more, outcome) => {
    const office = await withLead(LEAD + rule(`sys/shares/secret/shop/viewer:${name}`, capabilities, more));
    await office.group("support", []);
    for (const other of ["ann", "person:Ann", `entity:${office.ids.get("ann")}`])
      expect(await gives(office, `shop/viewer:${other}`)).toBe(outcome);
    expect(await gives(office, "shop/viewer:support")).toBe("allowed");
  });

  it.each(["2099-01-01T00:00:00Z", "2099-01-01T02:00:00+02:00", "2099-01-01T00:00:00.000Z"])(
    "reads the end %s as it was written",
    async (expiration) => {
      const office = await withLead(rule("secret/*", ALL) + rule("sys/shares/*", ["update"]));
      const path = "sys/shares/secret/shop/viewer:ann";
      await office.tries("lea", "update", path, { expiration });
      expect(await office.read(path)).toMatchObject({ expiration });
    },
  );

  it("shares after an approval, if a gate holds the route", async () => {
    const office = await withLead(rule("secret/*", ALL) + rule("sys/shares/*", ["update"], GATE));
    await office.policy("approve", rule("sys/control-group/authorize", ["update"]));
    await office.group("security", ["approve"], "ann");
    const [node] = office.cluster.nodes;
    const path = "sys/shares/secret/shop/viewer:ann";
    const { accessor, token } = wrapOf(await node.call("update", path, { token: office.tokenOf("lea"), body: {} }));
    expect(await office.objects()).toEqual([]);
    await office.tries("ann", "update", "sys/control-group/authorize", { accessor });
    await node.call("update", "sys/wrapping/unwrap", { token, body: {} });
    expect(await office.read(path)).toMatchObject({ role: "viewer", expiration: "", created_by: "userpass-lea" });
  });
});
