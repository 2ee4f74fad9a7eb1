/** Types the commands of the page for the move, beside releases that stand for the other tools. The tests build on each other. */

import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "@strongroom/runtime/testing";
import { Moto } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { blocksOf } from "../docs/guide.ts";
import { portBlock } from "../port-block.ts";
import { NAMESPACE } from "./installed-chart.ts";
import { runKubeseal } from "./kubernetes-clients.ts";
import { adoptTests } from "./move/adopt.ts";
import {
  addSynced,
  deployment,
  installOldTools,
  type OldCharts,
  theirDefinitions,
  VAULT_WEBHOOK,
} from "./move/old-tools.ts";
import { World } from "./move/world.ts";

const API = "external-secrets.io/v1";
const LOGIN = { kubernetes: { role: "web", serviceAccountRef: { name: "web" } } };
const basePort = portBlock({ nodes: 1 });
const moto = new Moto();
const untyped = new Set(blocksOf("kubernetes/move.md"));
let charts: OldCharts;
let world: World;
let definitions: string;

const field = (object: string, path: string) =>
  world.plane.kubectl(["get", object, "-n", "shop", `-o=jsonpath={${path}}`]);
const value = async (name: string) => atob((await world.secret(name))?.data?.["password"] ?? "");

/** Types the blocks of a section, or those with the given numbers. A link goes to moto. */
function type(heading: string, ...numbers: readonly number[]): Promise<string> {
  const blocks = blocksOf("kubernetes/move.md", { heading }).filter(
    (_, i) => numbers.length === 0 || numbers.includes(i),
  );
  for (const block of blocks) untyped.delete(block);
  const commands = blocks.join("\n").replace("-service=aws", `-service=aws -endpoint=http://127.0.0.1:${moto.port}`);
  const OLD_CHART = charts[commands.includes("upgrade sealed-secrets") ? "sealed-secrets" : "external-secrets"];
  return world.shell(commands || "false", { OLD_CHART, AWS_ACCESS_KEY_ID: "test" });
}

function addExternalSecret(
  name: string,
  { store, remoteRef, password }: { store: string; remoteRef: object; password: string },
) {
  const spec = { secretStoreRef: { name: store }, data: [{ secretKey: "password", remoteRef }] };
  const metadata = { name, annotations: { "strongroom.io/restart": "Deployment/web" } };
  const object = { apiVersion: API, kind: "ExternalSecret", metadata, spec };
  return addSynced(world.plane, object, { password });
}

beforeAll(async () => {
  world = await World.start(await basePort());
  charts = await installOldTools(world);
  definitions = await theirDefinitions(world.plane);
  const reviewer = await world.plane.tokenOf({ namespace: NAMESPACE, name: "strongroom" });
  const cluster = [`kubernetes_host=${world.plane.url}`, `kubernetes_ca_cert=${world.plane.identity.cert}`];
  const role = ["bound_service_account_names=web", "bound_service_account_namespaces=shop", "token_policies=web"];
  for (const command of [
    ["auth", "enable", "kubernetes"],
    ["write", "auth/kubernetes/config", ...cluster, `token_reviewer_jwt=${reviewer}`, "disable_local_ca_jwt=true"],
    ["write", "auth/kubernetes/role/web", ...role],
    ["write", "sys/policies/acl/web", 'policy=path "secret/data/shop/*" { capabilities = ["read"] }'],
  ]) {
    await world.strongroom(...command);
  }
  const annotations = Object.entries({
    "agent-inject": "true",
    role: "web",
    "agent-inject-secret-db": "secret/data/shop/db",
  });
  await world.apply(
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "web" } },
    deployment("web", Object.fromEntries(annotations.map(([key, text]) => [`vault.hashicorp.com/${key}`, text]))),
  );
}, 400_000);
afterAll(() => world?.stop());

describe("the move from external-secrets", () => {
  it("stops at the check while a value differs, then keeps the Secret, and has a way back", async () => {
    const vault = { server: "https://vault.vault.svc:8200", path: "secret", caBundle: btoa("old"), auth: LOGIN };
    await world.apply({
      apiVersion: API,
      kind: "SecretStore",
      metadata: { name: "vault" },
      spec: { provider: { vault } },
    });
    await addExternalSecret("db", {
      store: "vault",
      remoteRef: { key: "shop/db", property: "password" },
      password: "first",
    });
    await type("From external-secrets");
    const controller = await world.roll("controller");
    await world.strongroom("kv", "put", "secret/shop/db", "password=stale");
    const check = await world.command(["kubernetes", "check", `-store-address=${vault.server}`]);
    expect([check.code, check.out]).toEqual([
      2,
      expect.stringMatching(/shop\/db .* changed +another value for password/),
    ]);
    expect((await world.secret("db"))?.metadata.labels).not.toHaveProperty(["strongroom.io/managed"]);

    await world.strongroom("kv", "put", "secret/shop/db", "password=first");
    expect(await type("Move a Kubernetes cluster to Strongroom")).toMatch(/shop\/db +served/);
    expect(await type("Move a namespace")).toMatch(/shop\/db +ExternalSecret\/db +unchanged/);
    expect((await world.taken("db"))?.data).toEqual({ password: btoa("first") });
    expect(await field("deployment/web", ".metadata.generation")).toBe("1");

    await type("The way back");
    expect(JSON.parse(await field("secretstore/vault", ".spec"))).toEqual({ provider: { vault } });
    await world.strongroom("kv", "put", "secret/shop/db", "password=second");
    await expect(type("Remove external-secrets")).rejects.toThrow("Command failed");
    expect(await value("db"), controller.log).toBe("first");
    await type("Move a namespace", 1);
    await expect.poll(() => value("db")).toBe("second");
  });

  it("takes the Secrets of the aws provider from a mirror, and has a way back", async () => {
    const aws = { service: "SecretsManager", region: "eu-west-1" };
    await world.apply({ apiVersion: API, kind: "SecretStore", metadata: { name: "aws" }, spec: { provider: { aws } } });
    await moto.secretsManager("CreateSecret", { Name: "prod/shop/token", SecretString: "text" });
    await moto.secretsManager("CreateSecret", { Name: "prod/shop/json", SecretString: '{"a":"b"}' });
    await addExternalSecret("token", { store: "aws", remoteRef: { key: "prod/shop/token" }, password: "text" });
    await addExternalSecret("json", {
      store: "aws",
      remoteRef: { key: "prod/shop/json", property: "a" },
      password: "b",
    });
    await world.shell("printf test > aws-key.txt");
    expect(await type("From the `aws` provider")).toMatch(/shop\/token +ExternalSecret\/token +unchanged/);
    await Promise.all([world.taken("token"), world.taken("json")]);
    expect([await value("token"), await value("json")]).toEqual(["text", "b"]);
    await type("The way back to AWS");
    expect(JSON.parse(await field("secretstore/aws", ".spec"))).toEqual({ provider: { aws } });
    expect(await value("token")).toBe("text");
    await type("From the `aws` provider", 1, 2);
  });

  it("ends with an uninstall that keeps the definitions and the Secrets", async () => {
    await type("Remove external-secrets");
    expect(await world.plane.kubectl(["get", "deployments", "-n", "external-secrets"])).toBe("");
    await world.shell(
      blocksOf("kubernetes/chart.md")
        .filter((block) => block.includes("kubernetes crds"))
        .join("") || "false",
    );
    expect(await world.plane.kubectl(["get", "crds"])).toContain("pushsecrets.external-secrets.io");
    expect(await theirDefinitions(world.plane)).toBe(definitions);
    expect(await value("db")).toBe("second");
  });
});

adoptTests(() => world);

describe("the move from Sealed Secrets", () => {
  it("opens the old files namespace by namespace, and has a way back", async () => {
    const old = join(world.plane.folder, "old");
    await world.shell(`openssl req -x509 -nodes -newkey rsa:2048 -subj /O=old -keyout ${old}.key -out ${old}.crt
      kubectl create secret tls old -n kube-system --key=${old}.key --cert=${old}.crt
      kubectl label secret old -n kube-system sealedsecrets.bitnami.com/sealed-secrets-key=active
      ${blocksOf("kubernetes/sealed-secrets.md")[0]?.replace("rsa-4096", "rsa-2048")}`);
    const seal = async (namespace: string) => {
      const secret = {
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name: "sealed", namespace },
        stringData: { password: "a" },
      };
      return JSON.parse(await runKubeseal(world.plane.kubeconfig, [`--cert=${old}.crt`], secret));
    };
    await addSynced(world.plane, await seal("shop"), { password: "a" });
    await world.plane.kubectl(["create", "-f", "-"], JSON.stringify(await seal("bank")));
    const before = await world.command([
      "kubernetes",
      "check",
      "-external-secrets=false",
      "-sealing-key=transit/sealed-secrets",
    ]);
    expect([before.code, before.out]).toEqual([2, expect.stringContaining("import-sealing-keys")]);

    expect(await type("From Sealed Secrets")).toMatch(/bank\/sealed .* created\nshop\/sealed .* unchanged/);
    const roll = () => world.roll("controller");
    await roll();
    expect((await world.taken("sealed"))?.data).toEqual({ password: btoa("a") });
    expect(await world.secret("sealed", "bank")).toBeUndefined();
    await type("The way back to Sealed Secrets");
    expect(await value("sealed")).toBe("a");
    await type("Stop the old controller");
    const controller = await roll();
    await expect.poll(async () => (await world.secret("sealed", "bank"))?.data).toEqual({ password: btoa("a") });
    expect(controller.log).not.toContain("forbidden");
  });
});

describe("the move from Vault's injector", () => {
  it("gives our agent to the pods of a labelled namespace only", async () => {
    const agents = async () => {
      const template = JSON.parse(await field("deployment/web", ".spec.template"));
      const body = { ...template, metadata: { ...template.metadata, generateName: "web-" } };
      const pod = await world.plane.api.call<{ spec: { initContainers?: object[] } }>({
        method: "POST",
        path: ["api", "v1", "namespaces", "shop", "pods"],
        body,
      });
      return pod.spec.initContainers?.length ?? 0;
    };
    await world.apply(VAULT_WEBHOOK);
    await type("From Vault's injector", 0);
    await world.roll("injector");
    expect(await agents()).toBe(0);
    expect(await type("From Vault's injector", 1)).toMatch(/Pod +shop\/web-\w+ +served/);
    await expect.poll(agents).toBe(1);
    // kubectl refuses a second restart within the same second.
    await sleep(1000);
    await type("The way back to Vault's injector");
    await expect.poll(agents).toBe(0);
  });

  it("was the last of the page's commands, and none has changed another tool's definitions", async () => {
    expect([...untyped]).toEqual([]);
    expect(await theirDefinitions(world.plane)).toBe(definitions);
  });
});

describe("the chart", () => {
  const may = (verb: string, account: string) =>
    world.plane.kubectl([
      "auth",
      "can-i",
      verb,
      "externalsecrets",
      "-n",
      "bank",
      `--as=system:serviceaccount:bank:${account}`,
    ]);

  it("lets a namespace's roles use its kinds, also after the upgrades above", async () => {
    for (const role of ["view", "edit", "admin"]) {
      await world.plane.kubectl([
        "create",
        "rolebinding",
        role,
        "-n",
        "bank",
        `--clusterrole=${role}`,
        `--serviceaccount=bank:${role}`,
      ]);
      await eventually(() => may(role === "view" ? "list" : "create", role));
    }
    await expect(may("create", "view")).rejects.toThrow("Command failed");
  });

  it("has installed the bytes that it renders without a cluster", async () => {
    const installed = await world.shell("helm get manifest strongroom -n secrets");
    const rendered = await world.shell(
      "helm get values strongroom -n secrets -o yaml | helm template strongroom $CHART -n secrets --no-hooks -f -",
    );
    expect(rendered.trim()).toBe(installed.trim());
  });

  it("refuses other volumes, another CA and shared join tokens, and names the way", async () => {
    const tryOut = (values: string, release = "strongroom") =>
      world.shell(`helm upgrade --install ${release} $CHART -n secrets --dry-run=server --set ${values}`);
    for (const values of [
      "server.dataStorage.size=1Ti",
      "server.dataStorage.storageClass=fast",
      "server.auditStorage.enabled=true",
    ])
      await expect(tryOut(values)).rejects.toThrow(/cannot change the volumes.*kubernetes volumes/);
    await tryOut("server.dataStorage.size=10240Mi");
    await expect(tryOut("server.tls.certManager.enabled=true")).rejects.toThrow("keepCA=true");
    await expect(tryOut("server.ha.joinSecretName=strongroom-join", "b")).rejects.toThrow(
      "joinSecretName=b-strongroom-join",
    );
  });

  it("loses no rendered Secret to kubectl's pruning once the manual's step has marked it", async () => {
    const apply = (...names: readonly string[]) => {
      const items = names.map((name) => ({
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name, labels: { from: "git" } },
      }));
      const args = ["apply", "-n=bank", "--prune", "--prune-allowlist=core/v1/Secret", "-l=from=git", "-f=-"];
      return world.plane.kubectl(args, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    };
    await apply("strongroom-tls", "strongroom-tls-ca", "dropped");
    const [, marking = ""] = blocksOf("kubernetes/operate.md", { heading: "Upgrade by a full stop" });
    await world.shell(marking.replaceAll("-n secrets", "-n bank"));
    expect((await apply("added")).match(/\S+(?= pruned)/g)).toEqual(["secret/dropped"]);
  });
});
