import { codeOf, fromBase32, type PluginAnswer, periodAt } from "@strongroom/logical";
import { fromUtf8, present } from "@strongroom/runtime";
import { beforeEach, describe, expect, it, vi } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { type MemoryPlugins, type PluginScene, pluginScene } from "../testing/memory-plugins.ts";
import { setApprovers } from "../testing/scenes/approvals.ts";
import { addTenant } from "../testing/scenes/tenants.ts";
import { authOf, bodyOf, type CallOptions, wrapOf } from "../testing/test-node.ts";

let cluster: MemoryCluster;
let plugins: MemoryPlugins;
let register: PluginScene["register"];
beforeEach(async () => {
  ({ cluster, plugins, register } = await pluginScene());
});

async function lease(options?: CallOptions): Promise<string> {
  const result = await cluster.call("read", "vendor/creds/app", options);
  return (result.kind === "data" && result.lease?.leaseId) || "";
}

const logIn = (body: object = {}) =>
  cluster.logIn("auth/vendor/login", { username: "ada", password: "pw", ...body }, { token: null });

function newKey(): string {
  const time = Math.floor(cluster.store.presentMs()).toString(16).padStart(12, "0");
  return `${time.slice(0, 8)}-${time.slice(8)}-7000-8000-000000000001`;
}

/** Runs `meanwhile` after the plugin has made its next answer, and before the server has it. */
function afterNextRequest(meanwhile: () => unknown): void {
  plugins.intercept = async (call, usual) => {
    const answer = await usual();
    if (call.kind !== "request") return answer;
    plugins.intercept = undefined;
    await meanwhile();
    return answer;
  };
}

function answerRequests(answer: PluginAnswer): void {
  plugins.intercept = async (call, usual) => (call.kind === "request" ? answer : usual());
}

describe("a mount with a plugin of another type", () => {
  it("is refused with the type that the plugin has", async () => {
    await register("database/oracle");
    expect(await cluster.code("update", "sys/mounts/oracle", { body: { type: "oracle" } })).toContain(
      "the plugin oracle is registered with the type database",
    );
  });
});

describe("a request to a plugin", () => {
  it("is served by the one instance, whichever node gets it", async () => {
    await cluster.write("vendor/data/a", { value: 1 });
    await cluster.write("vendor/data/b/c", { value: 2 });
    expect(bodyOf(await cluster.other.call("read", "vendor/data/a"))).toEqual({ value: 1 });
    expect(await cluster.data("list", "vendor/data/")).toEqual({ keys: ["a", "b/"] });
    await cluster.call("delete", "vendor/data/a");
    expect(await cluster.call("read", "vendor/data/a")).toEqual({ kind: "not-found" });
    expect(plugins.running.size).toBe(2);
  });

  it("takes one read index, and a second at a leader that has not reached the first", async () => {
    const asked = vi.spyOn(cluster.store, "linearizableSnapshot");
    await cluster.write("vendor/data/a", { value: 1 });
    await cluster.read("vendor/data/a");
    expect(asked).toHaveBeenCalledTimes(2);
    cluster.store.lagBehind();
    await cluster.write("vendor/data/a", { value: 2 });
    asked.mockClear();
    await cluster.read("vendor/echo");
    expect(asked).toHaveBeenCalledTimes(2);
  });

  it("gets no body from a revoked token, also through a node that lags", async () => {
    const token = await cluster.token("app", { "vendor/*": "create" });
    cluster.store.lagBehind();
    await cluster.write("auth/token/revoke", { token });
    plugins.calls.length = 0;
    const options = { token, body: { value: 1 } };
    expect(await cluster.code("update", "vendor/data/a", options)).toMatch(/permission_denied/);
    expect(plugins.calls).toEqual([]);
  });

  it("reaches the plugin without the token, and other nodes only encrypted", async () => {
    const headers = { "x-vault-token": [cluster.node.rootToken], "x-team": ["blue"], cookie: ["a"] };
    await cluster.write("sys/mounts/vendor/tune", { passthrough_request_headers: "x-vault-token,x-team" });
    const seen = await cluster.write("vendor/echo", { password: "hunter2" }, { headers });
    expect(seen).toMatchObject({ data: '{"password":"hunter2"}', caller: { displayName: "root" } });
    expect(seen["headers"]).toEqual({ "x-team": ["blue"] });
    expect(JSON.stringify(plugins.calls)).not.toContain(cluster.node.rootToken);
    expect(Buffer.concat(plugins.payloads).includes("hunter2")).toBe(false);
    expect(JSON.stringify(cluster.node.auditRecords())).not.toContain("hunter2");
    expect(cluster.node.auditRecords().at(-1)).toMatchObject({
      type: "response",
      request: { path: "vendor/echo", mount_running_version: "v1.0.0" },
    });
  });

  it("is not made for a question that lacks the keyring's key, or has an earlier term", async () => {
    await cluster.read("vendor/echo");
    const question = plugins.payloads.at(-2) ?? new Uint8Array(0);
    const altered = question.with(-1, (question.at(-1) ?? 0) ^ 1);
    expect(await plugins.callLeader(altered, 1000)).toHaveLength(0);
    cluster.store.setLeadership({ leader: true, raftTerm: 2 });
    await plugins.callLeader(question, 1000);
    expect(plugins.requests).toHaveLength(1);
  });

  it("needs a policy, sudo where the plugin says so, and no token on its public paths", async () => {
    const token = await cluster.token("app", { "vendor/admin": "read", "vendor/echo": "read" });
    expect(await cluster.code("read", "vendor/echo", { token })).toBe("ok");
    expect(await cluster.code("read", "vendor/public/key", { token: null })).toBe("ok");
    expect(await cluster.code("read", "vendor/admin", { token })).toMatch(/^permission_denied/);
    expect(await cluster.code("update", "vendor/data/a", { token })).toMatch(/^permission_denied/);
    expect(await cluster.code("read", "vendor/echo", { token: null })).toMatch(/^permission_denied/);
    expect(plugins.calls).toHaveLength(2);
  });

  it("meets the rules for its path in any case of letters, and gains nothing by that", async () => {
    await cluster.policy("app", {
      "vendor/data/*": "read",
      "vendor/data/admin": "deny",
      "vendor/data/Fixed": "list",
      "vendor/creds/App": "read",
    });
    const { token } = await cluster.createToken({ policies: ["app"] });
    for (const path of ["data/ADMIN", "data/fixed", "creds/app"]) {
      expect(await cluster.code("read", `vendor/${path}`, { token }), path).toMatch(/^permission_denied/);
    }
    expect(plugins.requests).toEqual([]);
    for (const path of ["data/Other", "creds/App"]) await cluster.call("read", `vendor/${path}`, { token });
    expect(plugins.requests.map(({ path }) => path)).toEqual(["data/Other", "creds/App"]);
    const body = { paths: ["vendor/data/ADMIN"] };
    expect(await cluster.write("sys/capabilities-self", body, { token })).toMatchObject({ capabilities: ["deny"] });
  });

  it("is refused if the running plugin asks more for its path than the node has known", async () => {
    plugins.paths = { sudo: ["echo"], unauthenticated: [] };
    await cluster.write("sys/plugins/reload/backend", { plugin: "vendor" });
    expect(await cluster.code("read", "vendor/public/key", { token: null })).toMatch(/^external_error/);
    expect(await cluster.code("read", "vendor/public/key", { token: null })).toMatch(/^permission_denied/);
    expect(plugins.requests).toEqual([]);
  });

  it("creates or updates as the plugin's existence check says", async () => {
    const token = await cluster.token("app", { "vendor/*": "create" });
    expect(await cluster.code("update", "vendor/data/a", { token })).toBe("ok");
    expect(await cluster.code("update", "vendor/data/a", { token })).toMatch(/^permission_denied/);
    expect(await cluster.code("update", "vendor/echo", { token })).toMatch(/^permission_denied/);
    expect(plugins.requests.map(({ operation }) => operation)).toEqual(["create"]);
  });

  it("shows only the keys that a policy's filter or a search admits", async () => {
    await cluster.fill({ "vendor/data/mine": {}, "vendor/data/other": {} });
    const token = await cluster.token(
      "app",
      `path "vendor/data/" { capabilities = ["list"] list_scan_response_keys_filter_path = "{{.path}}{{.key}}" }
       path "vendor/data/mine" { capabilities = ["read"] }`,
    );
    expect(await cluster.data("list", "vendor/data/", { token })).toEqual({ keys: ["mine"] });
    const query = new Map([["search", ["oth"]]]);
    expect(await cluster.data("list", "vendor/data/", { query })).toEqual({ keys: ["other"], total: 1 });
  });

  it("uses a token for one use before the call", async () => {
    await cluster.policy("app", { "vendor/*": "update" });
    const { token } = await cluster.createToken({ policies: ["app"], num_uses: 1 });
    const codes = await Promise.all(cluster.nodes.map((node) => node.code("update", "vendor/echo", { token })));
    expect(codes.filter((code) => code === "ok")).toHaveLength(1);
    expect(plugins.requests).toHaveLength(1);
  });

  it("waits at a gate, and runs once when it is approved", async () => {
    await cluster.policy(
      "own",
      `path "vendor/*" { capabilities = ["create", "update"]
         control_group = { factor "sec" { identity { group_names = ["security"] approvals = 1 } } } }
       path "sys/control-group/*" { capabilities = ["update"] }`,
    );
    for (const name of ["ann", "bob"]) await cluster.person(name, ["own"]);
    await setApprovers(cluster, "bob");
    const held = wrapOf(await cluster.callAs("ann", "update", "vendor/data/a", { body: { password: "hunter2" } }));
    const body = { accessor: held.accessor };
    const shown = await cluster.callAs("bob", "update", "sys/control-group/request", { body });
    expect(JSON.stringify(bodyOf(shown))).not.toContain("hunter2");
    await cluster.callAs("bob", "update", "sys/control-group/authorize", { body });
    expect(plugins.requests).toEqual([]);
    const unwrap = () => cluster.callAs("ann", "update", "sys/wrapping/unwrap", { body: { token: held.token } });
    await Promise.allSettled([unwrap(), unwrap()]);
    expect(plugins.requests).toMatchObject([{ operation: "create", data: '{"password":"hunter2"}' }]);
  });

  it("waits at a gate in any case of letters", async () => {
    await cluster.policy(
      "own",
      `path "vendor/*" { capabilities = ["read"] }
       path "vendor/creds/prod" { capabilities = ["read"]
         control_group = { factor "sec" { identity { group_names = ["security"] approvals = 1 } } } }`,
    );
    for (const name of ["ann", "bob"]) await cluster.person(name, ["own"]);
    await setApprovers(cluster, "bob");
    const { creationPath } = wrapOf(await cluster.callAs("ann", "read", "vendor/creds/PROD"));
    expect(creationPath).toBe("vendor/creds/PROD");
    expect(plugins.requests).toEqual([]);
  });

  it("is wrapped if the client or the plugin asks for that", async () => {
    const { token } = wrapOf(await cluster.call("read", "vendor/creds/app", { wrapTtlSeconds: 60 }));
    const unwrapped = await cluster.call("update", "sys/wrapping/unwrap", { body: { token } });
    expect(unwrapped.kind === "raw" && fromUtf8(unwrapped.body)).toMatch(/vendor\/creds\/app.*user-1/);
    answerRequests({ kind: "data", data: '{"a":1}', wrapTtlSeconds: 30 });
    expect(wrapOf(await cluster.call("read", "vendor/echo")).ttlSeconds).toBe(30);
  });

  it("is wrapped also if its body has no envelope", async () => {
    const body = Buffer.from("a private key").toString("base64");
    answerRequests({ kind: "raw", status: 200, contentType: "text/plain", body });
    const { token } = wrapOf(await cluster.call("read", "vendor/echo", { wrapTtlSeconds: 60 }));
    const unwrapped = await cluster.call("update", "sys/wrapping/unwrap", { body: { token } });
    expect(unwrapped.kind === "raw" && JSON.parse(fromUtf8(unwrapped.body)).data).toEqual({
      http_status_code: 200,
      http_content_type: "text/plain",
      http_raw_body: body,
    });
    expect(await cluster.call("read", "vendor/echo")).toMatchObject({ kind: "raw", contentType: "text/plain" });
  });

  it("is made once for an idempotency key, also if its answer is lost", async () => {
    const idempotencyKey = newKey();
    const first = await cluster.write("vendor/creds/app", {}, { idempotencyKey });
    expect(bodyOf(await cluster.other.call("update", "vendor/creds/app", { body: {}, idempotencyKey }))).toEqual(first);
    const lost = { idempotencyKey: idempotencyKey.replace(/1$/, "2") };
    plugins.losesReplies = true;
    expect(await cluster.code("update", "vendor/echo", lost)).toMatch(/^outcome_unknown/);
    plugins.losesReplies = false;
    expect(await cluster.code("update", "vendor/echo", lost)).toMatch(/^outcome_unknown/);
    expect(plugins.requests).toHaveLength(2);
  });

  it("frees its idempotency key if the plugin refuses, and keeps the plugin's status", async () => {
    const options = { idempotencyKey: newKey() };
    answerRequests({ kind: "error", reason: "refused", status: 409, message: "it is taken" });
    await expect(cluster.call("update", "vendor/echo", options)).rejects.toMatchObject({ httpStatus: 409 });
    plugins.intercept = undefined;
    expect(await cluster.code("update", "vendor/echo", options)).toBe("ok");
  });

  it("gets the plugin's help, which the OpenAPI document includes", async () => {
    expect(bodyOf(await cluster.call("help", "vendor/creds/app"))).toMatchObject({ help: "About creds/app." });
    const { paths } = await cluster.read<{ paths: object }>("sys/internal/specs/openapi");
    const own = Object.keys(paths).filter((path) => path.includes("vendor"));
    expect(own.toSorted()).toEqual(["/auth/vendor/creds/{role}", "/vendor/creds/{role}"]);
  });

  it("meets the budget of its tenant's responses", async () => {
    ({ cluster } = await pluginScene({ limits: { responses: 1_000_000 } }));
    const tenant = { token: await addTenant(cluster, "a/") };
    await cluster.fill({
      "a/sys/mounts/vendor": { type: "vendor" },
      "a/vendor/data/large": { value: "x".repeat(300_000) },
    });
    const { responses } = cluster.node.dependencies.budgets;
    const other = { tenant: "other", client: "" };
    responses.add(other, 600_000);
    expect(await cluster.code("read", "a/vendor/data/large", tenant)).toMatch(/^overloaded.*limits.response_memory/);
    responses.add(other, -600_000);
    expect(await cluster.code("read", "a/vendor/data/large", tenant)).toBe("ok");
    expect(responses.used).toBeCloseTo(0);
  });

  it("has rows and an instance of its own in a namespace", async () => {
    const token = await addTenant(cluster, "a/");
    await cluster.write("a/sys/mounts/vendor", { type: "vendor" }, { token });
    await cluster.write("a/vendor/data/a", { value: "tenant" }, { token });
    expect(await cluster.read("a/vendor/data/a", { token })).toEqual({ value: "tenant" });
    expect(await cluster.read("vendor/data/a")).toBeUndefined();
  });
});

describe("the lease of a plugin", () => {
  it("is renewed and revoked by the plugin, also with its token", async () => {
    const token = await cluster.token("app", { "vendor/creds/*": "read" });
    const renewed = await cluster.call("update", "sys/leases/renew", { body: { lease_id: await lease({ token }) } });
    expect(renewed).toMatchObject({ lease: { ttlSeconds: 900 } });
    await lease();
    await cluster.write("auth/token/revoke", { token });
    await cluster.runTasks("token-sweep", "lease-expiry");
    expect([...plugins.issued]).toEqual(["user-2"]);
    await cluster.pass(601);
    expect([...plugins.issued]).toEqual([]);
  });

  it("is reported on the stream of its token's leases", async () => {
    const token = await cluster.token("app", { "vendor/creds/*": "read", "sys/leases/watch": "read" });
    const leaseId = await lease({ token });
    const stream = await cluster.stream("sys/leases/watch", { token });
    expect(await stream.next()).toEqual({ type: "live", lease_id: leaseId });
  });

  it("is not renewed at the plugin for a client that has lost the right", async () => {
    const token = await cluster.token("app", { "vendor/creds/*": "read" });
    const body = { lease_id: await lease({ token }) };
    await cluster.policy("app", { "vendor/echo": "read" });
    expect(await cluster.code("update", "sys/leases/renew", { body, token })).toMatch(/^permission_denied/);
    expect(plugins.calls.map(({ kind }) => kind)).toEqual(["request"]);
  });

  it.each<[string, (token: string) => unknown]>([
    ["its token is revoked", (token) => cluster.write("auth/token/revoke", { token })],
    ["its mount moves", () => cluster.write("sys/remount", { from: "vendor", to: "elsewhere" })],
    ["its mount is disabled", () => cluster.call("delete", "sys/mounts/vendor")],
    ["its commit fails", () => cluster.store.failCommits("unavailable")],
  ])("is revoked at once if %s while the plugin answers", async (_what, meanwhile) => {
    const token = await cluster.token("app", { "vendor/creds/*": "read" });
    afterNextRequest(() => meanwhile(token));
    expect(await cluster.code("read", "vendor/creds/app", { token })).not.toBe("ok");
    expect(plugins.calls.map(({ kind }) => kind)).toEqual(["request", "revoke"]);
    expect([...plugins.issued]).toEqual([]);
  });

  it("is revoked if the plugin answers after the request's deadline", async () => {
    const [late, answered] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    afterNextRequest(() => {
      answered.resolve();
      return late.promise;
    });
    const code = cluster.code("read", "vendor/creds/app");
    await answered.promise;
    cluster.time.advance(11_000);
    expect(await code).toMatch(/^outcome_unknown/);
    late.resolve();
    await expect.poll(() => plugins.issued.size).toBe(0);
  });

  it("is revoked later if the plugin cannot do that at once", async () => {
    const leaving = { hasClientLeft: () => true };
    plugins.intercept = async (call, usual) =>
      call.kind === "revoke" ? { kind: "error", reason: "not-running", status: 503, message: "down" } : usual();
    expect(await cluster.code("read", "vendor/creds/app", { leaving })).toMatch(/the client has left/);
    expect(plugins.issued.size).toBe(1);
    plugins.intercept = undefined;
    await cluster.pass(1);
    expect(plugins.issued.size).toBe(0);
  });

  it("is refused and revoked on a path without a token", async () => {
    const internal = { internalData: "x" };
    answerRequests({
      kind: "data",
      data: "{}",
      lease: { ttlSeconds: 1, maxTtlSeconds: 1, renewable: false, internal },
    });
    expect(await cluster.code("read", "vendor/public/key", { token: null })).toMatch(/has given a lease/);
    expect(plugins.calls.at(-1)?.kind).toBe("revoke");
  });
});

describe("the login of a plugin", () => {
  it("gives a token with an entity, which the plugin renews", async () => {
    const { token, entityId, policies } = await logIn();
    expect(policies).toEqual(["app", "default"]);
    const system = [...plugins.running].find(({ mount }) => mount.kind === "auth")?.mount.system;
    expect(await system?.entity(entityId)).toMatchObject({ aliases: [{ name: "ada", mountType: "vendor" }] });
    expect((await cluster.logIn("auth/token/renew-self", {}, { token })).leaseDurationSeconds).toBe(900);
    expect(plugins.calls.at(-1)).toMatchObject({
      path: "login",
      login: { policies: ["app"], aliasName: "ada", internal: { internalData: '{"username":"ada"}' } },
    });
  });

  it("never gives the policy root, and an engine gives no token", async () => {
    await expect(logIn({ policy: "root" })).rejects.toThrow("cannot create root tokens");
    await expect(logIn({ policy: " Root" })).rejects.toThrow("cannot create root tokens");
    const body = { username: "ada", password: "pw" };
    expect(await cluster.code("update", "vendor/login", { body, token: null })).toMatch(/has given a token/);
  });

  it("locks a name out after five wrong passwords, until it is unlocked", async () => {
    await logIn();
    expect(plugins.calls.map(({ kind }) => kind)).toEqual(["exists", "request"]);
    await Promise.allSettled(Array.from({ length: 5 }, () => logIn({ username: "Ada", password: "wrong" })));
    await expect(logIn()).rejects.toThrow("permission denied");
    await logIn({ username: "bob" });
    await cluster.write(`sys/locked-users/${await cluster.accessor("vendor")}/unlock/ada`);
    await logIn();
  });

  it("gives its token only after a second factor, and is asked once for each login", async () => {
    const { entityId: entity_id } = await logIn();
    const { method_id } = await cluster.write<{ method_id: string }>("identity/mfa/method/totp", { issuer: "Shop" });
    const { url } = await cluster.write<{ url: string }>("identity/mfa/method/totp/admin-generate", {
      method_id,
      entity_id,
    });
    await cluster.write("identity/mfa/login-enforcement/all", {
      mfa_method_ids: [method_id],
      auth_method_types: ["vendor"],
    });
    const secret = present(fromBase32(new URL(url).searchParams.get("secret") ?? ""), "the URL has the secret");
    const settings = { secret, algorithm: "SHA1", digits: 6, periodSeconds: 30 } as const;
    const nextCode = (): string => {
      cluster.time.advance(30_000);
      return codeOf(settings, periodAt(settings, cluster.time.wallMs()));
    };
    plugins.calls.length = 0;

    const first = await logIn();
    expect(first.token).toBe("");
    const body = { mfa_request_id: first.mfaRequirement?.requestId, mfa_payload: { [method_id]: [nextCode()] } };
    expect(authOf(await cluster.call("update", "sys/mfa/validate", { token: null, body })).entityId).toBe(entity_id);

    const withCode = (code: string) =>
      cluster.logIn(
        "auth/vendor/login",
        { username: "ada", password: "pw" },
        { token: null, headers: { "x-vault-mfa": [`${method_id}:${code}`] } },
      );
    await expect(withCode("0")).rejects.toThrow();
    const { token } = await withCode(nextCode());
    expect(await cluster.code("update", "auth/token/renew-self", { token })).toBe("ok");
    expect(plugins.requests).toHaveLength(3);
  });

  it("meets the rate limit of its role before the plugin is called", async () => {
    await cluster.write("sys/quotas/rate-limit/ada", { path: "auth/vendor/", role: "ada", rate: 1, interval: "1h" });
    await logIn();
    await expect(logIn()).rejects.toThrow(/rate limit/);
    await logIn({ username: "bob" });
    expect(plugins.requests).toHaveLength(2);
  });

  it("is named as unseen by who-can and by an offboarding", async () => {
    const { entityId } = await logIn();
    const holders = await cluster.call("update", "sys/policies/who-can", { body: { path: "vendor/echo" } });
    expect(JSON.stringify(holders)).toMatch(/auth\/vendor\/ is a plugin/);
    const report = await cluster.write(`sys/offboard/${entityId}`);
    expect(JSON.stringify(report)).toMatch(/auth\/vendor\/.{0,40}is a plugin/);
  });
});
