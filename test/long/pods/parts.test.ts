/** The injector, the controller and the plugins on real pods, beside servers that a key unseals. The tests build on each other. */
import { X509Certificate } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { issue } from "@strongroom/network/testing";
import { VERSION } from "@strongroom/runtime";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { blocksOf, exampleOf } from "../../services/docs/guide.ts";
import { callPlugin, tool } from "../../services/kubernetes/kubernetes-clients.ts";
import { startCsiDriver } from "./csi-driver.ts";
import { Machine } from "./machine.ts";
import { firstDay, IMAGE, PASSWORD, PREPARED, SEAL, Shop, soon, UPGRADE } from "./shop.ts";

const WEBHOOK = "secrets-strongroom-injector";
const TEMPLATE = '{{ env "NAMESPACE" }} {{ with secret "secret/data/shop/parts" }}{{ .Data.data.n }}{{ end }} $(HOME)';
const WEB = parse(firstDay("kind: Pod", "yaml"));

let machine: Machine;
let shop: Shop;

/** Returns the first page's pod with other annotations, which are given without their prefix. */
function podWith(name: string, annotations: object, app: object = {}) {
  const prefixed = Object.entries({ role: "web", ...annotations }).map(([key, value]) => [
    key.includes("/") ? key : `vault.hashicorp.com/${key}`,
    value,
  ]);
  const metadata = { ...WEB.metadata, name, namespace: "shop", annotations: Object.fromEntries(prefixed) };
  return { ...WEB, metadata, spec: { ...WEB.spec, containers: [{ ...WEB.spec.containers[0], ...app }] } };
}

const ready = (pod: string) => machine.shell(`kubectl -n shop wait --for=condition=Ready --timeout=5m pod/${pod}`);
const inApp = (pod: string, command: string) => machine.shell(`kubectl -n shop exec ${pod} -c app -- ${command}`);
const remove = (object: string) => machine.shell(`kubectl -n shop delete --wait=false ${object}`);
const put = (n: number) => machine.shell(`strongroom kv put secret/shop/parts n=${n}`);

beforeAll(async () => {
  machine = await Machine.start();
  shop = new Shop(machine);
  await machine.loadImage(`${IMAGE}:${VERSION}`);
});
afterAll(() => machine?.stop());

describe("a release with a seal", () => {
  it("is set up by the same command, which begins the empty cluster of an interrupted run again", async () => {
    const values = {
      server: {
        seal: SEAL,
        backupStorage: { claimName: "backups" },
      },
      injector: { extraArgs: ["-certificate-ttl=30s"] },
      csi: { enabled: true, namespace: "kube-system", requestTokens: true, providersDir: join(machine.folder, "csi") },
    };
    writeFileSync(join(machine.home, "parts.json"), JSON.stringify(values));
    await shop.install({ flags: "-f parts.json" });
    await machine.apply({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "backups", namespace: "secrets" },
      spec: { accessModes: ["ReadWriteMany"], resources: { requests: { storage: "1Gi" } } },
    });
    await machine.shell(`kubectl -n secrets annotate statefulset strongroom strongroom.io/setup=begun
      until kubectl -n secrets exec strongroom-0 -- strongroom operator init; do sleep 2; done
      kubectl -n secrets wait --for=condition=Ready --timeout=5m pod -l app.kubernetes.io/name=strongroom`);
    expect(await shop.init()).toContain("Discard the empty cluster");
    await shop.logIn();
    await shop.deploy();
    await put(1);
  });
});

describe("the injector", () => {
  it("holds the application of the guide's pod until its file exists", async () => {
    const { metadata } = parse(exampleOf("kubernetes/injector.md"));
    // This test has no database, so a KV mount serves the credentials.
    await machine.shell(`strongroom secrets enable -path=database kv
      strongroom write sys/policies/acl/db policy='path "database/*" { capabilities = ["read"] }'
      strongroom write auth/kubernetes/role/web token_policies=web,db`);
    await machine.apply(podWith("guide", metadata.annotations));
    await soon(() => machine.shell("kubectl -n shop logs guide -c vault-agent")).toContain("database.env");
    expect(await machine.field("-n shop pod/guide", ".status.containerStatuses[0].started")).toBe("false");
    await machine.shell("strongroom write database/creds/web username=u password=p");
    await ready("guide");
    expect(await inApp("guide", "cat /vault/secrets/database.env")).toBe("USERNAME=u\nPASSWORD=p\n");
    await remove("pod/guide");
  });

  it.each(["false", "true"])("lets a Job complete, with agent-pre-populate-only=%s", async (isOnce) => {
    const annotations = { "agent-pre-populate-only": isOnce, "agent-inject-template-a": TEMPLATE };
    const { metadata, spec } = podWith(`job-${isOnce}`, annotations, { command: ["cat", "/vault/secrets/a"] });
    const template = { metadata, spec: { ...spec, restartPolicy: "Never" } };
    await machine.apply({ apiVersion: "batch/v1", kind: "Job", metadata, spec: { template } });
    const job = `-n shop job/job-${isOnce}`;
    const logs = `kubectl wait --for=condition=Complete --timeout=5m ${job} >&2; kubectl logs ${job} -c app`;
    expect(await machine.shell(logs)).toBe("shop 1 $(HOME)");
  });

  it("runs the configuration in a ConfigMap", async () => {
    const config = `auto_auth {
        method "kubernetes" { config { role = "web" } }
        sink "file" { config { path = "/vault/secrets/token", mode = 0644 } }
      }`;
    const metadata = { name: "agent", namespace: "shop" };
    const configMap = { apiVersion: "v1", kind: "ConfigMap", metadata, data: { "config.hcl": config } };
    await machine.apply(configMap, podWith("configured", { "agent-configmap": "agent" }));
    await ready("configured");
    expect(await inApp("configured", "cat /vault/secrets/token")).toMatch(/^hvs\./);
    await remove("pod/configured");
  });

  it("reloads an application that starts after the agent, by a signal and by a request", async () => {
    const script = `const load = (by, file) => console.log(by, fs.readFileSync("/vault/secrets/" + file, "utf8"));
      process.on("SIGHUP", () => load("signal", "a"));
      http.createServer((request, response) => response.end(load(request.method, "b"))).listen(9090, "127.0.0.1", async () => {
        console.log((await (await fetch("http://127.0.0.1:8200/v1/secret/data/shop/parts")).json()).data.data);
      });`;
    const annotations = {
      "agent-run-as-same-user": "true",
      "agent-cache-enable": "true",
      "agent-inject-template-a": TEMPLATE,
      "agent-inject-command-a": "pkill -HUP reloaded",
      "agent-inject-template-b": TEMPLATE,
      "strongroom.io/reload-url-b": "http://127.0.0.1:9090/reload",
    };
    await machine.apply(
      podWith("reloaded", annotations, {
        image: `${IMAGE}:${VERSION}`,
        command: ["node", "--title=reloaded", "-e", script],
      }),
    );
    const lines = async () => (await machine.shell("kubectl -n shop logs reloaded -c app")).trim().split("\n").sort();
    await soon(lines).toEqual(["{ n: '1' }"]);
    await put(2);
    await soon(lines).toEqual(["POST shop 2 $(HOME)", "signal shop 2 $(HOME)", "{ n: '1' }"]);
    await remove("pod/reloaded");
  });

  it("admits a pod whose annotations only tune Vault's agent, with a warning", async () => {
    const create = (annotations: object) =>
      machine.shell("kubectl create --dry-run=server -f - -o jsonpath={..initContainers..resources} 2>&1", [
        JSON.stringify(podWith("tuned", annotations)),
      ]);
    const printed = await create({ "go-max-procs": "1", "agent-limits-mem": "64Mi", "agent-limits-cpu": ".5" });
    expect(printed).toContain("Warning: vault.hashicorp.com/go-max-procs has no effect");
    expect(printed).toMatch(/"limits":\{"cpu":"500m","memory":"64Mi"\},"requests":.*"memory":"64Mi"/);
    await expect(create({ "agent-json-patch": '[{"op":"remove","path":"/env"}]' })).rejects.toThrow("is not supported");
  });

  it("renews the certificate of all replicas without failing a pod, and refuses only labelled pods while it is away", async () => {
    const scale = (replicas: number) =>
      machine.shell(`${UPGRADE} --set injector.replicas=${replicas}; kubectl -n secrets rollout status deployment`);
    const create = (pod: object) =>
      machine.shell("kubectl create --dry-run=server -f - -o jsonpath={.spec.initContainers[*].name}", [
        JSON.stringify(pod),
      ]);
    await scale(2);
    const certificates = new Set<string>();
    while (certificates.size < 3) {
      expect(await create(podWith("probe", {}))).toBe("vault-agent");
      certificates.add(await machine.shell(`sleep 1; kubectl get -n secrets secret/${WEBHOOK} -o jsonpath={.data}`));
    }
    const bundle = await machine.field(`mutatingwebhookconfiguration/${WEBHOOK}`, ".webhooks[0].clientConfig.caBundle");
    const names = atob(bundle)
      .split(/(?=-----BEGIN)/)
      .map((pem) => new X509Certificate(pem).subjectAltName);
    expect(names).toContain("DNS:strongroom-injector.secrets.svc");
    expect(names.length).toBeLessThanOrEqual(3);
    await scale(0);
    await soon(() => create(podWith("probe", {})).catch(String)).toContain("failed calling webhook");
    const annotated = podWith("probe", { "agent-inject": "true" });
    expect(await create({ ...annotated, metadata: { ...annotated.metadata, labels: {} } })).toBe("");
    await scale(1);
  });
});

describe("the controller", () => {
  it("opens what kubeseal seals through the chart's Service, for an account without roles", async () => {
    await machine.shell(`${exampleOf("kubernetes/sealed-secrets.md").replace("rsa-4096", "rsa-2048")}
      ${UPGRADE} --set controller.sealedSecrets.enabled=true; ${PREPARED}; kubectl -n secrets rollout status deployment`);
    const kubeseal = `'${await tool("kubeseal")}' --controller-namespace=secrets -n shop --token="$(kubectl -n shop create token web)"`;
    await soon(() => machine.shell(`${kubeseal} --fetch-cert`)).toContain("BEGIN CERTIFICATE");
    await machine.shell(`kubectl create secret generic sealed --from-literal=a=b --dry-run=client -o yaml | ${kubeseal} |
        ${kubeseal} --re-encrypt >sealed.json
      ${kubeseal} --validate <sealed.json
      kubectl apply -f sealed.json; kubectl -n shop wait --for=condition=Synced --timeout=5m sealedsecret/sealed`);
    expect(await machine.field("-n shop secret/sealed", ".data.a")).toBe(btoa("b"));
  });

  it("rolls a workload when its Secret changes", async () => {
    const [metadata, labels] = [{ name: "rolled", namespace: "shop" }, { app: "rolled" }];
    const { spec } = podWith("rolled", {}, { envFrom: [{ secretRef: { name: "rolled" } }] });
    await machine.apply(
      {
        apiVersion: "external-secrets.io/v1",
        kind: "ExternalSecret",
        metadata: { ...metadata, annotations: { "strongroom.io/restart": "Deployment/rolled" } },
        spec: { secretStoreRef: { name: "strongroom" }, dataFrom: [{ extract: { key: "shop/parts" } }] },
      },
      {
        apiVersion: "apps/v1",
        kind: "Deployment",
        metadata,
        spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
      },
    );
    await soon(() => inApp("deployment/rolled", "sh -c 'echo $n'")).toBe("2\n");
    await put(3);
    await soon(() => inApp("deployment/rolled", "sh -c 'echo $n'")).toBe("3\n");
    await remove("deployment/rolled");
    expect(await machine.shell("kubectl -n secrets logs deployment/strongroom-controller")).not.toContain("forbidden");
  });
});

describe("the CSI driver", () => {
  it("mounts the guide's class, fills a Secret, and rotates both, also after a restart of the provider", async () => {
    onTestFinished(await startCsiDriver(machine, join(machine.folder, "csi")));
    const [providerClass, { volumes }] = blocksOf("kubernetes/csi.md", { language: "yaml" }).map((text) => parse(text));
    providerClass.metadata.namespace = "shop";
    providerClass.spec.secretObjects = [
      { secretName: "mounted", type: "Opaque", data: [{ objectName: "api-key", key: "key" }] },
    ];
    // This test has no database, so a KV mount serves the credentials.
    await machine.shell(`strongroom read sys/mounts/database || strongroom secrets enable -path=database kv
      strongroom write database/creds/shop username=u password=p
      strongroom kv put secret/shop/api key=first
      strongroom write sys/policies/acl/db policy='path "database/*" { capabilities = ["read"] }'
      strongroom write auth/kubernetes/role/shop audience=vault token_policies=web,db \\
        bound_service_account_names=web bound_service_account_namespaces=shop`);
    const { spec } = podWith("mounted", {}, { volumeMounts: [{ name: "secrets", mountPath: "/secrets" }] });
    const metadata = { name: "mounted", namespace: "shop" };
    await machine.apply(providerClass, { ...WEB, metadata, spec: { ...spec, volumes } });
    await ready("mounted");
    const expectKey = async (key: string) => {
      await soon(() => inApp("mounted", "cat /secrets/{db-user,db-password,api-key}")).toBe(`up${key}`);
      await soon(() => machine.field("-n shop secret/mounted", ".data.key")).toBe(btoa(key));
    };
    await expectKey("first");
    await machine.shell(`kubectl -n kube-system delete pods -l app.kubernetes.io/name=strongroom-csi | grep deleted
      strongroom kv put secret/shop/api key=second`);
    await expectKey("second");
    await machine.shell("kubectl -n shop delete pod mounted");
  });
});

describe("the DaemonSets", () => {
  it("serve the calls of the CSI driver 1.5 from another namespace, also after the change of a CA whose Secrets were pruned", async () => {
    const renew = "strongroom kubernetes renew-certificate -n secrets";
    await shop.whileWriting(() =>
      machine.shell(`kubectl -n secrets delete secrets strongroom-tls strongroom-tls-ca
        kubectl -n secrets annotate pod strongroom-0 refresh=now
        ${renew} -new-ca -pause; ${firstDay("strongroom login").split("\n")[0]}; ${renew}`),
    );
    const attributes = JSON.stringify({
      roleName: "web",
      objects: "[{ objectName: n, secretPath: secret/data/shop/parts, secretKey: n }]",
      "csi.storage.k8s.io/pod.name": "web",
      "csi.storage.k8s.io/pod.namespace": "shop",
      "csi.storage.k8s.io/pod.uid": await machine.field("-n shop pod/web", ".metadata.uid"),
      "csi.storage.k8s.io/serviceAccount.name": "web",
    });
    const request = { attributes, target_path: "/volume", permission: "420" };
    const mounted = await callPlugin(
      join(machine.folder, "csi/vault.sock"),
      "v1alpha1.CSIDriverProvider/Mount",
      request,
    );
    expect(mounted).toMatchObject({ files: [{ path: "n", contents: btoa("3") }] });
  });

  it("serve KMS from a release without a server, with the host's client certificate", async () => {
    const [folder, { cert, key }] = [join(machine.folder, "kms"), issue("kms")];
    mkdirSync(folder);
    for (const [name, text] of Object.entries({ "client-cert": cert, "client-key": key }))
      writeFileSync(join(folder, name), text);
    const flags = ["ca-cert", "client-cert", "client-key"].map((name) => `-${name}=/etc/strongroom-kms/${name}`);
    const values = [
      "enabled=true",
      "nodeSelector=null",
      `credentialsDir=${folder}`,
      `socketDir=${folder}/run`,
      `extraArgs={-method=cert,-tls-server-name=strongroom.secrets.svc,${flags.join()}}`,
    ];
    await machine.shell(
      `cp strongroom-ca.crt ${folder}/ca-cert
      strongroom write -f transit/keys/kubernetes
      strongroom policy write kms -
      strongroom auth enable cert
      strongroom write auth/cert/certs/kms certificate=@${folder}/client-cert token_policies=kms
      helm install outside packaging/helm/strongroom -n kube-system --set server.image.repository=${IMAGE} \\
        --set global.externalVaultAddr=$VAULT_ADDR ${values.map((value) => `--set 'kms.${value}'`).join(" ")}
      kubectl -n kube-system rollout status --timeout=5m daemonset/outside-strongroom-kms`,
      exampleOf("kubernetes/kms.md").match(/^path ".*$/gm) ?? [],
    );
    const status = await callPlugin(join(folder, "run/kms.sock"), "v2.KeyManagementService/Status");
    expect(status).toMatchObject({ healthz: "ok", keyId: expect.stringContaining("transit/kubernetes:v1:") });
    await machine.shell("helm uninstall outside -n kube-system");
  });
});

describe("the servers", () => {
  it("shrink, grow and are replaced without a join token", async () => {
    const command = (words: string) =>
      machine.shell(`strongroom kubernetes ${words} -n secrets -username=admin`, [PASSWORD]);
    await shop.whileWriting(async () => {
      await command("scale 2");
      await command("scale 3");
      await command("replace strongroom-0");
    });
    await shop.expectSize(3);
  });

  it("stop at zero, and come back from the backup volume with server.restore, on hold", async () => {
    const backups = await machine.volumeOf("backups");
    await machine.shell(`strongroom operator raft snapshot save ${backups}/one.snap; chmod 644 ${backups}/one.snap
      ${UPGRADE} --set server.ha.replicas=0`);
    await expect(machine.shell(`${UPGRADE} --set server.ha.replicas=1`)).rejects.toThrow("a cluster of 3 pods");
    await machine.shell(`kubectl -n secrets delete pvc -l app.kubernetes.io/name=strongroom
      ${UPGRADE} --set server.ha.replicas=1,server.restore.file=/var/backups/strongroom/one.snap
      kubectl -n secrets wait --for=jsonpath={.status.readyReplicas}=1 --timeout=5m statefulset/strongroom`);
    expect(await machine.shell("kubectl -n secrets logs strongroom-0")).toMatch(
      /restored a backup as a new cluster.*holds its revocations and jobs/s,
    );
    await shop.expectDelivery();
  });

  it("keep their name, and leave the definitions and the CA at an uninstall", async () => {
    const kept = async () => [
      await machine.field("crds", ".items[*].metadata.uid} {.items[*].metadata.generation"),
      await machine.field("-n secrets secret/strongroom-tls-ca", ".data"),
    ];
    const before = await kept();
    await expect(machine.shell(`${UPGRADE} --set fullnameOverride=other`)).rejects.toThrow("empty volumes");
    await machine.shell("helm uninstall strongroom -n secrets");
    expect(await kept()).toEqual(before);
  });
});
