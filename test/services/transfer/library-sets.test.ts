/** Imports of LDAP library sets, whose accounts are in OpenLDAP. */
import { oldId } from "@strongroom/system/testing";
import { expect, it, onTestFinished } from "vitest";
import { MemoryServer } from "../../quick/transfer/memory-server.ts";
import { OldVault } from "../../quick/transfer/old-vault.ts";
import { dnOf, PASSWORD, person, Slapd } from "../directory/slapd.ts";

type Sets = Readonly<Record<string, readonly string[]>>;

const slapd = new Slapd(["x", "y", "lent", "desk"].map((uid) => person(uid)));

async function open() {
  const [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  for (const server of [from, to]) onTestFinished(server.close);
  await from.fill({ "sys/mounts/ldap": { type: "ldap" }, "ldap/config": { ...slapd.engineConfig } });
  return { from, to };
}

it("prints a command that creates a set which a plain import leaves out", async () => {
  const { from, to } = await open();
  await from.write("ldap/library/ops", { service_account_names: "desk", ttl: "1h" });
  const { out } = await to.run(["import"], { other: from });
  const [, input = "", line = ""] = /lends no more: (?:printf %s '([^']*)' \| )?strongroom (.*)/.exec(out) ?? [];
  await to.write("ldap/config", { bindpass: PASSWORD });
  expect(await to.run(line.split(" "), { input }), out).toMatchObject({ code: 0 });
  expect(await to.read("ldap/library/ops")).toEqual(await from.read("ldap/library/ops"));
  const { password } = await to.write("ldap/library/ops/check-out", {});
  expect(slapd.accepts(dnOf("desk"), String(password))).toBe(true);
  expect((await to.run(["import"], { other: from })).out).not.toContain("lends no more");
});

it.each<[string, Sets, Sets]>([
  ["moves to another set", { a: ["x"], b: ["y", "lent"] }, { a: ["x", "y"], b: ["lent"] }],
  ["changes places with another", { a: ["x"], b: ["y", "lent"] }, { a: ["y"], b: ["x", "lent"] }],
])("follows an account that %s in one import, and keeps the other loans", async (_, ...rounds) => {
  const { from, to } = await open();
  const old = new OldVault(from);
  await old.storeMounts();
  old.put({ "ldap/config": { LDAP: slapd.engineConfig }, "ldap/checkout/lent": { is_available: false } });
  for (const name of ["x", "y", "lent"]) old.put({ [`ldap/password/${name}`]: `"of ${name}"` });
  old.putToken("holder");
  const secret = { internal_data: { set_name: "b", service_account_name: "lent" } };
  old.putLease("ldap/library/b/check-out/1", { client_token: oldId("holder"), secret });
  from.amend("list ldap/library", () => ({ keys: ["a", "b"] }));
  const imported = (...flags: string[]) =>
    to.report(["import", "-complete", ...flags], { other: from, typed: old.share });
  const store = (sets: Sets) => {
    for (const [name, service_account_names] of Object.entries(sets)) {
      from.amend(`read ldap/library/${name}`, () => ({ service_account_names }));
      old.put({ [`ldap/library/${name}`]: { service_account_names } });
    }
  };
  const expectHere = async (sets: Sets) => {
    for (const [name, service_account_names] of Object.entries(sets))
      expect(await to.read(`ldap/library/${name}`)).toMatchObject({ service_account_names });
  };
  const [before, after] = rounds;
  store(before);
  await imported();
  store(after);
  await imported("-plan");
  await expectHere(before);
  expect((await imported())["gaps"]).toEqual({});
  await expectHere(after);
  expect(await to.read("ldap/library/b/status")).toHaveProperty("lent.borrower_client_token");

  await expect(to.write("ldap/library/a", { paused: false })).rejects.toThrow("a move is open");
  await to.remove("sys/move");
  // A set that lends here may have the only copy of a password.
  for (const name of ["a", "b"]) await to.write(`ldap/library/${name}`, { paused: false });
  store(before);
  await imported();
  await expectHere(after);
  expect(await to.write("ldap/library/a/check-out", {})).toMatchObject({ password: `of ${after["a"]?.[0]}` });
});
