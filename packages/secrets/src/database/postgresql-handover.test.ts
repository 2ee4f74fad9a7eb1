/** What precedes the rotation of two users: the wait for consumers, and the test of the login. It needs a whole core. */

import { valueDigest } from "@strongroom/json/digest";
import { SERVICE_PASSWORD } from "@strongroom/network/testing";
import { metricsText } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, rewriteRow, TestNode } from "@strongroom/system/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { databaseFactory } from "./backend.ts";
import { Postgres } from "./testing/postgres.ts";

const postgres = new Postgres();
const CREDS = "db/static-creds/app";
let worlds = 0;

async function world() {
  const time = new VirtualTime();
  const node = new TestNode([databaseFactory], { store: new MemoryStore({ clock: time, timers: time }) });
  const [blue, green] = [`blue${++worlds}`, `green${worlds}`];
  onTestFinished(() => node.services.mounts.release());
  for (const name of [blue, green]) await postgres.query(`CREATE ROLE ${name} LOGIN`);
  await node.initialize();
  /** Returns the warnings. */
  const write = async (path: string, body: object = {}) => {
    const result = await node.call("update", path, { body });
    return ("warnings" in result ? (result.warnings ?? []) : []).join(" ");
  };
  await write("sys/mounts/db", { type: "database" });
  await write("db/config/main", {
    plugin_name: "postgresql-database-plugin",
    allowed_roles: "*",
    connection_url: postgres.url,
    username: "postgres",
    password: SERVICE_PASSWORD,
  });
  await write("sys/policies/acl/app", { policy: `path "${CREDS}" { capabilities = ["read"] }` });
  const { token } = authOf(await node.call("update", "auth/token/create", { body: { policies: ["app"] } }));
  const read = async () => bodyOf(await node.call("read", CREDS)) as { username: string; password: string };
  return {
    node,
    time,
    blue,
    green,
    token,
    write,
    read,
    role: (fields: object) => write("db/static-roles/app", { db_name: "main", username: blue, ...fields }),
    rotate: () => write("db/rotate-role/app"),
    user: async () => (await read()).username,
    report: async (host: string) => {
      const { username, password } = await read();
      const secrets = [{ path: CREDS, username, digest: valueDigest(password) }];
      await node.call("update", "sys/consumer-reports", { token, body: { host, instance: "1", secrets } });
    },
    pass: async (minutes: number) => {
      time.advance(minutes * 60_000);
      await node.core.background.run("scheduler");
    },
    listed: async (as?: string) => {
      const { items } = bodyOf(await node.call("read", "sys/expiring", as ? { token: as } : {})) as {
        items: Record<string, string>[];
      };
      return items.filter(({ name }) => name?.startsWith("db/")).map(({ kind, detail }) => `${kind}: ${detail}`);
    },
  };
}

describe("a rotation that waits for its consumers", () => {
  /** `slow` still has the idle user, and the next rotation is due. */
  async function waiting(fields: object = { rotation_period: "1h" }) {
    const scene = await world();
    await scene.role({ alternate_username: scene.green, wait_for_consumers: "3h", ...fields });
    for (const host of ["slow", "quick"]) await scene.report(host);
    await scene.rotate();
    scene.time.advance(1000);
    await scene.report("quick");
    return { ...scene, held: await scene.read() };
  }

  it("names the consumer to operators only, and goes on when that has the current user", async () => {
    const { node, pass, listed, read, held, report, user, green, token } = await waiting();
    const alerted = async () => {
      await node.core.background.run("expiring-counter");
      return metricsText(await node.dependencies.allMetrics()).match(/^strongroom_rotation_waiting.*/gm);
    };
    await pass(61);
    expect(await alerted()).toEqual([expect.stringMatching(/slow\/1 .* 1$/)]);
    expect(await listed()).toEqual([
      expect.stringMatching(
        /^waiting_rotation: .* of green\d+: 1 silent consumer has an old version: slow\/1 \(token\(app,default\)\)$/,
      ),
    ]);
    expect(await listed(token)).toEqual([]);
    expect(await read()).toMatchObject({ password: held.password, ttl: 5 });
    await report("slow");
    await pass(1);
    expect([await user(), await listed()]).toEqual([green, []]);
    // The clock has jumped during a count, so the next one is an hour away.
    await pass(59.5);
    await expect.poll(alerted).toBeNull();
  });

  it("waits for a silent consumer until the deadline, and no longer", async () => {
    const { pass, listed, user, blue, green } = await waiting();
    await pass(61);
    await pass(178);
    expect(await user()).toBe(blue);
    await pass(2);
    expect([await user(), await listed()]).toEqual([green, []]);
  });

  it("does not wait for a consumer that an operator has forgotten", async () => {
    const { node, pass, user, green } = await waiting();
    await pass(61);
    await node.call("delete", "sys/consumers/db/app", { query: new Map([["consumer", ["slow"]]]) });
    await pass(1);
    expect(await user()).toBe(green);
  });

  it("waits for a reader of the idle user that does not report, until the deadline", async () => {
    const { node, time, role, rotate, write, pass, listed, user, blue, green } = await world();
    await role({ alternate_username: green, wait_for_consumers: "3h", rotation_period: "1h" });
    await write("auth/token/create", { id: "cron", policies: ["app"] });
    await node.call("read", CREDS, { token: "cron" });
    time.advance(1000);
    await rotate();
    await pass(61);
    expect([await listed(), await user()]).toEqual([[expect.stringContaining("1 reader has last read an old")], blue]);
    await pass(180);
    expect(await user()).toBe(green);
  });

  it("never holds up a rotation by hand", async () => {
    const { pass, rotate, listed, user, green } = await waiting();
    await pass(61);
    await rotate();
    expect([await user(), await listed()]).toEqual([green, []]);
  });

  it("ends before the window of a schedule does", async () => {
    const { pass, listed, user, green } = await waiting({ rotation_schedule: "0 3 * * *", rotation_window: "1h" });
    for (let step = 0; step < 300 && (await listed()).length === 0; step++) await pass(5);
    expect(await listed()).toHaveLength(1);
    await pass(50);
    expect(await user()).toBe(green);
  });

  it("needs two users", async () => {
    const fields = { rotation_period: "1h", wait_for_consumers: "1h" };
    await expect((await world()).role(fields)).rejects.toThrow("needs an alternate_username");
  });
});

describe("a user that cannot log in", () => {
  it("is not handed out as a second user, and is listed until a rotation succeeds", async () => {
    const { role, rotate, read, listed, pass, user, green } = await world();
    await postgres.query(`ALTER ROLE ${green} NOLOGIN`);
    await role({ rotation_period: "2000h" });
    await role({ alternate_username: green });
    const { username, password } = await read();
    await expect(rotate()).rejects.toThrow(`"${green}" cannot log in`);
    await pass(3000);
    expect(await listed()).toEqual([expect.stringMatching(/^failed_rotation: .*not permitted to log in/)]);
    expect(await read()).toMatchObject({ username, password });
    await postgres.query("SELECT 1", { user: username, password });
    await postgres.query(`ALTER ROLE ${green} LOGIN`);
    await rotate();
    expect([await user(), await listed()]).toEqual([green, []]);
  });

  it("fails a scheduled rotation, which is tried again", async () => {
    const { role, listed, pass, user, blue, green } = await world();
    await role({ rotation_period: "1h", alternate_username: green });
    await postgres.query(`ALTER ROLE ${blue} VALID UNTIL '2001-01-01'`);
    await pass(61);
    expect([await user(), await listed()]).toEqual([green, [expect.stringContaining("cannot log in")]]);
    await postgres.query(`ALTER ROLE ${blue} VALID UNTIL 'infinity'`);
    await pass(10);
    expect([await user(), await listed()]).toEqual([blue, []]);
  });

  it("leaves no role behind if it is the first to be handed out", async () => {
    const { role, read, green } = await world();
    await postgres.query(`ALTER ROLE ${green} NOLOGIN`);
    await expect(role({ rotation_period: "1h", alternate_username: green })).rejects.toThrow("cannot log in");
    await expect(read()).rejects.toThrow("unknown role");
  });

  it("only causes a warning with one user, or in a role that was stored in format 2", async () => {
    const single = await world();
    await postgres.query(`ALTER ROLE ${single.blue} NOLOGIN`);
    expect(await single.role({ rotation_period: "1h" })).toContain("cannot log in");
    await single.role({ verify_login: false });
    expect(await single.rotate()).toBe("");
    const { node, role, rotate, user, blue, green } = await world();
    await role({ rotation_period: "1h", alternate_username: green });
    await rewriteRow(node, { mount: "db/", path: "static-roles/app" }, (row) => ({
      ...row,
      verifiesLogin: undefined,
      format: 2,
      requests: 0,
    }));
    await role({ rotation_period: "2h" });
    await postgres.query(`ALTER ROLE ${blue} NOLOGIN`);
    expect([await rotate(), await user()]).toEqual([expect.stringContaining("cannot log in"), blue]);
  });

  it("is one that lacks the connection's database only if the other user has it", async () => {
    const { write, role, rotate, blue, green } = await world();
    await postgres.query("CREATE DATABASE closed");
    await postgres.query("REVOKE CONNECT ON DATABASE closed FROM PUBLIC");
    await write("db/config/main", {
      connection_url: postgres.url.replace(/\/postgres(?=\?|$)/, "/closed"),
      password: SERVICE_PASSWORD,
    });
    expect(await role({ rotation_period: "1h", alternate_username: green })).toBe("");
    await postgres.query(`GRANT CONNECT ON DATABASE closed TO ${green}`);
    await expect(rotate()).rejects.toThrow(`"${blue}" cannot log in`);
  });
});

describe("two users with different privileges", () => {
  it("cause a warning, unless one inherits those of the other", async () => {
    const { role, rotate, blue, green } = await world();
    await postgres.query("CREATE TABLE orders (id serial)");
    await postgres.query(`GRANT SELECT ON orders TO ${blue}`);
    const warning = await role({ rotation_period: "1h", alternate_username: green });
    expect(warning).toContain(`"${green}" lacks SELECT on public.orders`);
    await postgres.query(`GRANT ${blue} TO ${green}`);
    expect(await rotate()).toBe("");
  });
});
