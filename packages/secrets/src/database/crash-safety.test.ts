import { fromUtf8 } from "@strongroom/runtime";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { EffectMount } from "../testing/effect-mount.ts";
import { MortalNode } from "../testing/mortal-node.ts";
import { databaseFactory } from "./backend.ts";
import { CONNECTIONS } from "./connection-row.ts";
import { Postgres } from "./testing/postgres.ts";

const postgres = new Postgres();
const node = new MortalNode(postgres, /^[QP]/);
const mount = new EffectMount(databaseFactory);
mount.beforeCommit = node.step;
afterAll(() => mount.close());

/** Longer than a request may take. */
const LATER_MS = 120_000;

beforeAll(async () => {
  const port = await node.listen();
  await postgres.query("CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'first'");
  await postgres.query("CREATE ROLE batch LOGIN");
  await mount.ask("POST config/main", {
    plugin_name: "postgresql-database-plugin",
    connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${port}/postgres?sslmode=disable`,
    allowed_roles: "*",
    username: "admin",
    password: "first",
  });
  const creation = `CREATE USER "{{name}}" PASSWORD '{{password}}'; GRANT pg_read_all_data TO "{{name}}"`;
  await mount.ask("POST roles/reader", { db_name: "main", creation_statements: creation });
  await mount.ask("POST static-roles/batch", { db_name: "main", username: "batch", rotation_period: "1h" });
});

/** Runs `operation` again and again. Each time the node lives for one step more, until it survives. */
async function dieAtEachStep(operation: () => Promise<unknown>, check: () => Promise<void>): Promise<number> {
  for (let steps = 0; ; steps++) {
    node.live(steps);
    await operation().catch(() => undefined);
    const survived = !node.isDead;
    node.live();
    // The next leader takes over, and finds the database down at first.
    mount.restart();
    mount.nowMs += LATER_MS;
    node.isSystemUp = false;
    await mount.revoke().catch(() => undefined);
    await mount.tick().catch(() => undefined);
    expect(await mount.ask("POST rotate-role/batch")).toMatchObject({ status: 500 });
    node.isSystemUp = true;
    mount.nowMs += LATER_MS;
    await mount.revoke();
    await mount.tick();
    await check();
    if (survived) return steps;
  }
}

/** Every user has a lease, and every lease a user. */
async function checkUsers(): Promise<void> {
  const leased = [...mount.leases.values()].map(({ internal }) => internal["username"]);
  expect(new Set(await postgres.users())).toEqual(new Set(leased));
}

describe("a node that dies between any two steps", () => {
  beforeEach(() => mount.restart());

  it("leaves no user without a lease when it creates one", async () => {
    expect(await dieAtEachStep(() => mount.ask("GET creds/reader"), checkUsers)).toBe(5);
    expect(mount.leases.size).toBe(1);
  });

  it("leaves user and lease when it renews", async () => {
    expect(await dieAtEachStep(() => mount.renew(mount.lease), checkUsers)).toBe(4);
    expect(mount.leases.size).toBe(1);
  });

  it("leaves no lease without a user when it revokes", async () => {
    const revokeNew = async (): Promise<void> => {
      await mount.revoke(mount.lease);
    };
    const steps = await dieAtEachStep(revokeNew, async () => {
      await checkUsers();
      expect(mount.leases.size).toBe(0);
      await mount.ask("GET creds/reader");
    });
    expect(steps).toBe(10);
  });

  it("knows the password of the connection when it rotates it", async () => {
    const steps = await dieAtEachStep(
      () => mount.ask("POST rotate-root/main"),
      async () => {
        expect(await mount.ask("GET creds/reader")).toMatchObject({ status: 200 });
        const row = fromUtf8(mount.storage.get("config/main") ?? new Uint8Array());
        expect(JSON.parse(row)).not.toHaveProperty("rotation");
      },
    );
    expect(steps).toBe(9);
  });

  it("knows the password of the connection when its schedule rotates it", async () => {
    const password = () => CONNECTIONS.require(mount.storage, "main").password;
    await mount.ask("POST static-roles/batch", { rotation_period: "1000h" });
    const written = { password: password(), verify_connection: false };
    await mount.ask("POST config/main", { ...written, rotation_period: "1h" });
    let before = password();
    const steps = await dieAtEachStep(
      () => {
        mount.nowMs += 3_600_000;
        return mount.tick();
      },
      async () => {
        expect(password()).not.toBe(before);
        before = password();
        await mount.tick();
        expect(password()).toBe(before);
        expect(await postgres.query("SELECT 1", { user: "admin", password: before })).toEqual([1]);
      },
    );
    expect(steps).toBe(10);
    expect((await mount.ask("POST config/main", written)).error).toContain("a rotation has replaced this password");
    expect(password()).toBe(before);
    await postgres.query(`ALTER ROLE admin PASSWORD '${written.password}'`);
    expect(await mount.ask("POST config/main", { ...written, verify_connection: true })).toMatchObject({ status: 204 });
    await mount.ask("POST config/main", { rotation_period: 0 });
  });

  it("knows the password of a static role when it rotates it", async () => {
    const steps = await dieAtEachStep(
      () => mount.ask("POST rotate-role/batch"),
      async () => {
        const { password } = (await mount.data("GET static-creds/batch")) as { readonly password: string };
        expect(await postgres.query("SELECT 1", { user: "batch", password })).toEqual([1]);
      },
    );
    expect(steps).toBe(7);
  });

  it("leaves the credential of a static role with two users valid", async () => {
    for (const name of ["blue", "green"]) await postgres.query(`CREATE ROLE ${name} LOGIN`);
    const role = { db_name: "main", username: "blue", alternate_username: "green", rotation_period: "24h" };
    await mount.ask("POST static-roles/pair", role);
    const read = async () => (await mount.data("GET static-creds/pair")) as { username: string; password: string };
    let held = await read();
    const logIn = async (): Promise<void> => {
      for (const { username: user, password } of [held, await read()]) {
        expect(await postgres.query("SELECT current_user", { user, password })).toEqual([user]);
      }
    };
    let failure: unknown;
    const steps = await dieAtEachStep(
      async () => {
        held = await read();
        await mount.ask("POST rotate-role/pair").catch(() => undefined);
        failure = await logIn().catch((error: unknown) => error);
      },
      async () => {
        expect(failure).toBeUndefined();
        await logIn();
      },
    );
    expect(steps).toBe(11);
    expect((await read()).username).not.toBe(held.username);
  });
});
