import { eventually } from "@strongroom/runtime/testing";
import type { MemoryCluster } from "@strongroom/system/testing";
import { authOf, bodyOf } from "@strongroom/system/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { directoryScene } from "./directory-scene.ts";
import { DYNAMIC_ROLE, dnOf, GROUPS, group, PASSWORD, person, Slapd, SUFFIX } from "./slapd.ts";

const slapd = new Slapd([
  ...["app", "kept", "lent1", "lent2"].map((uid) => person(uid)),
  person("fixed", `uid=fixed,ou=protected,${SUFFIX}`),
]);
let world: MemoryCluster;
let seed = 0;

interface Secret {
  readonly username: string;
  readonly password: string;
}

const works = ({ username, password }: Secret) => slapd.accepts(dnOf(username), password);
const newToken = async () => authOf(await world.node.call("update", "auth/token/create")).token;

async function lease(operation: "read" | "update", path: string, token = world.node.rootToken) {
  const result = await world.node.call(operation, `ldap/${path}`, { token });
  const data = bodyOf(result) as Secret & { readonly service_account_name?: string };
  const id = { lease_id: result.kind === "data" ? result.lease?.leaseId : undefined };
  return { ...data, username: data.service_account_name ?? data.username, id };
}

/** Lets virtual time pass until the leader's work has made `condition` true. */
function advanceUntil(condition: () => boolean | Promise<boolean>): Promise<void> {
  return eventually(async () => {
    world.time.advance(250);
    expect(await condition()).toBe(true);
  });
}

beforeEach(async () => {
  // The directory rejects recent passwords, so each world needs other ones.
  world = await directoryScene(++seed);
  world.node.core.background.start();
  await world.write("ldap/config", slapd.engineConfig);
});

afterEach(() => world.node.core.background.close());

describe("a dynamic LDAP user", () => {
  const users = () => slapd.values("(uid=v_*)", "uid");

  it("exists as long as its lease, even if the role is deleted", async () => {
    await world.write("ldap/role/team/web", {
      ...DYNAMIC_ROLE,
      deletion_ldif: btoa(DYNAMIC_ROLE.deletion_ldif),
      default_ttl: "1h",
    });
    expect(await world.data("list", "ldap/role/team/")).toEqual({ keys: ["web"] });
    const user = await lease("read", "creds/Team/Web");
    expect(works(user)).toBe(true);
    expect(slapd.values("(cn=Admins)", "member")).toContain(dnOf(user.username));
    await world.write("sys/leases/renew", user.id);
    await world.data("delete", "ldap/role/team/web");
    await expect(world.write("sys/leases/renew", user.id)).rejects.toThrow("unknown role");
    world.time.advance(3_600_000);
    await advanceUntil(() => users().length === 0);
  });

  it.each([DYNAMIC_ROLE.deletion_ldif, ""])("is removed if its creation fails midway (%#)", async (rollback_ldif) => {
    const creation_ldif = DYNAMIC_ROLE.creation_ldif.replace("cn=Admins", "cn=missing");
    await world.write("ldap/role/web", { ...DYNAMIC_ROLE, creation_ldif, rollback_ldif });
    await expect(lease("read", "creds/web")).rejects.toThrow("noSuchObject (32)");
    await advanceUntil(() => users().length === 0);
  });

  it("is removed after the configuration was deleted", async () => {
    await world.write("ldap/role/web", DYNAMIC_ROLE);
    const user = await lease("read", "creds/web");
    await world.data("delete", "ldap/config");
    await world.write("sys/leases/revoke", user.id);
    expect(users()).toEqual([]);
  });

  it("leaves an existing entry with its name alone", async () => {
    await world.write("ldap/role/web", {
      ...DYNAMIC_ROLE,
      rollback_ldif: DYNAMIC_ROLE.deletion_ldif,
      username_template: "ada",
    });
    await expect(lease("read", "creds/web")).rejects.toThrow("entryAlreadyExists");
    await world.write("sys/leases/revoke-prefix/ldap");
    expect(works({ username: "ada", password: PASSWORD })).toBe(true);
  });
});

describe("a static LDAP role", () => {
  const create = (name: string, body: object) =>
    world.write(`ldap/static-role/${name}`, { rotation_period: "1h", ...body });
  const read = () => world.read<Secret>("ldap/static-cred/app");

  it("rotates at its creation, on request and on schedule", async () => {
    await create("app", { username: "app" });
    const first = await read();
    expect([works(first), works({ ...first, password: PASSWORD })]).toEqual([true, false]);
    expect(slapd.values("(uid=app)", "userPassword")).toEqual([expect.stringMatching(/^\{SSHA\}/)]);
    await world.write("ldap/rotate-role/app");
    await world.write("ldap/static-role/app", { rotation_period: "10m" });
    const second = await read();
    expect(second).toMatchObject({ last_password: first.password, ttl: 600 });
    world.time.advance(600_000);
    await advanceUntil(async () => (await read()).password !== second.password);
    expect([works(second), works(await read())]).toEqual([false, true]);
  });

  it("has the directory's password after simultaneous rotations by a policy", async () => {
    await world.write("sys/policies/password/digits", {
      policy: 'length = 12\nrule "charset" { charset = "0123456789" }',
    });
    await world.write("ldap/config", { password_policy: "digits" });
    await create("app", { username: "app", dn: dnOf("app") });
    await Promise.all([1, 2, 3, 4].map(() => world.write("ldap/rotate-role/app")));
    expect((await read()).password).toMatch(/^\d{12}$/);
    expect(works(await read())).toBe(true);
  });

  it("can leave the password unchanged at first", async () => {
    await create("app", { username: "kept", skip_import_rotation: true });
    expect(await read()).toMatchObject({ password: "", ttl: 3600 });
    expect(works({ username: "kept", password: PASSWORD })).toBe(true);
  });

  it("is not created for an entry that it cannot own", async () => {
    await create("app", { username: "app" });
    await expect(create("app", { username: "kept" })).rejects.toThrow("cannot update static account username");
    await expect(create("b", { username: "b", dn: `UID=App, ou=people,${SUFFIX}` })).rejects.toThrow("already managed");
    await expect(create("b", { username: "kep*" })).rejects.toThrow("no single entry");
    await expect(create("b", { username: "strongroom" })).rejects.toThrow("use rotate-root");
    await expect(create("b", { username: "fixed" })).rejects.toThrow("insufficientAccessRights");
    expect(await world.data("list", "ldap/static-role/")).toEqual({ keys: ["app"] });
    await world.data("delete", "ldap/static-role/app");
    await create("b", { username: "app" });
  });

  it("keeps its entry from becoming the engine's own account, however that is spelled", async () => {
    await create("app", { username: "app" });
    const { password: bindpass } = await read();
    for (const binddn of [dnOf("app"), `UID=App, ou=people,${SUFFIX}`]) {
      await expect(world.write("ldap/config", { binddn, bindpass })).rejects.toThrow("managed by static-role/app");
    }
  });
});

it("tries the login of a leased user whose role first creates a group", async () => {
  await world.write("ldap/role/grouped", {
    creation_ldif: `${group("{{.Username}}", dnOf("ada"))}\n\n${DYNAMIC_ROLE.creation_ldif}`,
    deletion_ldif: `${DYNAMIC_ROLE.deletion_ldif}\n\ndn: cn={{.Username}},${GROUPS}\nchangetype: delete`,
    verify_login: true,
  });
  expect(await world.call("read", "ldap/creds/grouped")).not.toHaveProperty("warnings.0");
  await world.write("sys/leases/revoke-prefix/ldap/creds/grouped");
});

describe("an LDAP library", () => {
  const checkOut = (token?: string) => lease("update", "library/pool/check-out", token);
  const status = () => world.read<Record<string, { available: boolean }>>("ldap/library/pool/status");

  beforeEach(() => world.write("ldap/library/pool", { service_account_names: "lent1,lent2", ttl: "1h" }));

  it("lends each account to one client at a time", async () => {
    const results = await Promise.allSettled([1, 2, 3, 4, 5].map(() => checkOut()));
    const loans = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
    expect(loans.map(({ username }) => username).sort()).toEqual(["lent1", "lent2"]);
    expect(loans.map(works)).toEqual([true, true]);
    await expect(world.write("ldap/library/pool/check-in")).rejects.toThrow("several accounts");
    await expect(world.data("delete", "ldap/library/pool")).rejects.toThrow("currently checked out");
  });

  it("ends a loan after the configuration was deleted", async () => {
    const loan = await checkOut();
    await world.data("delete", "ldap/config");
    await world.write("sys/leases/revoke", loan.id);
    expect(works(loan)).toBe(false);
  });

  it("takes an account back only from its borrower or an operator", async () => {
    const loan = await checkOut(await newToken());
    const names = { service_account_names: loan.username };
    await expect(world.write("ldap/library/pool/check-in", names)).rejects.toThrow("is on loan to another client");
    expect(await world.write("ldap/library/pool/check-in")).toEqual({ check_ins: [] });
    expect(await world.write("ldap/library/manage/pool/check-in", names)).toEqual({ check_ins: ["lent1"] });
    expect(works(loan)).toBe(false);
  });

  it("ends a loan with its own lease, and not with an earlier one", async () => {
    const earlier = await checkOut();
    await world.write("ldap/library/pool/check-in");
    const loan = await checkOut();
    await expect(world.write("sys/leases/renew", earlier.id)).rejects.toThrow("already checked in");
    await world.write("sys/leases/revoke", earlier.id);
    await world.write("sys/leases/renew", loan.id);
    expect([loan.username, works(loan)]).toEqual([earlier.username, true]);
    world.time.advance(3_600_000);
    await advanceUntil(async () => (await status())["lent1"]?.available === true);
    expect([works(loan), works(await checkOut())]).toEqual([false, true]);
  });

  it("changes its members, and drops a new one whose password cannot be set", async () => {
    await expect(world.write("ldap/library/other", { service_account_names: "LENT1" })).rejects.toThrow(
      "by library/pool",
    );
    await expect(world.write("ldap/library/pool", { service_account_names: "lent2,app,fixed" })).rejects.toThrow(
      "(50)",
    );
    expect(await status()).toEqual({ lent2: { available: true }, app: { available: true } });
  });
});
