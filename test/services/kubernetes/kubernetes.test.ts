/** The kubernetes auth method and secrets engine, against a real API server. */

import { generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { LOCALHOST_CERTIFICATE, LOCALHOST_KEY } from "@strongroom/api/testing";
import { kubernetesAuthFactory } from "@strongroom/auth";
import { CONFIG_FIELDS, Provider } from "@strongroom/auth/testing";
import { callApi } from "@strongroom/cloud/engines";
import { defaultSettings } from "@strongroom/logical";
import { freePort, issue, SERVICE_PASSWORD, Service, serve, temporaryDirectory } from "@strongroom/network/testing";
import { kubernetesFactory } from "@strongroom/secrets";
import { EffectMount, EngineTrials, faultContract, HttpProxy } from "@strongroom/secrets/testing";
import { beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { DevApi, refusal } from "../dev-api.ts";
import { commandsOf, runScript } from "../docs/guide.ts";

const RBAC = "apis/rbac.authorization.k8s.io/v1";
const SHOP = "api/v1/namespaces/shop";
/** The API server learns of changes through caches. */
const SOON = { timeout: 45_000 };

/** Asks the API server, by default as its administrator. */
function kube(request: string, body?: object, token = SERVICE_PASSWORD, port = cluster.port) {
  const [method, path] = request.split(" ") as ["GET" | "POST" | "DELETE", string];
  const server = { host: `127.0.0.1:${port}`, caCert: LOCALHOST_CERTIFICATE, token };
  return callApi(server, { method, path: path.split("/"), ...(body && { body }) }, AbortSignal.timeout(30_000));
}

const cluster: Service = new Service(
  "kubernetes",
  (port) => kube(`GET ${RBAC}/clusterroles/system:auth-delegator`, undefined, SERVICE_PASSWORD, port),
  { "tls.crt": LOCALHOST_CERTIFICATE, "tls.key": LOCALHOST_KEY },
);
const api = new DevApi();
const connection = () => ({
  kubernetes_host: `https://127.0.0.1:${cluster.port}`,
  kubernetes_ca_cert: LOCALHOST_CERTIFICATE,
  disable_local_ca_jwt: true,
});

const outcome = (call: Promise<unknown>) =>
  call.then(
    () => "allowed",
    (error: Error) => error.message,
  );

async function tokenOf(account: string, audiences: readonly string[] = []): Promise<string> {
  const path = `api/v1/namespaces/${account.replace("/", "/serviceaccounts/")}/token`;
  return (await kube(`POST ${path}`, { spec: { audiences } })).at("status", "token")?.asString() ?? "";
}

beforeAll(async () => {
  for (const name of ["shop", "bank"]) {
    await kube("POST api/v1/namespaces", { metadata: { name, labels: { team: name } } });
    for (const account of ["web", "web-gone", "reviewer"])
      await kube(`POST api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name: account } });
  }
  await kube(`POST ${RBAC}/clusterrolebindings`, {
    metadata: { name: "reviewer" },
    roleRef: { kind: "ClusterRole", name: "system:auth-delegator" },
    subjects: [{ kind: "ServiceAccount", namespace: "shop", name: "reviewer" }],
  });
  await api.write("sys/auth/kubernetes", { type: "kubernetes" });
  await api.write("sys/mounts/kubernetes", { type: "kubernetes" });
});

describe("a login with a service account", () => {
  const configure = (more: object = {}) =>
    api.write("auth/kubernetes/config", { ...connection(), token_reviewer_jwt: SERVICE_PASSWORD, ...more });
  const changeRole = (fields: object) => api.write("auth/kubernetes/role/app", fields);
  const logIn = (jwt: string) => api.send("POST auth/kubernetes/login", { role: "App", jwt });

  beforeEach(async () => {
    await configure();
    await api.send("DELETE auth/kubernetes/role/app");
    await changeRole({
      bound_service_account_names: "web*",
      bound_service_account_namespaces: "shop",
      policies: "app",
    });
  });

  it("gives a token with the role's policies, which can be renewed while the role admits the account", async () => {
    const { auth } = await logIn(await tokenOf("shop/web"));
    const metadata = { role: "app", service_account_name: "web", service_account_namespace: "shop" };
    expect(auth).toMatchObject({ policies: ["app", "default"], metadata });
    await api.write("auth/token/renew", { token: auth.client_token });
    await changeRole({ bound_service_account_names: "other" });
    expect(await api.send("POST auth/token/renew", { token: auth.client_token })).toMatchObject(
      refusal(403, "name not authorized"),
    );
  });

  it("works from the command line, and names the alias as the role says", async () => {
    await changeRole({ alias_name_source: "serviceaccount_name" });
    const file = join(api.home, "token");
    writeFileSync(file, `${await tokenOf("shop/web")}\n`);
    const { out } = await api.command("login", "-method=kubernetes", "-token-only", "role=app", `token_path=${file}`);
    const { data } = await api.write("auth/token/lookup", { token: out.trim() });
    expect(await api.send(`GET identity/entity/id/${data["entity_id"]}`)).toMatchObject({
      data: { aliases: [{ name: "shop/web" }] },
    });
  });

  it("takes no token that was issued for another service, unless the role allows that", async () => {
    for (const audiences of [[], ["vault"], ["vendor", "strongroom"]])
      expect(await logIn(await tokenOf("shop/web", audiences))).toMatchObject({ status: 200 });
    const vendors = await tokenOf("shop/web", ["vendor"]);
    expect(await logIn(vendors)).toMatchObject(refusal(403, "needs that audience, or allow_any_audience=true"));
    await changeRole({ allow_any_audience: true });
    expect(await logIn(vendors)).toMatchObject({ status: 200 });
  });

  it("is refused for other names, namespaces and audiences", async () => {
    expect(await logIn(await tokenOf("shop/reviewer"))).toMatchObject(
      refusal(403, "service account name not authorized"),
    );
    expect(await logIn(await tokenOf("bank/web"))).toMatchObject(refusal(403, "namespace not authorized"));
    await changeRole({ audience: "secrets" });
    expect(await logIn(await tokenOf("shop/web"))).toMatchObject(refusal(403, "audience"));
    expect(await logIn(await tokenOf("shop/web", ["secrets"]))).toMatchObject({ status: 200 });
  });

  it("is refused for a deleted account, a wrong signature and a malformed token", async () => {
    const gone = await tokenOf("shop/web-gone");
    await kube(`DELETE ${SHOP}/serviceaccounts/web-gone`);
    await expect.poll(() => logIn(gone), SOON).toMatchObject(refusal(403, "does not accept the jwt"));
    const altered = (await tokenOf("shop/web")).replace(/[^.]+$/, gone.split(".")[2] ?? "");
    const shapes = ["[]", '{"kubernetes.io":1}'].map((json) => `a.${Buffer.from(json).toString("base64url")}.c`);
    for (const jwt of [altered, "text", ...shapes]) expect(await logIn(jwt)).toMatchObject({ status: 403 });
  });

  it.each([
    ["matchLabels:\n  team: bank", 200],
    ['{"matchLabels": {"team": "bank", "tier": "1"}}', 403],
    ["matchExpressions: [{key: team, operator: NotIn, values: [bank]}]", 403],
    ["matchExpressions: [{key: team, operator: Exists}, {key: tier, operator: DoesNotExist}]", 200],
  ])("follows the namespace selector %j", async (selector, status) => {
    await changeRole({ bound_service_account_namespace_selector: selector });
    expect(await logIn(await tokenOf("bank/web"))).toMatchObject({ status });
  });

  it("is renewed only while the selector admits its namespace", async () => {
    const label = (team: string) => kube("PUT api/v1/namespaces/lab", { metadata: { name: "lab", labels: { team } } });
    await kube("POST api/v1/namespaces", { metadata: { name: "lab", labels: { team: "lab" } } });
    await kube("POST api/v1/namespaces/lab/serviceaccounts", { metadata: { name: "web" } });
    await changeRole({ bound_service_account_namespace_selector: "matchLabels: {team: lab}" });
    const [selected, listed] = [await logIn(await tokenOf("lab/web")), await logIn(await tokenOf("shop/web"))];
    const renew = ({ auth }: typeof listed) => api.send("POST auth/token/renew", { token: auth?.client_token });
    expect(await renew(selected)).toMatchObject({ status: 200 });
    await label("other");
    expect(await renew(selected)).toMatchObject(refusal(403, "namespace not authorized"));
    await label("lab");
    expect([await renew(selected), await renew(listed)]).toMatchObject([{ status: 200 }, { status: 200 }]);
  });

  it("is renewed only while its account exists, also where its own token is not reviewed", async () => {
    const accounts = "api/v1/namespaces/shop/serviceaccounts";
    await kube(`POST ${accounts}`, { metadata: { name: "web-renewed" } });
    const jwt = await tokenOf("shop/web-renewed");
    const [reviewed, checked] = [await logIn(jwt), await logIn(jwt)];
    const renew = ({ auth }: typeof checked) => api.send("POST auth/token/renew", { token: auth?.client_token });
    // Under another address, the server does not get the account's token.
    await configure({ kubernetes_host: `https://localhost:${cluster.port}` });
    expect(await renew(checked)).toMatchObject({ status: 200 });
    await configure();
    await kube(`DELETE ${accounts}/web-renewed`);
    expect(await renew(checked)).toMatchObject(refusal(403, "no longer exists"));
    await expect.poll(() => renew(reviewed), SOON).toMatchObject(refusal(403, "does not accept the jwt"));
  });

  it("uses the client's own token for the review if no other is configured", async () => {
    await configure({ token_reviewer_jwt: "" });
    await changeRole({ bound_service_account_names: "*" });
    await expect.poll(async () => logIn(await tokenOf("shop/reviewer")), SOON).toMatchObject({ status: 200 });
    expect(await logIn(await tokenOf("shop/web"))).toMatchObject(refusal(403, "system:auth-delegator"));
  });

  it("checks keys and issuer by itself", async () => {
    const jwt = await tokenOf("shop/web");
    const other = generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({ type: "spki", format: "pem" });
    await configure({ pem_keys: [other] });
    expect(await logIn(jwt)).toMatchObject(refusal(403, "pem_keys"));
    await configure({ disable_iss_validation: false });
    expect(await logIn(jwt)).toMatchObject(refusal(403, "issuer"));
    await configure({
      pem_keys: [other, LOCALHOST_CERTIFICATE],
      disable_iss_validation: false,
      issuer: "https://kubernetes.test",
    });
    expect(await logIn(jwt)).toMatchObject({ status: 200 });
  });

  it("fails with the reason if the API server is not trusted", async () => {
    await configure({ kubernetes_ca_cert: issue("other").cert });
    expect(await logIn(await tokenOf("shop/web"))).toMatchObject(refusal(500, "certificate was not accepted"));
    expect(JSON.stringify(await api.send("GET auth/kubernetes/config"))).not.toContain(SERVICE_PASSWORD);
  });
});

describe("the jwt method's provider kubernetes", () => {
  const config = { ...defaultSettings(CONFIG_FIELDS), provider_config: { provider: "kubernetes" } };
  const mount = { mayUseNodeCredentials: true };

  async function podWith(caCert: string): Promise<string> {
    const folder = temporaryDirectory();
    writeFileSync(join(folder, "ca.crt"), caCert);
    writeFileSync(join(folder, "token"), await tokenOf("bank/web"));
    vi.stubEnv("KUBERNETES_SERVICE_HOST", "127.0.0.1").stubEnv("KUBERNETES_SERVICE_PORT", String(cluster.port));
    onTestFinished(() => void vi.unstubAllEnvs());
    return folder;
  }

  it("finds issuer and keys with the pod's token, in a cluster that refuses strangers", async () => {
    const [folder, jwt] = [await podWith(LOCALHOST_CERTIFICATE), await tokenOf("shop/web", ["strongroom"])];
    const keys = { jwks_url: `${connection().kubernetes_host}/openid/v1/jwks` };
    const stranger = new Provider(
      { ...config, ...keys, jwks_ca_pem: LOCALHOST_CERTIFICATE, provider_config: {} },
      { mount },
    );
    await expect(stranger.verify(jwt, 0)).rejects.toThrow(/the server answered 40[13]/);
    for (const settings of [config, { ...config, ...keys }]) {
      const claims = await new Provider(settings, { mount, folder }).verify(jwt, 0);
      expect(claims["sub"]).toBe("system:serviceaccount:shop:web");
    }
  });

  it("sends the pod's token neither for a tenant nor to another server", async () => {
    const folder = await podWith(LOCALHOST_CERTIFICATE);
    await expect(new Provider(config, { mount: {}, folder }).check(0)).rejects.toThrow("root namespace");
    let requests = 0;
    for (const tls of [undefined, issue("other")]) {
      const { url } = await serve((_request, response) => response.end(String(++requests)), tls);
      await expect(new Provider({ ...config, jwks_url: url }, { mount, folder }).check(0)).rejects.toThrow(
        /https URL|not accepted/,
      );
    }
    expect(requests).toBe(0);
  });
});

describe("tokens of the secrets engine", () => {
  const RULES = 'rules:\n- apiGroups: [""]\n  resources: [pods]\n  verbs: [list]';
  const GENERATED = { allowed_kubernetes_namespaces: "shop", generated_role_rules: RULES };
  const config = () => ({ ...connection(), service_account_jwt: SERVICE_PASSWORD });

  async function creds(role: object, request: object = {}) {
    await api.send("DELETE kubernetes/roles/my_app");
    await api.write("kubernetes/roles/my_app", role);
    return api.send("POST kubernetes/creds/my_app", request);
  }

  async function countManaged(): Promise<number> {
    const paths = [
      "api/v1/serviceaccounts",
      ...["roles", "rolebindings", "clusterroles", "clusterrolebindings"].map((kind) => `${RBAC}/${kind}`),
    ];
    const lists = await Promise.all(paths.map((path) => kube(`GET ${path}`)));
    const items = lists.flatMap((list) => list.at("items")?.elements() ?? []);
    return items.filter((item) => item.at("metadata", "annotations", "strongroom/owner") !== undefined).length;
  }

  beforeAll(async () => {
    await api.write("kubernetes/config", config());
    await kube(`POST ${RBAC}/namespaces/shop/roles`, {
      metadata: { name: "pods" },
      rules: [{ apiGroups: [""], resources: ["pods"], verbs: ["list"] }],
    });
  });

  it.each([
    ["a generated role", GENERATED, { ttl: "5m" }, `${SHOP}/pods`],
    [
      "an existing role",
      { allowed_kubernetes_namespace_selector: "matchLabels: {team: shop}", kubernetes_role_name: "pods" },
      { kubernetes_namespace: "shop" },
      `${SHOP}/pods`,
    ],
    [
      "a cluster role",
      { ...GENERATED, allowed_kubernetes_namespaces: "*", kubernetes_role_type: "clusterrole" },
      { kubernetes_namespace: "bank", cluster_role_binding: true },
      "api/v1/pods",
    ],
  ])("have the permissions of %s until their lease ends", async (_name, role, request, path) => {
    const { data, lease_id } = await creds(role, request);
    const list = (listed: string) => outcome(kube(`GET ${listed}`, undefined, data["service_account_token"] ?? ""));
    await expect.poll(() => list(path), SOON).toBe("allowed");
    expect(await list(`${SHOP}/secrets`)).toContain("403");
    await api.write("sys/leases/revoke", { lease_id });
    await expect.poll(() => list(path), SOON).toMatch(/401|403/);
    expect(await countManaged()).toBe(0);
  });

  it("of an existing account expire with their lease, which leaves the account", async () => {
    const role = {
      allowed_kubernetes_namespaces: "shop",
      service_account_name: "web",
      token_max_ttl: "20m",
      token_default_audiences: "mesh",
    };
    const reply = await creds(role, { ttl: "1h" });
    expect(reply).toMatchObject({ lease_duration: 1200, renewable: false });
    const claims = JSON.parse(
      Buffer.from(reply.data["service_account_token"]?.split(".")[1] ?? "", "base64url").toString(),
    );
    expect([claims.exp - claims.iat, claims.aud]).toEqual([1200, ["mesh"]]);
    await api.write("sys/leases/revoke", { lease_id: reply.lease_id });
    await kube(`GET ${SHOP}/serviceaccounts/web`);
  });

  it("of an existing account last 8 hours by default, and keep an offboarding from ending", async () => {
    await api.write("kubernetes/roles/leaver", { allowed_kubernetes_namespaces: "shop", service_account_name: "web" });
    expect(await api.write("kubernetes/creds/leaver")).toMatchObject({ lease_duration: 8 * 3600 });
    await api.write("sys/policy/leaver", { policy: 'path "kubernetes/creds/*" { capabilities = ["update"] }' });
    const { auth } = await api.write("auth/token/create-orphan", { policies: ["leaver"] });
    await api.send("POST kubernetes/creds/leaver", {}, auth.client_token);
    expect((await api.write(`sys/offboard/${auth.accessor}`)).data).toMatchObject({
      clean: false,
      problems: [expect.stringMatching(/^the Kubernetes token of kubernetes\/roles\/leaver .* is valid until/)],
    });
  });

  it("of an existing account last as long as the mount's leases if the role says so, also after another write", async () => {
    const role = { allowed_kubernetes_namespaces: "shop", service_account_name: "web" };
    await api.write("kubernetes/roles/monthly", { ...role, use_mount_ttl: true });
    await api.write("kubernetes/roles/monthly", { ...role, token_default_ttl: 0 });
    expect(await api.write("kubernetes/creds/monthly")).toMatchObject({ lease_duration: 768 * 3600 });
  });

  it.each([
    [{}, { kubernetes_namespace: "bank" }, "not allowed by the role"],
    [{ allowed_kubernetes_namespaces: "*" }, { kubernetes_namespace: ".." }, "must be a name"],
    [{ allowed_kubernetes_namespaces: "*" }, {}, "is required"],
    [{ kubernetes_role_type: "ClusterRole" }, { cluster_role_binding: true }, "allowed_kubernetes_namespaces is *"],
    [{ name_template: "pods" }, {}, "already exists"],
  ])("are refused for %j and %j, and leave nothing behind", async (role, request, reason) => {
    expect(await creds({ ...GENERATED, ...role }, request)).toMatchObject(refusal(400, reason));
    expect(await countManaged()).toBe(0);
    await kube(`GET ${RBAC}/namespaces/shop/roles/pods`);
  });

  it.each([
    { service_account_name: "web" },
    { generated_role_rules: "rules: [{verbs: [get], resourceName: [a]}]" },
    { allowed_kubernetes_namespace_selector: "matchLabel: {a: b}" },
    { allowed_kubernetes_namespace_selector: "{" },
  ])("have no role with %j", async (fields) => {
    expect(await api.send("POST kubernetes/roles/bad", { ...GENERATED, ...fields })).toMatchObject({ status: 400 });
  });

  describe("behind a proxy", () => {
    const proxy = new HttpProxy({
      url: () => connection().kubernetes_host,
      ca: LOCALHOST_CERTIFICATE,
      hasLateCredentials: true,
    });
    const objects = async () => Array.from({ length: await countManaged() }, (_, at) => `object ${at}`);
    const trials = new EngineTrials({ mount: new EffectMount(kubernetesFactory), objects });
    // The API server caches logins for seconds, so the account of a token is looked up too.
    const works = async ({ service_account_token: token = "", service_account_name: name = "" }) =>
      (await outcome(kube(`GET ${SHOP}/serviceaccounts/${name}`))) === "allowed" &&
      (await outcome(kube("POST apis/authentication.k8s.io/v1/selfsubjectreviews", {}, token))) === "allowed";
    beforeAll(async () => {
      await trials.must("POST config", { ...config(), kubernetes_host: proxy.url, kubernetes_ca_cert: "" });
      await trials.must("POST roles/app", GENERATED);
    });
    faultContract({ covers: "kubernetes", proxy, operations: trials.leased("a token", "POST creds/app", works) });

    const logsIn = async () => {
      const [mount, jwt] = [new EffectMount(kubernetesAuthFactory), await tokenOf("shop/web")];
      mount.nowMs = Date.now();
      await mount.respond("POST config", {
        ...connection(),
        kubernetes_host: proxy.url,
        kubernetes_ca_cert: "",
        token_reviewer_jwt: SERVICE_PASSWORD,
      });
      await mount.respond("POST role/app", {
        bound_service_account_names: "web",
        bound_service_account_namespaces: "shop",
      });
      const run = async () =>
        expect(await mount.respond("POST login", { role: "app", jwt })).toMatchObject({ kind: "auth" });
      return { run, check: run };
    };
    faultContract({ covers: "auth/kubernetes", proxy, operations: { "logs a pod in": logsIn } });
  });

  it("leave no objects and delete no others if their node dies", async () => {
    const mount = new EffectMount(kubernetesFactory);
    const die = (): never => {
      throw new Error("the node has died");
    };
    await mount.ask("POST config", config());
    await mount.ask("POST roles/app", GENERATED);
    await mount.ask("POST roles/taken", { ...GENERATED, name_template: "web" });
    mount.beforeCommit = die;
    await expect(mount.ask("POST creds/app")).rejects.toThrow("died");
    mount.beforeEffect = die;
    await expect(mount.ask("POST creds/taken")).rejects.toThrow("died");
    expect([await countManaged(), mount.leases.size]).toEqual([3, 2]);
    await mount.revoke();
    expect(await countManaged()).toBe(0);
    await kube(`GET ${SHOP}/serviceaccounts/web`);
  });

  it("delete a fixed name only with proof, if the engine may not read objects", async () => {
    await kube(`POST ${SHOP}/serviceaccounts`, { metadata: { name: "engine" } });
    const resources = ["serviceaccounts", "serviceaccounts/token", "roles", "rolebindings"];
    const rules = [{ apiGroups: ["*"], resources, verbs: ["create", "delete", "bind", "escalate"] }];
    await kube(`POST ${RBAC}/namespaces/shop/roles`, { metadata: { name: "engine" }, rules });
    await kube(`POST ${RBAC}/namespaces/shop/rolebindings`, {
      metadata: { name: "engine" },
      roleRef: { kind: "Role", name: "engine" },
      subjects: [{ kind: "ServiceAccount", namespace: "shop", name: "engine" }],
    });
    const mount = new EffectMount(kubernetesFactory);
    const own = { ...config(), service_account_jwt: await tokenOf("shop/engine") };
    await mount.ask("POST roles/taken", { ...GENERATED, name_template: "web" });
    await mount.ask("POST roles/fixed", { ...GENERATED, name_template: "fixed" });
    await mount.ask("POST config", { ...own, kubernetes_host: `https://127.0.0.1:${await freePort()}` });
    expect([(await mount.ask("POST creds/taken")).status, mount.leases.size]).toEqual([500, 0]);
    await mount.ask("POST config", own);
    await expect.poll(() => mount.ask("POST creds/fixed"), SOON).toMatchObject({ status: 200 });
    const { lease } = mount;
    mount.beforeEffect = () => Promise.reject(new Error("the node has died"));
    await expect(mount.ask("POST creds/taken")).rejects.toThrow("died");
    await kube(`DELETE ${SHOP}/serviceaccounts/fixed`);
    await kube(`POST ${SHOP}/serviceaccounts`, { metadata: { name: "fixed" } });
    await mount.revoke(lease);
    expect([await countManaged(), await mount.storage.list("uids/")]).toEqual([0, []]);
    for (const name of ["web", "fixed"]) await kube(`GET ${SHOP}/serviceaccounts/${name}`);
  });

  it("fail with 400 for a namespace that does not exist, and with 500 for the engine's own bad token", async () => {
    const role = { allowed_kubernetes_namespace_selector: "matchLabels: {team: shop}", kubernetes_role_name: "pods" };
    expect(await creds(role, { kubernetes_namespace: "shpo" })).toMatchObject(refusal(400, "not allowed by the role"));
    await api.write("kubernetes/config", { service_account_jwt: "expired" });
    expect(await creds(GENERATED)).toMatchObject(refusal(500, "401"));
    await api.write("kubernetes/config", config());
  });

  it("end with their lease after the configuration was deleted", async () => {
    const { lease_id } = await creds(GENERATED);
    await api.send("DELETE kubernetes/config");
    await api.write("sys/leases/revoke", { lease_id });
    expect(await countManaged()).toBe(0);
  });
});

describe("a tenant's engine", () => {
  it("needs a token of its own", async () => {
    await api.write("sys/namespaces/tenant");
    await api.write("tenant/sys/mounts/kubernetes", { type: "kubernetes" });
    await api.write("tenant/kubernetes/roles/web", {
      allowed_kubernetes_namespaces: "shop",
      service_account_name: "web",
    });
    await api.write("tenant/kubernetes/config", connection());
    expect(await api.send("POST tenant/kubernetes/creds/web")).toMatchObject(
      refusal(400, "configure service_account_jwt"),
    );
    await api.write("tenant/kubernetes/config", { service_account_jwt: SERVICE_PASSWORD });
    await api.write("tenant/kubernetes/creds/web");
  });
});

describe("the guide", () => {
  const host = () => connection().kubernetes_host;

  it("of the auth method admits a pod", async () => {
    // The server is in no pod, so it needs the CA and a token, as for another cluster.
    const script = commandsOf("logins/kubernetes.md", {
      "https://kubernetes.default.svc": `${host()} kubernetes_ca_cert=@ca.crt token_reviewer_jwt=${SERVICE_PASSWORD}`,
      "role=web": "role=web token_path=token",
    });
    const files = { "ca.crt": LOCALHOST_CERTIFICATE, token: await tokenOf("shop/web") };
    const printed = await runScript(`strongroom auth disable kubernetes\n${script}`, {
      environment: api.environment,
      files,
    });
    expect(printed).toMatch(/^policies .*web/m);
  });

  it("of the engine gets a token that lists pods", async () => {
    const script = commandsOf("engines/kubernetes.md", { "https://cluster.example:6443": host() });
    const options = {
      environment: api.environment,
      files: { "ca.crt": LOCALHOST_CERTIFICATE },
      input: SERVICE_PASSWORD,
    };
    const token = (await runScript(`strongroom secrets disable kubernetes\n${script}`, options))
      .trim()
      .split("\n")
      .at(-1);
    await expect.poll(() => outcome(kube(`GET ${SHOP}/pods`, undefined, token)), SOON).toBe("allowed");
  });
});
