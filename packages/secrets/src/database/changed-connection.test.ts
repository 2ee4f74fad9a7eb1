import { SERVICE_PASSWORD } from "@strongroom/network/testing";
import { afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { EffectMount } from "../testing/effect-mount.ts";
import { databaseFactory } from "./backend.ts";
import { Postgres } from "./testing/postgres.ts";
import { TestProxy } from "./testing/proxy.ts";

const first = new Postgres();
const second = new Postgres();
let mount: EffectMount;

const configure = (name: string, more: object = {}) =>
  mount.ask(`POST config/${name}`, {
    plugin_name: "postgresql-database-plugin",
    connection_url: first.url,
    allowed_roles: "*",
    username: "admin",
    password: SERVICE_PASSWORD,
    ...more,
  });
const staticRole = (name: string, username: string, db_name = "main") =>
  mount.ask(`POST static-roles/${name}`, { db_name, username, rotation_period: "1h" });
const retired = () => [...mount.storage.rows.keys()].filter((path) => path.startsWith("retired/"));
const refusal = (text: string) => ({ status: 400, error: expect.stringContaining(text) });

beforeAll(async () => {
  for (const server of [first, second]) {
    for (const name of ["admin", "batch", "deputy", "a".repeat(63)])
      await server.query(`CREATE ROLE ${name} SUPERUSER LOGIN`);
  }
});

beforeEach(async () => {
  for (const server of [first, second]) await server.query(`ALTER ROLE admin PASSWORD '${SERVICE_PASSWORD}'`);
  mount = new EffectMount(databaseFactory);
  await configure("main");
  await mount.ask("POST roles/app", { db_name: "main", creation_statements: 'CREATE USER "{{name}}"' });
});

afterEach(() => mount.close());

describe("the user of a lease is dropped", () => {
  beforeEach(async () => {
    await mount.ask("GET creds/app");
    expect(await first.users()).toHaveLength(1);
  });

  async function revoke(): Promise<void> {
    await mount.tick();
    mount.restart();
    await mount.revoke(mount.lease);
    expect(await first.users()).toEqual([]);
    await mount.tick();
    expect(retired()).toEqual([]);
  }

  it("after its role and its connection were deleted, and the connection stays hidden", async () => {
    await mount.ask("POST rotate-root/main");
    expect(await mount.ask("DELETE config/main")).toMatchObject({ status: 204 });
    await expect(mount.renew(mount.lease)).rejects.toThrow("failed to find entry for connection");
    expect(await mount.ask("GET creds/app")).toMatchObject({ status: 400 });
    await mount.ask("DELETE roles/app");
    expect([await mount.ask("GET config/main"), await mount.ask("LIST config/")]).toMatchObject([
      { status: 404 },
      { status: 404 },
    ]);
    await revoke();
  });

  it.each([true, false])(
    "on its own server after the name has led to another (deleted before: %s)",
    async (deletes) => {
      await mount.renew(mount.lease);
      if (deletes) await mount.ask("DELETE config/main");
      await configure("main", { connection_url: second.url });
      await revoke();
    },
  );

  it("after the connection was made again with the password from before a rotation", async () => {
    await mount.ask("POST rotate-root/main");
    await mount.ask("DELETE config/main");
    await configure("main", { verify_connection: false });
    await revoke();
  });

  it("if the stored lease names no server", async () => {
    const { server: _server, ...internal } = mount.lease.internal;
    mount.leases.set(mount.lease.leaseId, { ...mount.lease, internal });
    await configure("main", { connection_url: second.url });
    await mount.ask("DELETE config/main");
    await revoke();
  });

  it("after its server has moved to another address", async () => {
    await mount.revoke(mount.lease);
    const proxy = new TestProxy(first.port);
    await configure("main", { connection_url: first.url.replace(String(first.port), String(await proxy.listen())) });
    await mount.ask("GET creds/app");
    await proxy.close();
    await configure("main");
    await revoke();
  });

  it("after another connection has rotated the password of the deleted one", async () => {
    await configure("other");
    await mount.ask("DELETE config/main");
    await mount.ask("POST rotate-root/other");
    await revoke();
  });
});

describe("a password has one owner, so the engine", () => {
  it("refuses a static role for the user that a connection really logs in as", async () => {
    expect(await staticRole("x", "admin")).toMatchObject(refusal("use rotate-root/main"));
    const url = first.url.replace("{{username}}", "ignored").replace("127.0.0.1", "LOCALHOST");
    await configure("other", { connection_url: `${url}&user=deputy`, verify_connection: false });
    expect(await staticRole("x", "deputy")).toMatchObject(refusal("use rotate-root/other"));
    await mount.ask("POST reset/main");
    expect(await staticRole("x", "batch")).toMatchObject({ status: 204 });
  });

  it("refuses a second static role for a user, also where the server would cut its name", async () => {
    await staticRole("x", "a".repeat(63));
    expect(await staticRole("y", "a".repeat(64))).toMatchObject(refusal('the static role "x" rotates'));
    await mount.ask("DELETE static-roles/x");
    expect(await staticRole("y", "a".repeat(63))).toMatchObject({ status: 204 });
  });

  it("takes the same name on another server, until a role or a connection is moved", async () => {
    await configure("far", { connection_url: second.url });
    await staticRole("x", "batch");
    expect(await staticRole("y", "batch", "far")).toMatchObject({ status: 204 });
    expect(await staticRole("y", "batch")).toMatchObject(refusal('the static role "x" rotates'));
    expect(await configure("far")).toMatchObject(refusal("a password has one owner"));
    expect(await configure("main", { username: "batch" })).toMatchObject(refusal("use rotate-root/main"));
  });

  it("takes one of two static roles that are created at once", async () => {
    const answers = await Promise.all(["x", "y"].map((name) => staticRole(name, "batch")));
    expect(answers.map(({ status }) => status).toSorted((a, b) => a - b)).toEqual([204, 400]);
  });

  it("gives a new root password to every connection with the same login", async () => {
    await configure("other", { connection_url: first.url.replace("/postgres?", "/template1?") });
    await configure("far", { connection_url: second.url });
    await mount.ask("POST rotate-root/main");
    for (const name of ["main", "other", "far"])
      expect(await mount.ask(`POST config/${name}`, {})).toMatchObject({ status: 204 });
  });

  it("rotates the user of the URL, not that of the field", async () => {
    await configure("main", { connection_url: first.url.replace("{{username}}", "admin"), username: "batch" });
    await mount.ask("POST rotate-root/main");
    await expect(first.query("SELECT 1", { user: "admin" })).rejects.toThrow("password authentication failed");
    expect(await mount.ask("POST config/main", {})).toMatchObject({ status: 204 });
  });
});

describe("while a rotation is open", () => {
  /** The node dies when the database has the new password. */
  async function interrupt(request: string): Promise<void> {
    let commits = 0;
    mount.beforeCommit = () => {
      if (++commits === 2) throw new Error("the node has died");
    };
    await expect(mount.ask(request)).rejects.toThrow("died");
  }

  it("clients are told to read a static password again soon, until the leader has completed it", async () => {
    await staticRole("x", "batch");
    await interrupt("POST rotate-role/x");
    const { text, warnings } = await mount.ask("GET static-creds/x");
    expect([JSON.parse(text).ttl, warnings]).toEqual([2, [expect.stringContaining("being rotated")]]);
    mount.nowMs += 10_000;
    await mount.tick();
    const { password, ttl } = (await mount.data("GET static-creds/x")) as { password: string; ttl: number };
    expect([ttl, await first.query("SELECT 1", { user: "batch", password })]).toEqual([3600, [1]]);
  });

  it("writing the connection again does not lose its new password", async () => {
    await interrupt("POST rotate-root/main");
    expect(await configure("main", { password: "other", verify_connection: false })).toMatchObject({ status: 429 });
    expect(await configure("main")).toMatchObject({ status: 204 });
    mount.nowMs += 60_000;
    await mount.tick();
    expect(await mount.ask("POST config/main", {})).toMatchObject({ status: 204 });
  });
});
