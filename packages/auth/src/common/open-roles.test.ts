/** Roles that would admit the other customers of a platform, or the other services of a Kubernetes cluster. */
import { generateKeyPairSync } from "node:crypto";
import { type BackendFactory, callOf, dispatch, NEEDS_PREPARE, type PrepareContext } from "@strongroom/logical";
import { testContext, testRequest } from "@strongroom/logical/testing";
import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { gcpAuthFactory, jwtFactory, kubernetesAuthFactory } from "../index.ts";

function mountOf(factory: BackendFactory) {
  const [backend, context] = [factory.create({ type: factory.type, options: new Map() }), testContext()];
  const { storage } = context;
  /** Runs the `prepare` of a write, and returns the function that runs its handler. */
  const prepare = async (path: string, body: object) => {
    const request = testRequest({ operation: "update", path, body: JSON.stringify(body) });
    const { definition, fields } = callOf(backend.route(path), request);
    const prepared = await definition.prepare?.(context as unknown as PrepareContext, request, fields);
    return async () => dispatch(backend, { ...context, prepared }, request);
  };
  return {
    prepare,
    write: async (path: string, body: object) => (await prepare(path, body))(),
    async read(path: string, field: string): Promise<unknown> {
      const response = await dispatch(backend, context, testRequest({ operation: "read", path }));
      return response.kind === "data" ? (response.data as Record<string, unknown>)[field] : response.kind;
    },
    /** Turns a row into that of 0.7.0. */
    edit(path: string, text: string, replacement: string): void {
      const row = fromUtf8(present(storage.get(path), "the row exists"));
      expect(row).toContain(text);
      storage.put(path, utf8(row.replace(text, replacement)));
    },
  };
}

describe("a JWT role of a public issuer", () => {
  const keys = {
    jwt_validation_pubkeys: generateKeyPairSync("ed25519").publicKey.export({ type: "spki", format: "pem" }),
  };
  const github = { ...keys, bound_issuer: "https://token.actions.githubusercontent.com" };
  const role = { role_type: "jwt", user_claim: "sub", bound_audiences: "vault" };
  const refusal = /every customer of token.actions.githubusercontent.com.*bound_subject.*allow_any_subject=true/;

  it("must name its owner, whether the role or the configuration is written first", async () => {
    const [first, second] = [mountOf(jwtFactory), mountOf(jwtFactory)];
    await first.write("config", github);
    await expect(first.write("role/ci", role)).rejects.toThrow(refusal);
    await second.write("role/ci", role);
    await expect(second.write("config", github)).rejects.toThrow(refusal);
    await second.write("role/ci", { bound_claims: { repository_id: "4711" } });
    await second.write("config", github);
    await expect(second.write("role/ci", { bound_claims: { ref: "refs/heads/main" } })).rejects.toThrow(refusal);
  });

  it("is noticed by a write of the configuration that has already listed the roles", async () => {
    const mount = mountOf(jwtFactory);
    const configure = await mount.prepare("config", github);
    await mount.write("role/ci", role);
    expect(await configure()).toEqual(NEEDS_PREPARE);
  });

  it("may admit all in either order if it says so, until it names an owner", async () => {
    const mount = mountOf(jwtFactory);
    await mount.write("role/early", { ...role, allow_any_subject: true });
    await mount.write("config", github);
    await mount.write("role/late", { ...role, allow_any_subject: true });
    expect(await mount.read("role/late", "allow_any_subject")).toBe(true);
    await mount.write("role/late", { bound_subject: "repo:shop/web:ref:refs/heads/main" });
    expect(await mount.read("role/late", "allow_any_subject")).toBeUndefined();
    await expect(mount.write("role/late", { bound_subject: "" })).rejects.toThrow(refusal);
  });

  it("stays open if 0.7.0 has stored it, and shows that", async () => {
    const mount = mountOf(jwtFactory);
    await mount.write("config", { ...keys, bound_issuer: "https://ci.shop.test" });
    await mount.write("role/ci", role);
    expect(await mount.read("role/ci", "allow_any_subject")).toBeUndefined();
    mount.edit("config", "https://ci.shop.test", github.bound_issuer);
    await mount.write("config", github);
    expect(await mount.read("role/ci", "allow_any_subject")).toBe(true);
    await mount.write("role/ci", { token_ttl: "1h" });
    expect(await mount.read("role/ci", "allow_any_subject")).toBe(true);
    await expect(mount.write("role/ci", { allow_any_subject: false })).rejects.toThrow(refusal);
  });
});

describe("a gce role", () => {
  it("must name a project or an account", async () => {
    const mount = mountOf(gcpAuthFactory);
    const role = { type: "gce", bound_labels: "team:shop" };
    await expect(mount.write("role/web", role)).rejects.toThrow("set bound_projects or bound_service_accounts");
    await mount.write("role/web", { ...role, bound_projects: "shop" });
    await expect(mount.write("role/web", { bound_projects: "" })).rejects.toThrow("instances of strangers");
    await mount.write("role/web", { bound_projects: "", bound_service_accounts: "*" });
  });

  it("of 0.7.0 without either reads as admitting all accounts, and keeps that", async () => {
    const mount = mountOf(gcpAuthFactory);
    for (const [path, body] of Object.entries({ "role/web": { token_ttl: "1h" }, "role/web/labels": { add: "a:b" } })) {
      await mount.write("role/web", { type: "gce", bound_projects: "shop", bound_service_accounts: "" });
      mount.edit("role/web", '["shop"]', "[]");
      expect(await mount.read("role/web", "bound_service_accounts")).toEqual(["*"]);
      await mount.write(path, body);
      expect(await mount.read("role/web", "bound_service_accounts")).toEqual(["*"]);
    }
  });
});

describe("a Kubernetes role of 0.7.0 without an audience", () => {
  it("admits any until it is narrowed, also after a write with an empty one", async () => {
    const mount = mountOf(kubernetesAuthFactory);
    const after = (body: object) =>
      mount.write("role/web", body).then(() => mount.read("role/web", "allow_any_audience"));
    expect(
      await after({ bound_service_account_names: "web", bound_service_account_namespaces: "shop" }),
    ).toBeUndefined();
    for (const narrowing of [{ allow_any_audience: false }, { audience: "mesh" }]) {
      mount.edit("role/web", '"allowsAnyAudience":false,', "");
      expect(await after({ token_ttl: "1h", audience: "" })).toBe(true);
      expect([await after(narrowing), await after({ audience: "" })]).toEqual([undefined, undefined]);
    }
  });
});

describe("a CEL role of 0.7.0 without bound_audiences", () => {
  it("admits any audience until it is narrowed, also after it is replaced", async () => {
    const mount = mountOf(jwtFactory);
    const after = async (body: object) => {
      await mount.write("cel/role/ci", { cel_program: { expression: "false" }, ...body });
      return mount.read("cel/role/ci", "allow_any_audience");
    };
    expect(await after({})).toBeUndefined();
    mount.edit("cel-role/ci", ',"allowsAnyAudience":false', "");
    expect([await after({}), await after({ bound_audiences: "vault" }), await after({})]).toEqual([
      true,
      undefined,
      undefined,
    ]);
  });
});
