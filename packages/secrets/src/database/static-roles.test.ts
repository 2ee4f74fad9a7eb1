/** What static roles do without their database. The connection leads to a port of the test that ends each connection. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { testContext } from "@strongroom/logical/testing";
import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { exposureHooks } from "../common/exposures.ts";
import { EffectMount } from "../testing/effect-mount.ts";
import { START_MS } from "../testing/test-mount.ts";
import { databaseFactory } from "./backend.ts";
import { CONNECTIONS } from "./connection-row.ts";
import { EXPOSED_PASSWORD } from "./exposed-password.ts";
import { STATIC_ROLES, type StaticRoleRow, staticRow } from "./static-role-row.ts";

const HOUR_MS = 3_600_000;
const ROLE = { db_name: "main", username: "app", rotation_period: "1h", password: "first", skip_import_rotation: true };
const OPEN = { password: "next", creates: false, repeated: false };
const down = createServer((socket) => socket.destroy());
let mount: EffectMount;

const connection = (fields: object = {}) => ({
  plugin_name: "postgresql-database-plugin",
  connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${(down.address() as AddressInfo).port}/db`,
  username: "root",
  password: "root-password",
  allowed_roles: "app*",
  verify_connection: false,
  ...fields,
});
const refusal = async (path: string, body?: object) => (await mount.ask(`POST ${path}`, body)).error;
const write = async (path: string, body: object) => expect(await refusal(path, body)).toBe(undefined);
const row = () => present(STATIC_ROLES.read(mount.storage, "app"), "the role exists");
const change = (members: Partial<StaticRoleRow>) => STATIC_ROLES.write(mount.storage, "app", { ...row(), ...members });
const creds = () => mount.data("GET static-creds/app");

beforeAll(() => once(down.listen(0, "127.0.0.1"), "listening"));
afterAll(() => void down.close());
afterEach(() => mount.close());
beforeEach(async () => {
  mount = new EffectMount(databaseFactory);
  await write("config/main", connection());
  await write("static-roles/app", ROLE);
});

describe("a static role", () => {
  it("serves an imported password until its rotation is due, and for seconds while one is open or waits", async () => {
    mount.nowMs += HOUR_MS / 4;
    const shown = { username: "app", password: "first", last_vault_rotation: null, rotation_period: 3600 };
    expect(await creds()).toEqual({ ...shown, ttl: 2700 });
    mount.nowMs += HOUR_MS;
    expect(await creds()).toMatchObject({ ttl: 0 });
    change({ waitsFor: "a consumer" });
    expect(await creds()).toMatchObject({ ttl: 5 });
    change({ rotation: OPEN });
    expect(await creds()).toEqual({ ...shown, ttl: 2 });
    expect((await mount.ask("GET static-creds/app")).warnings).toEqual([expect.stringContaining("being rotated")]);
    change({ rotation: { ...OPEN, isServed: true } });
    expect(await creds()).toMatchObject({ password: "next" });
    change({ password: "", rotation: OPEN });
    expect((await mount.ask("GET static-creds/app")).error).toContain("not known yet");
  });

  it.each([
    [{ db_name: "" }, "database name is a required field"],
    [{ db_name: "other" }, "failed to find entry for connection"],
    [{ username: "" }, "username is a required field"],
    [{ username: "other" }, "cannot update static account username"],
    [{ alternate_username: "a".repeat(1025) }, "longer than 1024"],
    [{ alternate_username: "app" }, "must differ"],
    [{ alternate_username: "root" }, 'which the connection "main" logs in as'],
    [{ alternate_username: "b", rotation_statements: "ALTER USER app" }, "must name the user"],
    [{ wait_for_consumers: "1m" }, "needs an alternate_username"],
    [{ credential_type: "rsa_private_key" }, "cannot update static account credential_type"],
    [{ rotation_period: 0 }, "rotation_period must be"],
    [{ rotation_schedule: "0 * * * *", rotation_window: 3599 }, "3600 seconds or more"],
    [{ pending_password: "next" }, "only an existing role that is paused"],
  ])("refuses change %# and stays as it is", async (fields, reason) => {
    const before = row();
    expect(await refusal("static-roles/app", fields)).toContain(reason);
    expect(row()).toEqual(before);
  });

  it.each([1, 2])("is read from format %i, and written in format 3", async (format) => {
    await write("static-roles/app", ROLE);
    const { verifiesLogin: _, ...members } = row();
    mount.storage.put("static-roles/app", utf8(JSON.stringify({ format, ...members, requests: 0 })));
    await write("static-roles/app", { rotation_period: "5h" });
    expect(await creds()).toMatchObject({ password: members.password, rotation_period: 18_000 });
    expect(fromUtf8(mount.storage.get("static-roles/app") ?? new Uint8Array())).toMatch(/^\{"format":3,/);
  });

  it("needs a free name that its connection allows, and a user without another owner", async () => {
    await write("roles/app-leased", { db_name: "main" });
    expect(await refusal("static-roles/app-leased", { ...ROLE, username: "b" })).toContain("names must be unique");
    expect(await refusal("static-roles/web", { ...ROLE, username: "b" })).toContain("not an allowed role");
    expect(await refusal("static-roles/app2", ROLE)).toContain('which the static role "app" rotates');
    expect(await refusal("config/second", connection({ username: "app" }))).toContain("use rotate-root/second");
    await mount.ask("DELETE static-roles/app");
    await write("static-roles/app2", ROLE);
    expect(await mount.data("LIST static-roles/")).toEqual({ keys: ["app2"] });
  });

  it("is neither read nor rotated once its connection no longer allows it", async () => {
    await write("config/main", connection({ allowed_roles: "other" }));
    expect((await mount.ask("GET static-creds/app")).error).toBe(
      '"app" is not an allowed role: add it to allowed_roles of its connection',
    );
    expect(await refusal("rotate-role/app")).toBe(
      '"app" is not an allowed role: add it to allowed_roles of its connection',
    );
    change({ rotation: OPEN });
    expect(await refusal("rotate-role/app")).toContain('database connection "main"');
    await mount.ask("DELETE config/main");
    expect(await creds()).toMatchObject({ password: "first" });
  });

  it.each([
    [{}, [{ alternate_username: "b" }]],
    [{}, [{ alternate_username: "b" }, { alternate_username: "" }]],
    [{ paused: true }, [{ paused: false }]],
  ])("has a password that stays known to a leaver when %j becomes %j", async (before, after) => {
    const hooks = exposureHooks(EXPOSED_PASSWORD);
    const context = { ...testContext(), storage: mount.storage };
    const reads = [{ timeMs: START_MS, version: 0, isWebhook: false }];
    await write("static-roles/app", before);
    await hooks.markDue(context, "static-creds/app", reads);
    mount.nowMs += HOUR_MS / 2;
    for (const fields of after) await write("static-roles/app", fields);
    expect(await hooks.assess(context, "static-creds/app", reads)).toMatchObject({ isDue: true });
    for (const password of ["second", "third"])
      staticRow("app").confirm(mount.storage, row(), { password, busyUntilMs: 0, nowMs: mount.nowMs });
    expect(await hooks.assess(context, "static-creds/app", reads)).toBe(undefined);
  });

  it.each(["", "c"])("takes the alternate_username %j only once no leaver knows the idle password", async (name) => {
    const context = { ...testContext(), storage: mount.storage };
    const reads = [{ timeMs: START_MS, version: 0, isWebhook: false }];
    await write("static-roles/app", { alternate_username: "b" });
    await exposureHooks(EXPOSED_PASSWORD).markDue(context, "static-creds/app", reads);
    await write("static-roles/app", { alternate_username: "b" });
    expect(await refusal("static-roles/app", { alternate_username: name })).toContain("rotate the role twice");
    for (const password of ["second", "third"])
      staticRow("app").confirm(mount.storage, row(), { password, busyUntilMs: 0, nowMs: mount.nowMs });
    // The sessions of the two users have not been ended.
    expect(await refusal("static-roles/app", { alternate_username: name })).toContain("rotate the role twice");
    exposureHooks(EXPOSED_PASSWORD).dismiss(context, "static-creds/app");
    await write("static-roles/app", { alternate_username: name });
    expect(row().alternate?.username ?? "").toBe(name);
  });

  it("shows its second user and its checks, and keeps that user while it is handed out", async () => {
    await write("static-roles/app", { alternate_username: "b", wait_for_consumers: "1m" });
    const shown = { alternate_username: "b", active_username: "app", verify_login: true, wait_for_consumers: 60 };
    expect(await mount.data("GET static-roles/app")).toMatchObject(shown);
    change({ alternate: { username: "b", isActive: true } });
    expect(await creds()).toMatchObject({ username: "b" });
    expect(await refusal("static-roles/app", { alternate_username: "c" })).toContain("is handed out");
    change({ alternate: { username: "b", isActive: false }, rotation: OPEN });
    await write("static-roles/app", { alternate_username: "", wait_for_consumers: 0 });
    expect(Object.keys((await mount.data("GET static-roles/app")) ?? {}).join()).not.toMatch(/alternate|verify|wait/);
    expect(row().rotation).toBe(undefined);
    change({ rotation: OPEN });
    expect(await refusal("static-roles/app", { alternate_username: "c" })).toContain("being rotated");
  });

  it("takes passwords only while it is paused, and resumes with the other server's open rotation", async () => {
    await write("static-roles/app", { password: "ignored" });
    await write("static-roles/app", { paused: true });
    mount.nowMs += 2 * HOUR_MS;
    await mount.tick();
    expect(await creds()).toMatchObject({ password: "first", paused: true });
    expect(await refusal("rotate-role/app")).toContain("paused");
    await write("static-roles/app", { pending_password: "second" });
    await write("static-roles/app", { password: "second" });
    expect([row().password, row().pendingPassword]).toEqual(["second", undefined]);
    await write("static-roles/app", { pending_password: "third" });
    await write("static-roles/app", { paused: false });
    expect(row()).toMatchObject({ password: "second", rotatedMs: mount.nowMs, rotation: { password: "third" } });
    expect(await refusal("static-roles/app", { paused: true })).toContain("being rotated");
  });

  it("stores the steps of a rotation, and turns to its other user at the end", async () => {
    await write("static-roles/app", { alternate_username: "b" });
    const steps = staticRow("app");
    for (const repeated of [false, true]) {
      steps.hold(mount.storage, row(), { pending: "next", busyUntilMs: START_MS + 1 });
      expect(row()).toMatchObject({ password: "first", rotation: { ...OPEN, repeated } });
    }
    steps.confirm(mount.storage, row(), { password: "next", busyUntilMs: START_MS, nowMs: START_MS });
    expect(row()).toMatchObject({ busyUntilMs: 0 });
    expect(await creds()).toMatchObject({
      username: "b",
      password: "next",
      ttl: 3600,
      last_vault_rotation: "2030-01-01T12:00:00Z",
    });
  });
});

describe("a database that is down", () => {
  it("fails a scheduled rotation without a write, once it is due", async () => {
    const before = row();
    mount.nowMs += HOUR_MS - 1;
    await mount.tick();
    mount.nowMs += 1;
    await expect(mount.tick()).rejects.toThrow('database connection "main"');
    expect(row()).toEqual(before);
  });

  it("leaves no rotation open and no new role after a request", async () => {
    const { skip_import_rotation: _skips, ...rotated } = { ...ROLE, username: "b" };
    for (const [path, body] of [["rotate-role/app"], ["rotate-root/main"], ["static-roles/app2", rotated]] as const)
      expect(await refusal(path, body), path).toMatch(/^database connection "main": (?!.*root-password)/);
    const { password, rotation } = CONNECTIONS.read(mount.storage, "main") ?? {};
    expect([password, rotation, row().password, row().rotation]).toEqual([
      "root-password",
      undefined,
      "first",
      undefined,
    ]);
    expect(await mount.data("LIST static-roles/")).toEqual({ keys: ["app"] });
  });

  it.each([
    [{ wait_for_consumers: "10m" }, 600_000],
    [{ wait_for_consumers: "2h", rotation_schedule: "0 13 * * *", rotation_window: "1h" }, 3_000_000],
  ])("is not called while the rotation of %j waits for consumers", async (fields, waitMs) => {
    await write("static-roles/app", { alternate_username: "b", ...fields });
    for (const ms of [0, waitMs - 1]) {
      mount.nowMs = START_MS + HOUR_MS + ms;
      await mount.tick();
      expect(row().waitsFor).toMatch(/^waits until 2030-01-01T13:[15]0:00Z for the consumers of b: .*no reports/);
    }
    mount.nowMs += 1;
    await expect(mount.tick()).rejects.toThrow('database connection "main"');
    expect(row().waitsFor).toBe(undefined);
    expect(mount.logged).toEqual([expect.stringContaining("app waits until"), expect.stringContaining("its deadline")]);
  });
});
