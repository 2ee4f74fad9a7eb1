/** The gate of a shared folder and its move, against a whole core. */

import { wrapOf } from "@strongroom/system/testing";
import {
  accessTo,
  endApproval,
  planMove,
  requireApproval,
  share,
  shareWithApplication,
} from "@strongroom/workflows/shares";
import { describe, expect, it } from "vitest";
import { ALL, folder, GATE, rule } from "./office.ts";
import { application, DB, editor, HOUR_MS, PROD, PROD_DB, SHOP, withAnn } from "./shop.ts";

describe("requiring approval", () => {
  it("gates the editors of the folder, of its subfolders and around it, and names those who can still write", async () => {
    const office = await withAnn();
    await office.policy("admin", rule("*", ALL));
    for (const name of ["ada", "bob", "carl"]) await office.person(name);
    await office.group("admins", ["admin"], "ada");
    await share(office.api, editor("ann"));
    await share(office.api, editor("bob", folder("secret/")));
    await expect(requireApproval(office.api, { folder: SHOP, approvers: [] })).rejects.toThrow("Name an approver");
    await requireApproval(office.as("ada"), { folder: SHOP, approvers: [], direct: ["admins", "policy:root"] });
    await share(office.api, editor("carl", PROD));
    for (const who of ["ann", "bob", "carl"]) {
      expect(await office.tries(who, "update", PROD_DB), who).toBe("gated");
      expect(await office.tries(who, "update", "secret/destroy/shop/prod/db", { versions: [1] }), who).toBe("gated");
      expect(await office.tries(who, "read", PROD_DB), who).toBe("allowed");
    }
    expect(await office.tries("bob", "update", "secret/data/payroll")).toBe("allowed");
    const { ungated, approvers } = await accessTo(office.api, SHOP);
    expect([approvers, ungated].map((list) => list?.map(({ name }) => name))).toEqual([
      ["userpass-ada"],
      ["userpass-ada", "admins", "root"],
    ]);
    await endApproval(office.api, { folder: SHOP });
    for (const who of ["ann", "bob", "carl"]) expect(await office.tries(who, "update", PROD_DB), who).toBe("allowed");
  });

  it("names a folder whose last approver leaves, and keeps it protected", async () => {
    const office = await withAnn();
    await office.person("bob");
    await share(office.api, editor("ann"));
    await requireApproval(office.api, { folder: SHOP, approvers: ["bob"] });
    expect(await office.condition("approver_missing")).toBe("");
    const { warnings } = await office.cluster.sweepDuring(office.write("sys/offboard/userpass-bob", {}));
    expect(warnings).toEqual([expect.stringContaining("secret/shop/ is left without an approver")]);
    expect(await office.condition("approver_missing")).toContain("secret/shop/");
    await office.api.send({ operation: "delete", path: `identity/entity/id/${office.ids.get("bob")}` });
    expect(await office.tries("ann", "update", DB)).toBe("gated");
    expect((await accessTo(office.api, SHOP)).notes).toEqual([expect.stringContaining("bob is deleted")]);
    await office.group("security", []);
    await requireApproval(office.api, { folder: SHOP, approvers: ["security"] });
    expect(await office.condition("approver_missing")).toContain("secret/shop/");
    await office.group("security", [], "ann");
    expect([await office.condition("approver_missing"), (await office.objects()).length]).toEqual(["", 2]);
  });

  it.each(["bob", "security"])("names a folder whose approver %s has no user any more", async (approver) => {
    const office = await withAnn();
    await office.person("bob");
    await office.group("security", [], "bob");
    await requireApproval(office.api, { folder: SHOP, approvers: [approver] });
    await office.api.send({ operation: "delete", path: "auth/userpass/users/bob" });
    expect(await office.condition("approver_missing")).toContain("secret/shop/");
    const planOf = async (name: string) =>
      JSON.stringify(await office.api.send({ operation: "read", path: `sys/offboard/userpass-${name}` }));
    expect(await planOf("ann")).not.toContain("without an approver");
    expect(await planOf("bob")).toContain("without an approver");
    await office.person("bob");
    expect(await office.condition("approver_missing")).toBe("");
    const { warnings } = await office.cluster.sweepDuring(office.write("sys/offboard/userpass-bob", {}));
    expect(warnings).toContainEqual(expect.stringContaining("without an approver"));
  });

  it("names a writer whose policy gates only a part, and gives an approver no say at that gate", async () => {
    const office = await withAnn();
    await office.policy("own", rule("secret/data/*", ["update"]), rule(PROD_DB, ["update"], GATE));
    await office.person("bob", "own");
    await office.group("security", [], "ann");
    await requireApproval(office.api, { folder: SHOP, approvers: ["ann"], direct: ["bob"] });
    expect((await accessTo(office.api, SHOP)).ungated?.map(({ name }) => name)).toContain("userpass-bob");
    const { accessor } = wrapOf(
      await office.cluster.nodes[0].call("update", PROD_DB, { token: office.tokenOf("bob"), body: { data: {} } }),
    );
    expect(await office.tries("ann", "update", "sys/control-group/authorize", { accessor })).toBe("denied");
  });

  it("says of an approver that no share reaches, also through a group, that he sees no values", async () => {
    const office = await withAnn();
    await office.person("bob");
    await office.group("support", [], "ann");
    await share(office.api, editor("support"));
    const { notes } = await requireApproval(office.api, { folder: PROD, approvers: ["ann", "bob"] });
    expect(notes).toEqual([expect.stringContaining("bob sees which keys change, but no values")]);
  });

  it("lets an approver without other rights approve a change", async () => {
    const office = await withAnn();
    await office.person("bob");
    await share(office.api, editor("ann"));
    await requireApproval(office.api, { folder: SHOP, approvers: ["bob"] });
    const [node] = office.cluster.nodes;
    const held = wrapOf(
      await node.call("update", DB, { token: office.tokenOf("ann"), body: { data: { password: "second" } } }),
    );
    expect(await office.tries("ann", "update", "sys/control-group/authorize", { accessor: held.accessor })).toBe(
      "denied",
    );
    const queue = JSON.stringify(await office.as("bob").send({ operation: "read", path: "sys/approvals" }));
    expect(queue).toContain(held.accessor);
    expect(queue).toContain('"entity_names":["bob"]');
    expect(await office.tries("bob", "update", "sys/control-group/authorize", { accessor: held.accessor })).toBe(
      "allowed",
    );
    await node.call("update", "sys/wrapping/unwrap", { token: held.token, body: {} });
    expect(await office.read(DB)).toMatchObject({ data: { password: "second" } });
  });
});

describe("a moved folder", () => {
  const move = { from: SHOP, to: folder("secret/store") };

  it("takes along its shares with their ends, its applications and its gate", async () => {
    const office = await withAnn();
    await office.person("bob");
    await share(office.api, { ...editor("ann"), ttlSeconds: 3600 });
    await requireApproval(office.api, { folder: PROD, approvers: ["bob"] });
    const { token = "" } = (await shareWithApplication(office.api, application("web"))).credential;
    expect(await planMove(office.api, move)).toMatchObject({ obstacles: [], carried: { length: 3 } });
    await office.write("secret/move/shop", { destination: "secret/store", recursive: true });
    expect(await office.tries(token, "read", "secret/data/store/db")).toBe("allowed");
    expect(await office.tries("ann", "update", "secret/data/store/db")).toBe("allowed");
    expect(await office.tries("ann", "update", "secret/data/store/prod/db")).toBe("gated");
    expect(await office.tries("ann", "update", DB)).toBe("denied");
    await share(office.api, editor("ann"));
    office.cluster.time.advance(HOUR_MS + 1000);
    expect([await office.tries("ann", "read", "secret/data/store/db"), await office.tries("ann", "read", DB)]).toEqual([
      "denied",
      "allowed",
    ]);
  });

  it("names each gate and share that it would shed", async () => {
    const office = await withAnn();
    await share(office.api, editor("ann"));
    await requireApproval(office.api, { folder: SHOP, approvers: ["ann"] });
    expect(await planMove(office.api, { from: PROD, to: folder("secret/prod") })).toEqual({
      carried: [],
      obstacles: ["Changes in secret/shop/ need approval, and those of secret/prod/ would not."],
      notes: ["The share of secret/shop/ with ann does not reach secret/prod/."],
    });
    expect((await planMove(office.api, { from: SHOP, to: folder("secret/team") })).obstacles).toEqual([
      expect.stringContaining("has other secrets"),
    ]);
    expect((await planMove(office.api, { from: SHOP, to: folder("secret/a*") })).obstacles).toEqual([
      expect.stringContaining("wildcards"),
    ]);
    expect((await planMove(office.as("ann"), move)).isUnknown).toBe(true);
  });
});
