/** The controller takes over what external-secrets and Sealed Secrets have left, with the chart's account and flags. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import {
  ControllerProcess,
  ControlPlane,
  type KubeSecret,
  Tenant,
  trustCluster,
  type Vault,
  vaultOf,
} from "@strongroom/kubernetes/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { argumentsOf, blocksOf, exampleOf } from "../docs/guide.ts";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";
import { commandAt } from "../three-nodes.ts";
import { installChart, NAMESPACE, podOf } from "./installed-chart.ts";
import { leaveExternalSecret, leaveSealedSecret, now, RESTART, setStatus } from "./takeover/left-behind.ts";

const POLICY = `
path "secret/*" { capabilities = ["create", "read", "update", "delete", "list"] }
path "old/*" { capabilities = ["create", "read", "update", "delete"] }
path "sys/tools/random" { capabilities = ["update"] }
path "auth/token/create" { capabilities = ["update"] }
path "transit/*" { capabilities = ["read", "update"] }`;
const SWITCHES = ["sealedSecrets", "clusterExternalSecrets", "pushSecrets", "passwordGenerator", "openBaoProvider"];
const APP = { user: "ann", password: "stored" };
const STORED = { extract: { key: "apps/web" } };
const generated = (kind: string, name: string) => ({ sourceRef: { generatorRef: { kind, name } } });
const PASSWORD = generated("Password", "password");

/** Each has a spec, the data that external-secrets has made of it, and perhaps a template. */
const SHAPES: Readonly<Record<string, readonly [object, Readonly<Record<string, string>>, object?]>> = {
  extract: [{ dataFrom: [STORED] }, APP],
  pinned: [
    { data: [{ secretKey: "user", remoteRef: { key: "apps/web", property: "user", version: "1" } }] },
    { user: "first" },
  ],
  found: [{ dataFrom: [{ find: { path: "apps" } }] }, { apps_web: '{"password":"stored","user":"ann"}' }],
  bao: [{ dataFrom: [STORED], secretStoreRef: { name: "bao" } }, APP],
  templated: [{ dataFrom: [STORED] }, { url: "ann:stored" }, { url: "{{ .user }}:{{ .password }}" }],
  salted: [
    { dataFrom: [STORED] },
    { user: "ann", salt: "drawn", day: "2020" },
    { user: "{{ .user }}", salt: "{{ randAlphaNum 16 }}", day: '{{ now | date "2006" }}' },
  ],
  password: [{ dataFrom: [PASSWORD] }, { password: "made" }],
  hashed: [{ dataFrom: [PASSWORD] }, { hash: "of a lost password" }, { hash: "{{ .password | sha256sum }}" }],
  random: [{ dataFrom: [STORED, generated("VaultDynamicSecret", "random")] }, { ...APP, random_bytes: "made" }],
  leased: [
    { dataFrom: [generated("VaultDynamicSecret", "token")] },
    { token: "issued" },
    { token: "{{ .client_token }}" },
  ],
};
const REFRESH = {
  hourly: {},
  yearly: { refreshInterval: "8760h" },
  never: { refreshInterval: "0" },
  once: { refreshPolicy: "CreatedOnce" },
  onchange: { refreshPolicy: "OnChange" },
};
const TARGETS = [
  { creationPolicy: "Owner", deletionPolicy: "Delete" },
  { creationPolicy: "Orphan", deletionPolicy: "Retain" },
  { creationPolicy: "Merge", deletionPolicy: "Merge" },
  { creationPolicy: "CreateOrMerge", deletionPolicy: "Retain" },
];

const soon = <T>(read: () => Promise<T>) => expect.poll(read, { interval: 200, timeout: 90_000 });
const directory = mkdtempSync(join(tmpdir(), "takeover-"));
const starting = ControlPlane.start();
let cluster: LocalCluster;
let vault: Vault;
let plane: ControlPlane;
let shop: Tenant;
let bank: Tenant;
let controller: ControllerProcess;
let startController: () => Promise<void>;

const basePort = portBlock({ nodes: 1 });

beforeAll(async () => {
  cluster = await createCluster({ directory, nodes: 1, workers: 1, basePort: await basePort() });
  await cluster.up();
  [vault, plane] = [vaultOf(cluster), await starting];
  await plane.kubectl(["create", "namespace", NAMESPACE]);
  await installChart(plane, ["controller.enabled=true", ...SWITCHES.map((name) => `controller.${name}.enabled=true`)]);
  await plane.kubectl(["wait", "--for=condition=Established", "crd", "--all"]);
  await trustCluster(vault, plane, POLICY);
  await vault.write("sys/mounts/transit", { type: "transit" });
  await vault.write("transit/keys/sealed-secrets", { type: "rsa-2048" });
  [shop, bank] = [await Tenant.create(plane, vault, "shop"), await Tenant.create(plane, vault, "bank")];
  const jwt = join(plane.folder, "jwt");
  writeFileSync(jwt, await plane.tokenOf({ namespace: "shop", name: "app" }));

  const { args, kubeconfig } = await podOf(plane, "controller");
  // The other flags of the chart name addresses and files in the pod.
  const flags = args.filter((flag) => /^-(?:name=|sealing-key=|[\w-]+$)/.test(flag));
  const login = [`-address=${vault.address}`, `-ca-cert=${cluster.caCertificateFile}`, "-role=app", `-jwt-file=${jwt}`];
  startController = async () => {
    controller = await ControllerProcess.start(kubeconfig, [...flags, ...login]);
  };
}, 300_000);
afterAll(async () => {
  await controller?.stop();
  await Promise.all([cluster?.close(), (await starting).stop()]);
  rmSync(directory, { recursive: true, force: true });
});

const put = (path: string, data: object) => vault.write(`secret/data/${path}`, { data });
async function read(path: string): Promise<unknown> {
  const { text } = await cluster.request(await cluster.leader(), { method: "GET", path });
  return (JSON.parse(text) as { data?: unknown }).data;
}
const consent = (tenant: Tenant, name: string, paths: string) =>
  tenant.patch("SecretStore", name, { metadata: { annotations: { "strongroom.io/push-paths": paths } } });
const pushSpec = (remoteKey: string, more: object = {}) => ({
  secretStoreRefs: [{ name: "main" }],
  selector: { secret: { name: "own" } },
  data: [{ match: { secretKey: "key", remoteRef: { remoteKey, property: "key" } } }],
  ...more,
});

async function leaveExternalSecrets(): Promise<number> {
  const { server, caBundle } = shop.provider;
  const auth = { kubernetes: { role: "app", serviceAccountRef: { name: "app" } } };
  await shop.add("SecretStore", "bao", { spec: { provider: { openBao: { server, caBundle, path: "secret", auth } } } });
  await shop.add("Password", "password", { spec: { length: 24 } });
  const common = { provider: shop.provider, method: "POST" };
  await shop.add("VaultDynamicSecret", "random", { spec: { ...common, path: "sys/tools/random" } });
  const token = { ...common, path: "auth/token/create", resultType: "Auth", parameters: { ttl: "1h" } };
  await shop.add("VaultDynamicSecret", "token", { spec: token });
  let count = 0;
  for (const [shape, [entries, current, data]] of Object.entries(SHAPES)) {
    for (const [refresh, policy] of Object.entries(REFRESH)) {
      // What was fetched once has fallen behind its source.
      const isFollowed = refresh === "hourly" || refresh === "yearly";
      const left = { ...current, ...(!isFollowed && "user" in current && { user: "earlier" }) };
      const leaving = TARGETS.map((policies) => {
        const immutable = refresh === "never" && policies.creationPolicy === "Orphan";
        const spec = { ...entries, ...policy, target: { ...policies, immutable, template: data && { data } } };
        return leaveExternalSecret(
          { plane, tenant: shop },
          `${shape}-${refresh}-${policies.creationPolicy.toLowerCase()}`,
          { spec, data: left },
        );
      });
      count += (await Promise.all(leaving)).length;
    }
  }
  return count;
}

async function leaveOtherKinds(): Promise<void> {
  const place = { plane, tenant: shop };
  const { keys } = (await read("transit/keys/sealed-secrets")) as { keys: Record<string, { public_key: string }> };
  await shop.add("Secret", "own", { stringData: { key: "pushed" } });
  await consent(shop, "main", "pushed/");
  for (let i = 0; i < 4; i++) {
    const template = { url: "a:{{ .password }}", ...(i % 2 === 0 && { salt: "{{ randAlphaNum 16 }}" }) };
    const rendered = { url: "a:sealed", ...(i % 2 === 0 && { salt: "drawn" }) };
    await leaveSealedSecret(place, `sealed-${i}`, { publicKey: keys["1"]?.public_key ?? "", template, rendered });

    const spec = pushSpec(`pushed/${i}`, {
      deletionPolicy: i % 2 ? "None" : "Delete",
      updatePolicy: i < 2 ? "Replace" : "IfNotExists",
    });
    await vault.write(`secret/metadata/pushed/${i}`, { custom_metadata: { "managed-by": "external-secrets" } });
    await put(`pushed/${i}`, { key: "pushed" });
    await shop.add("PushSecret", `push-${i}`, { spec });
    const syncedPushSecrets = { "SecretStore/main": { [`pushed/${i}/key`]: spec.data[0] } };
    await setStatus(place, "PushSecret", `push-${i}`, { refreshTime: now(), syncedPushSecrets });

    const name = `everywhere-${i}`;
    const externalSecretSpec = {
      secretStoreRef: { name: "main" },
      dataFrom: [STORED],
      target: {},
      ...Object.values(REFRESH)[i + 1],
    };
    const namespaces = ["bank", "shop"];
    await shop.add("ClusterExternalSecret", name, {
      spec: { externalSecretSpec, externalSecretMetadata: { annotations: RESTART }, namespaces },
    });
    const owner = await setStatus(place, "ClusterExternalSecret", name, {
      externalSecretName: name,
      provisionedNamespaces: namespaces,
    });
    const left = { spec: externalSecretSpec, data: i === 0 ? APP : { user: "earlier" }, ownerReferences: [owner] };
    for (const tenant of [shop, bank]) await leaveExternalSecret({ plane, tenant }, name, left);
  }
}

/** Returns what a takeover must not change. */
async function observe(): Promise<object> {
  const all = async (kind: string) => [...(await shop.list(kind)), ...(await bank.list(kind))];
  return {
    secrets: ((await all("Secret")) as KubeSecret[]).map(({ metadata: { name, uid }, data }) => ({ name, uid, data })),
    workloads: (await all("Deployment")).map(({ metadata }) => metadata.generation),
    // external-secrets would generate the values anew for another version, if it got the objects back.
    versions: (await all("ExternalSecret")).map(
      ({ metadata, status }) => `${metadata.name} ${String(status?.["syncedResourceVersion"])}`,
    ),
    pushed: await Promise.all(
      [0, 1, 2, 3].map(
        async (i) => ((await read(`secret/metadata/pushed/${i}`)) as { current_version: number }).current_version,
      ),
    ),
  };
}

describe("a takeover", () => {
  it("of over 200 objects changes no Secret's data and restarts no workload, nor does a loss of the state", async () => {
    await put("apps/web", { user: "first" });
    await put("apps/web", APP);
    const template = { metadata: { labels: { a: "b" } }, spec: { containers: [{ name: "web", image: "web" }] } };
    for (const tenant of [shop, bank])
      await tenant.add("Deployment", "web", { spec: { selector: { matchLabels: { a: "b" } }, template } });
    const [count] = await Promise.all([leaveExternalSecrets(), leaveOtherKinds()]);
    expect(count).toBe(200);
    const before = await observe();
    const series = [
      'external_secrets{ready="true"}',
      'sealed_secrets{synced="true"}',
      'push_secrets{ready="true"}',
      'cluster_external_secrets{ready="true"}',
    ];
    const served = async (): Promise<unknown> => {
      const counts = await Promise.all(series.map((one) => controller.metric(one)));
      const faults = (await shop.list("ExternalSecret")).flatMap(({ metadata, status }) =>
        status?.conditions?.[0]?.status === "False" ? `${metadata.name}: ${status.conditions[0].message}` : [],
      );
      return { counts, faults };
    };
    const allServed = { counts: [count + 8, 4, 4, 4], faults: [] };

    await startController();
    await soon(served).toEqual(allServed);
    expect(await observe()).toEqual(before);
    await controller.stop();
    await plane.kubectl(["delete", `-n${NAMESPACE}`, "secrets", "--selector=strongroom.io/state-of"]);
    await startController();
    await soon(served).toEqual(allServed);
    expect(await observe()).toEqual(before);
    expect([await controller.metric("restarts"), /forbidden/.test(controller.log)]).toEqual([0, false]);
  }, 300_000);

  it("is followed by changes of the sources, which leave the generated values", async () => {
    await put("apps/web", { ...APP, user: "bob" });
    await soon(() => shop.data("random-yearly-merge")).toEqual({
      ...APP,
      user: "bob",
      random_bytes: "made",
      foreign: "of Helm",
    });
    await soon(() => bank.data("everywhere-0")).toMatchObject({ user: "bob" });
    await shop.patch("ClusterExternalSecret", "everywhere-0", {
      spec: { namespaces: ["shop"], externalSecretName: "renamed" },
    });
    await soon(() => bank.get("ExternalSecret", "everywhere-0")).toBeUndefined();
    await soon(() => shop.data("renamed")).toMatchObject({ user: "bob" });
  });
});

describe("a PushSecret", () => {
  const ready = (tenant: Tenant, name: string) => soon(() => tenant.ready(name, "PushSecret"));
  const dataAt = async (key: string) => ((await read(`secret/data/${key}`)) as { data?: unknown } | undefined)?.data;

  it("needs its store's consent, and writes no secret of a person or of another namespace", async () => {
    await bank.add("Secret", "own", { stringData: { key: "of the bank" } });
    for (const [name, key] of Object.entries({ neighbour: "pushed/0", person: "apps/web", fine: "teams/bank/db" })) {
      await bank.add("PushSecret", name, { spec: pushSpec(key) });
    }
    await ready(bank, "fine").toMatch("add it to its annotation strongroom.io/push-paths");
    await consent(bank, "main", "pushed/, apps/, teams/{namespace}/");
    await ready(bank, "neighbour").toMatch("belongs to another namespace");
    await ready(bank, "person").toMatch("was not written by this PushSecret");
    await ready(bank, "fine").toMatch(/^True/);
    expect([await dataAt("teams/bank/db"), await dataAt("pushed/0")]).toEqual([
      { key: "of the bank" },
      { key: "pushed" },
    ]);
  });

  it("follows its Secret, shares a secret by properties, and deletes only its own, recoverably", async () => {
    const more = { deletionPolicy: "Delete", refreshInterval: "1s" };
    const data = [{ match: { secretKey: "upper", remoteRef: { remoteKey: "pushed/both", property: "upper" } } }];
    await shop.add("PushSecret", "first", { spec: pushSpec("pushed/both", more) });
    await ready(shop, "first").toMatch(/^True/);
    await shop.add("PushSecret", "second", {
      spec: pushSpec("", { ...more, data, template: { data: { upper: "{{ .key | upper }}" } } }),
    });
    await shop.add("PushSecret", "third", { spec: pushSpec("pushed/both", more) });
    await ready(shop, "third").toMatch('the PushSecret "first" already writes');
    await shop.patch("Secret", "own", { stringData: { key: "next" } });
    await soon(() => dataAt("pushed/both")).toEqual({ key: "next", upper: "NEXT" });
    await shop.delete("Secret", "own");
    await ready(shop, "first").toMatch('the Secret "own" does not exist');
    for (const name of ["third", "first"]) await shop.delete("PushSecret", name);
    await soon(() => dataAt("pushed/both")).toEqual({ upper: "NEXT" });
    await shop.delete("PushSecret", "second");
    await soon(() => shop.get("PushSecret", "second")).toBeUndefined();
    expect(await dataAt("pushed/both")).toBeNull();
    const { current_version: version } = (await read("secret/metadata/pushed/both")) as { current_version: number };
    await commandAt(cluster, 0, `kv undelete -versions=${version} secret/pushed/both`);
    expect(await dataAt("pushed/both")).toEqual({ upper: "NEXT" });
  });

  it("refuses to feed the ExternalSecret that writes its Secret", async () => {
    await bank.addExternalSecret("copy", { dataFrom: [{ extract: { key: "teams/bank/db" } }] });
    await bank.delete("PushSecret", "fine");
    await soon(() => bank.data("copy")).toEqual({ key: "of the bank" });
    const more = { selector: { secret: { name: "copy" } }, template: { data: { key: "{{ .key }}!" } } };
    await bank.add("PushSecret", "loop", { spec: pushSpec("teams/bank/db", more) });
    await ready(bank, "loop").toMatch("a push would loop");
  });

  it("writes KV version 1, and nothing if its store has the wrong version", async () => {
    await vault.write("sys/mounts/old", { type: "kv" });
    await bank.add("SecretStore", "old", { spec: { provider: { vault: { ...bank.provider, path: "old" } } } });
    await consent(bank, "old", "/");
    await bank.add("PushSecret", "old", { spec: pushSpec("a", { secretStoreRefs: [{ name: "old" }] }) });
    await ready(bank, "old").toMatch("has KV version 1");
    await bank.patch("SecretStore", "old", { spec: { provider: { vault: { version: "v1" } } } });
    await soon(() => read("old/a")).toMatchObject({ key: "of the bank" });
  });
});

describe("the manifests of the guide", () => {
  const apply = (manifests: string) => plane.kubectl(["apply", "-f", "-"], manifests);

  it("of ExternalSecrets follow a secret, and restart its workload", async () => {
    const account = { bound_service_account_names: "web", bound_service_account_namespaces: "shop" };
    await vault.write("auth/kubernetes/role/shop", { ...account, token_policies: "app" });
    await shop.add("ServiceAccount", "web");
    await put("shop/web", { password: "first" });
    const server = `${vault.address}\n      caBundle: ${btoa(vault.caCert)}`;
    await apply(exampleOf("kubernetes/external-secrets.md", { "https://strongroom.secrets.svc:8200": server }));
    await soon(() => shop.data("web")).toEqual({ PASSWORD: "first" });
    const generation = async () => (await shop.get("Deployment", "web"))?.metadata.generation ?? 0;
    const before = await generation();
    await put("shop/web", { password: "second" });
    await soon(() => shop.data("web")).toEqual({ PASSWORD: "second" });
    await soon(generation).toBeGreaterThan(before);
  });

  it("of PushSecrets copy a Secret once the store consents", async () => {
    await shop.add("Secret", "web-tls", { stringData: { "tls.crt": "certificate" } });
    await apply(exampleOf("kubernetes/push-secrets.md"));
    await plane.kubectl(argumentsOf(blocksOf("kubernetes/push-secrets.md").join("")));
    await soon(() => read("secret/data/shop/pushed/tls")).toMatchObject({ data: { "tls.crt": "certificate" } });
  });

  it("of ClusterExternalSecrets reach the selected namespaces", async () => {
    const auth = { kubernetes: { role: "app", serviceAccountRef: { name: "app", namespace: "shop" } } };
    await shop.add("ClusterSecretStore", "strongroom", { spec: { provider: { vault: { ...shop.provider, auth } } } });
    await bank.patch("Namespace", "bank", { metadata: { labels: { tier: "web" } } });
    await put("common/registry", { token: "t" });
    await apply(exampleOf("kubernetes/cluster-external-secrets.md"));
    await soon(() => bank.data("registry")).toEqual({ token: "t" });
    expect(await shop.get("ExternalSecret", "registry")).toBeUndefined();
  });
});
