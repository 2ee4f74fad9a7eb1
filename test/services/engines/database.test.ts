/** Database users of a cluster: any node creates them, and they end with their leases though nodes die. */
import { type LocalCluster, watchSecrets } from "@strongroom/cli";
import { Postgres } from "@strongroom/secrets/testing";
import { describe, expect, it } from "vitest";
import { churnUsers, mountDatabase } from "../../long/chaos/database-users.ts";
import { threeNodes } from "../three-nodes.ts";

let cluster: LocalCluster;
const postgres = new Postgres();

const post = async (index: number, path: string, body: object = {}): Promise<void> => {
  const { status, json } = await cluster.request(index, { method: "POST", path, body: JSON.stringify(body) });
  expect([status, json?.errors]).toEqual([204, undefined]);
};

const get = async (index: number, path: string) => {
  const { status, json } = await cluster.request(index, { method: "GET", path });
  expect(status).toBe(200);
  return json?.data as { readonly username: string; readonly password: string };
};

const works = async ({
  username,
  password,
}: {
  readonly username: string;
  readonly password: string;
}): Promise<void> => {
  expect(await postgres.query("SELECT 1", { user: username, password })).toEqual([1]);
};

threeNodes(async (up) => {
  cluster = up;
  await postgres.query("CREATE ROLE batch LOGIN");
  await mountDatabase({ cluster, postgres });
});

describe("database users of a cluster", () => {
  it("are created by every node, also after any node has rotated the connection's password", async () => {
    for (const rotating of [0, 1, 2]) {
      await post(rotating, "database/rotate-root/main");
      for (const index of [0, 1, 2]) await works(await get(index, "database/creds/reader"));
    }
    expect(await postgres.users()).toHaveLength(9);
    await post((await cluster.leader()) === 0 ? 1 : 0, "sys/leases/revoke-prefix/database/creds");
    expect(await postgres.users()).toEqual([]);
  });

  it("all have a lease, even if the leader dies while they are created, renewed and revoked", async () => {
    const { completed, violations } = await churnUsers({ cluster, postgres }, { users: 40, kills: 1 });
    expect([completed, violations]).toEqual([40, []]);
  }, 400_000);

  it("of static roles reach a watcher on another node with each new password", async () => {
    await postgres.query("CREATE ROLE watched LOGIN");
    const watch = watchSecrets(cluster.connection(0), { path: "database/watched", values: true });
    await watch.next();
    await post(1, "database/static-roles/watched", { db_name: "main", username: "watched", rotation_period: "1h" });
    const { password } = await get(2, "database/static-creds/watched");
    const seen = [];
    for await (const message of watch) {
      if (message.type !== "change") continue;
      if (seen.push(message) === 2) break;
      await cluster.request(2, { method: "DELETE", path: "database/static-roles/watched" });
    }
    expect(seen).toMatchObject([{ operation: "rotate", data: { password } }, { kind: "delete" }]);
  });

  it("of static roles get a new password from the leader at their time", async () => {
    await post(1, "database/static-roles/batch", { db_name: "main", username: "batch", rotation_period: "1h" });
    const first = await get(2, "database/static-creds/batch");
    await works(first);
    await post(1, "database/static-roles/batch", { db_name: "main", username: "batch", rotation_period: "5s" });
    await expect
      .poll(async () => (await get(0, "database/static-creds/batch")).password, { timeout: 60_000 })
      .not.toBe(first.password);
    await expect(works(first)).rejects.toThrow("password authentication failed");
  });

  it("are still created when the connection's password rotates on a schedule under two leaders", async () => {
    const leader = await cluster.leader();
    const other = (leader + 1) % 3;
    const rotated = async () => {
      const { json } = await cluster.request(other, { method: "GET", path: "database/config/main" });
      return json?.data?.["last_vault_rotation"];
    };
    await post(other, "database/config/main", { rotation_period: "5s" });
    await expect.poll(rotated, { timeout: 60_000 }).toEqual(expect.any(String));
    await cluster.kill(leader);
    await cluster.leader();
    const first = await rotated();
    await expect.poll(rotated, { timeout: 90_000 }).not.toBe(first);
    await post(other, "database/config/main", { rotation_period: 0 });
    await cluster.restart(leader);
    await cluster.openNode(leader);
    for (const index of [0, 1, 2]) await works(await get(index, "database/creds/reader"));
  }, 240_000);

  it("cannot log in after role, connection and mount were deleted in this order", async () => {
    const user = await get(1, "database/creds/reader");
    for (const path of ["database/roles/reader", "database/config/main", "sys/mounts/database"]) {
      expect(await cluster.request(2, { method: "DELETE", path })).toMatchObject({ status: 204 });
    }
    await expect.poll(() => postgres.users(), { timeout: 60_000 }).toEqual([]);
    await expect(works(user)).rejects.toThrow("password authentication failed");
  });
});
