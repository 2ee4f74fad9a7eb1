import { type BackendFactory, dispatch, type PastLogin } from "@strongroom/logical";
import { testContext, testRequest } from "@strongroom/logical/testing";
import { describe, expect, it } from "vitest";
import { jwtFactory, kubernetesAuthFactory, ldapAuthFactory, radiusFactory } from "../index.ts";

async function mountWith(factory: BackendFactory, rows: Readonly<Record<string, object>>) {
  const [backend, context] = [factory.create({ type: factory.type, options: new Map() }), testContext()];
  const send = async (operation: "update" | "delete", path: string, body: object = {}) => {
    const request = testRequest({ operation, path, body: JSON.stringify(body) });
    await dispatch(backend, context, request);
  };
  for (const [path, body] of Object.entries(rows)) await send("update", path, body);
  return {
    send,
    policiesOf: (path: string) => backend.loginRole?.(context.storage, path)?.policies,
    rolesOf: (metadata: Record<string, string>, login: Partial<PastLogin> = {}) =>
      backend.rolesOfLogin?.(context.storage, {
        path: "login",
        role: undefined,
        policies: [],
        metadata: new Map(Object.entries(metadata)),
        ...login,
      }),
  };
}

describe("the roles of a login", () => {
  it("at LDAP are the user's mapping or the configuration, and the groups that give its other policies", async () => {
    const mount = await mountWith(ldapAuthFactory, {
      config: { url: "ldap://127.0.0.1", token_policies: "all" },
      "groups/dev": { policies: "dev" },
      "groups/ops": { policies: "ops" },
      "users/ada": { policies: "own", groups: "ops" },
    });
    expect(await mount.rolesOf({ username: "bo" }, { policies: ["all", "dev"] })).toEqual(["config", "groups/dev"]);
    expect(await mount.rolesOf({ username: "ada" }, { policies: ["all", "ops", "own"] })).toEqual(["users/ada"]);
    expect(mount.policiesOf("users/ada")).toEqual(["all", "own", "ops"]);
    await mount.send("delete", "users/ada");
    expect([mount.policiesOf("users/ada"), mount.policiesOf("config")]).toEqual([undefined, ["all"]]);
  });

  it("at RADIUS are the user's mapping, or the configuration with the policies of unregistered users", async () => {
    const mount = await mountWith(radiusFactory, {
      config: { host: "127.0.0.1", secret: "shared", unregistered_user_policies: "guest" },
      "users/ada": { policies: "own" },
    });
    expect([await mount.rolesOf({ username: "ada" }), mount.policiesOf("users/ada")]).toEqual([["users/ada"], ["own"]]);
    expect([await mount.rolesOf({ username: "bo" }), mount.policiesOf("config")]).toEqual([["config"], ["guest"]]);
  });

  it("at Kubernetes are the role in its metadata", async () => {
    const role = { bound_service_account_names: "a", bound_service_account_namespaces: "b", token_policies: "app" };
    const mount = await mountWith(kubernetesAuthFactory, { "role/web": role });
    expect([await mount.rolesOf({ role: "web" }), mount.policiesOf("role/web")]).toEqual([["role/web"], ["app"]]);
    await mount.send("delete", "role/web");
    expect(mount.policiesOf("role/web")).toBeUndefined();
  });

  it("by a CEL program do not come from the metadata, which the program chooses", async () => {
    const mount = await mountWith(jwtFactory, {});
    expect(await mount.rolesOf({ role: "web" })).toEqual(["role/web"]);
    expect(await mount.rolesOf({ role: "web" }, { path: "cel/login", role: "own" })).toEqual(["cel/role/own"]);
    expect(await mount.rolesOf({ role: "web" }, { path: "cel/login" })).toEqual([]);
  });
});
