/** The controller as a process, between a real control plane, three nodes and PostgreSQL. */
import { createPublicKey, X509Certificate } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import {
  CONTROLLER_ACCOUNT,
  ControllerProcess,
  ControlPlane,
  installController,
  type KubeSecret,
  Tenant,
  trustCluster,
  type Vault,
  vaultOf,
} from "@strongroom/kubernetes/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { mountDatabase } from "../chaos/database-users.ts";
import { threeNodes } from "./three-nodes.ts";

const POLICY = `
path "secret/*" { capabilities = ["read", "list"] }
path "secret/data/private/*" { capabilities = ["deny"] }
path "old/*" { capabilities = ["read", "list"] }
path "database/*" { capabilities = ["read"] }
path "sys/leases/revoke" { capabilities = ["update"] }
path "sys/tools/random" { capabilities = ["update"] }
path "pki/issue/web" { capabilities = ["update"] }`;
const FLAGS = ["-overlap=500ms", "-lease-seconds=6", "-log-level=debug"];
/** A value that must appear nowhere but in Secrets. */
const HIDDEN = "hidden value";

const postgres = new Postgres();
const starting = ControlPlane.start({ controllers: ["garbagecollector"] });
let cluster: LocalCluster;
let plane: ControlPlane;
let vault: Vault;
let kubeconfig: string;
let controller: ControllerProcess;
let shop: Tenant;
let bank: Tenant;

threeNodes(async (up) => {
  [cluster, vault, plane] = [up, vaultOf(up), await starting];
  kubeconfig = await installController(plane);
  await trustCluster(vault, plane, POLICY);
  await mountDatabase({ cluster, postgres });
  await put("app", { user: "ann", password: HIDDEN });
  [shop, bank] = [await Tenant.create(plane, vault, "shop"), await Tenant.create(plane, vault, "bank")];
  controller = await ControllerProcess.start(kubeconfig, FLAGS);
});
afterAll(async () => {
  await controller?.stop();
  await (await starting).stop();
});

const put = (path: string, data: object) => vault.write(`secret/data/${path}`, { data });
const soon = <T>(read: () => Promise<T>) => expect.poll(read, { interval: 40, timeout: 40_000 });
const extract = (key: string) => ({ dataFrom: [{ extract: { key } }] });
const key = (secretKey: string, remoteRef: object) => ({ secretKey, remoteRef });
const generated = (name: string) => ({
  dataFrom: [{ sourceRef: { generatorRef: { kind: "VaultDynamicSecret", name } } }],
});
const addStore = (tenant: Tenant, name: string, provider: object, spec: object = {}, kind = "SecretStore") =>
  tenant.add(kind, name, { spec: { ...spec, provider: { vault: { ...tenant.provider, ...provider } } } });
const addGenerator = (name: string, spec: object) =>
  shop.add("VaultDynamicSecret", name, { spec: { provider: shop.provider, ...spec } });
const metadataOf = async (name: string) => (await shop.get<KubeSecret>("Secret", name))?.metadata;
const users = async () => (await postgres.users()).filter((name) => String(name).startsWith("v-"));
const APP = { user: "ann", password: HIDDEN };

/** Adds an ExternalSecret to the shop, and returns its data once it is ready. */
async function synced(name: string, spec: object, metadata?: object): Promise<Record<string, string>> {
  await shop.addExternalSecret(name, spec, metadata);
  await soon(() => shop.ready(name)).toMatch(/^True/);
  return (await shop.data(name)) ?? {};
}

/** Resolves when the controller has handled a change that was made after all earlier ones. */
async function caughtUp(): Promise<void> {
  const mark = crypto.randomUUID();
  await put("mark", { mark });
  if ((await shop.get("ExternalSecret", "mark")) === undefined) await shop.addExternalSecret("mark", extract("mark"));
  await soon(() => shop.data("mark")).toEqual({ mark });
}

describe("an ExternalSecret", () => {
  it("is applied with kubectl in v1beta1, follows each write, and reads nothing in between", async () => {
    await plane.kubectl(
      ["apply", "--server-side", "--force-conflicts", "-f-"],
      (await run(["kubernetes", "crds"])).out,
    );
    await put("first", { n: "1" });
    const manifest = `
      apiVersion: external-secrets.io/v1beta1
      kind: ExternalSecret
      metadata: { name: first, namespace: shop, labels: { team: shop } }
      spec:
        refreshInterval: 1s
        secretStoreRef: { name: main, kind: SecretStore }
        data: [{ secretKey: number, remoteRef: { key: secret/data/first, property: "n" } }]`;
    await plane.kubectl(["apply", "-f-"], manifest);
    await plane.kubectl(["wait", "-nshop", "--for=condition=Ready", "es/first", "ss/main"]);
    expect(await plane.kubectl(["get", "-nshop", "es"])).toMatch(/first +main +SecretSynced +True/);
    expect(await metadataOf("first")).toMatchObject({ labels: { team: "shop" }, ownerReferences: [{ name: "first" }] });
    await put("first", { n: "2" });
    await soon(() => shop.data("first")).toEqual({ number: "2" });
    const reads = await controller.metric('requests{kind="read"}');
    await sleep(2500);
    expect(await controller.metric('requests{kind="read"}')).toBe(reads);
    expect(await controller.metric('external_secrets{ready="true"}')).toBe(1);
  });

  it("repairs a Secret that was edited or deleted, and removes it when it is renamed or deleted itself", async () => {
    await shop.patch("Secret", "first", { stringData: { number: "0", more: "0" } });
    await soon(() => shop.data("first")).toEqual({ number: "2" });
    await shop.delete("Secret", "first");
    await soon(() => shop.data("first")).toEqual({ number: "2" });
    await shop.patch("ExternalSecret", "first", { spec: { target: { name: "second" } } });
    await soon(async () => [await shop.data("first"), await shop.data("second")]).toEqual([undefined, { number: "2" }]);
  });

  it("takes properties, versions, metadata and encoded values", async () => {
    await put("parts", { v: "old" });
    await put("parts", { v: "new", db: { hosts: ["a", "b"] }, binary: "/wAB", json: '{"a b":1}' });
    await vault.write("secret/metadata/parts", { custom_metadata: { owner: "shop" } });
    const data = [
      key("pinned", { key: "parts", property: "v", version: "1" }),
      key("whole", { key: "parts", version: "1" }),
      key("host", { key: "parts", property: "db.hosts.1" }),
      key("binary", { key: "parts", property: "binary", decodingStrategy: "Base64" }),
      key("owner", { key: "parts", property: "owner", metadataPolicy: "Fetch" }),
    ];
    const dataFrom = [{ extract: { key: "parts", property: "json", conversionStrategy: "Unicode" } }];
    expect(await synced("parts", { data, dataFrom })).toEqual({
      pinned: "old",
      whole: '{"v":"old"}',
      host: "b",
      binary: "\xff\0\x01",
      owner: "shop",
      a_U0020_b: "1",
    });
    await vault.write("secret/metadata/parts", { custom_metadata: { owner: "bank" } });
    await soon(() => shop.data("parts")).toMatchObject({ owner: "bank" });
  });

  it("finds secrets by name and by tag, also those that are written later", async () => {
    for (const name of ["db-1", "deep/db-2", "other"]) await put(`found/${name}`, { name });
    await vault.write("secret/metadata/found/other", { custom_metadata: { env: "prod" } });
    const rewrite = [
      { regexp: { source: ".*/(.*)", target: "x-$1" } },
      { transform: { template: "{{ upper .value }}" } },
    ];
    const dataFrom = [
      { find: { path: "found", name: { regexp: "db-" } }, rewrite },
      { find: { path: "found", tags: { env: "prod" } } },
    ];
    expect(await synced("found", { dataFrom })).toEqual({
      "X-DB-1": '{"name":"db-1"}',
      "X-DB-2": '{"name":"deep/db-2"}',
      found_other: '{"name":"other"}',
    });
    await put("found/new/db-3", { n: 3 });
    await vault.write("secret/metadata/found/db-1", {}, "DELETE");
    await soon(async () => Object.keys((await shop.data("found")) ?? {})).toEqual(["X-DB-2", "X-DB-3", "found_other"]);
  });

  it("renders templates, and renders a random one again only when its inputs change", async () => {
    await shop.add("ConfigMap", "templates", { data: { "app.ini": "user={{ .user }}" } });
    const template = {
      type: "kubernetes.io/basic-auth",
      mergePolicy: "Merge",
      metadata: { labels: { user: "{{ .user }}" } },
      templateFrom: [
        { configMap: { name: "templates", items: [{ key: "app.ini" }] } },
        { target: "Annotations", literal: "length: '{{ len .password }}'" },
      ],
      data: { salt: "{{ randAlphaNum 20 }}" },
    };
    const data = await synced("rendered", { ...extract("app"), refreshInterval: "1s", target: { template } });
    expect(data).toEqual({ ...APP, "app.ini": "user=ann", salt: expect.stringMatching(/^\w{20}$/) });
    expect(await shop.get("Secret", "rendered")).toMatchObject({
      type: template.type,
      metadata: { labels: { user: "ann" }, annotations: { length: "12" } },
    });
    await caughtUp();
    expect(await shop.data("rendered")).toEqual(data);
    await shop.patch("ConfigMap", "templates", { data: { "app.ini": "name={{ .user }}" } });
    await soon(() => shop.data("rendered")).toMatchObject({ "app.ini": "name=ann" });
  });

  it("obeys the deletion policies, but not when the secret is only refused or its mount is gone", async () => {
    await vault.write("sys/mounts/old", { type: "kv" });
    await vault.write("old/a", { n: "1" });
    await addStore(shop, "old", { path: "old", version: "v1" });
    for (const name of ["doomed", "locked"]) await put(name, { n: "1" });
    for (const deletionPolicy of ["Retain", "Delete", "Merge"]) {
      await synced(deletionPolicy.toLowerCase(), { ...extract("doomed"), target: { deletionPolicy } });
    }
    const target = { deletionPolicy: "Delete" };
    await synced("unmounted", { ...extract("a"), secretStoreRef: { name: "old" }, target });
    await synced("locked", { ...extract("locked"), target });

    await vault.write("secret/data/doomed", {}, "DELETE");
    await soon(() => Promise.all(["retain", "delete", "merge"].map((name) => shop.data(name)))).toEqual([
      { n: "1" },
      undefined,
      {},
    ]);
    await soon(() => shop.ready("retain")).toMatch('the secret "doomed" does not exist');
    await soon(() => shop.ready("delete")).toMatch("True SecretDeleted");
    await vault.write("sys/policies/acl/app", {
      policy: `${POLICY}\npath "secret/data/locked" { capabilities = ["deny"] }`,
    });
    await shop.patch("ExternalSecret", "locked", { metadata: { annotations: { "force-sync": "1" } } });
    await vault.write("sys/mounts/old", {}, "DELETE");
    await soon(() => shop.ready("locked")).toMatch("permission denied");
    await soon(() => shop.ready("unmounted")).not.toMatch("SecretSynced:");
    expect([await shop.data("locked"), await shop.data("unmounted")]).toEqual([{ n: "1" }, { n: "1" }]);
  });

  it("obeys the creation policies, and overwrites no Secret of others", async () => {
    for (const name of ["theirs", "shared"]) await shop.add("Secret", name, { stringData: { own: "1" } });
    await shop.addExternalSecret("theirs", extract("app"));
    const withPolicy = (creationPolicy: string) => ({ ...extract("app"), target: { creationPolicy } });
    expect(await synced("shared", withPolicy("Merge"))).toEqual({ own: "1", ...APP });
    expect(await synced("none", withPolicy("None"))).toEqual({});
    expect(await synced("orphan", withPolicy("Orphan"))).toEqual(APP);
    await soon(() => shop.ready("theirs")).toMatch("exists and is not ours");
    expect(await shop.data("theirs")).toEqual({ own: "1" });
    await shop.patch("Secret", "theirs", {
      metadata: { annotations: { "strongroom.io/owner": "ExternalSecret/theirs" } },
    });
    await soon(() => shop.data("theirs")).toEqual(APP);
    expect(await synced("either", withPolicy("CreateOrMerge"))).toEqual(APP);
    await shop.patch("Secret", "either", { stringData: { own: "1", user: "0" } });
    await soon(() => shop.data("either")).toEqual({ own: "1", ...APP });
    for (const name of ["orphan", "shared", "either"])
      expect((await metadataOf(name))?.ownerReferences).toBeUndefined();
  });

  it("obeys the refresh policies", async () => {
    await put("moving", { n: "1" });
    const specs = {
      once: { refreshPolicy: "CreatedOnce" },
      zero: { refreshInterval: "0" },
      fixed: { target: { immutable: true } },
      edited: { refreshPolicy: "OnChange" },
    };
    const names = Object.keys(specs);
    for (const [name, spec] of Object.entries(specs)) await synced(name, { ...extract("moving"), ...spec });
    const values = async () => (await Promise.all(names.map((name) => shop.data(name)))).map((data) => data?.["n"]);
    await put("moving", { n: "2" });
    await caughtUp();
    expect(await values()).toEqual(["1", "1", "1", "1"]);
    for (const name of names) await shop.patch("ExternalSecret", name, { metadata: { labels: { touched: "yes" } } });
    await soon(values).toEqual(["1", "1", "1", "2"]);
    expect(await shop.get("Secret", "fixed")).toMatchObject({ immutable: true });
  });

  it("takes over from external-secrets, and keeps what that has fetched once", async () => {
    for (const [name, refreshPolicy] of Object.entries({ moved: "Periodic", settled: "CreatedOnce" })) {
      await shop.addExternalSecret(name, { ...extract("app"), refreshPolicy, secretStoreRef: { name: "former" } });
      const status = JSON.stringify({ status: { syncedResourceVersion: "1-a" } });
      await plane.kubectl(["patch", "-nshop", "es", name, "--subresource=status", "--type=merge", "-p", status]);
      const { apiVersion, kind, metadata } = (await shop.get("ExternalSecret", name)) ?? {};
      const ownerReferences = [{ apiVersion, kind, name, uid: metadata?.uid, controller: true }];
      const labels = { "reconcile.external-secrets.io/managed": "true" };
      await shop.add("Secret", name, { metadata: { labels, ownerReferences }, stringData: { old: "1" } });
    }
    const marked = { annotations: { "reconcile.external-secrets.io/data-hash": "a" } };
    for (const name of ["left", "unrelated"]) {
      const secret = { apiVersion: "v1", kind: "Secret", metadata: { name, ...marked }, stringData: { old: "1" } };
      const manager = "--field-manager=externalsecrets.external-secrets.io/left";
      await plane.kubectl(["create", "-nshop", manager, "-f-"], JSON.stringify(secret));
      await shop.addExternalSecret(name, { ...extract("app"), target: { creationPolicy: "Orphan" } });
    }
    await addStore(shop, "former", { path: "secret/data", checkAndSet: { required: true } });
    await soon(() => shop.data("left")).toEqual(APP);
    await soon(() => shop.ready("unrelated")).toMatch("exists and is not ours");
    await soon(() => shop.data("moved")).toEqual(APP);
    await soon(() => shop.ready("settled")).toMatch(/^True/);
    expect(await shop.data("settled")).toEqual({ old: "1" });
    await shop.delete("Secret", "settled");
    await soon(() => shop.data("settled")).toEqual(APP);
  });

  it("restarts its workloads when the bytes change, and only then", async () => {
    const template = { metadata: { labels: { a: "b" } }, spec: { containers: [{ name: "web", image: "web" }] } };
    await shop.add("Deployment", "web", { spec: { selector: { matchLabels: { a: "b" } }, template } });
    const generation = async () => (await shop.get("Deployment", "web"))?.metadata.generation;
    await put("web", { used: "1", unused: "1" });
    const annotations = { "strongroom.io/restart": "Deployment/gone, Deployment/web" };
    await synced("web", { data: [key("used", { key: "web", property: "used" })] }, { annotations });
    await put("web", { used: "1", unused: "2" });
    await shop.patch("ExternalSecret", "web", { metadata: { labels: { a: "b" } } });
    await soon(() => metadataOf("web")).toMatchObject({ labels: { a: "b" } });
    await caughtUp();
    expect(await generation()).toBe(1);
    await put("web", { used: "2" });
    await soon(generation).toBe(2);
    await caughtUp();
    expect([await generation(), await controller.metric("restarts")]).toEqual([2, 1]);
  });

  const rendering = (template: object) => ({ ...extract("app"), target: { template } });
  it.each([
    ["spec.target.manifest is not supported", { ...extract("app"), target: { manifest: { kind: "ConfigMap" } } }],
    ['the SecretStore "none" does not exist', { ...extract("app"), secretStoreRef: { name: "none" } }],
    ["permission denied: the login needs read on secret/data/private/a", extract("private/a")],
    ['must not have the segment "." or ".."', extract("../../sys/mounts")],
    ['has no property "x"', { data: [key("a", { key: "app", property: "x" })] }],
    ["not in the encoding Base64", { dataFrom: [{ extract: { key: "app", decodingStrategy: "Base64" } }] }],
    [
      'the Password "p" is not supported',
      { dataFrom: [{ sourceRef: { generatorRef: { kind: "Password", name: "p" } } }] },
    ],
    ["rsaDecrypt", rendering({ data: { a: "{{ rsaDecrypt .password }}" } })],
    ["spec.target.template.data", rendering({ data: { a: "{{ fail .password }}" } })],
    ["metadata.labels", rendering({ metadata: { labels: { a: "{{ .password }}" } } })],
    ["more than", rendering({ data: { a: "{{ range until 9999 }}{{ range until 9999 }}{{ end }}{{ end }}" } })],
    ["is not allowed", rendering({ type: "kubernetes.io/service-account-token" })],
  ])("names its fault: %s", async (message, spec) => {
    const name = `bad-${crypto.randomUUID()}`;
    await shop.addExternalSecret(name, spec);
    await soon(() => shop.ready(name)).toMatch(message);
    expect(await shop.data(name)).toBeUndefined();
  });
});

describe("a store", () => {
  it("logs in with a token, an AppRole or a JWT, also in a namespace of Strongroom", async () => {
    await vault.write("sys/auth/approle", { type: "approle" });
    await vault.write("auth/approle/role/app", { role_id: "app", token_policies: "app" });
    await vault.write("sys/auth/jwt", { type: "jwt" });
    const publicKey = createPublicKey(plane.identity.key).export({ type: "spki", format: "pem" });
    await vault.write("auth/jwt/config", { jwt_validation_pubkeys: [publicKey], jwt_supported_algs: ["ES256"] });
    await vault.write("auth/jwt/role/app", {
      role_type: "jwt",
      user_claim: "sub",
      bound_audiences: "vault",
      token_policies: "app",
    });
    await vault.write("sys/namespaces/team");
    await vault.write("team/sys/mounts/kv", { type: "kv-v2" });
    await vault.write("team/kv/data/app", { data: APP });
    await vault.write("team/sys/policies/acl/app", { policy: 'path "kv/data/app" { capabilities = ["read"] }' });
    const token = (await vault.write("team/auth/token/create", { policies: ["app"] })).auth["client_token"];
    const id = (await vault.write("auth/approle/role/app/secret-id")).data["secret_id"];
    await shop.add("Secret", "login", { stringData: { token: `${token}\n`, id, ca: vault.caCert } });
    const from = (name: string) => ({ name: "login", key: name });
    const providers = {
      token: { auth: { tokenSecretRef: from("token") }, namespace: "team", path: "kv" },
      approle: {
        auth: { appRole: { roleId: "app", secretRef: from("id") } },
        caBundle: undefined,
        caProvider: { type: "Secret", ...from("ca") },
      },
      jwt: { auth: { jwt: { role: "app", kubernetesServiceAccountToken: { serviceAccountRef: { name: "app" } } } } },
    };
    for (const [name, provider] of Object.entries(providers)) {
      await addStore(shop, name, provider);
      expect(await synced(name, { ...extract("app"), secretStoreRef: { name } })).toEqual(APP);
    }
    await vault.write("team/kv/data/app", { data: { n: "2" } });
    await soon(() => shop.data("token")).toEqual({ n: "2" });
  });

  it("reports a lost permission and a revoked token, and catches up after each", async () => {
    const allow = (path: string) =>
      vault.write("sys/policies/acl/narrow", { policy: `path "secret/data/${path}" { capabilities = ["read"] }` });
    const newToken = async () =>
      (await vault.write("auth/token/create", { policies: ["narrow"] })).auth["client_token"];
    await Promise.all([allow("narrow"), put("narrow", { n: "1" })]);
    const token = await newToken();
    await shop.add("Secret", "narrow-token", { stringData: { token } });
    const auth = { tokenSecretRef: { name: "narrow-token", key: "token" } };
    await addStore(shop, "narrow", { auth }, { refreshInterval: "1s" });
    await synced("narrow", { ...extract("narrow"), secretStoreRef: { name: "narrow" } });

    await allow("other");
    await put("narrow", { n: "2" });
    await soon(() => shop.ready("narrow")).toMatch("needs read on secret/data/narrow");
    await allow("narrow");
    await soon(() => shop.data("narrow")).toEqual({ n: "2" });

    await vault.write("auth/token/revoke", { token });
    await soon(() => shop.ready("narrow")).toMatch('the SecretStore "narrow": cannot log in');
    await put("narrow", { n: "3" });
    await shop.patch("Secret", "narrow-token", { stringData: { token: await newToken() } });
    await soon(() => shop.data("narrow")).toEqual({ n: "3" });
    await soon(() => shop.ready("narrow")).toMatch(/^True/);
  });

  const account = (serviceAccountRef?: object, role = "app") => ({ auth: { kubernetes: { role, serviceAccountRef } } });
  it.each([
    ["may refer only to its own", account({ name: "app", namespace: "bank" })],
    ["may refer only to its own", { caProvider: { type: "ConfigMap", name: "a", namespace: "bank" } }],
    ["sends no token of its own", account()],
    ["cannot log in", account({ name: "app" }, "unknown")],
    ["auth.ldap is not supported", { auth: { ldap: { username: "ann" } } }],
    ["a character that HTTP does not allow", { headers: { "X-Team": "a\r\nb: c" } }],
    ["server must be an http or https URL", { server: "file:///" }],
  ])("is refused: %s", async (message, provider) => {
    const name = `bad-${crypto.randomUUID()}`;
    await addStore(shop, name, provider);
    await soon(() => shop.ready(name, "SecretStore")).toMatch(message);
    await shop.delete("SecretStore", name);
  });

  it("of the cluster serves the namespaces of its conditions, and never logs in as the controller", async () => {
    const conditions = [{ namespaceRegexes: ["^sho"] }, { namespaceSelector: { matchLabels: { trusted: "yes" } } }];
    await addStore(shop, "all", {}, { conditions }, "ClusterSecretStore");
    await addStore(shop, "own", account(CONTROLLER_ACCOUNT), {}, "ClusterSecretStore");
    await put("common", { n: "1" });
    const spec = { ...extract("common"), secretStoreRef: { kind: "ClusterSecretStore", name: "all" } };
    await bank.addExternalSecret("common", spec);
    expect(await synced("common", spec)).toEqual({ n: "1" });
    await soon(() => bank.ready("common")).toMatch('do not admit the namespace "bank"');
    await bank.patch("Namespace", "bank", { metadata: { labels: { trusted: "yes" } } });
    await soon(() => bank.data("common")).toEqual({ n: "1" });
    await bank.patch("Namespace", "bank", { metadata: { labels: { trusted: null } } });
    await soon(() => bank.ready("common")).toMatch("do not admit");
    await put("common", { n: "2" });
    await soon(() => shop.data("common")).toEqual({ n: "2" });
    expect(await bank.data("common")).toEqual({ n: "1" });
    await soon(() => shop.ready("own", "ClusterSecretStore")).toMatch("sends no token of its own account");
  });

  it("of another provider or class stays untouched, and one with a class has its own controller", async () => {
    await bank.add("SecretStore", "aws", { spec: { provider: { aws: { service: "SecretsManager" } } } });
    await addStore(bank, "classed", {}, { controller: "second" });
    await addStore(bank, "elsewhere", { server: "https://127.0.0.1:1" }, { controller: "second" });
    for (const name of ["aws", "classed"])
      await bank.addExternalSecret(name, { ...extract("app"), secretStoreRef: { name } });
    await caughtUp();
    expect(await bank.ready("classed")).toBe("");
    const flags = [
      "-name=second",
      "-controller-class=second",
      "-watch-namespace=bank",
      `-allowed-address=${vault.address}`,
    ];
    const second = await ControllerProcess.start(kubeconfig, flags);
    onTestFinished(async () => expect(await second.stop()).toBe(0));
    await soon(() => bank.data("classed")).toEqual(APP);
    await soon(() => bank.ready("elsewhere", "SecretStore")).toMatch("not among the controller's -allowed-address");
    expect([await bank.ready("aws"), await bank.ready("aws", "SecretStore")]).toEqual(["", ""]);
  });
});

describe("a generator", () => {
  it("gives each ExternalSecret its own database user, replaces a revoked one, and revokes it at the end", async () => {
    await addGenerator("db", { path: "database/creds/reader" });
    const first = await synced("db", generated("db"));
    const other = await synced("db-once", { ...generated("db"), refreshPolicy: "CreatedOnce" });
    expect(new Set(await users())).toEqual(new Set([first["username"], other["username"]]));
    await vault.write("sys/leases/revoke-prefix/database/creds/reader");
    await soon(() => shop.data("db")).not.toEqual(first);
    await soon(() => shop.data("db-once")).not.toEqual(other);
    await shop.delete("ExternalSecret", "db-once");
    await soon(users).toEqual([(await shop.data("db"))?.["username"]]);
    await soon(() => shop.data("db-once")).toBeUndefined();
  });

  it("issues a certificate, and a new one on demand", async () => {
    await vault.write("sys/mounts/pki", { type: "pki" });
    await vault.write("pki/root/generate/internal", { common_name: "root", key_type: "ec", ttl: "48h" });
    await vault.write("pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h" });
    await addGenerator("tls", { path: "pki/issue/web", method: "POST", parameters: { common_name: "web.test" } });
    const data = {
      "tls.crt": '{{ printf "%s\\n%s" .issuing_ca .certificate | filterCertChain "leaf" }}',
      "tls.key": "{{ .private_key }}",
    };
    const first = await synced("tls", {
      ...generated("tls"),
      target: { template: { type: "kubernetes.io/tls", data } },
    });
    expect(new X509Certificate(first["tls.crt"] ?? "").subject).toBe("CN=web.test");
    await shop.patch("ExternalSecret", "tls", { metadata: { annotations: { "force-sync": "now" } } });
    await soon(() => shop.data("tls")).not.toEqual(first);
  });

  it("follows a static role", async () => {
    await postgres.query("CREATE ROLE fixed LOGIN");
    await vault.write("database/static-roles/fixed", { db_name: "main", username: "fixed", rotation_period: "1h" });
    await addGenerator("static", { path: "database/static-creds/fixed" });
    const { password } = await synced("static", generated("static"));
    await vault.write("database/rotate-role/fixed");
    await soon(async () => (await shop.data("static"))?.["password"]).not.toBe(password);
  });

  it("makes a value without a lease anew at each interval", async () => {
    await addGenerator("random", { path: "sys/tools/random", method: "POST" });
    expect(await synced("random", generated("random"))).toEqual({ random_bytes: expect.any(String) });
    const first = await synced("restless", { ...generated("random"), refreshInterval: "1s" });
    await soon(() => shop.data("restless")).not.toEqual(first);
    await shop.delete("ExternalSecret", "restless");
    await soon(() => shop.data("restless")).toBeUndefined();
  });
});

describe("the controller", () => {
  async function versions(): Promise<string[]> {
    return (await shop.list("Secret")).flatMap(({ metadata: { name, resourceVersion } }) =>
      name === "mark" ? [] : `${name} ${resourceVersion}`,
    );
  }

  /** Returns the ExternalSecrets of the shop that are ready, and the controller's count. The bank has none of them. */
  async function readiness(): Promise<{ names: string[]; gauge: number }> {
    const gauge = await controller.metric('external_secrets{ready="true"}');
    const found = await shop.list("ExternalSecret");
    const ready = found.filter(({ status }) => status?.conditions?.[0]?.status === "True");
    return { names: ready.map(({ metadata }) => metadata.name), gauge };
  }

  it("shows no value in its log, conditions or events", async () => {
    const seen = await plane.kubectl(["get", "-A", "-ojson", "es,ss,css,events"]);
    expect(seen).toMatch("UpdateFailed");
    expect(seen + controller.log).not.toMatch(HIDDEN);
  });

  it("is replaced after SIGKILL by a replica that rewrites no Secret and issues no credential", async () => {
    await caughtUp();
    const [before, usersBefore] = [await versions(), await users()];
    const { names } = await readiness();
    const allReady = { names, gauge: names.length };
    await soon(readiness).toEqual(allReady);
    const standby = await ControllerProcess.start(kubeconfig, FLAGS);
    expect(await standby.metric("leader")).toBe(0);
    await controller.stop("SIGKILL");
    controller = standby;
    await caughtUp();
    await soon(readiness).toEqual(allReady);
    await caughtUp();
    expect([await versions(), await users()]).toEqual([before, usersBefore]);
    expect(await controller.metric('requests{kind="issue"}')).toBe(0);
  });

  it("empties no Secret while Strongroom is away or sealed, and converges when it and the API server are back", async () => {
    const before = await versions();
    await cluster.kill(2);
    await soon(() => shop.ready("narrow")).toMatch("cannot be reached");
    expect(await controller.stop()).toBe(0);
    await cluster.restart(2);
    controller = await ControllerProcess.start(kubeconfig, FLAGS);
    await soon(() => shop.ready("parts")).toMatch(/^False/);
    expect(await versions()).toEqual(before);
    await plane.killApiServer(async () => {
      await cluster.openNode(2);
      await put("app", { ...APP, user: "bob" });
    });
    await soon(() => shop.data("orphan")).toMatchObject({ user: "bob" });
    await soon(() => shop.ready("parts")).toMatch(/^True/);
  });
});
