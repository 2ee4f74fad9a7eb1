/** Installs the chart on a real control plane, follows its notes, and delivers a password. The tests build on each other. */

import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ControlPlane } from "@strongroom/kubernetes/testing";
import { freePort, issue } from "@strongroom/network/testing";
import { present } from "@strongroom/runtime";
import { eventually, until } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { blocksOf, exampleOf } from "../../docs/guide.ts";
import { portBlock } from "../port-block.ts";
import { NAMESPACE, Release } from "./helm-release.ts";
import { testInjectedPods } from "./injected-pods.ts";
import { callPlugin, runKubeseal } from "./kubernetes-clients.ts";
import type { Pod, PodProcess } from "./pod-processes.ts";
import { POD_ADDRESS, podTunnel } from "./pod-tunnel.ts";

const VALUES = [
  "server.workers=1",
  "server.backupStorage.claimName=backups",
  "server.authDelegator.enabled=true",
  "controller.enabled=true",
  "controller.sealedSecrets.enabled=true",
  "injector.enabled=true",
  "csi.enabled=true",
  "csi.namespace=kube-system",
  "csi.requestTokens=true",
];
const WEBHOOK = "secrets-strongroom-injector";
const THEIR_CRD = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "vaultdynamicsecrets.generators.external-secrets.io" },
  spec: {
    group: "generators.external-secrets.io",
    scope: "Namespaced",
    names: { kind: "VaultDynamicSecret", plural: "vaultdynamicsecrets" },
    versions: [{ name: "v1alpha1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }],
  },
};
const WEB = {
  role: "web",
  "agent-inject-secret-all": "secret/data/shop/web",
  "agent-inject-template-password":
    '{{ with secret "secret/data/shop/web" }}{{ .Data.data.password }}{{ end }} $(HOME) "}',
};

const basePort = portBlock({ nodes: 3 });
const tunnel = podTunnel();
let plane: ControlPlane;
let release: Release;
let installed: string;

const apply = (...items: object[]) =>
  plane.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
const server = (number: number) => present(release.servers[number], "the server runs");
const serverCa = () => readFileSync(server(1).path("/etc/strongroom-tls/ca.crt"), "utf8");
const passes = (pod: PodProcess, probe: Parameters<PodProcess["passes"]>[0]) =>
  until(() => pod.passes(probe), { explain: () => pod.log });
const logs = (pod: PodProcess, text: string) => until(() => pod.log.includes(text), { explain: () => pod.log });

/** Returns the policy that a page of the manual tells the operator to write. */
const policyIn = (page: string) =>
  exampleOf(`kubernetes/${page}`)
    .match(/^path ".*$/gm)
    ?.join("\n");

/** Returns a pod's template that restricted Pod Security accepts. Annotations are given without their prefix. */
function template(annotations: object, labels: object = { "strongroom.io/inject": "true" }) {
  const prefixed = Object.entries(annotations).map(([key, value]) => [
    key.includes("/") ? key : `vault.hashicorp.com/${key}`,
    value,
  ]);
  const securityContext = {
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ["ALL"] },
    seccompProfile: { type: "RuntimeDefault" },
  };
  return {
    metadata: { labels, annotations: Object.fromEntries(prefixed) },
    spec: {
      serviceAccountName: "web",
      restartPolicy: "Never",
      containers: [{ name: "app", image: "app", securityContext }],
    },
  };
}

function createPod({ metadata, spec }: ReturnType<typeof template>): Promise<Pod> {
  const body = { metadata: { ...metadata, generateName: "web-" }, spec };
  return plane.api.call({ method: "POST", path: ["api", "v1", "namespaces", "shop", "pods"], body });
}

beforeAll(async () => {
  const controllers = ["statefulset", "deployment", "replicaset", "job", "daemonset", "endpoint"];
  plane = await ControlPlane.start({ controllers, flags: [tunnel.flag] });
  release = new Release(plane, await basePort());
  const labels = {
    "pod-security.kubernetes.io/enforce": "restricted",
    "pod-security.kubernetes.io/warn": "restricted",
  };
  await apply(
    ...[NAMESPACE, "shop"].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name, labels } })),
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "web", namespace: "shop" } },
    {
      apiVersion: "v1",
      kind: "Node",
      metadata: { name: "node", labels: { "node-role.kubernetes.io/control-plane": "" } },
    },
    THEIR_CRD,
  );
  await plane.kubectl(["patch", "node/node", '--patch={"spec":{"taints":null}}']);
  installed = await release.helm("install", VALUES);
}, 400_000);
afterAll(async () => {
  await release?.stop();
  await plane?.stop();
});

describe("the installed chart", () => {
  it("has pods that wait for their join token, alive and not ready, and that refuse init", async () => {
    expect(installed).not.toContain("PodSecurity");
    const servers = await Promise.all([0, 1, 2].map((number) => release.startServer(number)));
    for (const pod of servers) {
      await passes(pod, "livenessProbe");
      expect(await pod.passes("readinessProbe")).toBe(false);
    }
    await expect(server(1).run(["write", "-f", "sys/init"])).rejects.toThrow("this node waits for a join token");
  });

  it("has three ready pods and no stored token after the steps of its notes", async () => {
    const [, notes = ""] = installed.split("NOTES:");
    await release.shell(notes.match(/^ {2}.*$/gm)?.join("\n") ?? "false");
    for (const pod of release.servers) {
      expect(await pod.passes("readinessProbe")).toBe(true);
      expect(existsSync(pod.path("/tmp/.vault-token"))).toBe(false);
    }
    expect(await plane.kubectl(["get", "secrets", "-n", NAMESPACE])).not.toContain("join");
  });

  it("lets pod 0 wait for remove-peer after it has lost its volume, and found no second cluster", async () => {
    await server(0).end("SIGTERM");
    rmSync(server(0).path("/var/lib/strongroom/data"), { recursive: true });
    const pod = await release.startServer(0);
    await logs(pod, "this node waits for a join token");
    const token = await release.asRoot(["operator", "raft", "join-token", "-open", "-field=token"]);
    await plane.kubectl([
      "create",
      "secret",
      "generic",
      "strongroom-join",
      "-n",
      NAMESPACE,
      `--from-literal=strongroom-0=${token}`,
    ]);
    await pod.syncVolumes();
    await logs(pod, "strongroom operator raft remove-peer strongroom-0");
    expect(await pod.passes("livenessProbe")).toBe(true);
    await release.asRoot(["operator", "raft", "remove-peer", "strongroom-0"]);
    await passes(pod, "readinessProbe");
  });
});

describe("the injector", () => {
  let injector: PodProcess;

  beforeAll(async () => {
    const reviewer = await plane.tokenOf({ namespace: NAMESPACE, name: "strongroom" });
    const connection = [`kubernetes_host=${plane.url}`, `kubernetes_ca_cert=${plane.identity.cert}`];
    const policy = 'policy=path "secret/data/shop/*" { capabilities = ["read"] }';
    const role = ["bound_service_account_names=web", "bound_service_account_namespaces=shop", "token_policies=web"];
    for (const command of [
      ["auth", "enable", "kubernetes"],
      ["write", "auth/kubernetes/config", ...connection, `token_reviewer_jwt=${reviewer}`, "disable_local_ca_jwt=true"],
      ["write", "auth/kubernetes/role/web", ...role],
      ["write", "sys/policies/acl/web", policy],
      ["secrets", "enable", "-path=secret", "kv-v2"],
      ["kv", "put", "secret/shop/web", "password=first"],
      ["kv", "rotation", "set", "-period=720h", "-key=password", "secret/shop/web"],
    ]) {
      await release.asRoot(command);
    }
  });

  it("refuses pods with the label while it is away, and admits others", async () => {
    await expect(createPod(template(WEB))).rejects.toThrow("failed calling webhook");
    expect((await createPod(template({ ...WEB, "agent-inject": "true" }, {}))).spec.initContainers).toBeUndefined();
  });

  it("adds a sidecar that is ready when the files exist, and that follows a rotation", async () => {
    const { spec } = await release.object<{ spec: { clusterIP: string } }>(
      "service/strongroom-injector",
      "-n",
      NAMESPACE,
    );
    injector = await release.startPart("injector", {
      listen: `${spec.clusterIP}:8443`,
      args: ["-certificate-ttl=12s"],
    });
    await passes(injector, "readinessProbe");
    const pod = await createPod(template({ ...WEB, "agent-inject-secret-late": "secret/data/shop/late" }));
    const [container] = pod.spec.initContainers ?? [];
    expect(container?.restartPolicy).toBe("Always");
    expect(pod.spec.containers[0]?.volumeMounts).toContainEqual({ name: "vault-secrets", mountPath: "/vault/secrets" });
    const agent = await release.start(pod, { container });
    const file = (name: string) => readFileSync(agent.path(`/vault/secrets/${name}`), "utf8");
    await until(() => existsSync(agent.path("/vault/secrets/password")), { explain: () => agent.log });
    expect(await agent.passes("startupProbe")).toBe(false);
    await release.asRoot(["kv", "put", "secret/shop/late", "a=b"]);
    await passes(agent, "startupProbe");
    expect(file("password")).toBe('first $(HOME) "}');
    expect(file("all")).toMatch(/^data: map\[password:first\]\nmetadata: map\[/);
    await release.asRoot(["kv", "rotate", "secret/shop/web"]);
    const rotated = await release.asRoot(["kv", "get", "-field=password", "secret/shop/web"]);
    await expect.poll(() => file("password")).toContain(rotated.trim());
    expect(await agent.end("SIGTERM")).toBe(0);
  });

  it("writes the file of the guide's pod", async () => {
    // This test has no database, so a KV mount serves the credentials.
    await release.asRoot(["secrets", "enable", "-path=database", "kv"]);
    await release.asRoot(["write", "database/creds/web", "username=u", "password=p"]);
    await release.asRoot(["write", "sys/policies/acl/db", 'policy=path "database/*" { capabilities = ["read"] }']);
    await release.asRoot(["write", "auth/kubernetes/role/web", "token_policies=web,db"]);
    const pod = await createPod({ ...template({}), ...parse(exampleOf("kubernetes/injector.md")) });
    const agent = await release.start(pod, { container: pod.spec.initContainers?.[0] });
    await passes(agent, "startupProbe");
    expect(readFileSync(agent.path("/vault/secrets/database.env"), "utf8")).toBe("USERNAME=u\nPASSWORD=p\n");
    await agent.end("SIGTERM");
  });

  it("gives a Job's pod an init container that ends, with agent-pre-populate-only", async () => {
    const annotations = {
      ...WEB,
      "agent-inject": "true",
      "agent-pre-populate-only": "true",
      "agent-inject-token": "true",
    };
    const spec = { template: template(annotations, { app: "job" }) };
    await apply({ apiVersion: "batch/v1", kind: "Job", metadata: { name: "job", namespace: "shop" }, spec });
    const pods = async () => (await release.object<{ items: Pod[] }>("pods", "-n", "shop", "-l", "app=job")).items;
    await expect.poll(pods).toHaveLength(1);
    const pod = present((await pods())[0], "the Job has a pod");
    const [container] = pod.spec.initContainers ?? [];
    expect(container?.restartPolicy).toBeUndefined();
    const agent = await release.start(pod, { container });
    expect(await agent.end(), agent.log).toBe(0);
    expect(readFileSync(agent.path("/vault/secrets/token"), "utf8")).toMatch(/^hvs\./);
  });

  it("runs the configuration in a ConfigMap, and can serve the API to the pod", async () => {
    const port = await freePort();
    const proxy = { "agent-cache-enable": "true", "agent-cache-listener-port": `${port}`, "agent-enable-quit": "true" };
    const config = `auto_auth {
        method "kubernetes" { config { role = "web", token_path = "/var/run/secrets/kubernetes.io/serviceaccount/token" } }
        sink "file" { config { path = "/vault/secrets/token" } }
      }`;
    const data = { "config.hcl": config };
    await apply({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "agent", namespace: "shop" }, data });
    const [proxying] = await Promise.all(
      [
        { role: "web", ...proxy },
        { "agent-configmap": "agent", role: "web" },
      ].map(async (annotations) => {
        const pod = await createPod(template(annotations));
        const agent = await release.start(pod, { container: pod.spec.initContainers?.[0] });
        await logs(agent, "the agent is ready");
        await passes(agent, "startupProbe");
        return agent;
      }),
    );
    expect(await (await fetch(`http://127.0.0.1:${port}/v1/secret/data/shop/late`)).text()).toContain('"a":"b"');
    await fetch(`http://127.0.0.1:${port}/agent/v1/quit`, { method: "POST" });
    expect(await proxying?.end()).toBe(0);
  });

  it("refuses an unsupported annotation by name, also under the failure policy Ignore", async () => {
    const pod = template({ ...WEB, "agent-inject": "true", "agent-json-patch": '[{"op":"remove","path":"/env"}]' }, {});
    await expect(createPod(pod)).rejects.toThrow("vault.hashicorp.com/agent-json-patch is not supported");
  });

  testInjectedPods(() => ({ plane, release, template, createPod }));

  it("renews the certificate of all replicas without failing a pod", async () => {
    const listen = `127.0.0.1:${await freePort()}`;
    const second = await release.startPart("injector", { listen, args: ["-certificate-ttl=12s"] });
    await passes(second, "readinessProbe");
    const served = (pod: PodProcess) =>
      [...pod.log.matchAll(/serving a certificate.*(expires.*)/g)].map(([, end]) => end);
    await until(async () => {
      expect((await createPod(template(WEB))).spec.initContainers).toHaveLength(1);
      return served(second).length > 1 && served(second).at(-1) === served(injector).at(-1);
    });
    type Configuration = { webhooks: { clientConfig: { caBundle: string } }[] };
    const { webhooks } = await release.object<Configuration>("mutatingwebhookconfiguration", WEBHOOK);
    const bundle = atob(webhooks[0]?.clientConfig.caBundle ?? "").split(/(?=-----BEGIN)/);
    expect(bundle.map((pem) => new X509Certificate(pem).subjectAltName)).toContain(
      "DNS:strongroom-injector.secrets.svc",
    );
    expect(bundle.length).toBeLessThanOrEqual(3);
    expect(injector.log + second.log).not.toContain("forbidden");
  });
});

describe("the controller", () => {
  let controller: PodProcess;

  beforeAll(async () => {
    const account = [
      "bound_service_account_names=strongroom-controller",
      `bound_service_account_namespaces=${NAMESPACE}`,
    ];
    await release.asRoot(["secrets", "enable", "transit"]);
    await release.asRoot(["write", "transit/keys/sealed-secrets", "type=rsa-2048"]);
    await release.asRoot(["write", "sys/policies/acl/sealed-secrets", `policy=${policyIn("sealed-secrets.md")}`]);
    await release.asRoot(["write", "auth/kubernetes/role/sealed-secrets", ...account, "token_policies=sealed-secrets"]);
    const port = await freePort();
    tunnel.ports.set(8081, port);
    const args = ["-jwt-file=/var/run/secrets/kubernetes.io/serviceaccount/token"];
    controller = await release.startPart("controller", { listen: `127.0.0.1:${port}`, args });
    await passes(controller, "readinessProbe");
  });

  it("opens what kubeseal seals through the chart's Service, for an account without roles", async () => {
    const status = {
      podIP: POD_ADDRESS,
      podIPs: [{ ip: POD_ADDRESS }],
      conditions: [{ type: "Ready", status: "True" }],
    };
    const { name } = controller.pod.metadata;
    // Only a scheduled pod becomes an endpoint.
    const body = { metadata: { name }, target: { name: "node" } };
    await plane.api.call({
      method: "POST",
      path: ["api", "v1", "namespaces", NAMESPACE, "pods", name, "binding"],
      body,
    });
    await plane.kubectl([
      "patch",
      "pod",
      name,
      "-n",
      NAMESPACE,
      "--subresource=status",
      "--patch",
      JSON.stringify({ status }),
    ]);
    const kubeconfig = await plane.kubeconfigOf({ namespace: "shop", name: "web" });
    const flag = /Run kubeseal with (\S+)\./.exec(installed)?.[1] ?? "";
    const kubeseal = (args: readonly string[], input?: object | string) =>
      runKubeseal(kubeconfig, [flag, ...args], input);
    await eventually(() => kubeseal(["--fetch-cert"]));
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "sealed" }, stringData: { a: "b" } };
    const sealed = await kubeseal(["--re-encrypt"], await kubeseal([], secret));
    expect(await kubeseal(["--validate"], sealed)).toBe("");
    await plane.kubectl(["apply", "-n", "shop", "-f", "-"], sealed);
    await plane.kubectl(["wait", "--for=condition=Synced", "--timeout=60s", "-n", "shop", "sealedsecret/sealed"]);
    expect(await release.object("secret/sealed", "-n", "shop")).toMatchObject({ data: { a: btoa("b") } });
  });

  it("delivers the first ExternalSecret of the manual as it is typed", async () => {
    const manifest = blocksOf("kubernetes/README.md", { language: "yaml" }).find((block) =>
      block.includes("ExternalSecret"),
    );
    const commands = blocksOf("kubernetes/README.md").find((block) => block.includes("web-secret.yaml"));
    const printed = await release.shell(
      release.moveAddresses(`cat > web-secret.yaml <<'END'\n${manifest}END\n${commands}`),
    );
    const password = await release.asRoot(["kv", "get", "-field=password", "secret/shop/web"]);
    expect(printed.split("\n").at(-1)).toBe(password.trim());
  });

  it("keeps a Secret current and restarts a workload, with the permissions of its service account", async () => {
    const metadata = { name: "web", namespace: "shop" };
    const apiVersion = "external-secrets.io/v1";
    const labels = { app: "web" };
    const { spec } = template({});
    const pods = { metadata: { labels }, spec: { ...spec, restartPolicy: "Always" } };
    await apply(
      {
        apiVersion: "apps/v1",
        kind: "Deployment",
        metadata,
        spec: { replicas: 0, selector: { matchLabels: labels }, template: pods },
      },
      {
        apiVersion,
        kind: "ExternalSecret",
        metadata: { ...metadata, name: "late", annotations: { "strongroom.io/restart": "Deployment/web" } },
        spec: { secretStoreRef: { name: "strongroom" }, dataFrom: [{ extract: { key: "shop/late" } }] },
      },
    );
    const value = async () => atob((await release.object<{ data: { a: string } }>("secret/late", "-n", "shop")).data.a);
    await eventually(async () => expect(await value(), controller.log).toBe("b"));
    await release.asRoot(["kv", "put", "secret/shop/late", "a=c"]);
    await expect.poll(value).toBe("c");
    type Workload = { spec: { template: Pod } };
    const restarted = async () =>
      (await release.object<Workload>("deployment/web", "-n", "shop")).spec.template.metadata.annotations;
    await expect.poll(restarted).toBeDefined();
    await plane.kubectl([
      "wait",
      "--for=condition=Ready",
      "--timeout=60s",
      "-n",
      "shop",
      "externalsecret/late",
      "secretstore/strongroom",
    ]);
    expect(controller.log).not.toContain("forbidden");
  });
});

describe("the DaemonSets", () => {
  it("serve the CSI driver from another namespace, with the copied CA and a requested token", async () => {
    const csi = await release.startPart("csi");
    await passes(csi, "readinessProbe");
    const { metadata } = await createPod(template({}, {}));
    const attributes = JSON.stringify({
      roleName: "web",
      objects: "[{ objectName: a, secretPath: secret/data/shop/late, secretKey: a }]",
      "csi.storage.k8s.io/pod.name": metadata.name,
      "csi.storage.k8s.io/pod.namespace": "shop",
      "csi.storage.k8s.io/pod.uid": metadata.uid,
      "csi.storage.k8s.io/serviceAccount.name": "web",
    });
    const request = { attributes, target_path: "/volume", permission: "420" };
    const mounted = await callPlugin(csi.path("/provider/vault.sock"), "v1alpha1.CSIDriverProvider/Mount", request);
    expect(mounted).toMatchObject({ files: [{ path: "a", contents: btoa("c") }] });
    expect(await csi.end("SIGTERM")).toBe(0);
  });

  it("serve KMS from a release without a server, with the host's client certificate", async () => {
    const [folder, { cert, key }] = [join(plane.folder, "kms"), issue("kms")];
    mkdirSync(folder);
    const files = { "ca-cert": serverCa(), "client-cert": cert, "client-key": key };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    await release.asRoot(["write", "-f", "transit/keys/kubernetes"]);
    await release.asRoot(["write", "sys/policies/acl/kms", `policy=${policyIn("kms.md")}`]);
    await release.asRoot(["auth", "enable", "cert"]);
    await release.asRoot(["write", "auth/cert/certs/kms", `certificate=${cert}`, "token_policies=kms"]);
    const flags = Object.keys(files).map((name) => `-${name}=/etc/strongroom-kms/${name}`);
    const values = [
      "enabled=true",
      "namespace=kube-system",
      `credentialsDir=${folder}`,
      `extraArgs={-method=cert,${flags.join()}}`,
    ];
    const address = "global.externalVaultAddr=https://strongroom.secrets.svc:8200";
    await release.helm("install", [address, ...values.map((value) => `kms.${value}`)], "outside");
    const kms = await release.startPart("kms");
    await passes(kms, "readinessProbe");
    const status = await callPlugin(kms.path("/run/strongroom/kms.sock"), "v2.KeyManagementService/Status");
    expect(status).toMatchObject({ healthz: "ok", keyId: expect.stringContaining("transit/kubernetes:v1:") });
    expect(await kms.end("SIGTERM")).toBe(0);
  });
});

describe("server.restore", () => {
  it("brings the secrets back from the backup volume, on hold", async () => {
    const file = "/var/backups/strongroom/one.snap";
    await release.asRoot(["operator", "raft", "snapshot", "save", file], 0);
    await release.stop();
    rmSync(server(0).path("/var/lib/strongroom/data"), { recursive: true });
    const notes = await release.helm("upgrade", [...VALUES, `server.restore.file=${file}`]);
    expect(notes).not.toContain("operator init\n");
    await logs(await release.startServer(0), "server started");
    await release.shell(/^ {2}for share.*$/m.exec(notes)?.[0] ?? "false");
    await passes(server(0), "readinessProbe");
    expect(await release.asRoot(["read", "-format=json", "secret/data/shop/web"], 0)).toContain('"password"');
    expect(server(0).log).toMatch(/restored a backup as a new cluster.*held\W+true/);
  });
});

describe("an upgrade and an uninstall", () => {
  it("replace no pod for more replicas, keep the certificates, and neither change nor delete a definition", async () => {
    const definitions = () => plane.kubectl(["get", "crds", "-o=custom-columns=:metadata.name,:metadata.generation"]);
    const field = (object: string, path: string) =>
      plane.kubectl(["get", object, "-n", NAMESPACE, `-o=jsonpath={${path}}`]);
    const kept = () =>
      Promise.all([field("statefulset/strongroom", ".spec.template"), field("secret/strongroom-tls", ".data")]);
    const [before, crds] = [await kept(), await definitions()];
    expect(crds.trim().split("\n")).toHaveLength(5);
    await release.stop();
    await release.helm("upgrade", [...VALUES, "server.ha.replicas=5", "server.ha.bootstrap=false"]);
    expect(await kept()).toEqual(before);
    expect(await field(`secret/${WEBHOOK}`, ".data")).toContain("tls.key");
    expect(await field(`mutatingwebhookconfiguration/${WEBHOOK}`, ".webhooks[0].clientConfig")).toContain("caBundle");
    await expect(release.helm("upgrade", [...VALUES, "fullnameOverride=other"])).rejects.toThrow("empty volumes");
    await release.helm("uninstall");
    expect(await definitions()).toBe(crds);
    expect(await field(`crd/${THEIR_CRD.metadata.name}`, ".spec.versions[0].schema")).toBe(
      '{"openAPIV3Schema":{"type":"object"}}',
    );
  });
});
