import { KEY_KIND } from "@strongroom/storage";
import type { MemoryCluster } from "@strongroom/system/testing";
import { bodyOf, ROLES, rowCensus, sweepTokens, tokenScene, tokenWorks, wireCode } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

const DENIED = "permission_denied: permission denied";
const POLICY_DENIED = "permission_denied: 1 error occurred:\n\t* permission denied\n\n";

let world: MemoryCluster;

const lookup = async (token: string): Promise<Record<string, unknown>> =>
  bodyOf(await world.call("read", "auth/token/lookup-self", { token })) as Record<string, unknown>;

describe.each(ROLES)("on the %s", (role) => {
  beforeEach(async () => {
    world = await tokenScene({ role });
  });

  describe("a use-limited token", () => {
    const uses = 50;

    it("works exactly as often as it may, in simultaneous requests on all workers", async () => {
      const { token } = await world.createToken({ policies: ["app"], num_uses: uses });
      const kinds = [
        () => world.node.call("read", "secret/data/a", { token }),
        () => world.other.call("update", "secret/data/b", { token, body: { data: { n: 1 } } }),
        () => world.other.call("list", "secret/metadata/", { token }),
        () => world.node.call("read", "auth/token/lookup-self", { token }),
      ] as const;
      const codes = await Promise.all(
        Array.from({ length: 200 }, (_, i) => wireCode((kinds[i % 4] as (typeof kinds)[0])())),
      );
      expect(codes.filter((code) => code === "ok")).toHaveLength(uses);
      expect(codes.filter((code) => code === DENIED)).toHaveLength(200 - uses);
      await sweepTokens(world);
      expect((await rowCensus(world)).get(KEY_KIND.token)).toBe(1);
    });

    it("is returned completely by simultaneous lookups, even from a Node buffer", async () => {
      const { token } = await world.createToken({ policies: ["default"], num_uses: uses });
      const lookups = Array.from({ length: 10 }, async (_, i) => {
        const presented = Buffer.from(token);
        const { core, store } = world.node;
        const deadlineMs = store.clock.monotonicMs() + 10_000;
        const asked = { id: `lookup-${i}`, operation: "read", path: "auth/token/lookup-self", namespace: "" } as const;
        const result = await core.handle({
          ...asked,
          query: new Map(),
          token: presented,
          remoteAddress: "127.0.0.1",
          deadlineMs,
        });
        expect(presented.toString()).toBe(token);
        return (bodyOf(result) as { id: string }).id;
      });
      expect(await Promise.all(lookups)).toEqual(Array(10).fill(token));
    });

    it("loses a use by a refusal as well, and shows the remaining number", async () => {
      const { token } = await world.createToken({ policies: ["reader"], num_uses: 4 });
      expect(await world.code("read", "sys/mounts", { token })).toBe(POLICY_DENIED);
      expect(await world.code("read", "secret/data/none", { token })).toBe("ok");
      expect(await lookup(token)).toMatchObject({ num_uses: 1 });
      expect(await world.code("update", "secret/data/a", { token, body: { data: {} } })).toBe(POLICY_DENIED);
      expect(await world.code("read", "secret/data/a", { token })).toBe(DENIED);
    });

    it("creates no children, and loses uses by refused requests", async () => {
      const { token } = await world.createToken({ policies: ["maker", "app"], num_uses: 5 });
      expect(await world.code("update", "auth/token/create", { token, body: {} })).toBe(
        "invalid_request: restricted use token cannot generate child tokens",
      );
      const body = { data: { n: 9 }, options: { cas: 7 } };
      expect(await world.code("update", "secret/data/a", { token, body })).toMatch(/^check_and_set_mismatch/);
      expect(bodyOf(await world.call("read", "secret/data/a"))).toMatchObject({ data: { n: 1 } });
      expect(await world.code("update", "auth/token/renew-self", { token })).toBe("ok");
      expect(await lookup(token)).toMatchObject({ num_uses: 1 });
      expect(await world.code("update", "auth/token/revoke-self", { token })).toBe("ok");
      expect(await tokenWorks(world, token)).toBe(false);
    });

    it("keeps its use if the request's command never took effect", async () => {
      const { token } = await world.createToken({ policies: ["reader"], num_uses: 1 });
      world.store.failCommits("not-committed");
      expect(await world.code("read", "secret/data/a", { token })).toMatch(/^not_committed/);
      expect(await world.code("read", "secret/data/a", { token })).toBe("ok");
      expect(await world.code("read", "secret/data/a", { token })).toBe(DENIED);
    });

    it("lists the current state on a worker that is behind", async () => {
      const { token } = await world.createToken({ policies: ["app"], num_uses: 5 });
      world.store.lagBehind();
      await world.call("update", "secret/data/newer", { body: { data: {} } });
      const listed = bodyOf(await world.other.call("list", "secret/metadata/", { token })) as { keys: string[] };
      expect(listed.keys).toContain("newer");
    });
  });
});
