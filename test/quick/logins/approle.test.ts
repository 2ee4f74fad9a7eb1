import type { VirtualTime } from "@strongroom/runtime/testing";
import { bodyOf, ROLES, type TestNode, wireCode } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { login, openPasswordMethods, readWith, refusal } from "./password-methods.ts";

let time: VirtualTime;
let node: TestNode;

describe.each(ROLES)("on the %s", (role) => {
  beforeEach(async () => {
    ({ node, time } = await openPasswordMethods(role));
  });

  describe("approle", () => {
    const role = (settings: object) => node.call("update", "auth/approle/role/web", { body: settings });
    const roleId = async (name = "web"): Promise<string> =>
      (bodyOf(await node.call("read", `auth/approle/role/${name}/role-id`)) as { role_id: string }).role_id;
    const secretId = async (
      settings: object = {},
      name = "web",
    ): Promise<{ secret_id: string; secret_id_accessor: string }> =>
      bodyOf(await node.call("update", `auth/approle/role/${name}/secret-id`, { body: settings })) as never;

    it("issues a token for a role ID and a secret ID, with its metadata", async () => {
      await role({ token_policies: ["reader"], secret_id_ttl: "10m" });
      const { secret_id } = await secretId({ metadata: '{"host":"a"}' });
      const auth = await login(node, "auth/approle/login", { role_id: await roleId(), secret_id });
      expect(auth.metadata).toEqual({ host: "a", role_name: "web" });
      expect(await readWith(node, auth.token)).toBe("ok");
      const wrong = "invalid_request: invalid role or secret ID";
      expect(await refusal(node, "auth/approle/login", { role_id: await roleId(), secret_id: "no" })).toBe(wrong);
      expect(await refusal(node, "auth/approle/login", { role_id: "no", secret_id })).toBe(wrong);
      expect(await refusal(node, "auth/approle/login", { secret_id })).toBe("invalid_request: missing role_id");
      // The response must not reveal whether a role id exists.
      for (const role_id of [await roleId(), "no"]) {
        expect(await refusal(node, "auth/approle/login", { role_id })).toBe("invalid_request: missing secret_id");
      }
      time.advance(600_000);
      expect(await refusal(node, "auth/approle/login", { role_id: await roleId(), secret_id })).toBe(wrong);
    });

    it("accepts a secret ID as often as it may be used, in fifty simultaneous logins", async () => {
      await role({ secret_id_num_uses: 3 });
      const body = { role_id: await roleId(), secret_id: (await secretId()).secret_id };
      // Wrong attempts must not lock the role here.
      await node.call("update", "sys/auth/approle/tune", { body: { user_lockout_config: { lockout_disable: true } } });
      const codes = await Promise.all(Array.from({ length: 50 }, () => refusal(node, "auth/approle/login", body)));
      expect(codes.filter((code) => code === "ok")).toHaveLength(3);
      expect(new Set(codes)).toEqual(new Set(["ok", "invalid_request: invalid role or secret ID"]));
      expect(bodyOf(await node.call("list", "auth/approle/role/web/secret-id/"))).toBeUndefined();
    });

    it("looks up and destroys secret IDs, by id and accessor, only through their own role", async () => {
      await role({});
      await node.call("update", "auth/approle/role/other", { body: {} });
      const made = await secretId({ num_uses: 7 });
      const call = (name: string, path: string, body: object) =>
        node.call("update", `auth/approle/role/${name}/${path}`, { body });
      const byId = { secret_id: made.secret_id };
      const byAccessor = { secret_id_accessor: made.secret_id_accessor };
      expect(bodyOf(await call("web", "secret-id/lookup", byId))).toMatchObject({
        secret_id_num_uses: 7,
        ...byAccessor,
      });
      expect(bodyOf(await call("web", "secret-id-accessor/lookup", byAccessor))).toMatchObject(byAccessor);
      expect((await call("other", "secret-id/lookup", byId)).kind).toBe("empty");
      expect(await call("other", "secret-id-accessor/lookup", byAccessor)).toMatchObject({
        status: 404,
        data: { error: `failed to find accessor entry for secret_id_accessor: "${made.secret_id_accessor}"` },
      });
      await call("other", "secret-id/destroy", byId);
      expect(await wireCode(call("other", "secret-id-accessor/destroy", byAccessor))).toMatch(/^invalid_request/);
      expect(bodyOf(await node.call("list", "auth/approle/role/web/secret-id/"))).toEqual({
        keys: [made.secret_id_accessor],
      });
      await call("web", "secret-id-accessor/destroy", byAccessor);
      expect((await call("web", "secret-id/lookup", byId)).kind).toBe("empty");
    });

    it("destroys a secret ID by the text that logs in, such as a file with a final line break", async () => {
      await role({});
      const body = { secret_id: `${(await secretId()).secret_id}\n` };
      const call = (path: string) => node.call("update", `auth/approle/role/web/${path}`, { body });
      const logIn = async () => refusal(node, "auth/approle/login", { role_id: await roleId(), ...body });
      expect(await logIn()).toBe("ok");
      await call("secret-id/destroy");
      expect(await logIn()).toBe("invalid_request: invalid role or secret ID");
      await call("custom-secret-id");
      expect((await call("secret-id/lookup")).kind).toBe("data");
    });

    it("enforces a role's limits for secret IDs, and the networks of logins", async () => {
      await role({ secret_id_num_uses: 5, secret_id_ttl: "1h", secret_id_bound_cidrs: "127.0.0.0/8" });
      const make = (body: object) => wireCode(node.call("update", "auth/approle/role/web/secret-id", { body }));
      expect(await make({ num_uses: 6 })).toMatch(/^invalid_field/);
      expect(await make({ num_uses: 0 })).toMatch(/^invalid_field/);
      expect(await make({ ttl: "2h" })).toMatch(/^invalid_field/);
      expect(await make({ cidr_list: "10.0.0.0/8" })).toMatch(/^invalid_field/);
      expect(await make({ metadata: '{"a":1}' })).toMatch(/^invalid_field/);
      const { secret_id } = await secretId({ cidr_list: "127.0.0.2/32" });
      expect(await refusal(node, "auth/approle/login", { role_id: await roleId(), secret_id })).toMatch(
        /unauthorized by CIDR/,
      );
      expect(await wireCode(role({ bind_secret_id: false, secret_id_bound_cidrs: "" }))).toMatch(
        /at least one constraint/,
      );
    });

    it("keeps the tokens of a secret ID within the networks that its role has got since", async () => {
      await role({});
      const { secret_id } = await secretId({ token_bound_cidrs: "127.0.0.0/8,10.1.0.0/16,192.168.0.0/16" });
      const body = { role_id: await roleId(), secret_id };
      await role({ token_bound_cidrs: "127.0.0.0/24,10.0.0.0/8" });
      const { token } = await login(node, "auth/approle/login", body);
      expect(bodyOf(await node.call("update", "auth/token/lookup", { body: { token } }))).toMatchObject({
        bound_cidrs: ["10.1.0.0/16", "127.0.0.0/24"],
      });
      await role({ token_bound_cidrs: "172.16.0.0/12" });
      expect(await refusal(node, "auth/approle/login", body)).toContain(
        "token_bound_cidrs of the secret ID lie outside",
      );
    });

    it("separates the ids of roles, and accepts no secret ID of a deleted role for a new one", async () => {
      await role({ role_id: "the-web" });
      await node.call("update", "auth/approle/role/other", { body: {} });
      const taken = node.call("update", "auth/approle/role/other/role-id", { body: { role_id: "the-web" } });
      expect(await wireCode(taken)).toMatch(/already in use/);
      const { secret_id } = await secretId();
      const { token } = await login(node, "auth/approle/login", { role_id: "the-web", secret_id });
      await node.call("delete", "auth/approle/role/web");
      expect(await refusal(node, "auth/approle/login", { role_id: "the-web", secret_id })).toMatch(/^invalid_request/);
      await role({ role_id: "the-web" });
      expect(await refusal(node, "auth/approle/login", { role_id: "the-web", secret_id })).toMatch(/^invalid_request/);
      expect(await wireCode(node.call("update", "auth/token/renew-self", { token }))).toMatch(/^permission_denied/);
      const tidy = async () => JSON.stringify(await node.call("update", "auth/approle/tidy/secret-id"));
      // The secret ID would return with its role, which lies in the trash.
      expect(await tidy()).toContain("Removed 0 secret IDs");
    });

    it("accepts custom secret IDs, once, and each setting separately", async () => {
      await role({});
      const bring = () =>
        wireCode(node.call("update", "auth/approle/role/web/custom-secret-id", { body: { secret_id: "mine" } }));
      expect(await bring()).toBe("ok");
      expect(await bring()).toMatch(/already registered/);
      await login(node, "auth/approle/login", { role_id: await roleId(), secret_id: "mine" });
      const settings: readonly (readonly [string, string, unknown, unknown])[] = [
        ["policies", "token_policies", ["reader"], []],
        ["secret-id-num-uses", "secret_id_num_uses", 4, 0],
        ["secret-id-ttl", "secret_id_ttl", 60, 0],
        ["secret-id-bound-cidrs", "secret_id_bound_cidrs", ["10.0.0.0/8"], null],
        ["bound-cidr-list", "bound_cidr_list", ["10.0.0.0/8"], null],
        ["period", "token_period", 60, 0],
        ["token-num-uses", "token_num_uses", 9, 0],
        ["token-ttl", "token_ttl", 60, 0],
        ["token-max-ttl", "token_max_ttl", 60, 0],
        ["token-bound-cidrs", "token_bound_cidrs", ["10.0.0.0/8"], []],
      ];
      for (const [name, field, value, reset] of settings) {
        const path = `auth/approle/role/web/${name}`;
        await node.call("update", path, { body: { [field]: value } });
        expect(bodyOf(await node.call("read", path))).toEqual({ [field]: value });
        await node.call("delete", path);
        expect(bodyOf(await node.call("read", path))).toEqual({ [field]: reset });
      }
      for (const [name, old, value] of [
        ["policies", "policies", ["reader"]],
        ["period", "period", 60],
      ] as const) {
        await node.call("update", `auth/approle/role/web/${name}`, { body: { [old]: value } });
        expect(bodyOf(await node.call("read", `auth/approle/role/web/${name}`))).toEqual({ [`token_${old}`]: value });
      }
      for (const name of ["secret-id", "custom-secret-id", "role-id", "secret-id/lookup"]) {
        const body = { secret_id: "s", role_id: "r" };
        expect(await wireCode(node.call("update", `auth/approle/role/none/${name}`, { body }))).toBe(
          'unsupported_path: role "none" does not exist',
        );
      }
    });
  });

  describe("the path of a single setting", () => {
    it("changes no other setting", async () => {
      const role = "auth/approle/role/own";
      await node.call("update", role, { body: { token_policies: "reader" } });
      const before = bodyOf(await node.call("read", role));
      const widened = { token_policies: "root", policies: "root", token_bound_cidrs: [], bind_secret_id: false };
      const result = await node.call("update", `${role}/token-ttl`, { body: { ...widened, token_ttl: 60 } });
      expect(result).toMatchObject({
        warnings: [
          "Endpoint ignored these unrecognized parameters: [bind_secret_id policies token_bound_cidrs token_policies]",
        ],
      });
      expect(bodyOf(await node.call("read", role))).toEqual({ ...(before as object), token_ttl: 60 });
      expect(await wireCode(node.call("update", `${role}/token-ttl`, { body: widened }))).toBe(
        "invalid_request: missing token_ttl",
      );
    });
  });
});
