import type { PasswordHasher } from "@strongroom/logical";
import { authOf, bodyOf, openCluster, ROLES, type TestNode, wireCode } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

/** Replaces the slow hash. */
const kdf: PasswordHasher = {
  hash: async (password) => `h:${Buffer.from(password).toString()}`,
  verify: async (password, hash) => hash === `h:${Buffer.from(password).toString()}`,
};

const ROLE = "auth/approle/role/web";
const USER = "auth/userpass/users/bob";

let node: TestNode;

const write = (path: string, body: object, options: object = {}): Promise<string> =>
  wireCode(node.call("update", path, { body, ...options }));
const read = async (path: string, options: object = {}): Promise<Record<string, unknown>> =>
  bodyOf(await node.call("read", path, options)) as Record<string, unknown>;
const newSecretId = async (body: object = {}): Promise<string> =>
  (bodyOf(await node.call("update", `${ROLE}/secret-id`, { body })) as { secret_id: string }).secret_id;

describe.each(ROLES)("on the %s", (asked) => {
  beforeEach(async () => {
    ({ node } = await openCluster({ role: asked, background: true, kdf }));
    for (const type of ["userpass", "approle"]) await node.call("update", `sys/auth/${type}`, { body: { type } });
  });

  describe("alias_metadata", () => {
    it("reaches the alias of a user too, after the user's other settings have changed", async () => {
      await write(USER, { password: "first", alias_metadata: ["team=pay"] });
      await write(`${USER}/password`, { password: "second" });
      await write(`${USER}/policies`, { token_policies: "app" });
      const login = { body: { password: "second" }, token: null };
      const { entityId } = authOf(await node.call("update", "auth/userpass/login/bob", login));
      expect(await read(`identity/entity/id/${entityId}`)).toMatchObject({
        aliases: [{ custom_metadata: { team: "pay" } }],
      });
    });

    it("is the custom metadata of the alias after each login, which policies can deny by", async () => {
      const settings = { role_id: "web", token_policies: "app", alias_metadata: { barred: "prod" } };
      expect(await write(ROLE, { alias_metadata: {} })).toBe("ok");
      expect(await write(ROLE, { alias_metadata: { a: "x".repeat(513) } })).toContain("values of at most 512");
      await write(ROLE, settings);
      await write(ROLE, { token_ttl: 60 });
      expect(await read(ROLE)).toMatchObject({ alias_metadata: { barred: "prod" } });

      const { accessor } = await read("sys/auth/approle");
      const barred = `{{identity.entity.aliases.${String(accessor)}.custom_metadata.barred}}`;
      const policy = `path "kv/*" { capabilities = ["read"] } path "kv/${barred}/*" { capabilities = ["deny"] }`;
      await write("sys/policies/acl/app", { policy });
      const allowed = async () => {
        const body = { role_id: "web", secret_id: await newSecretId() };
        const { token } = authOf(await node.call("update", "auth/approle/login", { body, token: null }));
        return bodyOf(
          await node.call("update", "sys/capabilities-self", { token, body: { paths: ["kv/prod/db", "kv/dev/db"] } }),
        );
      };
      expect(await allowed()).toEqual({ "kv/prod/db": ["deny"], "kv/dev/db": ["read"] });
      await write(ROLE, { alias_metadata: { barred: "dev" } });
      expect(await allowed()).toEqual({ "kv/prod/db": ["read"], "kv/dev/db": ["deny"] });
    });
  });

  describe("token_strictly_bind_ip", () => {
    const lookup = (token: string, remoteAddress: string): Promise<string> =>
      wireCode(node.call("read", "auth/token/lookup-self", { token, remoteAddress }));

    it("binds the tokens of a role to the address that logged in", async () => {
      expect(await write(ROLE, { role_id: "web", token_strictly_bind_ip: true })).toBe("ok");
      expect(await read(ROLE)).toMatchObject({ token_strictly_bind_ip: true, token_bound_cidrs: [] });
      for (const [own, other] of [
        ["10.0.0.1", "10.0.0.2"],
        ["fd00::1", "fd00::2"],
      ] as const) {
        const body = { role_id: "web", secret_id: await newSecretId() };
        const { token } = authOf(
          await node.call("update", "auth/approle/login", { body, token: null, remoteAddress: own }),
        );
        expect([await lookup(token, own), await lookup(token, other)]).toEqual([
          "ok",
          "permission_denied: permission denied",
        ]);
      }
    });

    it("restricts the networks of a secret ID, and accepts no address outside of them", async () => {
      await write(ROLE, { role_id: "web", token_strictly_bind_ip: true });
      const body = { role_id: "web", secret_id: await newSecretId({ token_bound_cidrs: "10.0.0.0/8" }) };
      const login = (remoteAddress: string) =>
        node.call("update", "auth/approle/login", { body, token: null, remoteAddress });
      expect(await wireCode(login("192.168.0.1"))).toBe("permission_denied: permission denied");
      const { token } = authOf(await login("10.0.0.1"));
      expect(await lookup(token, "10.0.0.2")).toBe("permission_denied: permission denied");
    });

    it("binds the tokens of a user, until it is disabled", async () => {
      await write(USER, { password: "x", token_strictly_bind_ip: true });
      const login = async () =>
        authOf(await node.call("update", "auth/userpass/login/bob", { body: { password: "x" }, token: null }));
      expect(await lookup((await login()).token, "10.0.0.2")).toBe("permission_denied: permission denied");
      await write(USER, { token_strictly_bind_ip: false });
      expect(await lookup((await login()).token, "10.0.0.2")).toBe("ok");
    });

    it("cannot be combined with token_bound_cidrs, and is refused for token roles", async () => {
      const conflict = "invalid_request: 'token_strictly_bind_ip' conflicts with 'token_bound_cidrs'; set only one";
      expect(await write(ROLE, { token_strictly_bind_ip: true, token_bound_cidrs: "10.0.0.0/8" })).toBe(conflict);
      await write(ROLE, { token_bound_cidrs: "10.0.0.0/8" });
      expect(await write(ROLE, { token_strictly_bind_ip: true })).toBe(conflict);
      expect(await write("auth/token/roles/r", { token_strictly_bind_ip: true })).toMatch(/^invalid_field: /);
      expect(await write("auth/token/roles/r", { token_strictly_bind_ip: false })).toBe("ok");
    });
  });

  describe("the settings of a role or user", () => {
    it("return policies as they were written, and grant them in their canonical form", async () => {
      await write(ROLE, { role_id: "web", token_policies: ["Old", " x ", "b", ""] });
      expect(await read(ROLE)).toMatchObject({ token_policies: ["Old", "x", "b"] });
      const body = { role_id: "web", secret_id: await newSecretId() };
      const auth = authOf(await node.call("update", "auth/approle/login", { body, token: null }));
      expect(auth.policies).toEqual(["b", "default", "old", "x"]);
    });

    it("return policies under their older name too if they were written with it", async () => {
      await write(USER, { password: "x", policies: "App", ttl: "1h" });
      expect(await read(USER)).toMatchObject({
        policies: ["App"],
        token_policies: ["App"],
        ttl: 3600,
        token_ttl: 3600,
      });
      await write(`${USER}/policies`, { token_policies: "b" });
      const shown = await read(USER);
      expect(shown).toMatchObject({ token_policies: ["b"], ttl: 3600 });
      expect(shown).not.toHaveProperty("policies");
    });

    it("permit a role's policies to change while its tokens are renewed; a user's tokens require the user's policies", async () => {
      await write(ROLE, { role_id: "web", token_policies: "a" });
      const body = { role_id: "web", secret_id: await newSecretId() };
      const machine = authOf(await node.call("update", "auth/approle/login", { body, token: null }));
      await write(ROLE, { token_policies: "a,b" });
      const renewed = authOf(await node.call("update", "auth/token/renew-self", { token: machine.token }));
      expect(renewed.policies).toEqual(["a", "default"]);
      await write(USER, { password: "x", token_policies: "A" });
      const person = authOf(
        await node.call("update", "auth/userpass/login/bob", { body: { password: "x" }, token: null }),
      );
      const renew = () => wireCode(node.call("update", "auth/token/renew-self", { token: person.token }));
      expect(await renew()).toBe("ok");
      await write(USER, { token_policies: "A,b" });
      expect(await renew()).toBe("invalid_request: policies have changed, not renewing");
    });
  });

  it("include the period and explicit maximum, whose removal applies to existing tokens", async () => {
    await write(ROLE, { role_id: "web", token_period: "1h", token_ttl: "30m" });
    const body = { role_id: "web", secret_id: await newSecretId() };
    const { token } = authOf(await node.call("update", "auth/approle/login", { body, token: null }));
    await write(ROLE, { token_period: 0, token_explicit_max_ttl: "10m" });
    const renewed = authOf(await node.call("update", "auth/token/renew-self", { token }));
    expect(renewed.leaseDurationSeconds).toBe(600);
    expect(await read("auth/token/lookup-self", { token })).not.toHaveProperty("period");
  });

  it("accept an empty token_type as the default", async () => {
    await write(ROLE, { token_type: "batch" });
    expect(await write(ROLE, { token_type: "" })).toBe("ok");
    expect(await read(ROLE)).toMatchObject({ token_type: "default" });
  });

  it("accept a password of digits as a number or as a string", async () => {
    expect(await write(USER, { password: 12345678 })).toBe("ok");
    for (const password of [12345678, "12345678"]) {
      expect(await write("auth/userpass/login/bob", { password }, { token: null })).toBe("ok");
    }
  });

  it("accept the metadata of a secret ID as JSON, as pairs, and as either in base64", async () => {
    await write(ROLE, { role_id: "web" });
    const base64 = (text: string): string => Buffer.from(text).toString("base64");
    for (const metadata of ['{"a":"b","c":"d="}', "a=b, c = d=", base64('{"a":"b","c":"d="}'), base64("a=b,c=d=")]) {
      const body = { role_id: "web", secret_id: await newSecretId({ metadata }) };
      const auth = authOf(await node.call("update", "auth/approle/login", { body, token: null }));
      expect(auth.metadata, metadata).toEqual({ a: "b", c: "d=", role_name: "web" });
    }
    for (const metadata of ["abc", "=b", "[1]", '{"a":1}', "a=b,,c=d"]) {
      expect(await write(`${ROLE}/secret-id`, { metadata }), metadata).toMatch(/^invalid_field: metadata must be/);
    }
  });

  describe("the lockout of a role", () => {
    const login = (secret_id: string, remoteAddress = "127.0.0.1"): Promise<string> =>
      write("auth/approle/login", { role_id: "web", secret_id }, { token: null, remoteAddress });

    it("does not count clients with correct credentials in the wrong network", async () => {
      await write(ROLE, { role_id: "web" });
      const near = await newSecretId({ cidr_list: "127.0.0.1/32" });
      for (let i = 0; i < 10; i++) expect(await login(near, "10.0.0.1")).toMatch(/unauthorized by CIDR/);
      expect(await login(near)).toBe("ok");
      await write(ROLE, { secret_id_bound_cidrs: "127.0.0.0/8" });
      for (let i = 0; i < 10; i++) expect(await login(near, "10.0.0.1")).toMatch(/unauthorized by CIDR/);
      expect(await login(near)).toBe("ok");
    });

    it.each(["hunter2", "00000000-0000-0000-0000-000000000001", "123e4567-e89b-42d3-a456-426614174001"])(
      "stops guesses at the custom secret ID %s, and never a generated one",
      async (custom) => {
        await write(ROLE, { role_id: "web" });
        await write(`${ROLE}/custom-secret-id`, { secret_id: custom });
        await write(ROLE, { token_ttl: "1h" });
        const generated = await newSecretId();
        for (const digit of "34567") {
          expect(await login(custom.slice(0, -1) + digit)).toMatch(/invalid role or secret ID/);
          expect(await login(generated)).toBe("ok");
        }
        expect(await login(custom)).toBe("permission_denied: permission denied");
        expect(await login(await newSecretId())).toBe("ok");
      },
    );

    it("does not count a generated secret ID that has ended, and says so also for an unknown role", async () => {
      await write(ROLE, { role_id: "web" });
      await write(`${ROLE}/custom-secret-id`, { secret_id: "chosen" });
      const secret_id = await newSecretId({ num_uses: 1 });
      expect(await login(secret_id)).toBe("ok");
      for (let i = 0; i < 12; i++) {
        const body = { role_id: i % 2 === 0 ? "web" : "unknown", secret_id };
        await expect(node.call("update", "auth/approle/login", { body, token: null })).rejects.toMatchObject({
          message: "invalid role or secret ID",
          subcode: "not_counted",
        });
      }
      expect(await login("chosen")).toBe("ok");
    });

    it("is listed and unlocked by the role's ID and by its name", async () => {
      await write(ROLE, { role_id: "the/id" });
      const body = { role_id: "the/id", secret_id: "chosen" };
      await write(`${ROLE}/custom-secret-id`, { secret_id: body.secret_id });
      const good = () => wireCode(node.call("update", "auth/approle/login", { body, token: null }));
      for (const identifier of ["the/id", "Web"]) {
        for (let i = 0; i < 5; i++)
          await write("auth/approle/login", { role_id: "the/id", secret_id: "x" }, { token: null });
        expect(await good()).toBe("permission_denied: permission denied");
        const { by_namespace } = (await read("sys/locked-users")) as {
          by_namespace: { mount_accessors: { mount_accessor: string; alias_identifiers: string[] }[] }[];
        };
        const [mount] = by_namespace[0]?.mount_accessors ?? [];
        expect(mount?.alias_identifiers).toEqual(["the/id"]);
        await write(`sys/locked-users/${mount?.mount_accessor}/unlock/${identifier}`, {});
        expect(await good()).toBe("ok");
      }
    });
  });
});
