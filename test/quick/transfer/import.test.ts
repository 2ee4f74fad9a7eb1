import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { type Body, has, MemoryServer, rule } from "./memory-server.ts";

let from: MemoryServer;
let to: MemoryServer;
const imported = (...flags: string[]) => to.report(["import", ...flags], { other: from });
const printed = (...flags: string[]) => to.run(["import", ...flags], { other: from });

function withTwoServers(): void {
  beforeAll(async () => {
    [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  });
  afterEach(() => to.answers.clear());
  afterAll(() => Promise.all([from.close(), to.close()]));
}

describe("imports of a whole server, one after the other", () => {
  withTwoServers();
  let entity: unknown;
  let serials: unknown[];
  let ciphertext: unknown;
  const home = (accessor: string) => rule(`secret/data/{{identity.entity.aliases.${accessor}.name}}`);

  beforeAll(async () => {
    await from.fill({
      "sys/namespaces/team": { custom_metadata: { owner: "ann" } },
      "team/sys/mounts/kv": { type: "kv" },
      "team/kv/app": { key: "of the team" },
      "sys/mounts/plain": { type: "kv", description: "flat", config: { max_lease_ttl: "2h" } },
      "plain/a/b": { key: "flat" },
      "secret/config": { max_versions: 7 },
      "secret/data/app": { data: { key: "first" } },
      "secret/metadata/app": { custom_metadata: { team: "web" } },
      "secret/data/other": { data: { key: "other" } },
      "sys/auth/userpass": { type: "userpass", config: { user_lockout_config: { lockout_threshold: 3 } } },
      "sys/auth/approle": { type: "approle" },
      "sys/policies/acl/reader": { policy: rule("secret/*") },
      "auth/userpass/users/ann": { password: "hunter2", token_policies: ["home"] },
      "auth/approle/role/web": { token_policies: ["reader"], token_ttl: 600 },
      "sys/mounts/pki": { type: "pki" },
      "pki/root/generate/internal": { common_name: "root", key_type: "ec", ttl: "100h", issuer_name: "root" },
      "pki/roles/web": { allow_any_name: true, key_type: "ec", ttl: "1h" },
      "sys/mounts/transit": { type: "transit" },
      "transit/keys/backed": { exportable: true, allow_plaintext_backup: true },
      "transit/keys/exported": { exportable: true },
      "transit/keys/signing": { exportable: true, type: "ecdsa-p256" },
      "transit/keys/closed": {},
      "sys/quotas/rate-limit/slow": { path: "plain/", rate: 5000 },
    });
    for (const key of ["second", "third"]) await from.write("secret/data/app", { data: { key } });
    entity = (await from.write("identity/entity", { name: "ann", metadata: { floor: "2" } }))["id"];
    const accessor = await from.accessor("userpass");
    await from.fill({
      "secret/delete/app": { versions: [2] },
      "sys/policies/acl/home": { policy: home(accessor) },
      "identity/entity-alias": { name: "ann", mount_accessor: accessor, canonical_id: entity },
      "identity/group/name/staff": { member_entity_ids: [entity], policies: ["reader"] },
    });
    const { id } = await from.read("identity/group/name/staff");
    const all = await from.write("identity/group/name/all", { member_group_ids: [id] });
    const timed = { approver_group_ids: [id, all["id"]], required_approvals: 2, max_access_ttl: 3600 };
    await from.write("identity/group/name/all", timed);
    await from.logIn("auth/userpass/login/ann", { password: "hunter2" });
    const issue = async () => (await from.write("pki/issue/web", { common_name: "web" }))["serial_number"];
    serials = [await issue(), await issue()];
    await from.write("pki/revoke", { serial_number: serials[0] });
    ({ ciphertext } = await from.write("transit/encrypt/exported", { plaintext: "aGk=" }));
  });

  it("plans without a write", async () => {
    const plan = await imported("-plan");
    expect(plan).toMatchObject({ code: 0, will_change: ["secret/config"], will_delete: [], deleted_at_source: [] });
    expect(plan["will_fail"]).toEqual({});
    expect(plan["plan"]).toEqual(
      expect.arrayContaining([
        { what: "mounts", new: 4, existing: 1 },
        { what: "groups", new: 2, existing: 0 },
        { what: "certificates in pki/", new: 3, existing: 0 },
        { what: "secrets in secret/", new: 2, existing: 0 },
        { what: "secrets in team/kv/", new: 1, existing: 0 },
      ]),
    );
    expect(new Set(to.writes)).toEqual(new Set(["update sys/import-record", "update sys/import-record/gaps/list"]));
  });

  it("stops when the destination is unavailable, and leaves a gap that holds up the cut-over", async () => {
    to.refuse("update identity/group", 502);
    expect(await printed()).toMatchObject({ code: 2, err: has("refused") });
    expect(await to.keys("auth/approle/role")).toEqual([]);
    expect(await to.run(["cut-over"])).toMatchObject({ code: 3, err: has("unfinished-import: An import has not") });
  });

  it("continues, and reports what the source does not hand out", async () => {
    const report = await imported();
    expect(report).toMatchObject({
      code: 0,
      complete: true,
      certificates: 3,
      unchanged: 0,
      different: [],
      users_without_password: ["auth/userpass/users/ann"],
      roles_without_secret_ids: ["auth/approle/role/web"],
      left_out: [has("private keys of pki/"), has("keys of transit/: closed. The source does not hand them out")],
      changed: { "secret/app": "Deleted versions cannot be read, and arrive as destroyed: 2." },
      access: { by_source: 0, by_evaluator: 0, gains: [], losses: [], verdict: { answer: "yes" } },
    });
    const { issuer_id: issuer } = await to.read("pki/issuer/root");
    expect(Object.keys(report["gaps"] as Body)).toEqual([`pki/issuer/${String(issuer)}`]);
    expect(Object.values(report["credentials"] as Body)).toEqual([
      has("strongroom write pki/keys/import pem_bundle=@FILE"),
      has("strongroom write -f auth/approle/role/web/secret-id"),
      has("strongroom write auth/userpass/users/ann password=@FILE"),
    ]);
  });

  it("has brought the secrets with their versions, and the settings of mounts", async () => {
    expect(await to.read("secret/data/app?version=1")).toMatchObject({ data: { key: "first" } });
    expect(await to.read("secret/metadata/app")).toMatchObject({
      current_version: 3,
      custom_metadata: { team: "web" },
      created_time: (await from.read("secret/metadata/app"))["created_time"],
      versions: { 2: { destroyed: true } },
    });
    expect([await to.read("plain/a/b"), await to.read("team/kv/app")]).toEqual([
      { key: "flat" },
      { key: "of the team" },
    ]);
    for (const path of [
      "secret/config",
      "sys/mounts/plain/tune",
      "sys/auth/userpass/tune",
      "sys/quotas/rate-limit/slow",
    ])
      expect(await to.read(path)).toEqual(await from.read(path));
  });

  it("has translated the IDs in groups, aliases and policies, and kept the role ID", async () => {
    const [ann, staff] = [await to.read("identity/entity/name/ann"), await to.read("identity/group/name/staff")];
    const accessor = await to.accessor("userpass");
    expect(ann["id"]).not.toBe(entity);
    expect(ann).toMatchObject({ metadata: { floor: "2" }, disabled: false, aliases: [{ mount_accessor: accessor }] });
    expect(staff).toMatchObject({ member_entity_ids: [ann["id"]] });
    const all = await to.read("identity/group/name/all");
    expect(all).toMatchObject({ member_group_ids: [staff["id"]], required_approvals: 2, max_access_ttl: 3600 });
    expect(all["approver_group_ids"]).toEqual([staff["id"], all["id"]]);
    expect(await to.read("sys/policies/acl/home")).toMatchObject({ policy: home(accessor) });
    expect(await to.read("auth/approle/role/web/role-id")).toEqual(await from.read("auth/approle/role/web/role-id"));
    await expect(to.logIn("auth/userpass/login/ann", { password: "hunter2" })).rejects.toThrow("invalid");
  });

  it("has brought revocations and exportable keys, and reserved the name of the other key", async () => {
    expect(await to.keys("pki/certs/revoked")).toEqual([serials[0]]);
    expect(await to.keys("pki/certs")).toEqual(await from.keys("pki/certs"));
    expect(await to.read("pki/issuer/root")).toMatchObject({ usage: has("crl-signing") });
    expect(await to.write("transit/decrypt/exported", { ciphertext })).toMatchObject({ plaintext: "aGk=" });
    const { signature } = await to.write("transit/sign/signing", { input: "aGk=" });
    expect(await from.write("transit/verify/signing", { input: "aGk=", signature })).toEqual({ valid: true });
    await expect(to.write("transit/encrypt/closed", { plaintext: "aGk=" })).rejects.toThrow();
  });

  it("lists the gaps until they are mended or dismissed", async () => {
    expect(await to.run(["bridge", "status", "transit/"])).toMatchObject({ code: 3, out: has("transit/keys/closed") });
    expect(await to.run(["bridge", "status", "typo/"])).toMatchObject({ code: 1, err: has("no namespace at typo/") });
    expect(await to.run(["bridge", "dismiss", "pki/", "transit/"])).toMatchObject({ code: 0, out: has("Dismissed") });
    await to.write("auth/userpass/users/ann/password", { password: "new" });
    expect(await to.report(["bridge", "status", "plain/"])).toMatchObject({ code: 0, gaps: [] });
    expect(await to.run(["bridge", "close"])).toMatchObject({ code: 0, out: "No bridge was open there.\n" });
  });

  it("plans a bridge only to an address that it would open", async () => {
    const plan = (address: string) => to.run(["bridge", "open", "-plan", address, "auth/approle/"]);
    expect(await plan(from.address)).toMatchObject({ code: 1, out: "", err: has("verified TLS") });
    expect(await plan(`https://ann@${from.host}`)).toMatchObject({ code: 1, err: has("no user") });
    expect(await plan(`https://${from.host}`)).toMatchObject({ code: 0, out: has("secret-id/lookup") });
  });

  it("reads no version and writes no object when nothing has changed, and keeps a dismissal", async () => {
    from.seen.length = 0;
    to.seen.length = 0;
    const report = await imported();
    expect(report).toMatchObject({ code: 0, unchanged: 4, certificates: 0 });
    expect(report["gaps"]).toEqual({});
    expect(from.seen.filter((one) => /secret\/data|pki\/cert\//.test(one))).toEqual([]);
    expect(to.seen.filter((one) => /^update (?!sys\/(?:import-record|bridge|batch-read))/.test(one))).toEqual([
      "update transit/keys/closed/reservation",
      "update pki/crl/advance",
    ]);
  });

  it("keeps what differs, and says which end has changed it", async () => {
    await from.fill({
      "auth/approle/role/web": { token_ttl: 300 },
      "auth/approle/role/twin": { token_ttl: 60 },
      "sys/mounts/plain/tune": { max_lease_ttl: "1h", listing_visibility: "unauth" },
      "sys/namespaces/late": {},
      "plain/a/b": { key: "changed" },
      "secret/data/other": { data: { key: "there" } },
      "transit/keys/backed/rotate": {},
    });
    await to.fill({
      "auth/approle/role/twin": { token_ttl: 61 },
      "pki/roles/web": { allow_any_name: true, key_type: "ec", ttl: "2h" },
      "secret/data/other": { data: { key: "here" } },
    });
    await from.write("secret/data/app", { data: { key: "fourth" } });
    await to.remove("sys/quotas/rate-limit/slow", "team/kv/app");
    const report = await imported();
    expect(report).toMatchObject({ code: 2, complete: false });
    expect(report["reasons"]).toEqual({
      "sys/mounts/plain": has("max_lease_ttl; -replace brings the change"),
      "auth/approle/role/web": "it differs in token_ttl; -replace brings the change",
      "auth/approle/role/twin": has("it was made here, and differs in token_ttl, role_id. Deleting it ends the access"),
      "pki/roles/web": "it was changed here, and pki/roles/web differs in ttl",
      "sys/quotas/rate-limit/slow": "it was deleted here",
      "transit/keys/backed": has("-replace brings the change"),
    });
    expect(report["different"]).toEqual(expect.arrayContaining(["plain/a/b", "secret/other", "team/kv/app"]));
    expect(await to.read("secret/data/app")).toMatchObject({ data: { key: "fourth" }, metadata: { version: 4 } });
    expect([await to.read("plain/a/b"), await to.read("team/kv/app")]).toEqual([{ key: "flat" }, undefined]);
  });

  it("brings the source's changes with -replace, but overwrites none that was made here", async () => {
    await from.remove("secret/metadata/app");
    await from.write("secret/data/app", { data: { key: "anew" } });
    const { code, out } = await printed("-replace");
    expect(code).toBe(2);
    expect(out).toContain("Will change:\n  sys/mounts/plain\n  transit/keys/backed\n  auth/approle/role/web\n");
    expect(out).toContain("The copy is incomplete.");
    expect(out).toContain("None gained access.");
    expect(out).toContain("Keep the old server until");
    expect(await to.read("auth/approle/role/web")).toMatchObject({ token_ttl: 300 });
    expect(await to.read("sys/mounts/plain/tune")).toMatchObject({ max_lease_ttl: 3600, listing_visibility: "unauth" });
    expect(await to.read("transit/keys/backed")).toMatchObject({ latest_version: 2 });
    expect(await to.read("plain/a/b")).toEqual({ key: "changed" });
    expect(await to.read("secret/data/app")).toMatchObject({ data: { key: "anew" }, metadata: { version: 1 } });
    expect(await to.read("secret/data/other")).toMatchObject({ data: { key: "here" } });
    expect(await to.read("pki/roles/web")).toMatchObject({ ttl: 7200 });
  });

  it("calls a login that the source has deleted a gain of access, and asks before it deletes", async () => {
    await from.remove("auth/approle/role/web");
    expect(await imported("-only=auth/approle/")).toMatchObject({
      code: 3,
      deleted_at_source: ["auth/approle/role/web"],
      access: { unrestricted: { "auth/approle/role/web": "it was deleted at the source" } },
    });
    const declined = await to.run(["import", "-delete", "-only=auth/approle/"], { other: from, answer: "no" });
    expect(declined).toMatchObject({ code: 1, err: has("Nothing was changed"), out: has("Will delete") });
    expect(await to.keys("auth/approle/role")).toEqual(["twin", "web"]);
  });

  it("deletes the copies of what the source has deleted, but nothing that was written here", async () => {
    await from.remove("sys/mounts/plain", "secret/metadata/app", "secret/metadata/other", "pki/roles/web");
    await from.remove("sys/mounts/transit", "identity/group/name/all", "sys/namespaces/late");
    await to.write("plain/own", { key: "made here" });
    const report = await imported("-delete", "-yes");
    expect((report["deleted"] as string[]).toSorted()).toEqual([
      "auth/approle/role/web",
      has("identity/group/id/"),
      "plain/a/b",
      "secret/app",
      "sys/mounts/transit",
      "sys/namespaces/late",
    ]);
    expect(new Set(report["deleted_at_source"] as string[])).toEqual(
      new Set(["pki/roles/web", "secret/other", "sys/mounts/plain"]),
    );
    expect([await to.keys("plain/"), await to.keys("secret/metadata/")]).toEqual([["own"], ["other"]]);
    expect([await to.keys("identity/group/name"), await to.keys("pki/roles")]).toEqual([["staff"], ["web"]]);
  });

  it("does not advise deleting a mount that was made here, which would destroy its data", async () => {
    await from.write("sys/mounts/twin", { type: "kv", config: { max_lease_ttl: "1h" } });
    await to.write("sys/mounts/twin", { type: "kv", config: { max_lease_ttl: "2h" } });
    expect((await imported("-only=twin/"))["reasons"]).toEqual({
      "sys/mounts/twin": "it was made here, and differs in default_lease_ttl, max_lease_ttl",
    });
  });
});

describe("an import that cannot bring a restriction", () => {
  withTwoServers();

  beforeAll(async () => {
    await from.fill({
      "sys/auth/userpass": { type: "userpass" },
      "sys/auth/approle": { type: "approle" },
      "sys/policies/acl/reader": { policy: rule("secret/*") },
      "sys/policies/acl/fence": { policy: rule("secret/data/payroll", "deny") },
      "auth/userpass/users/bob": { password: "pw", token_policies: ["reader"] },
      "auth/approle/role/fenced": { token_policies: ["reader", "fence"] },
      "auth/approle/role/free": { token_policies: ["reader"] },
    });
    const { id } = await from.write("identity/entity", { name: "bob", policies: ["fence"] });
    const alias = { name: "bob", canonical_id: id, mount_accessor: await from.accessor("userpass") };
    await from.write("identity/entity-alias", alias);
  });

  it("says in its plan what it will withhold, and does not count that as new", async () => {
    const { id } = await from.read("identity/entity/name/bob");
    const withoutPolicies = ["-plan", "-only=auth/approle", "-only=auth/userpass", "-only=identity"];
    const plan = await imported(...withoutPolicies);
    expect(plan["will_withhold"]).toEqual({
      "auth/approle/role/fenced": has("the policy sys/policies/acl/fence is not the same here"),
      [`identity/entity/id/${String(id)} (bob)`]: has("It is disabled here, because it would gain access"),
    });
    expect(plan["plan"]).toEqual(
      expect.arrayContaining(["roles", "entities"].map((what) => ({ what, new: 1, existing: 0 }))),
    );
    expect((await printed(...withoutPolicies)).out).toContain("gains access:\n  identity/entity/id/");
    expect((await imported("-plan"))["will_withhold"]).toEqual({});
  });

  it("says in its plan that a role has a setting which Strongroom refuses", async () => {
    await from.write("auth/token/roles/bound", {});
    from.amend("read auth/token/roles/bound", (role) => ({ ...role, token_strictly_bind_ip: true }));
    const plan = await imported("-plan");
    from.answers.clear();
    await from.remove("auth/token/roles/bound");
    expect(plan["will_withhold"]).toEqual({
      "auth/token/roles/bound": "Strongroom lacks its settings token_strictly_bind_ip",
    });
  });

  it("withholds the role and disables the entity that it restricted", async () => {
    to.refuse("update sys/policies/acl/fence", 400);
    const report = await imported("-keep-ids");
    const { id } = await from.read("identity/entity/name/bob");
    expect(report).toMatchObject({ code: 2, access: { gains: [] } });
    expect(report["failed"]).toEqual({ "sys/policies/acl/fence": "refused" });
    expect(report["withheld"]).toEqual({
      "auth/approle/role/fenced": has("the policy sys/policies/acl/fence is not the same here"),
      [`identity/entity/id/${String(id)} (bob)`]: has("It is disabled here, because it would gain access"),
    });
    expect(report["gaps"]).toEqual({
      "auth/approle/role/fenced": has("Withheld."),
      "sys/policies/acl/fence": "The import failed: refused",
      [`identity/entity/id/${String(id)}/disabled`]: has("It is disabled here"),
    });
    expect(await to.keys("auth/approle/role")).toEqual(["free"]);
    expect(await to.read("identity/entity/name/bob")).toMatchObject({ id, disabled: true });
  });

  it("completes both once the restriction arrives, and withdraws the gaps", async () => {
    expect(await imported()).toMatchObject({ code: 0 });
    expect(await to.keys("auth/approle/role")).toEqual(["fenced", "free"]);
    expect(await to.read("identity/entity/name/bob")).toMatchObject({ disabled: false });
    expect(JSON.stringify(await to.read("sys/bridge"))).not.toMatch(/Withheld|disabled|failed/);
  });

  it("names the clients that gain or lose access through a change made here", async () => {
    await to.write("sys/policies/acl/fence", { policy: rule("secret/data/lunch", "deny") });
    const { code, out } = await printed();
    expect(code).toBe(3);
    expect(out).toContain("ERROR: access gained:\n  auth/approle/role/fenced: read on secret/data/payroll\n");
    expect(out).toContain("entity bob through auth/userpass/users/bob: read on secret/data/payroll\n");
    expect(out).toContain("Access lost:\n  auth/approle/role/fenced: read on secret/data/lunch\n");
    expect(out).toContain("without a restriction of the source:\n  auth/approle/role/fenced: ");
  });

  it("withholds every new login if it cannot read the entities, and deletes none of them", async () => {
    await from.write("auth/approle/role/late", { token_policies: ["reader"] });
    from.refuse("list identity/entity/id");
    const report = await imported("-delete", "-yes");
    from.answers.clear();
    expect(report).toMatchObject({
      deleted: [],
      failed: { "identity/entity/id": has("Check the token in VAULT_REMOTE_TOKEN") },
      withheld: { "auth/approle/role/late": has("identity/entity/id could not be read") },
      gaps: { "identity/entity/id": has("The source did not show it") },
    });
  });
});

describe("an import of settings with secrets", () => {
  withTwoServers();
  const connection = () => ({
    plugin_name: "postgresql-database-plugin",
    connection_url: `postgresql://{{username}}:{{password}}@${from.host}/db`,
    username: "admin",
    password: "hunter2",
    verify_connection: false,
  });

  it("names the command that enters each, and leaves out what it cannot copy", async () => {
    const directory = { url: `ldap://${from.host}`, binddn: "cn=a", bindpass: "hunter2" };
    await from.fill({
      "sys/mounts/database": { type: "database" },
      "database/config/main": { ...connection(), allowed_roles: ["*"] },
      "sys/mounts/totp": { type: "totp" },
      "totp/keys/door": { key: "JBSWY3DPEHPK3PXP" },
      "sys/mounts/ssh": { type: "ssh" },
      "ssh/config/ca": { key_type: "ssh-ed25519" },
      "sys/mounts/taken": { type: "transit" },
      "taken/keys/key": { exportable: true },
      "sys/mounts/foreign": { type: "transit" },
      "sys/auth/ldap": { type: "ldap" },
      "auth/ldap/config": { ...directory, case_sensitive_names: true, rotation_period: "24h" },
      "auth/ldap/groups/Staff": { policies: "reader" },
      "auth/ldap/users/Ann": { groups: "Staff,Other" },
      "sys/auth/approle": { type: "approle" },
      "auth/approle/role/newer": {},
    });
    await to.write("sys/mounts/taken", { type: "kv" });
    from.amend("read sys/mounts", (table) => ({
      ...table,
      "foreign/": { ...(table["foreign/"] as Body), type: "nomad" },
    }));
    from.amend("read auth/approle/role/newer", (role) => ({ ...role, bound_planet: "mars" }));
    const report = await imported();
    expect(JSON.stringify(report)).not.toContain("hunter2");
    expect(report).toMatchObject({ code: 2, paused: ["auth/ldap/config"] });
    expect(report["gaps"]).toEqual({
      "auth/approle/role/newer": has("Withheld. Strongroom lacks its settings bound_planet"),
      "auth/ldap/config": has("bindpass=@FILE"),
      "database/config/main": has("password=@FILE"),
      foreign: has("Strongroom has no engine of the type nomad"),
      "ssh/config/ca": has("private_key=@FILE public_key=@FILE"),
      taken: "The import failed: the path has a mount of another type here",
      "taken/cache-config": has("Its mount did not arrive"),
      "taken/config/keys": has("Its mount did not arrive"),
      "totp/keys/door": has("The source does not hand them out"),
    });
    expect(await to.read("auth/ldap/users/Ann")).toEqual(await from.read("auth/ldap/users/Ann"));
    expect(await to.keys("auth/ldap/groups")).toEqual(["Staff"]);
  });

  it("cuts over a mount once its gap is mended, which resumes its schedule", async () => {
    const cutOver = (...flags: string[]) => to.run(["cut-over", "-only=auth/ldap/", ...flags]);
    expect(await cutOver()).toMatchObject({ code: 3, err: has("Nothing was cut over.") });
    expect(await cutOver("-plan")).toMatchObject({ code: 3, err: has("The cut-over would be refused.") });
    await to.write("auth/ldap/config", { bindpass: "hunter2" });
    expect(await cutOver("-plan")).toEqual({ code: 0, out: "\nPaused:\n  auth/ldap/config\n", err: "" });
    to.refuse("update auth/ldap/config");
    expect(await cutOver()).toMatchObject({ code: 2, out: has("Failed:\n  auth/ldap/config") });
    to.refuse("read sys/bridge");
    expect(await cutOver()).toMatchObject({ code: 3, err: has("The gaps were not examined") });
    to.answers.clear();
    expect(await cutOver()).toMatchObject({ code: 0, out: "\nRotating here from now on:\n  auth/ldap/config\n" });
    expect(await cutOver()).toMatchObject({ code: 0, out: "No static role or schedule is paused.\n" });
  });

  it("refuses its own server as the source, a place that the source lacks, and flags without their purpose", async () => {
    const refusal = (err: string) => ({ code: 1, err: has(err) });
    expect(await to.run(["import", "-only=secret/"], { other: to })).toMatchObject(refusal("is also the destination"));
    expect(await printed("-only=typo")).toMatchObject(refusal("Nothing at the source matches -only=typo/"));
    expect(await printed("-root-tokens")).toMatchObject(refusal("-root-tokens needs -complete."));
    expect(await printed("-complete")).toMatchObject({ err: has("The source is a Strongroom") });
    expect(await to.run(["import", "-rate=-1", "file"])).toMatchObject(refusal("Invalid -rate"));
    expect(await to.run(["import", "-delete", "file"])).toMatchObject(refusal("-delete needs a server as the source"));
  });
});

describe("an import of soft-deleted transit keys", () => {
  withTwoServers();

  it("copies one that has a backup, and leaves out one that would need an export", async () => {
    await from.fill({
      "sys/mounts/transit": { type: "transit" },
      "transit/keys/backed": { exportable: true, allow_plaintext_backup: true },
      "transit/keys/exported": { exportable: true },
    });
    await from.remove("transit/keys/backed/soft-delete", "transit/keys/exported/soft-delete");
    expect(await imported()).toMatchObject({ left_out: [has("keys of transit/: exported.")] });
    expect(await to.read("transit/keys/backed")).toMatchObject({ soft_deleted: true });
  });
});

describe.each(["import", "export"])("an %s that cannot copy a secret", (command) => {
  withTwoServers();

  it("names it, and calls the copy equal only once it has arrived", async () => {
    for (const name of ["copied", "refused"]) await from.put(name);
    const copy = () => (command === "import" ? printed() : from.run(["export"], { other: to }));
    from.refuse("read secret/metadata/refused");
    const { code, out } = await copy();
    expect([code, out]).toEqual([2, expect.stringMatching(/The copy is incomplete.*secret\/refused/s)]);
    expect(out).not.toContain("equal");
    from.answers.delete("read secret/metadata/refused");
    expect(await copy()).toMatchObject({ code: 0, out: has("are equal at both ends") });
  });
});
