/** The secret IDs and the logins that a complete move brings. The real Vault's are in `test/services/transfer/complete-tokens.test.ts`. */
import { createHmac, randomUUID } from "node:crypto";
import * as methods from "@strongroom/auth";
import { authOf, ImportClient, oldId, tokenWorks } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

const AUTH_FACTORIES = Object.values(methods);
const ROLE = "auth/approle/role/app";
const KEY = "6f0e1c52-7a3b-4d19-8c55-0b9d2e4f6a71";

let move: ImportClient;
beforeEach(async () => {
  move = await ImportClient.open(AUTH_FACTORIES);
  await move.write("sys/auth/approle", { type: "approle" });
  await move.write(ROLE, {
    role_id: "app",
    token_policies: "reader",
    token_ttl: "10m",
    imported_from: "old/auth/approle/",
  });
});

const secretId = (name: string, more = {}) => ({
  name,
  mount: "auth/approle/",
  role: "app",
  hmac_key: KEY,
  hmac: createHmac("sha256", KEY).update(name).digest("hex"),
  accessor: randomUUID(),
  creation_time: move.nowMs,
  ...more,
});
const login = (name: string, options = {}) => ({ token: null, body: { role_id: "app", secret_id: name }, ...options });
const logIn = (name: string, options = {}) => move.world.code("update", "auth/approle/login", login(name, options));
const INVALID = "invalid_request: invalid role or secret ID";

describe("a moved secret ID", () => {
  it("logs in with its metadata, its networks and its end, beside those made here", async () => {
    const item = secretId("a", {
      metadata: { host: "web1" },
      cidr_list: ["127.0.0.0/8"],
      expiration_time: move.nowMs + 60_000,
    });
    await move.bring("secret-ids", [item]);
    await move.write(ROLE, { token_max_ttl: "1h" });
    const own = await move.write(`${ROLE}/secret-id`);
    expect(authOf(await move.world.call("update", "auth/approle/login", login("a"))).metadata).toEqual({
      host: "web1",
      role_name: "app",
    });
    expect(await move.write(`${ROLE}/secret-id/lookup`, { secret_id: "a" })).toMatchObject({
      secret_id_accessor: item.accessor,
    });
    await expect(move.write(`${ROLE}/custom-secret-id`, { secret_id: "a" })).rejects.toThrow("already registered");
    expect(await logIn("a", { remoteAddress: "10.0.0.1" })).toContain("unauthorized by CIDR");
    expect([await logIn(String(own["secret_id"])), await logIn(item.hmac)]).toEqual(["ok", INVALID]);
    await move.pass(60_000);
    expect(await logIn("a")).toBe(INVALID);
  });

  it("spends no counted use before the cut-over, and locks nobody out by that", async () => {
    const item = secretId("a", { num_uses: 5 });
    await move.bring("secret-ids", [item]);
    for (let tries = 0; tries < 6; tries++) expect(await logIn("a")).toContain("only the old server spends the uses");
    await move.bring("secret-ids", [{ ...item, num_uses: 2 }]);
    await move.cutOver();
    expect([await logIn("a"), await logIn("a"), await logIn("a")]).toEqual(["ok", "ok", INVALID]);
  });

  it("ends with the old server's, and stays destroyed if that was done here", async () => {
    const items = ["a", "b", "c", "d", "e"].map((name) => secretId(name));
    await move.write(`${ROLE}/secret-id/destroy`, { secret_id: "d" });
    await move.bring("secret-ids", items);
    await move.write(`${ROLE}/secret-id/destroy`, { secret_id: "a" });
    await move.write(`${ROLE}/secret-id-accessor/destroy`, { secret_id_accessor: items[1]?.accessor });
    expect((await move.put("secret-ids", items)).ended).toEqual(["a", "b"]);
    await move.end("secret-ids", "c");
    const codes = [];
    for (const name of ["a", "b", "e", "c", "d"]) codes.push(await logIn(name));
    expect(codes).toEqual([INVALID, INVALID, "ok", INVALID, INVALID]);
  });

  it("does not join a role that was deleted and made again here", async () => {
    const items = [secretId("a")];
    await move.bring("secret-ids", items);
    await move.world.call("delete", ROLE);
    expect((await move.put("secret-ids", [secretId("b")])).refused["b"]).toContain("app");
    await move.write(ROLE, { role_id: "app" });
    expect((await move.put("secret-ids", items)).ended).toEqual(["a"]);
    expect(await logIn("a")).toBe(INVALID);
  });
});

describe("the token of a moved login", () => {
  const renew = async (name: string) =>
    authOf(await move.world.call("update", "auth/token/renew-self", { token: oldId(name) }));

  it("is renewed by its role, is found by an offboarding of that, and ends with its mount", async () => {
    await move.write("auth/approle/role/other");
    const item = (name: string, role: string) =>
      move.token(name, { path: "auth/approle/login", internal_data: { role_name: role } });
    await move.bring("tokens", [
      item("a", "app"),
      item("b", "other"),
      item("c", "deleted"),
      move.token("d", { parent: "b" }),
    ]);
    expect((await renew("a")).leaseDurationSeconds).toBe(600);
    await expect(renew("c")).rejects.toThrow("role deleted does not exist during renewal");
    await move.write(`sys/offboard/${ROLE}`);
    expect([await tokenWorks(move.world, oldId("a")), await tokenWorks(move.world, oldId("d"))]).toEqual([false, true]);
    await move.world.call("delete", "sys/auth/approle");
    expect(await move.ledger("tokens")).toEqual({ a: null, b: null, c: null, d: null });
  });

  it("of Azure is renewed while its role has its policies, as Vault does", async () => {
    await move.write("sys/auth/azure", { type: "azure" });
    const role = {
      bound_service_principal_ids: "*",
      bound_subscription_ids: "s",
      token_ttl: "5m",
      token_policies: "reader",
    };
    await move.write("auth/azure/role/vm", role);
    await move.bring("tokens", [move.token("a", { path: "auth/azure/login", internal_data: { role: "vm" } })]);
    expect((await renew("a")).leaseDurationSeconds).toBe(300);
    await move.write("auth/azure/role/vm", { token_policies: "app" });
    await expect(renew("a")).rejects.toThrow("policies have changed");
  });

  it("of Kubernetes is renewed within its role's bindings, also by a mount that may not read accounts", async () => {
    await move.write("sys/auth/k8s", { type: "kubernetes" });
    await move.write("auth/k8s/config", { kubernetes_host: "http://127.0.0.1:1", disable_local_ca_jwt: true });
    const bindings = { bound_service_account_names: "web", bound_service_account_namespaces: "shop" };
    await move.write("auth/k8s/role/web", { ...bindings, token_ttl: "5m", token_policies: "reader" });
    const meta = { service_account_name: "web", service_account_namespace: "shop", service_account_uid: "1" };
    await move.bring("tokens", [move.token("a", { path: "auth/k8s/login", meta, internal_data: { role: "web" } })]);
    expect([(await renew("a")).leaseDurationSeconds, (await renew("a")).leaseDurationSeconds]).toEqual([300, 300]);
    await move.write("auth/k8s/role/web", { bound_service_account_names: "api" });
    await expect(renew("a")).rejects.toThrow("service account name not authorized");
  });

  it("of AWS is renewed while its role binds the caller", async () => {
    await move.write("sys/auth/aws", { type: "aws" });
    const role = { auth_type: "iam", resolve_aws_unique_ids: false, token_ttl: "5m", token_policies: "reader" };
    await move.write("auth/aws/role/web", { ...role, bound_iam_principal_arn: "arn:aws:iam::123456789012:role/web" });
    const data = {
      role_name: "web",
      client_arn: "arn:aws:sts::123456789012:assumed-role/web/i-1",
      client_user_id: "AROA1",
    };
    await move.bring("tokens", [move.token("a", { path: "auth/aws/login", internal_data: data })]);
    expect((await renew("a")).leaseDurationSeconds).toBe(300);
    await move.write("auth/aws/role/web", { bound_iam_principal_arn: "arn:aws:iam::123456789012:role/api" });
    await expect(renew("a")).rejects.toThrow("does not belong to the role");
  });

  it("can be translated by each method that checks renewals", () => {
    const backends = AUTH_FACTORIES.map((factory) => factory.create({ type: factory.type, options: new Map() }));
    expect(
      backends.filter((each) => "renewLogin" in each && !("importedLogin" in each)).map(({ type }) => type),
    ).toEqual([]);
  });
});
