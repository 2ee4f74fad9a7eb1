import { ldapAuthFactory } from "@strongroom/auth";
import type { LogicalStorage } from "@strongroom/logical";
import { ldapFactory } from "@strongroom/secrets";
import { EffectMount, EngineTrials, faultContract, MortalNode } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { laggingProxy } from "./lagging-proxy.ts";
import { DYNAMIC_ROLE, dnOf, PASSWORD, person, Slapd, SUFFIX } from "./slapd.ts";

/** Longer than a claim lasts. */
const LATER_MS = 60_000;

const slapd = new Slapd(["app", "lent", "searcher", "finder", "batch", "pooled"].map((uid) => person(uid)));
// Every LDAP message begins with the byte of "0".
const node = new MortalNode(slapd, /^0/);
const mount = new EffectMount(ldapFactory);
mount.beforeCommit = node.step;
mount.caller = {
  accessor: "",
  displayName: "ada",
  policies: [],
  entityId: "",
  metadata: new Map(),
  tokenHash: new Uint8Array(32),
};

const passwordOf = async (request: string) => ((await mount.data(request)) as { password: string }).password;

let url: string;

beforeAll(async () => {
  url = `ldap://127.0.0.1:${await node.listen()}`;
  await mount.ask("POST config", { ...slapd.engineConfig, url });
  await mount.ask("POST role/web", DYNAMIC_ROLE);
  await mount.ask("POST static-role/app", { username: "app", rotation_period: "30d" });
  await mount.ask("POST library/pool", { service_account_names: "lent" });
});

/** Runs `operation` with a node that lives one step longer each time. The next leader first finds the directory down. */
async function dieAtEachStep(operation: () => Promise<unknown>, check: () => unknown, at = mount): Promise<number> {
  for (let steps = 0; ; steps++) {
    node.live(steps);
    await operation().catch(() => undefined);
    const { isDead } = node;
    node.live();
    for (const isUp of [false, true]) {
      at.restart();
      at.nowMs += LATER_MS;
      node.isSystemUp = isUp;
      await at.revoke().catch(() => undefined);
      await at.tick().catch(() => undefined);
    }
    await check();
    if (!isDead) return steps;
  }
}

describe("the login behind a proxy", () => {
  const proxy = laggingProxy(slapd);
  const login = new EffectMount(ldapAuthFactory);
  const trials = new EngineTrials({ mount: login, objects: () => [] });
  const account = { binddn: dnOf("finder"), bindpass: PASSWORD };
  const run = async () =>
    expect(await login.respond("POST login/ada", { password: PASSWORD })).toMatchObject({ kind: "auth" });
  beforeAll(() =>
    trials.must("POST config", { ...slapd.loginConfig, ...account, url: `ldap://127.0.0.1:${proxy.port}` }),
  );
  faultContract({
    covers: "auth/ldap",
    proxy,
    operations: { "logs a user in": async () => ({ run, check: run }), ...trials.root("POST config/rotate-root", run) },
  });
});

describe("the engine behind a proxy", () => {
  const proxy = laggingProxy(slapd);
  const own = Object.assign(new EffectMount(ldapFactory), { caller: mount.caller });
  const objects = () => [...slapd.values("(uid=v_*)", "uid"), ...slapd.values("(cn=Admins)", "member")];
  const trials = new EngineTrials({ mount: own, objects });
  const works = ({ username = "pooled", password = "" }) => slapd.accepts(dnOf(username), password);
  const login = { binddn: `cn=strongroom,${SUFFIX}`, bindpass: PASSWORD };
  beforeAll(async () => {
    await trials.must("POST config", { ...slapd.engineConfig, ...login, url: `ldap://127.0.0.1:${proxy.port}` });
    await trials.must("POST role/web", DYNAMIC_ROLE);
    await trials.must("POST role/tried", { ...DYNAMIC_ROLE, verify_login: true });
    await trials.must("POST static-role/batch", { username: "batch", rotation_period: "10000h" });
    await trials.must("POST library/pool", { service_account_names: "pooled" });
  });
  // The other tests bind with the first password.
  afterAll(() =>
    slapd.apply(`dn: ${login.binddn}\nchangetype: modify\nreplace: userPassword\nuserPassword: ${PASSWORD}`),
  );
  const { "revokes a tried user": _same, ...tried } = trials.leased("a tried user", "GET creds/tried", works);
  faultContract({ covers: "ldap", proxy, operations: tried, sample: 0 });
  // A check-out does not call the directory.
  const { "issues a loan": _local, ...loans } = trials.leased("a loan", "POST library/pool/check-out", works);
  faultContract({
    covers: "ldap",
    proxy,
    operations: {
      ...trials.leased("a user", "GET creds/web", works),
      ...loans,
      ...trials.rotated("a password", { rotate: "POST rotate-role/batch", read: "GET static-cred/batch", works }),
      ...trials.root("POST rotate-root", () => trials.cycle("GET creds/web")),
    },
  });
});

describe("a node that dies between any two steps at a directory", () => {
  const checkUsers = () => expect(slapd.values("(uid=v_*)", "uid")).toHaveLength(mount.leases.size);

  it("leaves no entry without a lease", async () => {
    expect(await dieAtEachStep(() => mount.ask("GET creds/web"), checkUsers)).toBe(7);
    const checkAndCreate = async () => {
      expect(mount.leases.size).toBe(0);
      checkUsers();
      await mount.ask("GET creds/web");
    };
    expect(await dieAtEachStep(() => mount.revoke(mount.lease), checkAndCreate)).toBe(6);
  });

  it("knows the password of a static role, despite a password history", async () => {
    const check = async () => expect(slapd.accepts(dnOf("app"), await passwordOf("GET static-cred/app"))).toBe(true);
    expect(await dieAtEachStep(() => mount.ask("POST rotate-role/app"), check)).toBe(13);
  });

  it("announces each new password of a static role once", async () => {
    const announced = () => mount.storage.list("announced/");
    // As rows, announcements are undone with a transaction that does not commit.
    const announce: LogicalStorage["announce"] = ([change]) =>
      mount.storage.put(`announced/${change?.name}-${mount.storage.rows.size}`, new Uint8Array());
    Object.assign(mount.storage, { announce });
    const passwords = new Set([await passwordOf("GET static-cred/app")]);
    await dieAtEachStep(
      () => mount.ask("POST rotate-role/app"),
      async () => passwords.add(await passwordOf("GET static-cred/app")),
    );
    expect(await announced()).toEqual(Array(passwords.size - 1).fill(expect.stringMatching(/^app-/)));
  });

  it("knows the password of the bind account", async () => {
    const check = async () => expect(await mount.ask("POST rotate-role/app")).toMatchObject({ status: 204 });
    expect(await dieAtEachStep(() => mount.ask("POST rotate-root"), check)).toBe(11);
    expect(slapd.accepts(`cn=strongroom,${SUFFIX}`, PASSWORD)).toBe(false);
  });

  it("rotates the password of the bind account once for each period", async () => {
    await mount.ask("POST config", { rotation_period: "1h" });
    const rotatedMs = async () =>
      Date.parse(
        ((await mount.data("GET config")) as { last_bind_password_rotation: string }).last_bind_password_rotation,
      );
    let dueMs = 0;
    const rotateWhenDue = () => {
      dueMs = mount.nowMs += 3_600_000;
      return mount.tick();
    };
    const check = async () => {
      const atMs = await rotatedMs();
      mount.nowMs += LATER_MS;
      await mount.tick();
      expect([atMs >= dueMs, await rotatedMs()]).toEqual([true, atMs]);
      expect(await mount.ask("POST rotate-role/app")).toMatchObject({ status: 204 });
    };
    expect(await dieAtEachStep(rotateWhenDue, check)).toBe(12);
    await mount.ask("POST config", { rotation_period: 0 });
  });

  it("lets users log in at any step of a rotation of the search account", async () => {
    const login = new EffectMount(ldapAuthFactory);
    login.beforeCommit = node.step;
    const account = { binddn: dnOf("searcher"), bindpass: PASSWORD };
    await login.ask("POST config", { ...slapd.loginConfig, ...account, rotation_url: url, rotation_period: "1h" });
    const logIn = () => login.respond("POST login/ada", { password: PASSWORD });
    let interrupted: unknown;
    const rotateWhenDue = async () => {
      login.nowMs += 3_600_000;
      await login.tick().catch(() => undefined);
      interrupted = await logIn();
    };
    const check = async () => {
      expect([interrupted, await logIn()]).toMatchObject([{ kind: "auth" }, { kind: "auth" }]);
      expect(Buffer.from(login.storage.get("config") ?? []).includes('"pending"')).toBe(false);
      expect(slapd.accepts(account.binddn, PASSWORD)).toBe(false);
      interrupted = undefined;
    };
    expect(await dieAtEachStep(rotateWhenDue, check, login)).toBe(12);
    expect((await login.ask("POST config", account)).error).toContain("a rotation has replaced this bindpass");
  });

  it("never lends a password twice", async () => {
    let password = await passwordOf("POST library/pool/check-out");
    const check = async () => {
      expect(slapd.accepts(dnOf("lent"), password)).toBe(false);
      password = await passwordOf("POST library/pool/check-out");
      expect(slapd.accepts(dnOf("lent"), password)).toBe(true);
    };
    expect(await dieAtEachStep(() => mount.revoke(mount.lease), check)).toBe(12);
  });
});
