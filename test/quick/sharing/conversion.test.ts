/** The conversion of shares. `former-shares.json` has the policies that release 0.5.0 has written for this office. */

import { readFileSync } from "node:fs";
import { forgetMigrations, wrapOf } from "@strongroom/system/testing";
import { accessTo, endApproval, requireApproval, unshare } from "@strongroom/workflows/shares";
import { describe, expect, it } from "vitest";
import { Office, rule } from "./office.ts";
import { DB, HOUR_MS, PROD, PROD_DB, viewer } from "./shop.ts";

const POLICIES = JSON.parse(readFileSync(new URL("former-shares.json", import.meta.url), "utf8")) as Record<
  string,
  string
>;
const nameOf = (who: string): string => Object.keys(POLICIES).find((name) => name.startsWith(`share/${who}-`)) ?? "";
const COPY = nameOf("dev");

/** Returns the office, and the token of its application. */
async function formerOffice(namespace = ""): Promise<readonly [Office, string]> {
  const office = await Office.open(namespace);
  for (const name of ["ann", "bob", "carl", "dora"]) await office.person(name);
  await office.policy("dev", rule("old/*", ["read", "update"]));
  await office.group("dev", ["dev"], "dora");
  await office.group("support", [], "carl", "dora");
  for (const [name, text] of Object.entries(POLICIES)) await office.policy(name, text);
  for (const who of ["ann", "bob"]) await office.group(nameOf(who), [nameOf(who)], who);
  for (const who of ["dev", "support"])
    await office.write(`identity/group/name/${nameOf(who)}`, {
      policies: [nameOf(who)],
      member_group_ids: [office.ids.get(who)],
    });
  await office.group(nameOf("carl"), [nameOf("carl")]);
  await office.write(`identity/membership/${office.ids.get(nameOf("carl"))}/${office.ids.get("carl")}`, { ttl: 3600 });
  const { auth } = await office.write("auth/token/create-orphan", {
    policies: [nameOf("web")],
    no_default_policy: true,
  });
  return [office, auth?.client_token ?? ""];
}

async function upgrade({ cluster }: Office): Promise<void> {
  await forgetMigrations(cluster.leader);
  await cluster.runTasks("migrations");
}

async function rights(office: Office, token: string): Promise<readonly string[]> {
  const all: string[] = [];
  for (const who of ["ann", "bob", "carl", "dora", token])
    for (const path of [DB, PROD_DB, "old/shop/db", "secret/data/payroll"])
      for (const operation of ["read", "update"] as const)
        all.push(`${who} ${operation} ${path} ${await office.tries(who, operation, path)}`);
  return all;
}

const left = (office: Office) => office.names(office.cluster.node.rootToken, "sys/former-shares/");

describe("the shares of release 0.5.0", () => {
  it.each(["", "bank/"])(
    "become rows with the same rights and ends, and a copy of rights is named (%s)",
    async (namespace) => {
      const [office, token] = await formerOffice(namespace);
      const before = await rights(office, token);
      await upgrade(office);
      expect(await left(office)).toEqual([COPY]);
      expect(await rights(office, token)).toEqual(before);
      expect(await office.condition("share_unconverted")).toContain(`sys/former-shares/${COPY}`);
      await expect(office.write(`sys/former-shares/${COPY}`, {})).rejects.toThrow("can only be ended");
      await office.api.send({ operation: "delete", path: `sys/former-shares/${COPY}` });
      expect([await rights(office, token), await office.condition("share_unconverted")]).toEqual([before, ""]);
      office.cluster.time.advance(HOUR_MS + 1000);
      expect([
        await office.tries("carl", "read", DB),
        await office.tries(token, "read", "auth/token/lookup-self"),
      ]).toEqual(["denied", "allowed"]);
      for (const name of ["ann", "web"]) await office.cluster.sweepDuring(unshare(office.api, viewer(name)));
      expect(await office.objects()).toEqual([
        "old/shop/viewer:group:support",
        expect.stringContaining("prod/approver:"),
      ]);
    },
  );

  it.each([
    ["a narrower rule", "own", rule(DB, ["read"]), "could then create"],
    ["a wider rule without the gate", "own", rule("secret/data/*", ["update"]), "without approval"],
    ["an edit", nameOf("ann"), POLICIES[nameOf("ann")] + rule("secret/data/payroll", ["read"]), "edited by hand"],
  ])("stay policies if a holder could gain, until an operator decides: %s", async (_, name, text, reason) => {
    const [office, token] = await formerOffice();
    await office.policy(name, text);
    await office.group("own", ["own"], "ann");
    const before = await rights(office, token);
    await upgrade(office);
    expect([await rights(office, token), await left(office)]).toEqual([before, [nameOf("ann"), nameOf("bob"), COPY]]);
    expect(await office.condition("share_unconverted")).toContain(reason);
    expect(JSON.stringify((await unshare(office.api, viewer("ann"))).verdict)).toContain(`the policy ${nameOf("ann")}`);
    await office.write(`sys/former-shares/${nameOf("ann")}`, {});
    expect([await left(office), await office.tries("ann", "update", DB)]).toEqual([[COPY], "allowed"]);
  });

  it("let the approver decide about a change that was held before", async () => {
    const [office] = await formerOffice();
    const body = { data: { password: "held" } };
    const { accessor, token } = wrapOf(
      await office.cluster.call("update", PROD_DB, { token: office.tokenOf("ann"), body }),
    );
    await upgrade(office);
    // A new group with the name of the deleted one does not get its queue.
    await office.group(nameOf("bob"), [], "carl");
    const queueOf = async (who: string) =>
      (await office.as(who).send({ operation: "read", path: "sys/approvals" }))?.data;
    expect([await queueOf("bob"), await queueOf("carl")]).toMatchObject([{ requests: [{}] }, { requests: [] }]);
    expect(await office.tries("bob", "update", "sys/control-group/authorize", { accessor })).toBe("allowed");
    await office.cluster.write("sys/wrapping/unwrap", {}, { token });
    expect(await office.read(PROD_DB)).toMatchObject(body);
  });

  it("keep the gate of an unconverted editor when the approver is replaced, and do not bring him back", async () => {
    const [office] = await formerOffice();
    await office.policy("own", rule(DB, ["read"]));
    await office.group("own", ["own"], "ann");
    await upgrade(office);
    await endApproval(office.api, { folder: PROD });
    expect(await office.tries("ann", "update", PROD_DB)).toBe("gated");
    await requireApproval(office.api, { folder: PROD, approvers: ["carl"] });
    await office.write(`sys/former-shares/${nameOf("ann")}`, {});
    const { approvers } = await accessTo(office.api, PROD);
    expect(approvers.map(({ label }) => label)).toEqual(["carl"]);
    expect(await office.tries("ann", "update", PROD_DB)).toBe("gated");
  });

  it("finish the conversion of an approver when the last gate that names him is ended", async () => {
    const [office] = await formerOffice();
    await office.policy("own", rule(DB, ["read"]));
    await office.group("own", ["own"], "ann");
    await upgrade(office);
    expect(await left(office)).toContain(nameOf("bob"));
    await office.api.send({ operation: "delete", path: `sys/former-shares/${nameOf("ann")}` });
    expect(await left(office)).toEqual([COPY]);
    expect((await accessTo(office.api, PROD)).approvers.map(({ label }) => label)).toEqual(["bob"]);
  });

  it("keep a folder protected whose approver is deleted", async () => {
    const [office] = await formerOffice();
    await office.api.send({ operation: "delete", path: `identity/entity/id/${office.ids.get("bob")}` });
    await upgrade(office);
    expect([await left(office), await office.tries("ann", "update", PROD_DB)]).toEqual([[COPY], "gated"]);
    expect(await office.condition("approver_missing")).toContain("secret/shop/prod/");
  });

  it("have the same rights after each command, and the next leader goes on", async () => {
    const [office, token] = await formerOffice();
    const { store } = office.cluster;
    const before = await rights(office, token);
    await forgetMigrations(office.cluster.leader);
    let terms = 0;
    for (; terms < 20 && String(await left(office)) !== COPY; terms++) {
      const stop = store.onInvalidation(() => store.setLeadership({ leader: true, raftTerm: store.raftTerm() + 1 }));
      await office.cluster.runTasks("migrations").catch(() => undefined);
      stop();
      expect(await rights(office, token)).toEqual(before);
    }
    expect([terms, await left(office)]).toEqual([7, [COPY]]);
  });

  it("are named if they arrive later, and no editor is converted before its approver", async () => {
    const [office] = await formerOffice();
    await office.cluster.runTasks("migrations");
    expect(await left(office)).toEqual(Object.keys(POLICIES));
    await expect(office.write(`sys/former-shares/${nameOf("ann")}`, {})).rejects.toThrow("that one first");
  });
});
