/** The scenarios in which something ends without a word, long before a renewal or the cache's age would show it. */
import { present } from "@strongroom/runtime";
import { expect, it } from "vitest";
import { run } from "../../../long/install/command.ts";
import type { Client } from "./library.ts";
import { startNginx } from "./nginx.ts";
import { changes, codeOf, SELF, startWatch } from "./steps.ts";
import { ROOT } from "./toolchains.ts";
import { together, type World } from "./world.ts";

export function revocationScenarios(world: World): void {
  const exists = async (user: string) => (await world.postgres.users()).includes(user);

  /** Returns the time from the start of `revoke` until the client has a user that can log in. */
  async function replacementMs(client: Client, revoke: (lease: string) => Promise<unknown>): Promise<number> {
    const [first, startMs] = [await client.credential(), performance.now()];
    expect((await world.root.leases.lookup(first.lease)).ttlSeconds).toBeGreaterThan(3000);
    await revoke(first.lease);
    await expect.poll(() => client.credential()).not.toEqual(first);
    const elapsedMs = performance.now() - startMs;
    const next = await client.credential();
    expect(await world.postgres.query("SELECT current_user::text", next)).toEqual([next.user]);
    return elapsedMs;
  }

  it("a credential of an hour is replaced when its lease or its token is revoked, and revoked at the end", () =>
    world.each(async (library) => {
      const client = await world.connect(library, { login: await world.approle() });
      const batch = await world.connect(library, { login: await world.approle({ token_type: "batch" }) });
      for (const each of [client, batch]) await each.keep({ role: "reader", overlapMs: 0 });
      const { accessor } = await client.read(SELF);
      const lease = (id: string) => world.root.leases.revoke(id);
      const token = () => world.write("auth/token/revoke-accessor", { accessor });
      for (const [what, user, revoke] of [
        ["lease revoked", client, lease],
        ["token revoked", client, token],
        ["lease of the next token revoked", client, lease],
        ["lease of a batch token revoked", batch, lease],
      ] as const) {
        world.measured(library.name, what, await replacementMs(user, revoke), 5000);
      }
      const { user } = await client.credential();
      for (const each of [client, batch]) await each.release();
      expect(await exists(user)).toBe(false);
    }));

  it("a token that may only read the role ends its replaced user, and its last one", async () => {
    await world.write("sys/policies/acl/narrow", {
      policy: 'path "database/creds/reader" { capabilities = ["read"] }',
    });
    const { token } = await world.root.tokens.create({ policies: ["narrow"] });
    await world.each(async (library) => {
      const client = await world.connect(library, { env: { VAULT_TOKEN: token } });
      await client.keep({ role: "reader", overlapMs: 0 });
      const first = await client.credential();
      await client.rotate();
      const second = await client.credential();
      await expect.poll(() => exists(first.user)).toBe(false);
      expect([await client.credential(), await exists(second.user)]).toEqual([second, true]);
      await client.release();
      await expect.poll(() => exists(second.user)).toBe(false);
    });
  });
}

/** These can run beside other scenarios. */
export function waitingScenarios(world: World): void {
  it("a kept lease does not keep a Node process running", async ({ expect }) => {
    const script = `import { StrongroomClient } from "@strongroom/client";
      const client = await StrongroomClient.connect({ deadlineMs: 60_000 });
      let rotated;
      const second = new Promise((resolve) => (rotated = resolve));
      let count = 0;
      const kept = await client.leases.keep("database/creds/reader", { onRotate: () => ++count === 2 && rotated() });
      const running = setInterval(() => {}, 1000);
      await client.leases.revoke(kept.current.lease.id);
      await second;
      setTimeout(() => clearInterval(running), 200);
      process.stdout.write(String(count));`;
    const options = { cwd: `${ROOT}/test`, env: world.variables() };
    expect(await run(process.execPath, ["--conditions=source", "--input-type=module", "-e", script], options)).toBe(
      "2",
    );
  });

  it("a cache serves no version that delete_version_after has deleted", async ({ expect, onTestFinished }) => {
    await world.each(async (library) => {
      const client = await world.connect(library, { cache: true }, onTestFinished);
      const [path, kv] = [`app/expiring/${library.name}`, world.root.kv("secret")];
      // Only a connected watch can show the cache a second version.
      for (const version of [1, 2]) {
        await kv.put(path, {});
        await expect.poll(() => client.get({ path })).toMatchObject({ version });
      }
      await world.write(`secret/metadata/${path}`, { delete_version_after: "5s" });
      await kv.put(path, {});
      await expect.poll(() => client.get({ path })).toMatchObject({ version: 3 });
      await expect.poll(async () => (await kv.get(path))?.data, { interval: 250 }).toBeUndefined();
      expect(await codeOf(client.get({ path }))).toBe("not_found");
    });
  });

  it("behind a proxy that falls silent, a cache, a watch and a kept lease catch up", async ({
    expect,
    onTestFinished,
  }) => {
    const nginx = await startNginx([present(world.cluster.nodes[0], "there is a node").grpcAddress]);
    onTestFinished(() => nginx.stop());
    const env = { VAULT_ADDR: String(nginx.addresses[0]), VAULT_CACERT: world.file(nginx.caCert) };
    const kv = world.root.kv("secret");
    const clients = await world.each(async (library) => {
      const [client, path] = [
        await world.connect(library, { env, cache: true }, onTestFinished),
        `app/silent/${library.name}`,
      ];
      await client.keep({ role: "reader", overlapMs: 0 });
      await startWatch(client, path, expect);
      // Only a connected watch can show the cache a second version.
      for (const version of [1, 2]) {
        await kv.put(path, {});
        await expect.poll(() => client.get({ path })).toMatchObject({ version });
      }
      await expect.poll(() => changes(client)).toHaveLength(2);
      return { name: library.name, client, path };
    });
    nginx.silence();
    const startMs = performance.now();
    await together(clients, async ({ name, client, path }) => {
      const first = await client.credential();
      await Promise.all([kv.put(path, {}), world.root.leases.revoke(first.lease)]);
      const isHonest = async () => client.get({ path }).then(({ version, stale }) => version === 3 || stale);
      await expect.poll(isHonest, { interval: 250 }).toBe(true);
      world.measured(name, "fresh or stale behind a silent proxy", performance.now() - startMs, 25_000);
      await expect.poll(() => changes(client)).toHaveLength(3);
      await expect.poll(() => client.credential()).not.toEqual(first);
      expect(await client.addresses()).toHaveLength(1);
    });
  });
}
