import type { MemoryCluster } from "@strongroom/system/testing";
import { wireCode } from "@strongroom/system/testing";
import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import {
  addExternalGroup,
  directoryLogin,
  directoryScene,
  identityPolicies,
  renewSelf,
} from "../directory/directory-scene.ts";
import { dnOf, group, membership, PASSWORD, PEOPLE, person, Slapd } from "../directory/slapd.ts";

const ODD_NAME = "zoë (a*b), c+d/e";
const ODD_DN = dnOf("zoë (a*b)\\, c\\+d/e");
const REFUSED = "invalid_request: ldap operation failed: failed to bind as user";
const LOCKED = "permission_denied: permission denied";
const DIRECT = { binddn: "", bindpass: "" };

const slapd = new Slapd([
  ...["bob", "leaver", "admins", "searcher"].map((uid) => person(uid)),
  person("JMuller"),
  group("My_LDAP_Group", dnOf("JMuller")),
  person(ODD_NAME, ODD_DN),
  group("R&D/100%", ODD_DN),
]);
let world: MemoryCluster;

const configure = (settings: object) => world.write("auth/ldap/config", settings);
const login = (name: string, password = PASSWORD) => directoryLogin(world, `ldap/login/${name}`, { password });
const outcomes = (names: readonly string[], password = PASSWORD) =>
  Promise.all(names.map((name) => wireCode(login(name, password))));

beforeEach(async () => {
  world = await directoryScene();
  await configure(slapd.loginConfig);
  await world.write("auth/ldap/groups/ADMINS", { policies: "admin" });
});

describe.each([
  ["a search account", {}],
  ["an anonymous search", { ...DIRECT, discoverdn: true, anonymous_group_search: true }],
  ["a direct bind", DIRECT],
])("an LDAP login with %s", (_mode, settings) => {
  beforeEach(() => configure(settings));

  it("grants the policies of the mount, the user and the groups", async () => {
    await configure({ token_policies: "all" });
    await world.write("auth/ldap/users/ada", { policies: "own", groups: "local" });
    await world.write("auth/ldap/groups/local", { policies: "local" });
    expect((await login("ada")).policies).toEqual(["admin", "all", "default", "local", "own"]);
    expect((await login("bob")).policies).toEqual(["all", "default"]);
  });

  it("answers an unknown name like a wrong password", async () => {
    expect(await outcomes(["ada", "unknown"], "wrong")).toEqual([REFUSED, REFUSED]);
    await expect(login("ada", "")).rejects.toThrow("missing password");
  });

  it("treats the syntax of filters and DNs in a name as text", async () => {
    await world.write("auth/ldap/groups/r&d/100%", { policies: "research" });
    expect((await login(ODD_NAME)).policies).toEqual(["default", "research"]);
    const piece = fc.constantFrom(
      "*",
      ")",
      "(",
      ")(uid=*",
      ",ou=people",
      "+cn=ada",
      "=",
      '"',
      "#",
      ";",
      "{{.UserAttr}}",
    );
    const endings = fc.sample(fc.string({ unit: piece, minLength: 1, maxLength: 3 }), { seed: 1, numRuns: 25 });
    const names = new Set(["ada*", ...endings.map((ending) => `ada${ending}`)]);
    expect(new Set(await outcomes([...names]))).toEqual(new Set([REFUSED]));
  });

  it("gives all spellings of a name one entity and one lockout", async () => {
    const spellings = ["ada", "ADA", " Ada ", "ａｄａ", "a\u00adda"];
    const { entityId } = await login("ada");
    await configure({ username_as_alias: true, case_sensitive_names: true });
    for (const name of spellings) expect((await login(name)).entityId).toBe(entityId);
    const guesses = await outcomes([...spellings, ...spellings], "wrong");
    expect(guesses.filter((outcome) => outcome === REFUSED)).toHaveLength(5);
    expect(await outcomes(["ada", "bob"])).toEqual([LOCKED, "ok"]);
    expect(JSON.stringify(await world.read("sys/locked-users"))).toContain('"alias_identifiers":["ada"]');
    await world.write(`sys/locked-users/${await world.accessor("ldap")}/unlock/Ada`);
    expect(await outcomes(["ada"])).toEqual(["ok"]);
  });

  it("refuses users that the filter excludes", async () => {
    await configure({ userfilter: "(&(mail=*)({{.UserAttr}}={{ .Username }}))" });
    expect(await outcomes(["ada", "bob"])).toEqual(["ok", REFUSED]);
  });
});

describe("an LDAP login", () => {
  it.each(["jmuller", "JMULLER"])("matches the alias %s only without case_sensitive_names", async (name) => {
    await configure({ case_sensitive_names: false });
    const { id } = await world.write("identity/entity", { policies: "own" });
    await world.write("identity/entity-alias", {
      name,
      canonical_id: id,
      mount_accessor: await world.accessor("ldap"),
    });
    await addExternalGroup(world, "ldap", "MY_LDAP_GROUP");
    const { token } = await login("jmuller");
    await renewSelf(world, token);
    expect(await identityPolicies(world, token)).toEqual(["external", "own"]);
    await configure({ case_sensitive_names: true });
    await expect(login("jmuller")).rejects.toThrow("differs only in case");
  });

  it("needs the second factor of an entity whose alias has another case", async () => {
    const { id } = await world.write("identity/entity");
    await world.write("identity/entity-alias", {
      name: "Ada",
      canonical_id: id,
      mount_accessor: await world.accessor("ldap"),
    });
    const { method_id } = await world.write("identity/mfa/method/totp", { issuer: "Test" });
    await world.write("identity/mfa/login-enforcement/ada", { mfa_method_ids: method_id, identity_entity_ids: id });
    expect(await login("Ada")).toMatchObject({
      token: "",
      mfaRequirement: { constraints: { ada: [{ id: method_id }] } },
    });
  });

  it("has one directory of leases for all spellings of a name", async () => {
    for (const name of ["ADA", " Ada ", "ａｄａ", "a\u00adda"]) await login(name);
    expect(await world.data("list", "sys/leases/lookup/auth/ldap/login/")).toEqual({ keys: ["ada/"] });
  });

  it("identifies a user by the entry, whichever attribute has matched", async () => {
    await configure({ userfilter: "(|(uid={{.Username}})(mail={{.Username}})(sn={{.Username}}))" });
    expect((await login("lovelace@example.org")).entityId).toBe((await login("ada")).entityId);
    await outcomes(Array(5).fill("lovelace@example.org"), "wrong");
    expect(await outcomes(["ada", "example"])).toEqual([LOCKED, REFUSED]);
    world.time.advance(15 * 60_000);
    expect(await outcomes(["ada"])).toEqual(["ok"]);
  });

  it("reads groups from memberOf", async () => {
    slapd.apply(group("Ops", dnOf("bob")));
    await world.write("auth/ldap/groups/ops", { policies: "ops" });
    await configure({ groupdn: PEOPLE, groupfilter: "(uid={{.Username}})", groupattr: "memberOf" });
    expect((await login("bob")).policies).toEqual(["default", "ops"]);
    expect((await login("admins")).policies).toEqual(["default"]);
  });

  it("takes a filter with white space between its parts, and refuses a malformed one when it is written", async () => {
    const { policies } = await login("ada");
    await configure({ groupfilter: "(& (objectClass=*)\n  (|(member={{.UserDN}}) (memberUid={{.Username}}) ) )" });
    expect((await login("ada")).policies).toEqual(policies);
    await expect(configure({ groupfilter: "(&(member={{.UserDN}})" })).rejects.toThrow("invalid groupfilter");
    await expect(configure({ userfilter: "{{.Username}}" })).rejects.toThrow("invalid userfilter");
  });

  it("asks the directory again at each renewal", async () => {
    await addExternalGroup(world, "ldap", "admins");
    slapd.apply(membership("add", "leaver"));
    const mapped = await login("leaver");
    await world.data("delete", "auth/ldap/groups/admins");
    await expect(renewSelf(world, mapped.token)).rejects.toThrow("policies have changed");
    const { token } = await login("leaver");
    expect(await identityPolicies(world, token)).toEqual(["external"]);
    expect(JSON.stringify(await world.write("auth/token/lookup", { token }))).not.toContain(PASSWORD);
    slapd.apply(membership("delete", "leaver"));
    await renewSelf(world, token);
    expect(await identityPolicies(world, token)).toEqual([]);
    slapd.apply(`dn: ${dnOf("leaver")}\nchangetype: delete`);
    await expect(renewSelf(world, token)).rejects.toThrow("no longer accepted");
  });

  it("does not count failures of the directory against the user", async () => {
    await configure({ bindpass: "outdated" });
    const failure = `external_error: ${slapd.url}: the bind failed: invalidCredentials (49)`;
    expect(new Set(await outcomes(Array(6).fill("ada")))).toEqual(new Set([failure]));
    await configure(slapd.loginConfig);
    expect(await outcomes(["ada"])).toEqual(["ok"]);
  });

  it("is limited to the configured networks", async () => {
    await configure({ token_bound_cidrs: "192.0.2.0/24" });
    await expect(login("ada")).rejects.toThrow("permission denied");
  });
});

describe("the settings of the ldap method", () => {
  it("hide the password, and survive a refused change", async () => {
    await expect(configure({ userfilter: "(uid={{.Name}})" })).rejects.toThrow("invalid userfilter");
    await expect(configure({ userattr: "uid)(" })).rejects.toThrow("name of an attribute");
    const shown = await world.read("auth/ldap/config");
    expect(shown).toMatchObject({ url: slapd.url, userattr: "uid" });
    expect(shown).not.toHaveProperty("bindpass");
  });

  it("list mappings by their names, in pages", async () => {
    for (const name of ["a/b", "z"]) await world.write(`auth/ldap/groups/${name}`);
    expect(await world.data("list", "auth/ldap/groups/")).toEqual({ keys: ["a/b", "admins", "z"] });
    const query = new Map(Object.entries({ after: ["a/b"], limit: ["1"] }));
    expect(await world.data("list", "auth/ldap/groups/", { query })).toEqual({ keys: ["admins"] });
    await expect(world.write("auth/ldap/users/ada", { policies: " Root" })).rejects.toThrow("root policy");
  });
});

describe("config/rotate-root", () => {
  const rotate = () => world.write("auth/ldap/config/rotate-root");

  it("sets a password by the policy, while logins and renewals go on", async () => {
    const policy = 'length = 20\nrule "charset" { charset = "0123456789" }';
    await world.write("sys/policies/password/digits", { policy });
    const settings = { password_policy: "digits", rotation_url: slapd.url, schema: "openldap" };
    await configure({ binddn: dnOf("searcher"), bindpass: PASSWORD, ...settings });
    const { token } = await login("bob");
    let isRotating = true;
    const clients = [() => login("ada"), () => login("bob"), () => renewSelf(world, token)].map(async (request) => {
      do await request();
      while (isRotating);
    });
    for (let rotations = 0; rotations < 10; rotations++) await rotate();
    isRotating = false;
    await Promise.all(clients);
    expect(slapd.accepts(dnOf("searcher"), PASSWORD)).toBe(false);
    expect(await world.read("auth/ldap/config")).toMatchObject(settings);
    await world.data("delete", "sys/policies/password/digits");
    await expect(rotate()).rejects.toThrow("digits");
  });

  it.each([
    [DIRECT, "nothing to rotate"],
    [{ schema: "RACF" }, "only the schemas"],
    [{ rotation_url: "ldap://127.0.0.1:1" }, "cannot connect"],
    [{}, "no entry for"],
  ])("is refused with %j, and logins go on", async (settings, message) => {
    await configure(settings);
    await expect(rotate()).rejects.toThrow(message);
    await login("ada");
  });
});
