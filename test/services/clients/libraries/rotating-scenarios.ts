/** The scenarios in which a library keeps a database credential valid, and gives it to its pools. */
import { expect, it } from "vitest";
import { SELF, times } from "./steps.ts";
import { together, type World } from "./world.ts";

export function rotatingScenarios(world: World): void {
  const { postgres } = world;
  const pools = () =>
    world.libraries.flatMap((driver) => driver.pools.map((kind) => ({ driver, kind, name: `${driver.name}_${kind}` })));
  const url = () => `postgresql://127.0.0.1:${postgres.port}/postgres?sslmode=disable`;
  const WHO = { sql: "SELECT current_user::text" };

  it("is replaced after a new login, because a lease ends with its token", () =>
    world.each(async (library) => {
      const client = await world.connect(library, { login: await world.approle() });
      await client.keep({ role: "reader", overlapMs: 0 });
      const first = await client.credential();
      await world.write("auth/token/revoke-accessor", { accessor: (await client.read(SELF))["accessor"] });
      await client.read(SELF);
      await expect.poll(() => client.credential()).not.toEqual(first);
      await client.release();
    }));

  it("moves a pool to the next user, while a query of the previous one finishes", () =>
    together(pools(), async ({ driver, kind, name }) => {
      const client = await world.connect(driver);
      await client.keep({ role: "reader", overlapMs: 600_000 });
      await client.pool({ kind, url: url() });
      const first = await client.credential();
      const superuser = await postgres.connect({ user: "postgres", password: "parts" });
      const lock = `pg_advisory_xact_lock(hashtext('${name}'))`;
      await superuser.query(`BEGIN; SELECT ${lock}`);
      const running = client.query({ sql: `${WHO.sql} FROM ${lock}` });
      const waiting = `SELECT pid FROM pg_stat_activity WHERE usename = '${first.user}' AND wait_event = 'advisory'`;
      await expect.poll(() => postgres.query(waiting), { interval: 250 }).toHaveLength(1);
      expect(await client.query(WHO)).toBe(first.user);

      await client.rotate();
      const second = await client.credential();
      expect(await client.query(WHO)).toBe(second.user);
      await superuser.end();
      expect(await running).toBe(first.user);
      expect(await times(3, () => client.query(WHO))).toEqual(Array(3).fill(second.user));

      // The revocation ends the sessions. A new connection then finds the lease gone, long before its renewal.
      await world.root.leases.revoke(second.lease);
      await expect.poll(() => client.query(WHO)).toMatch(/^v-/);
      const third = await client.credential();
      expect([third.user === second.user, await world.hasUser(first.user)]).toEqual([false, true]);
      await client.release();
      expect([await world.hasUser(first.user), await world.hasUser(third.user)]).toEqual([false, false]);
    }));

  it("gives a pool the next user if no stream has told of the revocation", () =>
    world.each(async (library) => {
      const { auth } = await world.root.logical.write("auth/token/create", { policies: ["app"], num_uses: 1000 });
      const client = await world.connect(library, {
        login: { method: "token", secret: String(auth?.["client_token"]) },
      });
      await client.keep({ role: "reader", overlapMs: 0 });
      const { user, lease } = await client.credential();
      await world.root.leases.revoke(lease);
      await client.pool({ kind: String(library.pools.at(-1)), url: url() });
      // On a busy machine, the look-up of the lease can take longer than a connection waits for it.
      await expect.poll(() => client.query(WHO)).toMatch(/^v-/);
      expect(await client.query(WHO)).not.toBe(user);
      await client.release();
    }));

  it("revokes the previous lease after the overlap", () =>
    world.each(async (driver) => {
      const client = await world.connect(driver);
      await client.keep({ role: "reader", overlapMs: 200 });
      const { user } = await client.credential();
      await client.rotate();
      await expect.poll(() => world.hasUser(user), { interval: 250 }).toBe(false);
      await client.release();
    }));

  it("follows a static role in a pool, and is reported as outdated during the overlap", async () => {
    for (const user of ["shop_a", "shop_b"]) await postgres.query(`CREATE ROLE ${user} LOGIN`);
    const role = { db_name: "main", username: "shop_a", alternate_username: "shop_b", rotation_period: "1h" };
    await world.write("database/static-roles/shop", role);
    const clients = await together(pools(), async ({ driver, kind, name }) => {
      const client = await world.connect(driver, { consumer: name });
      await client.keep({ role: "shop", static: true, overlapMs: kind === driver.pools[0] ? 0 : 600_000 });
      await client.pool({ kind, url: url() });
      return client;
    });
    const users = async () => new Set(await Promise.all(clients.map((client) => client.query(WHO))));
    const states = async () => (await world.consumersOf("database/shop")).sort();
    const all = (state: string) => world.libraries.map(() => state);
    expect(await users()).toEqual(new Set(["shop_b"]));
    await expect.poll(states).toEqual(clients.map(() => "current"));
    await world.write("database/rotate-role/shop");
    await expect.poll(users).toEqual(new Set(["shop_a"]));
    await expect.poll(states).toEqual([...all("current"), ...all("outdated")]);
    for (const client of clients) await client.release().then(() => client.close());
    await expect.poll(states).toEqual(clients.map(() => "stopped"));
  });
}
