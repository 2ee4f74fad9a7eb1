import { KEY_KIND } from "@strongroom/storage";
import type { MemoryCluster } from "@strongroom/system/testing";
import {
  authOf,
  bodyOf,
  ROLES,
  rowCensus,
  sweepTokens,
  tokenScene,
  tokenWorks,
  wireCode,
} from "@strongroom/system/testing";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { childKey } from "./token-keys.ts";
import { type Commands, TokenRevoker } from "./token-revoker.ts";
import { TokenStore } from "./token-store.ts";

const DENIED = "permission_denied: permission denied";
const POLICY_DENIED = "permission_denied: 1 error occurred:\n\t* permission denied\n\n";

let world: MemoryCluster;

const lookup = async (token: string): Promise<Record<string, unknown>> =>
  bodyOf(await world.call("read", "auth/token/lookup-self", { token })) as Record<string, unknown>;

/** Revokes a token. The command that marks it commits; none after it does. */
async function interrupted(path: string, token: string): Promise<string> {
  const commit = world.store.commit.bind(world.store);
  let commits = 0;
  world.store.commit = (draft, options) => {
    if (commits++ === 1) world.store.failCommits("unavailable");
    return commit(draft, options);
  };
  const code = await world.code("update", `auth/token/${path}`, { body: { token } });
  world.store.commit = commit;
  return code;
}

it("goes on to the grandchildren of more children than a call can take as arguments", async () => {
  const hash = new Uint8Array(32);
  const page = Array(256).fill({ key: childKey(hash, hash) });
  const pages = [...Array(600).fill(page), []];
  const commands = {
    rows: async () => pages.shift() ?? Promise.reject(new Error("the next level")),
    write: async () => page.map(() => hash),
  } as unknown as Commands;
  await expect(new TokenRevoker({} as TokenStore).markDescendants(commands, [hash])).rejects.toThrow("the next level");
});

describe.each(ROLES)("on the %s", (role) => {
  beforeEach(async () => {
    world = await tokenScene({ role });
  });

  describe("revocation", () => {
    it("revokes a whole tree at once and on every worker, but no orphans or unrelated tokens (T-01)", async () => {
      const before = await rowCensus(world);
      const stranger = await world.createToken({ policies: ["app"] });
      const parent = await world.createToken({ policies: ["maker"] });
      const by = { token: parent.token };
      const child = await world.createToken({}, by);
      const grandchildren = await Promise.all(
        Array.from({ length: 5 }, () => world.createToken({}, { token: child.token })),
      );
      const orphan = authOf(await world.call("update", "auth/token/create-orphan", { body: {}, token: child.token }));
      await world.call("update", "cubbyhole/x", { token: child.token, body: { a: 1 } });
      expect(await world.code("update", "auth/token/revoke", { body: { token: parent.token } })).toBe("ok");
      for (const { token } of [parent, child, ...grandchildren]) expect(await tokenWorks(world, token)).toBe(false);
      for (const { token } of [orphan, stranger]) expect(await tokenWorks(world, token)).toBe(true);
      await sweepTokens(world);
      for (const { token } of [orphan, stranger]) await world.call("update", "auth/token/revoke", { body: { token } });
      await sweepTokens(world);
      expect(await rowCensus(world)).toEqual(before);
    });

    it("works for the client's own token, by accessor, and for unknown tokens", async () => {
      const own = await world.createToken({ policies: ["app"] });
      expect(await world.code("update", "auth/token/revoke-self", { token: own.token })).toBe("ok");
      expect(await tokenWorks(world, own.token)).toBe(false);
      const named = await world.createToken({ policies: ["app"] });
      const body = { accessor: named.accessor };
      expect(await world.call("update", "auth/token/revoke-accessor", { body })).toEqual({ kind: "empty" });
      expect(await tokenWorks(world, named.token)).toBe(false);
      expect(await world.call("update", "auth/token/revoke-accessor", { body: { accessor: "none" } })).toMatchObject({
        warnings: ["No token found with this accessor"],
      });
      expect(await world.code("update", "auth/token/revoke", { body: { token: "hvs.none" } })).toBe("ok");
      expect(await world.code("update", "auth/token/revoke", { body: {} })).toBe("invalid_request: missing token ID");
    });

    it("that keeps the children requires sudo and makes them orphans", async () => {
      const parent = await world.createToken({ policies: ["maker"] });
      const child = await world.createToken({ policies: ["maker"] }, { token: parent.token });
      const grandchild = await world.createToken({}, { token: child.token });
      const body = { token: parent.token };
      expect(await world.code("update", "auth/token/revoke-orphan", { body, token: child.token })).toBe(POLICY_DENIED);
      expect(await world.code("update", "auth/token/revoke-orphan", { body })).toBe("ok");
      expect(await tokenWorks(world, parent.token)).toBe(false);
      expect(await lookup(child.token)).toMatchObject({ orphan: true });
      await sweepTokens(world);
      expect([await tokenWorks(world, child.token), await tokenWorks(world, grandchild.token)]).toEqual([true, true]);
      await world.call("update", "auth/token/revoke", { body: { token: child.token } });
      expect(await tokenWorks(world, grandchild.token)).toBe(false);
    });

    it("leaves no child that was created meanwhile", async () => {
      const parent = await world.createToken({ policies: ["maker"] });
      const born: string[] = [];
      const births = Array.from({ length: 40 }, async (_, i) => {
        const node = world.nodeAt(i);
        for (let turn = 0; turn < i; turn++) await Promise.resolve();
        try {
          born.push(authOf(await node.call("update", "auth/token/create", { body: {}, token: parent.token })).token);
        } catch {
          // Too late: the parent is already closing.
        }
      });
      const revoked = (async () => {
        for (let turn = 0; turn < 12; turn++) await Promise.resolve();
        await world.other.call("update", "auth/token/revoke", { body: { token: parent.token } });
      })();
      await Promise.all([revoked, ...births]);
      expect(born.length).toBeGreaterThan(0);
      expect(born.length).toBeLessThan(40);
      for (const token of born) expect(await tokenWorks(world, token)).toBe(false);
      await sweepTokens(world);
      const census = await rowCensus(world);
      expect(census.get(KEY_KIND.token)).toBe(1);
      expect(census.get(KEY_KIND.accessor)).toBe(1);
    });

    it("that was interrupted after its mark is finished by the next leader", async () => {
      const before = await rowCensus(world);
      const parent = await world.createToken({ policies: ["maker"] });
      const child = await world.createToken({}, { token: parent.token });
      const grandchild = await world.createToken({}, { token: child.token });
      expect(await interrupted("revoke", parent.token)).toMatch(/^unavailable/);
      for (const { token } of [parent, child, grandchild]) expect(await tokenWorks(world, token)).toBe(false);
      world.store.setLeadership({ leader: true, raftTerm: 9 });
      for (let pass = 0; pass < 2; pass++) await world.other.core.background.run("token-sweep");
      expect(await rowCensus(world)).toEqual(before);
    });

    it("marks on a second request what the first could not", async () => {
      const first = await world.createToken({ policies: ["maker"] });
      // A request checks 100 ancestors, so only its own mark ends the last of these.
      let last = first;
      for (let depth = 0; depth < 101; depth++) last = await world.createToken({}, { token: last.token });
      await interrupted("revoke", first.token);
      expect(await tokenWorks(world, last.token)).toBe(true);
      expect(await world.code("update", "auth/token/revoke", { body: { token: first.token } })).toBe("ok");
      expect(await tokenWorks(world, last.token)).toBe(false);
    });

    it("that keeps the children leaves them valid while it is interrupted, even past the parent's expiry", async () => {
      const parent = await world.createToken({ policies: ["maker"], ttl: "10s" });
      const child = await world.createToken({ ttl: "1h" }, { token: parent.token });
      expect(await interrupted("revoke-orphan", parent.token)).toMatch(/^unavailable/);
      world.time.advance(10_000);
      expect([await tokenWorks(world, parent.token), await tokenWorks(world, child.token)]).toEqual([false, true]);
      await sweepTokens(world);
      expect(await lookup(child.token)).toMatchObject({ orphan: true });
    });

    it("is known to a worker that is behind: the token cannot read a secret that was written afterwards", async () => {
      const { token } = await world.createToken({ policies: ["app"] });
      expect(await world.code("read", "secret/data/a", { token })).toBe("ok");
      world.store.lagBehind();
      await world.call("update", "auth/token/revoke", { body: { token } });
      await world.call("update", "secret/data/a", { body: { data: { n: 2 } } });
      for (const node of world.nodes) {
        expect(await wireCode(node.call("read", "secret/data/a", { token }))).toBe(DENIED);
        expect(await wireCode(node.call("update", "secret/data/a", { token, body: { data: {} } }))).toBe(DENIED);
        expect(await wireCode(node.call("list", "secret/metadata/", { token }))).toBe(DENIED);
      }
    });
  });

  describe("the expiry of a parent", () => {
    async function family() {
      const parent = await world.createToken({ policies: ["maker", "app"], ttl: "100s" });
      const child = await world.createToken({ ttl: "1h" }, { token: parent.token });
      const grandchild = await world.createToken({ ttl: "1h" }, { token: child.token });
      const batch = await world.createToken({ ttl: "1h", type: "batch" }, { token: child.token });
      const working = () => Promise.all([child, grandchild, batch].map(({ token }) => tokenWorks(world, token)));
      return { parent, child, grandchild, working };
    }

    it("ends its descendants at that moment, before any background work", async () => {
      const before = await rowCensus(world);
      const { grandchild, working } = await family();
      const { token, accessor } = grandchild;
      world.time.advance(99_000);
      expect(await working()).toEqual([true, true, true]);
      world.time.advance(1000);
      expect(await working()).toEqual([false, false, false]);
      expect(await world.code("read", "secret/data/a", { token })).toBe(DENIED);
      for (const path of ["secret/data/a", "auth/token/create-orphan", "auth/token/renew-self"]) {
        expect(await world.code("update", path, { token, body: { data: {} } })).toBe(DENIED);
      }
      for (const path of ["lookup", "renew"]) {
        expect(await world.code("update", `auth/token/${path}`, { body: { token } })).not.toBe("ok");
        expect(await world.code("update", `auth/token/${path}-accessor`, { body: { accessor } })).not.toBe("ok");
      }
      expect(bodyOf(await world.call("list", "auth/token/accessors"))).toMatchObject({ keys: [expect.any(String)] });
      await sweepTokens(world);
      expect((await rowCensus(world)).get(KEY_KIND.token)).toBe(before.get(KEY_KIND.token));
    });

    it("is checked once for all tokens of a list, however long their chain is", async () => {
      let last = await world.createToken({ policies: ["maker"], ttl: "100s" });
      for (let count = 1; count < 100; count++) last = await world.createToken({ ttl: "1h" }, { token: last.token });
      const listed = async () => (bodyOf(await world.call("list", "auth/token/accessors")) as { keys: string[] }).keys;
      using lookups = vi.spyOn(TokenStore.prototype, "lookup");
      expect(await listed()).toHaveLength(101);
      expect(lookups.mock.calls.length).toBeLessThan(3 * 101);
      world.time.advance(100_000);
      expect(await listed()).toHaveLength(1);
    });

    it("is not undone by revoking it without its children", async () => {
      const { parent, child, working } = await family();
      world.time.advance(100_000);
      for (const { token } of [child, parent])
        await world.call("update", "auth/token/revoke-orphan", { body: { token } });
      expect(await working()).toEqual([false, false, false]);
      await sweepTokens(world);
      expect(await working()).toEqual([false, false, false]);
    });

    it.each([
      { increment: "1h", afterMs: 100_000, code: "ok" },
      { increment: "10s", afterMs: 10_000, code: DENIED },
    ])("follows a renewal for $increment, even on a worker that is behind", async ({ increment, afterMs, code }) => {
      const { parent, grandchild } = await family();
      world.store.lagBehind();
      await world.call("update", "auth/token/renew", { body: { token: parent.token, increment } });
      world.time.advance(afterMs);
      const { token } = grandchild;
      expect(await world.code("update", "secret/data/b", { token, body: { data: {} } })).toBe(code);
      expect(await world.code("read", "secret/data/a", { token })).toBe(code);
    });
  });
});
