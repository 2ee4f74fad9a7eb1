import type { MemoryCluster } from "@strongroom/system/testing";
import { authOf, bodyOf, ROLES, tokenScene } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

let world: MemoryCluster;

describe.each(ROLES)("on the %s", (role) => {
  beforeEach(async () => {
    world = await tokenScene({ role });
  });

  describe("token roles", () => {
    it("refuse other policies with either list of allowed ones alone", async () => {
      for (const body of [{ allowed_policies: "reader" }, { allowed_policies_glob: "read*" }]) {
        const [name] = Object.keys(body);
        await world.call("update", `auth/token/roles/${name}`, { body });
        const create = (policy: string) =>
          world.code("update", `auth/token/create/${name}`, { body: { policies: [policy] } });
        expect([await create("reader"), await create("admin")]).toEqual(["ok", expect.stringContaining("subset")]);
      }
    });

    it("limit tokens, and allow policies that the client does not have", async () => {
      const role = {
        allowed_policies: "reader",
        allowed_policies_glob: "team-*-ro",
        orphan: true,
        renewable: false,
        path_suffix: "ci",
        token_explicit_max_ttl: "1h",
        token_num_uses: 3,
        token_no_default_policy: true,
      };
      expect(await world.code("update", "auth/token/roles/ci", { body: role })).toBe("ok");
      expect(bodyOf(await world.call("read", "auth/token/roles/ci"))).toMatchObject({
        name: "ci",
        allowed_policies: ["reader"],
        token_explicit_max_ttl: 3600,
        token_type: "default-service",
        orphan: true,
      });
      const by = { token: (await world.createToken({ policies: ["maker"] })).token };
      const make = (body: object): ReturnType<MemoryCluster["code"]> =>
        world.code("update", "auth/token/create/ci", { body, ...by });
      const auth = authOf(await world.call("update", "auth/token/create/ci", { body: { ttl: "9h" }, ...by }));
      expect(auth).toMatchObject({
        policies: ["reader"],
        orphan: true,
        renewable: false,
        numUses: 3,
        leaseDurationSeconds: 3600,
      });
      const made = bodyOf(await world.call("update", "auth/token/lookup", { body: { token: auth.token } }));
      expect(made).toMatchObject({ path: "auth/token/create/ci/ci", role: "ci" });
      expect(await make({ policies: ["team-a-ro", "Reader"] })).toBe("ok");
      expect(await make({ no_parent: true })).toBe("ok");
      expect(await make({ policies: ["team-a-rw"] })).toMatch(/must be subset of the role's allowed policies/);
      expect(await make({ policies: ["root"] })).toMatch(/must be subset/);
      expect(bodyOf(await world.call("list", "auth/token/roles/"))).toEqual({ keys: ["ci"] });
      await world.call("delete", "auth/token/roles/ci");
      expect(await make({})).toBe("invalid_request: unknown role ci");
      expect(await world.call("read", "auth/token/roles/ci")).toEqual({ kind: "not-found" });
    });

    it("forbid policies in whatever case they are requested", async () => {
      await world.call("update", "auth/token/roles/no", {
        body: { disallowed_policies: ["App"], disallowed_policies_glob: "adm*" },
      });
      for (const name of ["app", "APP", "admin", " ADMx"]) {
        expect(await world.code("update", "auth/token/create/no", { body: { policies: [name] } }), name).toMatch(
          /is disallowed by this role/,
        );
      }
      expect(await world.code("update", "auth/token/create/no", { body: { policies: ["reader"] } })).toBe("ok");
      // A client that names no policies gets the parent's, unless they are disallowed.
      const parent = async (policies: readonly string[]): Promise<{ token: string }> => ({
        token: (await world.createToken({ policies })).token,
      });
      const inherited = await world.call("update", "auth/token/create/no", await parent(["maker", "reader"]));
      expect(authOf(inherited).policies).toEqual(["default", "maker", "reader"]);
      expect(await world.code("update", "auth/token/create/no", await parent(["app", "maker"]))).toMatch(
        /"app" is disallowed by this role/,
      );
      await world.call("update", "auth/token/roles/all", { body: { disallowed_policies_glob: "x" } });
      const by = { token: (await world.createToken({ policies: ["maker"] })).token };
      expect(await world.code("update", "auth/token/create/all", { body: { policies: ["root"] }, ...by })).toBe(
        "invalid_request: root tokens may not be created without parent token being root",
      );
    });

    it("allow no renewal after they were deleted, and apply their current period", async () => {
      await world.call("update", "auth/token/roles/p", { body: { token_period: "1h" } });
      const { token } = authOf(await world.call("update", "auth/token/create/p", { body: { policies: ["app"] } }));
      await world.call("update", "auth/token/roles/p", { body: { token_period: "2h" } });
      expect(authOf(await world.call("update", "auth/token/renew-self", { token })).leaseDurationSeconds).toBe(7200);
      await world.call("delete", "auth/token/roles/p");
      expect(await world.code("update", "auth/token/renew-self", { token })).toBe(
        'invalid_request: original token role "p" could not be found, not renewing',
      );
    });

    it("apply a removed period and a lower explicit maximum to existing tokens", async () => {
      const settings = { token_period: "1h", token_explicit_max_ttl: "2h" };
      await world.call("update", "auth/token/roles/p", { body: settings });
      const { token } = authOf(await world.call("update", "auth/token/create/p", { body: { policies: ["app"] } }));
      const renew = async (): Promise<number> =>
        authOf(await world.call("update", "auth/token/renew-self", { token, body: { increment: "90m" } }))
          .leaseDurationSeconds;
      await world.call("update", "auth/token/roles/p", { body: { token_period: 0 } });
      expect(await renew()).toBe(5400);
      expect(bodyOf(await world.call("read", "auth/token/lookup-self", { token }))).not.toHaveProperty("period");
      await world.call("update", "auth/token/roles/p", { body: { token_explicit_max_ttl: "20m" } });
      expect(await renew()).toBe(1200);
      // The limit that the token was created with still applies.
      await world.call("update", "auth/token/roles/p", { body: { token_explicit_max_ttl: 0 } });
      world.time.advance(1_000_000);
      expect(await renew()).toBe(5400);
      world.time.advance(4_200_000);
      expect(await renew()).toBe(2000);
    });

    it("create batch tokens too, whose only TTL their period and explicit maximum limit", async () => {
      const limits = { token_period: "1h", token_explicit_max_ttl: "20m" };
      await world.call("update", "auth/token/roles/any", { body: limits });
      await world.call("update", "auth/token/roles/batch", { body: { ...limits, token_type: "default-batch" } });
      for (const [name, body] of [
        ["any", { type: "batch" }],
        ["batch", {}],
      ] as const) {
        const result = await world.call("update", `auth/token/create/${name}`, {
          body: { policies: ["app"], ...body },
        });
        expect(authOf(result)).toMatchObject({ tokenType: "batch", leaseDurationSeconds: 1200, numUses: 0 });
      }
      // The client's own invalid options are rejected as before.
      const body = { policies: ["app"], type: "batch", num_uses: 1 };
      expect(await world.code("update", "auth/token/create/any", { body })).toBe(
        'invalid_request: batch tokens cannot have "num_uses" set',
      );
    });

    it("refuse settings that cannot be kept", async () => {
      for (const body of [
        { token_type: "root" },
        { token_bound_cidrs: "10.0.0.0/99" },
        { token_num_uses: -1 },
        { path_suffix: "a/b" },
        { token_period: "-1h" },
        // A batch token supports none of these, so the role could not create any token.
        { token_type: "batch" },
        { token_type: "batch", orphan: true },
        { token_type: "batch", orphan: true, renewable: false, token_period: "1h" },
        { token_type: "batch", orphan: true, renewable: false, token_explicit_max_ttl: "1h" },
      ]) {
        expect(await world.code("update", "auth/token/roles/x", { body }), JSON.stringify(body)).toMatch(/^invalid_/);
      }
      const batch = { token_type: "batch", orphan: true, renewable: false };
      expect(await world.code("update", "auth/token/roles/batch", { body: batch })).toBe("ok");
      expect(await world.code("update", "auth/token/create/batch", { body: { policies: ["app"] } })).toBe("ok");
      expect(await world.code("update", "auth/token/roles/.x", { body: {} })).toMatch(/^invalid_/);
    });
  });
});
