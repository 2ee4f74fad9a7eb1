import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { type RunningService, SERVICE_PASSWORD, SERVICE_START_MS, startService } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { EffectMount } from "../testing/effect-mount.ts";
import { databaseFactory } from "./backend.ts";
import { PostgresClient } from "./testing/postgres-client.ts";

const CLOSE_SESSIONS = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'strongroom'";

const client = new PostgresClient(() => primary.port);
const mount = new EffectMount(databaseFactory);
let primary: RunningService;
let standby: RunningService;

/** An address that always leads new connections to the primary, as a name in DNS does. */
const router = createServer((socket) => {
  const server = connect(primary.port, "127.0.0.1").on("error", () => socket.destroy());
  socket.on("error", () => server.destroy());
  socket.pipe(server).pipe(socket);
});

const start = (files = {}) => startService("postgres", (port) => client.query("SELECT 1", { port }), files);

beforeAll(async () => {
  primary = await start();
  standby = await start({ primary: String(primary.port) });
  await once(router.listen(0, "127.0.0.1"), "listening");
  const hosts = `127.0.0.1:${primary.port},127.0.0.1:${standby.port}/postgres?sslmode=disable`;
  const urls = {
    hosts: `${hosts}&target_session_attrs=read-write`,
    any: hosts,
    routed: `127.0.0.1:${(router.address() as AddressInfo).port}/postgres?sslmode=disable`,
  };
  for (const [name, url] of Object.entries(urls)) {
    await mount.ask(`POST config/${name}`, {
      plugin_name: "postgresql-database-plugin",
      connection_url: `postgresql://{{username}}:{{password}}@${url}`,
      allowed_roles: "*",
      username: "postgres",
      password: SERVICE_PASSWORD,
    });
    await mount.ask(`POST roles/${name}`, { db_name: name, creation_statements: 'CREATE USER "{{name}}"' });
  }
}, SERVICE_START_MS);

afterAll(async () => {
  mount.close();
  router.close();
  await Promise.all([primary.stop(), standby.stop()]);
});

/** Leaves several idle sessions in each pool. */
async function createUsers(): Promise<void> {
  const roles = ["hosts", "any", "routed"].flatMap((name) => [name, name, name, name]);
  const answers = await Promise.all(roles.map((name) => mount.ask(`GET creds/${name}`)));
  expect(answers.map(({ error }) => error)).toEqual(roles.map(() => undefined));
}

async function switchOver(demote: (old: RunningService) => Promise<void>): Promise<void> {
  const users = await client.users();
  await expect.poll(() => new PostgresClient(() => standby.port).users(), { timeout: 30_000 }).toEqual(users);
  [primary, standby] = [standby, primary];
  await client.query("SELECT pg_promote()");
  await demote(standby);
  for (const lease of mount.leases.values()) await mount.revoke(lease);
  expect(await client.users()).toEqual([]);
  await createUsers();
  expect(await client.users()).toHaveLength(12);
}

it("a revocation ends new logins on a standby, but no session there", async () => {
  const creation = `CREATE USER "{{name}}" PASSWORD '{{password}}' IN ROLE pg_read_all_data`;
  await mount.ask("POST roles/reader", { db_name: "hosts", creation_statements: creation });
  const { username: user, password } = JSON.parse((await mount.ask("GET creds/reader")).text) as Record<
    "username" | "password",
    string
  >;
  const replicated = () => expect.poll(() => new PostgresClient(() => standby.port).users(), { timeout: 30_000 });
  await replicated().toEqual([user]);
  const session = await client.connect({ user, password, port: standby.port });
  await session.query("SET ROLE pg_read_all_data");
  await client.query("CREATE TABLE orders AS SELECT 7 AS id");
  await mount.revoke(mount.lease);
  await replicated().toEqual([]);
  await expect(client.connect({ user, password, port: standby.port })).rejects.toThrow();
  expect((await session.query("SELECT id FROM orders")).rows).toEqual([{ id: 7 }]);
  await session.end();
});

describe("after a switchover with no request in between, the engine revokes and creates on the new primary", () => {
  it("if the old one has come back as a standby", async () => {
    await createUsers();
    await switchOver(async (old) => {
      // PostgreSQL waits for open sessions before it stops.
      await client.query(CLOSE_SESSIONS, { port: old.port });
      await old.stop();
      standby = await startService(
        "postgres",
        (port) => client.query("SELECT 1", { port }),
        { primary: String(primary.port) },
        old.port,
      );
    });
  });

  it("if the old one keeps its sessions and refuses writes", async () => {
    await switchOver(async ({ port }) => {
      await client.query("ALTER SYSTEM SET default_transaction_read_only = on", { port });
      await client.query("SELECT pg_reload_conf()", { port });
      await expect.poll(() => client.query("SHOW transaction_read_only", { port })).toEqual(["on"]);
    });
  });
});
