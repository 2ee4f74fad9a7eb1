/** What roles and sets do with the accounts that they have. None of it needs the directory, which ends each connection. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { EffectMount } from "../testing/effect-mount.ts";
import { START_MS } from "../testing/test-mount.ts";
import { ACCOUNTS, type AccountRow, accountId, addAccount, requireAccount, rotated } from "./account-row.ts";
import { ldapFactory } from "./backend.ts";
import { SETS } from "./library/set-row.ts";
import { STATIC_ROLES } from "./static/role-row.ts";

const HOUR_MS = 3_600_000;
const BUSY = { password: "next", busyUntilMs: START_MS + 1 };
const down = createServer((socket) => socket.destroy());
let mount: EffectMount;

const refusal = async (request: string, body?: object) => (await mount.ask(request, body)).error;
const write = async (path: string, body: object) => expect(await refusal(`POST ${path}`, body)).toBe(undefined);
const account = (name: string) => requireAccount(mount.storage, accountId(name));
const change = (name: string, members: Partial<AccountRow>) =>
  ACCOUNTS.write(mount.storage, accountId(name), { ...account(name), ...members });

function actAs(token: number, entityId = ""): void {
  mount.caller = {
    accessor: "",
    displayName: "",
    policies: [],
    entityId,
    metadata: new Map(),
    tokenHash: new Uint8Array(32).fill(token),
  };
}

beforeAll(() => once(down.listen(0, "127.0.0.1"), "listening"));
afterAll(() => void down.close());
afterEach(() => mount.close());
beforeEach(async () => {
  mount = new EffectMount(ldapFactory);
  await write("config", {
    url: `ldap://127.0.0.1:${(down.address() as AddressInfo).port}`,
    binddn: "cn=admin",
    bindpass: "s3cret",
  });
  const add = (username: string, owner: string, more = {}) =>
    addAccount(mount.storage, accountId(username), { username, dn: "", owner, password: `${username}-1`, ...more });
  add("app", "static-role/app", { periodSeconds: 3600, dueMs: START_MS + HOUR_MS });
  STATIC_ROLES.write(mount.storage, "app", { accountId: accountId("app") });
  for (const name of ["a", "b"]) add(name, "library/team");
  const settings = { ttl: 600, max_ttl: 3600, disable_check_in_enforcement: false };
  SETS.write(mount.storage, "team", { settings, accountIds: ["a", "b"].map(accountId) });
  actAs(1);
});

describe("a static role", () => {
  const cred = () => mount.data("GET static-cred/app");

  it("moves its next rotation with its period, and keeps its entry", async () => {
    mount.nowMs += HOUR_MS / 2;
    await write("static-role/app", { username: "app", rotation_period: "2h", password: "ignored" });
    expect(await cred()).toMatchObject({ password: "app-1", rotation_period: 7200, ttl: 5400 });
    for (const [fields, reason] of [
      [{ username: "other" }, "cannot update static account username"],
      [{ dn: "cn=other" }, "cannot update static account dn"],
      [{ rotation_period: 4 }, "5 seconds or more"],
      [{ pending_password: "next" }, "that is paused"],
    ] as const) {
      expect(await refusal("POST static-role/app", fields)).toContain(reason);
    }
    await write("static-role/app", { rotation_period: 5 });
    expect(await cred()).toMatchObject({ ttl: 0 });
  });

  it("takes passwords while it is paused, and resumes with the other server's open rotation", async () => {
    await write("static-role/app", { paused: true });
    mount.nowMs += 2 * HOUR_MS;
    await mount.tick();
    expect(await refusal("POST rotate-role/app")).toContain("paused");
    await write("static-role/app", { pending_password: "app-2" });
    await write("static-role/app", { password: "app-2" });
    expect([account("app").password, account("app").pendingPassword]).toEqual(["app-2", undefined]);
    await write("static-role/app", { pending_password: "app-3" });
    await write("static-role/app", { paused: false });
    expect(account("app")).toMatchObject({ dueMs: mount.nowMs + HOUR_MS, pending: { password: "app-3" } });
    expect(await cred()).toMatchObject({ password: "app-2", ttl: 0 });
    expect(await refusal("POST static-role/app", { paused: true })).toContain("being rotated");
  });

  it("serves a pending password that works, and counts that time as the rotation's", async () => {
    change("app", { pending: { ...BUSY, isServed: true, servedMs: START_MS } });
    expect(await cred()).toMatchObject({ password: "next", last_password: "app-1" });
    const after = rotated(account("app"), { password: "next", nowMs: START_MS + 5 });
    expect(after).toMatchObject({ lastPassword: "app-1", rotatedMs: START_MS, dueMs: START_MS + 5 + HOUR_MS });
  });

  it("is deleted with its account, but not while a node may be setting the password", async () => {
    change("app", { pending: BUSY });
    expect(await refusal("DELETE static-role/app")).toContain("being rotated");
    mount.nowMs += 1;
    for (const _time of [1, 2]) expect(await refusal("DELETE static-role/app")).toBe(undefined);
    expect([(await mount.ask("GET static-role/app")).status, ACCOUNTS.read(mount.storage, accountId("app"))]).toEqual([
      404,
      undefined,
    ]);
  });

  it("keeps its password while the directory is down, and keeps the engine from binding as its entry", async () => {
    const before = account("app");
    mount.nowMs += HOUR_MS;
    await expect(mount.tick()).rejects.toThrow(/LDAP|directory/i);
    expect(await refusal("POST rotate-role/app")).toMatch(/LDAP|directory/i);
    expect(account("app")).toEqual(before);
    expect(await refusal("POST config", { binddn: "APP", bindpass: "a" })).toContain("managed by static-role/app");
  });
});

describe("a library set", () => {
  const checkOut = (fields?: object) => mount.data("POST library/team/check-out", fields);
  const checkIn = (names?: string) => mount.ask("POST library/team/check-in", { service_account_names: names });

  it("lends each account once, for at most its ttl", async () => {
    expect(await checkOut({ ttl: 60 })).toEqual({ service_account_name: "a", password: "a-1" });
    expect(mount.lease.expireTimeMs).toBe(START_MS + 60_000);
    actAs(2, "ada");
    expect(await checkOut({ ttl: 601 })).toMatchObject({ service_account_name: "b" });
    expect(mount.lease.expireTimeMs).toBe(START_MS + 600_000);
    expect(await refusal("POST library/team/check-out")).toContain("No service accounts available");
    const lent = { available: false, borrower_client_token: expect.stringMatching(/^[0-9a-f]{64}$/) };
    expect(await mount.data("GET library/team/status")).toEqual({ a: lent, b: { ...lent, borrower_entity_id: "ada" } });
    expect(await refusal("DELETE library/team")).toContain("currently checked out");
    await mount.renew(mount.lease);
    ACCOUNTS.write(mount.storage, accountId("b"), rotated(account("b"), { password: "b-2", nowMs: START_MS }));
    await expect(mount.renew(mount.lease)).rejects.toThrow("already checked in");
  });

  it("takes an account back only from its borrower's token or entity", async () => {
    actAs(1, "ada");
    await checkOut();
    for (const entityId of ["", "bo"]) {
      actAs(2, entityId);
      expect((await checkIn("a")).error).toContain("on loan to another client");
      for (const names of [undefined, "b"]) expect((await checkIn(names)).text).toBe('{"check_ins":[]}');
    }
    expect((await checkIn("c")).error).toContain("is not in the set");
    actAs(2, "ada");
    await checkOut();
    expect((await checkIn()).error).toContain("several accounts are checked out");
    actAs(3);
    expect(await refusal("POST library/manage/team/check-in")).toContain("several accounts are checked out");
    await write("library/team", { disable_check_in_enforcement: true });
    expect((await checkIn()).error).toContain("several accounts are checked out");
  });

  it("lends nothing while it is paused, and only then takes passwords", async () => {
    expect(await refusal("POST library/team", { passwords: { a: "a-2" } })).toContain("only a paused set");
    await write("library/team", { paused: true });
    await write("library/team", { passwords: { a: "a-2" } });
    expect(await mount.data("GET library/team")).toMatchObject({ paused: true, ttl: 600 });
    expect(await refusal("POST library/team/check-out")).toContain("the set is paused");
    await write("library/team", { paused: false });
    expect([await checkOut(), await checkOut()]).toMatchObject([{ password: "a-2" }, { password: "b-1" }]);
    change("b", { pending: BUSY });
    expect(await refusal("POST library/team", { paused: true })).toContain("being rotated");
  });

  it("releases the accounts that leave it, and refuses settings without sense", async () => {
    expect(await refusal("POST library/team", { ttl: 3601 })).toContain("max_ttl may not be less");
    expect(await refusal("POST library/team", { service_account_names: [] })).toContain("must be provided");
    expect(await refusal("POST library/manage/team", { service_account_names: "a" })).toContain("is reserved");
    await write("library/team", { service_account_names: "b", ttl: 3601, max_ttl: 0 });
    expect(await mount.data("GET library/team")).toEqual({
      service_account_names: ["b"],
      ttl: 3601,
      max_ttl: 0,
      disable_check_in_enforcement: false,
    });
    await mount.ask("DELETE library/team");
    for (const name of ["a", "b"]) expect(() => account(name)).toThrow("no longer managed");
  });

  it("takes over a moved check-out of an account that it has and has not lent", async () => {
    await checkOut();
    const move = (service_account_name: string) => mount.moveLease({ set_name: "Team", service_account_name });
    expect(() => move("a")).toThrow("checked out here");
    expect(() => move("c")).toThrow("not in the set here");
    expect(move("b").internal).toMatchObject({ kind: "loan", set: "team", loanId: account("b").loan?.id ?? "?" });
  });
});
