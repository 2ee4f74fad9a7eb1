/** Tests mounts, auth methods and namespaces in the trash. */

import { KEY_KIND } from "@strongroom/storage";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { rowCensus, tokenWorks } from "../testing/scenes/tokens.ts";
import { settle, trashOf, trashScene, WEEK_SECONDS } from "../testing/scenes/trash.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await trashScene();
});
afterEach(() => world.close());

const remove = (path: string) => world.call("delete", path);
const restore = (path: string, body = {}) => world.write(`sys/trash/restore/${path}`, body);
const refusal = (path: string) => world.code("update", `sys/trash/restore/${path}`);
const storedRows = async () => (await rowCensus(world)).get(KEY_KIND.barrier);

describe("a secrets engine", () => {
  it("returns under its UUID with its secrets and shares, and its jobs have slept", async () => {
    const ann = await world.person("ann");
    await world.fill({ "sys/mounts/other": { type: "kv-v2" }, "sys/shares/secret/viewer:ann": {} });
    await world.write("secret/rotation/db", { period: "24h", key: "password" });
    const before = await world.read("sys/mounts/secret");
    await remove("sys/mounts/secret");
    await world.write("sys/shares/other/viewer:ann");
    await settle(world, 2 * 86_400);
    await restore("sys/mounts/secret");
    expect(await world.read("sys/mounts/secret")).toEqual(before);
    expect((await world.read("secret/data/db", { token: ann.token }))["data"]).toEqual({ password: "two" });
    await settle(world);
    expect((await world.read("secret/metadata/db"))["current_version"]).toBe(3);
  });

  it("returns beside its successor only at another path, and only with sudo", async () => {
    await remove("sys/mounts/secret");
    await world.write("sys/mounts/secret", { type: "kv-v2" });
    expect(await refusal("sys/mounts/secret")).toMatch(/never overwrites/);
    const token = await world.token("mounter", { "sys/mounts/*": "update" });
    const asked = { token, body: { to: "old" } };
    expect(await world.code("update", "sys/trash/restore/sys/mounts/secret", asked)).toMatch(/needs sudo/);
    expect(await restore("sys/mounts/secret", { to: "old" })).toMatchObject({ restored_path: "sys/mounts/old" });
    expect((await world.read("old/data/db"))["data"]).toEqual({ password: "two" });
  });

  it("comes before the objects that were deleted in it", async () => {
    for (const path of ["secret/metadata/db", "sys/mounts/secret"]) await remove(path);
    expect(await trashOf(world)).toMatchObject([{ restore_first: "" }, { restore_first: "sys/mounts/secret" }]);
    expect(await refusal("secret/metadata/db")).toMatch(/restore sys\/mounts\/secret first/);
    for (const path of ["sys/mounts/secret", "secret/metadata/db"]) await restore(path);
    expect(await world.get("db")).toEqual({ password: "two" });
  });

  it.each([false, true])("is erased with its own trash by a purge (swept before: %s)", async (isSwept) => {
    const before = await storedRows();
    await world.fill({ "sys/mounts/gone": { type: "kv-v2" }, "gone/data/a": { data: { n: 1 } } });
    for (const path of ["gone/metadata/a", "sys/mounts/gone"]) await remove(path);
    if (isSwept) await settle(world);
    await world.write("sys/trash/purge/sys/mounts/gone");
    await settle(world);
    expect(await trashOf(world)).toEqual([]);
    await settle(world, WEEK_SECONDS);
    expect(await storedRows()).toBe(before);
  });
});

describe("an auth method", () => {
  it.each([false, true])("returns with its entities, and without its tokens (swept: %s)", async (isSwept) => {
    await world.write("sys/mounts/db", { type: "lease-test" });
    await world.write("db/roles/app", { ttl: "8h" });
    await world.policy("app", { "db/creds/*": "read", "auth/token/create": "update" });
    const ann = await world.person("ann", ["app"]);
    const child = await world.createToken({ type: "batch" }, { token: ann.token });
    await world.read("db/creds/app", { token: ann.token });
    await remove("sys/auth/userpass");
    if (isSwept) await settle(world);
    await restore("sys/auth/userpass");
    const again = await world.logInAs("ann");
    const tokens = [ann.token, child.token, again.token];
    expect(await Promise.all(tokens.map((token) => tokenWorks(world, token)))).toEqual([false, false, true]);
    await settle(world);
    expect([again.entityId, await tokenWorks(world, again.token), world.outside.live.size]).toEqual([ann.id, true, 0]);
  });
});

describe("a namespace", () => {
  const namespace = "team";
  const fill = async (body = {}) => {
    const created = await world.write("sys/namespaces/team", body);
    for (const key of (created["key_shares"] as string[] | undefined) ?? [])
      await world.write("sys/namespaces/team/unseal", { key });
    await world.write("sys/mounts/kv", { type: "kv-v2" }, { namespace });
    await world.write("kv/data/a", { data: { n: 1 } }, { namespace });
    return created;
  };

  it("frees its name, and returns with its data and its own trash, but without its tokens", async () => {
    await fill({ custom_metadata: { owner: "ann" } });
    await world.write("sys/mounts/old", { type: "kv" }, { namespace });
    await world.call("delete", "sys/mounts/old", { namespace });
    const batch = await world.createToken({ type: "batch", policies: ["default"] }, { namespace });
    const before = await world.read("sys/namespaces/team");
    await remove("sys/namespaces/team");
    expect(await refusal("sys/namespaces/team")).toMatch(/still being revoked/);
    await settle(world);
    expect(await world.read("sys/namespaces/team")).toBeUndefined();
    await restore("sys/namespaces/team");
    expect(await world.read("sys/namespaces/team")).toEqual(before);
    expect((await world.read("team/kv/data/a"))["data"]).toEqual({ n: 1 });
    expect(await trashOf(world, "", { namespace })).toMatchObject([{ path: "sys/mounts/old" }]);
    const fresh = await world.createToken({ policies: ["default"] }, { namespace });
    await settle(world);
    const codes = [batch, fresh].map(({ token }) => world.code("read", "auth/token/lookup-self", { token, namespace }));
    expect(await Promise.all(codes)).toEqual([expect.stringMatching(/^permission_denied/), "ok"]);
  });

  it("with a seal returns sealed, and its shares open it", async () => {
    const created = await fill({ seal: 'seal "shamir" { shares = 1, threshold = 1 }' });
    await remove("sys/namespaces/team");
    await settle(world);
    await restore("sys/namespaces/team");
    expect(await world.code("read", "team/kv/data/a")).toMatch(/^namespace_sealed/);
    await world.write("sys/namespaces/team/unseal", { key: (created["key_shares"] as string[])[0] });
    expect((await world.read("team/kv/data/a"))["data"]).toEqual({ n: 1 });
  });

  it("is erased at its time, together with the namespaces in its trash", async () => {
    const cycle = async () => {
      await fill();
      await world.write("team/sys/namespaces/child");
      await world.write("team/child/sys/mounts/kv", { type: "kv" });
      await world.write("team/child/kv/a", { n: 1 });
      for (const path of ["team/sys/namespaces/child", "sys/namespaces/team"]) {
        await remove(path);
        await settle(world);
      }
      await settle(world, WEEK_SECONDS);
      return storedRows();
    };
    expect(await cycle()).toBe(await cycle());
    expect(await trashOf(world)).toEqual([]);
  });
});
