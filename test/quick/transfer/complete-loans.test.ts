import { oldId } from "@strongroom/system/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { has, MemoryServer } from "./memory-server.ts";
import { countsOf, leftOf, OldVault, sha256 } from "./old-vault.ts";

let from: MemoryServer;
let to: MemoryServer;
let old: OldVault;
const imported = (...flags: string[]) =>
  to.report(["import", "-complete", ...flags], { other: from, typed: old.share });

function putLoan(id: string, account: string, issuedHours: number): void {
  const secret = { internal_data: { set_name: "ops", service_account_name: account } };
  const entry = { client_token: oldId("holder"), issue_time: old.timeIn(issuedHours), secret };
  old.putLease(`ldap/library/ops/check-out/${id}`, entry);
}

beforeAll(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  old = new OldVault(from);
  const directory = { url: `ldap://${from.host}`, binddn: "cn=admin", bindpass: "hunter2", userdn: "ou=people" };
  await from.fill({
    "sys/mounts/ldap": { type: "ldap" },
    "ldap/config": directory,
    "sys/mounts/taken": { type: "database" },
    "sys/auth/userpass": { type: "userpass" },
    "auth/userpass/users/ann": { password: "pw" },
    "sys/namespaces/team": {},
  });
  await to.write("sys/mounts/taken", { type: "kv" });
  // No directory answers, so the destination refuses the set.
  const set = { service_account_names: ["lent", "free"], ttl: 3600, max_ttl: 7200 };
  from.amend("list ldap/library", () => ({ keys: ["ops"] }));
  from.amend("read ldap/library/ops", () => set);
  from.amend("read auth/userpass/users/ann", (user) => ({ ...user, bound_planet: "mars" }));
  await old.storeMounts();
  old.put({
    "ldap/config": { LDAP: directory },
    "ldap/library/ops": set,
    ...Object.fromEntries(set.service_account_names.map((name) => [`ldap/password/${name}`, `"of ${name}"`])),
    "ldap/checkout/lent": { is_available: false },
    "ldap/checkout/free": { is_available: true },
    [`sys/expire/token/h${sha256("holder")}/1`]: "ldap/creds/role/batch",
  });
  old.putToken("holder");
  old.putToken("withheld", { path: "auth/userpass/login/ann", meta: { username: "Ann" } });
  putLoan("newer", "lent", -1);
  putLoan("older", "lent", -2);
  putLoan("returned", "free", -1);
  const user = {
    name: "role",
    deletion_ldif: "dn: cn={{.Username}}\nchangetype: delete",
    template_data: { Username: "u" },
  };
  old.putLease("ldap/creds/role/batch", { token_type: 2, secret: { renewable: true, internal_data: user } });
  old.putLease("ldap/creds/role/own", { secret: { renewable: true, internal_data: user } });
  old.putLease("ldap/creds/role/odd", { secret: { internal_data: {} } });
  old.putLease("taken/creds/role/1", {});

  const { accessor } = await from.read("team/sys/auth/token");
  const token = {
    id: `${oldId("tenant")}.Ab123`,
    accessor: "tenant.Ab123",
    path: "auth/token/create",
    policies: ["default"],
  };
  const lease = { issue_time: old.timeIn(-1), expire_time: old.timeIn(1) };
  old.put({
    "core/namespaces/n1": { id: "Ab123", path: "team/" },
    "namespaces/n1/core/auth/token": { path: "token/", type: "ns_token", accessor },
    "namespaces/n1/sys/token/id/h1": token,
    "namespaces/n1/sys/expire/id/auth/token/create/h1.Ab123": lease,
  });
});
afterAll(() => Promise.all([from.close(), to.close()]));

describe("a complete move of loans and leases", () => {
  it("brings leases of users, and takes only the newest loan of an account as one that is missing", async () => {
    const report = await imported();
    expect(countsOf(report)).toMatchObject({
      "ldap/ library sets": [0, 0, 1],
      "ldap/ leases": [0, 2, 4],
      "team/auth/token/ tokens": [0, 1, 0],
    });
    expect(leftOf(report, true)).toEqual([
      has("auth/userpass/ 1 passwords"),
      "auth/userpass/ 1 tokens: auth/userpass/users/ann is withheld",
      "ldap/ 1 leases: its internal data has no template_data.Username",
      "ldap/ 1 leases: unknown library set: ops",
      has("the bind failed"),
      "taken/ 1 leases: their mount did not arrive",
    ]);
    expect(Object.keys(report["gaps"] as object).filter((path) => path.includes("check-out"))).toEqual([
      "ldap/library/ops/check-out/newer",
    ]);
    const lookUp = (name: string) => to.write("sys/leases/lookup", { lease_id: `ldap/creds/role/${name}` });
    expect([await lookUp("batch"), await lookUp("own")]).toMatchObject([{ renewable: false }, { renewable: true }]);
  });

  it.each(["secret/", "team/"])("ends nothing in another namespace with -only=%s", async (place) => {
    to.seen.length = 0;
    expect(await imported(`-only=${place}`)).toMatchObject({ snapshot_outdated: has("-only excludes") });
    expect(to.seen).not.toContain("update sys/move/end");
  });
});
