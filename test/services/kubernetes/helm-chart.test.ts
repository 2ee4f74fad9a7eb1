/** Renders the Helm chart and checks each object against the schema of its kind, and the configuration with the server. */

import { execFileSync } from "node:child_process";
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import * as monitoring from "@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { PREVIOUS_RELEASE } from "@strongroom/storage";
import * as admission from "kubernetes-models/admissionregistration.k8s.io/v1";
import * as apps from "kubernetes-models/apps/v1";
import * as batch from "kubernetes-models/batch/v1";
import * as networking from "kubernetes-models/networking.k8s.io/v1";
import * as policy from "kubernetes-models/policy/v1";
import * as rbac from "kubernetes-models/rbac.authorization.k8s.io/v1";
import * as core from "kubernetes-models/v1";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parseAllDocuments } from "yaml";
import { blocksOf, exampleOf } from "../docs/guide.ts";

const root = resolve(import.meta.dirname, "../../..");
const CHART = join(root, "packaging/helm/strongroom");
/** Enough to install Helm on a busy machine. */
const INSTALL_MS = 300_000;

const SEAL = `
server:
  seal: |
    seal "awskms" {
      region     = "eu-central-1"
      kms_key_id = "alias/strongroom"
    }
`;
const EVERYTHING = `${SEAL}
  ha: { replicas: 5 }
  tls: { secretName: strongroom-tls }
  auditStorage: { enabled: true, storageClass: fast }
  authDelegator: { enabled: true }
  networkPolicy: { enabled: true }
  tolerations: [{ key: dedicated, operator: Exists }]
  nodeSelector: { kubernetes.io/arch: arm64 }
  extraLabels: { team: security }
  extraEnvironmentVars: { AWS_REGION: eu-central-1 }
  extraSecretEnvironmentVars: [{ envName: AWS_SECRET_ACCESS_KEY, secretName: kms, secretKey: secret }]
  ingress: { enabled: true, ingressClassName: nginx, hosts: [{ host: vault.example.com }] }
  backupStorage: { claimName: backups }
  podAntiAffinity: preferred
  plugins: { persistentVolumeClaim: { claimName: plugins } }
  volumes: [{ name: extra, emptyDir: {} }]
  volumeMounts: [{ name: extra, mountPath: /extra }]
serverTelemetry:
  serviceMonitor: { enabled: true, selectors: { release: prometheus } }
`;
const PARTS = `
controller: { enabled: true, installCRDs: false, watchNamespace: shop, sealedSecrets: { enabled: true } }
injector: { enabled: true, namespaceSelector: { matchLabels: { team: shop } } }
csi: { enabled: true, namespace: kube-system, requestTokens: true }
`;
const POD_VALUES = `
  annotations: { team: security }
  extraLabels: { team: security, app.kubernetes.io/name: other }
  volumes: [{ name: company, configMap: { name: company-ca } }]
  volumeMounts: [{ name: company, mountPath: /etc/company }]`;
const TUNED_PARTS = `
global: { externalVaultAddr: "https://vault.example.com", externalCaSecretName: ca }
serverTelemetry: { serviceMonitor: { enabled: true } }
controller:${POD_VALUES}
  enabled: true
  installCRDs: false
injector:${POD_VALUES}
  enabled: true
  hostNetwork: true
  port: 9443
  metricsPort: 9080
  agentDefaults: { memLimit: 1Gi, cpuLimit: "", cpuRequest: 0.5 }
csi:${POD_VALUES}
  enabled: true
  namespace: kube-system
kms:${POD_VALUES}
  enabled: true
  healthAddress: ":8209"
`;
const KMS = "{ global: { externalVaultAddr: https://vault.example.com }, kms: { enabled: true } }";
const RESTORE = `
server:
  workers: 3
  restore: { storage_type: aws-s3, aws_s3_bucket: backups, path_prefix: 'a "b" <c>', accept_unsigned: true }
`;
const SECOND_SITE = `${SEAL}
  ha: { nonVoter: true, retryJoin: [{ leader_api_addr: "https://main.example.com:8200" }] }
`;
const UNATTENDED = `${blocksOf("kubernetes/chart.md", { language: "yaml" })[1]}${SEAL.replace("server:", "")}`;

interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly labels?: object };
  readonly rules?: readonly { readonly resources: readonly string[] }[];
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly data?: Readonly<Record<string, string>>;
}

interface Model {
  readonly prototype: { validate(this: unknown): void };
}

let helm: string;
let folder: string;
beforeAll(() => {
  helm = execFileSync(join(root, "test/programs/helm.sh"), { encoding: "utf8" }).trim();
  folder = mkdtempSync(join(tmpdir(), "strongroom-helm-"));
}, INSTALL_MS);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function render(values: string, ...flags: readonly string[]): readonly Manifest[] {
  return renderAs(["vault", CHART, "--namespace=secrets", ...flags], values);
}

function textOf(args: readonly string[], values: string): string {
  const file = join(folder, "values.yaml");
  writeFileSync(file, values);
  return execFileSync(helm, ["template", ...args, "-f", file], { encoding: "utf8", stdio: "pipe" });
}

/** Kubernetes reads YAML 1.1, in which `y` and `no` are not strings. */
function renderAs(args: readonly string[], values: string): readonly Manifest[] {
  const documents = parseAllDocuments(textOf(args, values), { version: "1.1" });
  return documents.map((document) => document.toJS() as Manifest);
}

/** Returns a copy of the chart with other versions. */
function chartOf(version: string): string {
  const copy = join(folder, "chart");
  cpSync(CHART, copy, { recursive: true });
  const text = readFileSync(join(CHART, "Chart.yaml"), "utf8");
  writeFileSync(join(copy, "Chart.yaml"), text.replaceAll(/^(version|appVersion): .*/gm, `$1: ${version}`));
  return copy;
}

const specOf = (kind: string, values: string) => render(values).find((one) => one.kind === kind)?.spec;

const jobFlags = (values: string) => JSON.stringify(specOf("Job", values)).match(/(?<=")-[^"]+/g);

const MODELS: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
  v1: core,
  "admissionregistration.k8s.io/v1": admission,
  "apps/v1": apps,
  "batch/v1": batch,
  "monitoring.coreos.com/v1": monitoring,
  "networking.k8s.io/v1": networking,
  "policy/v1": policy,
  "rbac.authorization.k8s.io/v1": rbac,
};

function modelOf({ apiVersion, kind }: Manifest): Model {
  const model = MODELS[apiVersion]?.[kind] as Model | undefined;
  if (model === undefined) throw new Error(`there is no ${kind} in ${apiVersion}`);
  return model;
}

/**
 * Reports what a schema says against a manifest. The schemas accept unknown fields, as a cluster does, which then ignores a
 * misspelled one; so fields that the schema never reads are faults, too.
 */
function faultsOf(manifest: Manifest): readonly string[] {
  const unread = new Set<string>();
  const watched = (value: unknown, path: string): unknown => {
    if (typeof value !== "object" || value === null) return value;
    for (const key of Object.keys(value)) unread.add(`${path}.${key}`);
    const members = new Map(Object.entries(value).map(([key, member]) => [key, watched(member, `${path}.${key}`)]));
    return new Proxy(value, {
      get(target, key) {
        unread.delete(`${path}.${String(key)}`);
        return typeof key === "string" && members.has(key) ? members.get(key) : Reflect.get(target, key);
      },
    });
  };
  const model = modelOf(manifest);
  const faults: string[] = [];
  try {
    // The constructor would read everything.
    model.prototype.validate.call(watched(manifest, manifest.kind));
  } catch (error) {
    faults.push(String(error));
  }
  return [...faults, ...[...unread].map((path) => `unknown field ${path}`)];
}

describe("the Helm chart", () => {
  it.each([
    ["the default values", ""],
    ["a seal", SEAL],
    ["every setting", EVERYTHING],
    ["plain HTTP", "global: { tlsDisable: true }"],
    ["all parts", PARTS],
    ["a single node", "server: { ha: { replicas: 1 } }"],
  ])("renders valid objects with %s", (_, values) => {
    const manifests = render(values);
    expect(manifests.map(({ kind }) => kind)).toContain("StatefulSet");
    expect(manifests.flatMap(faultsOf)).toEqual([]);
  });

  it("lets commands in a pod verify the server, by variables that no seal reads", () => {
    const manifests = render(SEAL);
    const pods = JSON.stringify(manifests.find(({ kind }) => kind === "StatefulSet"));
    expect(pods).not.toMatch(/SKIP_VERIFY|(VAULT|BAO)_(CACERT|TLS_SERVER_NAME)/);
    expect(pods).toContain('{"name":"STRONGROOM_CACERT","value":"/etc/strongroom-tls/ca.crt"}');
    const [, name = ""] = /"STRONGROOM_TLS_SERVER_NAME","value":"([^"]+)"/.exec(pods) ?? [];
    expect(jobFlags(SEAL)).toContain(`-host=${name}`);
  });

  it("lets a minority of the pods be evicted", () => {
    const budget = (replicas: number) =>
      render(`server: { ha: { replicas: ${replicas} } }`).find(({ kind }) => kind === "PodDisruptionBudget")?.spec;
    expect(budget(1)?.["maxUnavailable"]).toBe(1);
    expect(budget(3)?.["maxUnavailable"]).toBe(1);
    expect(budget(5)?.["maxUnavailable"]).toBe(2);
    const none = "server: { ha: { disruptionBudget: { maxUnavailable: 0 } } }";
    expect(specOf("PodDisruptionBudget", none)?.["maxUnavailable"]).toBe(0);
  });

  it("has a certificate for every name of the service and the pods", () => {
    const names = ["vault-strongroom", "*.vault-strongroom-internal"].flatMap((host) =>
      [".secrets", ".secrets.svc", ".secrets.svc.k8s.example"].map((domain) => host + domain),
    );
    const flags = [...names, "vault-strongroom", "vault-strongroom-0.vault-strongroom-internal"].map(
      (name) => `-host=${name}`,
    );
    expect(jobFlags("global: { clusterDomain: k8s.example }")).toEqual(expect.arrayContaining(flags));
  });

  it.each(
    Object.entries({
      DEFAULTS: "",
      EVERYTHING,
      PARTS,
      TUNED_PARTS,
      KMS,
      RESTORE,
      SECOND_SITE,
      UNATTENDED,
      PLAIN_HTTP: "{ global: { tlsDisable: true }, controller: { enabled: true } }",
      CERT_MANAGER: `${PARTS}server: { tls: { certManager: { enabled: true } } }`,
    }),
  )("renders the same complete objects each time, with %s", (_, values) => {
    const release = ["vault", CHART, "--namespace=secrets"];
    const later = ["--is-upgrade", "--kube-version=1.30.0", "--api-versions=external-secrets.io/v1/ExternalSecret"];
    const text = textOf(release, values);
    expect(textOf([...release, ...later], values)).toBe(text);
    const manifests = parseAllDocuments(text).map((document) => document.toJS() as Manifest);
    expect(
      manifests.filter(
        ({ kind, metadata }) => /^(?:Cluster|Validating|Mutating)/.test(kind) === "namespace" in metadata,
      ),
    ).toEqual([]);
    expect(manifests.filter(({ kind, data }) => kind === "Secret" && data)).toEqual([]);

    const makers: Readonly<Record<string, unknown>> = {
      "vault-strongroom-tls": text.includes("- -host=") || text.includes("kind: Certificate"),
      "vault-strongroom-csi-ca":
        text.includes("- -copy-to=kube-system") && text.includes("  name: vault-strongroom-csi-ca"),
    };
    const pods = JSON.stringify(manifests.map(({ spec }) => spec?.["template"]));
    for (const [source] of pods.replaceAll(/"items":\[[^\]]*\]/g, "").matchAll(/"secret(?:KeyRef)?":\{[^}]*/g)) {
      const name = /"(?:name|secretName)":"([^"]+)/.exec(source)?.[1] ?? "";
      const isOfCommands = /^vault-strongroom-(?:state|trust|join)$/.test(name) && source.includes('"optional":true');
      expect(isOfCommands || makers[name] || values.includes(`ecretName: ${name}`), name).toBe(true);
    }
  });

  it("looks at the cluster only to refuse, and leaves nothing to chance", () => {
    const impure = /\blookup "|"strongroom\.running"|APIVersions|Release\.Revision|\b(?:gen|rand)[A-Z]|uuidv4|\bnow \|/;
    const files = globSync("templates/**/*.*", { cwd: CHART });
    expect(files.filter((file) => impure.test(readFileSync(join(CHART, file), "utf8")))).toEqual([
      "templates/server/_guards.tpl",
    ]);
  });

  it("places its Jobs as the servers, keeps sidecars out of them, and renders claims as the API server returns them", () => {
    const placement = { tolerations: [{ operator: "Exists" }], affinity: { nodeAffinity: {} } };
    const manifests = render(JSON.stringify({ server: placement }));
    const template = { metadata: { labels: { "sidecar.istio.io/inject": "false" } }, spec: placement };
    expect(manifests.filter(({ kind }) => kind === "Job")).toMatchObject([
      { spec: { template } },
      { spec: { template } },
    ]);
    expect(manifests.find(({ kind }) => kind === "StatefulSet")?.spec).toMatchObject({
      volumeClaimTemplates: [{ apiVersion: "v1", kind: "PersistentVolumeClaim" }],
    });
  });

  it("has no hook, and gives each Job a deadline", () => {
    expect(JSON.stringify(render(PARTS))).not.toContain("helm.sh/hook");
    const jobs = render(PARTS).filter(({ kind }) => kind.endsWith("Job"));
    expect(jobs.map(({ metadata }) => metadata.name.split("-")[2] ?? "").sort()).toEqual([
      "prepare",
      "renew",
      "restart",
    ]);
    for (const job of jobs) expect(JSON.stringify(job)).toMatch(/"activeDeadlineSeconds":[1-9]/);
  });

  it("leaves the pods to a Job for each template, unless the values rule that out", () => {
    const updateOf = (values: string) => {
      const manifests = render(`server: { ${values} }`);
      return [
        manifests.find(({ kind }) => kind === "StatefulSet")?.spec?.["updateStrategy"],
        manifests.find(({ kind, metadata }) => kind === "Job" && metadata.name.includes("restart"))?.metadata.name,
      ];
    };
    const [strategy, job] = updateOf("");
    expect([strategy, job]).toEqual([{ type: "OnDelete" }, expect.any(String)]);
    expect(updateOf("ha: { replicas: 5 }")).toEqual([strategy, job]);
    expect(updateOf("workers: 2")).toEqual([strategy, expect.not.stringContaining(String(job))]);
    expect(updateOf("updateStrategyType: OnDelete")).toEqual([strategy, undefined]);
    expect(updateOf("image: { tag: 0.7.0 }")).toEqual([strategy, expect.any(String)]);
  });

  it("renews only its own certificate on a schedule", () => {
    const renews = (values: string) => JSON.stringify(specOf("CronJob", values)).includes('"-renew"');
    expect(["", EVERYTHING].map(renews)).toEqual([true, false]);
  });

  it("shows pod 0 the note of a set-up by the configuration, which keeps it from founding again", () => {
    const text = JSON.stringify(render(UNATTENDED));
    const [, folder, file] = /join_file = \\"(\/etc\/[\w-]+)\/(\w+)/.exec(text) ?? [];
    expect(text).toContain(`{"name":"set-up","mountPath":"${folder}"`);
    expect(text).toContain(`-state","optional":true,"items":[{"key":"was-ready","path":"${file}.required"}]`);
    expect(jobFlags(UNATTENDED)).toContain("-await-setup");
    expect(JSON.stringify(render(SEAL))).not.toMatch(/join_file|set-?up/);
  });

  it("can give cert-manager the release's CA", () => {
    const values = "server: { tls: { certManager: { enabled: true, keepCA: true } } }";
    expect(specOf("Issuer", values)).toEqual({ ca: { secretName: "vault-strongroom-tls-ca" } });
    expect(render(values).findLast(({ kind }) => kind === "Certificate")?.spec).toMatchObject({
      secretName: "vault-strongroom-tls",
      dnsNames: expect.arrayContaining(["*.vault-strongroom-internal.secrets.svc"]),
    });
  });

  it.each([
    ["key shares", "server:\n"],
    ["a seal", SEAL],
  ])("replaces pods for a new configuration, and not when the cluster grows, with %s", (_, values) => {
    const pods = (more: string) => specOf("StatefulSet", `${values}  ${more}`)?.["template"];
    const before = pods("ha: { replicas: 3 }");
    expect(pods("ha: { replicas: 5, bootstrap: false }")).toEqual(before);
    expect(pods("extraConfig: 'log_level = \"debug\"'")).not.toEqual(before);
  });

  it("replaces no pod for a new version of the chart alone", () => {
    const values = `${TUNED_PARTS}server: { image: { tag: pinned } }`;
    const templates = (chart: string) =>
      [[], ["--set=global.externalVaultAddr=,kms.enabled=false"]]
        .flatMap((flags) => renderAs(["vault", chart, ...flags], values))
        .flatMap(({ spec }) => spec?.["template"] ?? []);
    const before = templates(CHART);
    expect(before).toHaveLength(11);
    expect(templates(chartOf("9.9.9"))).toEqual(before);
  });

  it.each([
    ["y", "no", "0.4.0+1", "y"],
    ["123", "456", `1.0.0-${"a".repeat(45)}.long`, ""],
    ["a.b", "null", "0.4.0", ""],
  ])("has valid names and labels for the release %s in the namespace %s", (release, namespace, version, name) => {
    const values = `
fullnameOverride: "${name}"
serverTelemetry: { serviceMonitor: { enabled: true } }
controller: { enabled: true, installCRDs: false, watchNamespace: "on", sealedSecrets: { enabled: true } }
injector: { enabled: true }
csi: { enabled: true, namespace: "off", requestTokens: true }
server:
  ha: { joinSecretName: "1" }
  authDelegator: { enabled: true }
  networkPolicy: { enabled: true }
  priorityClassName: "2"
  dataStorage: { storageClass: "true" }
  backupStorage: { claimName: "3" }
  extraEnvironmentVars: { "Y": a }
  extraSecretEnvironmentVars: [{ envName: "NO", secretName: "4", secretKey: "5" }]
  ingress: { enabled: true, ingressClassName: "6", hosts: [{ host: a }] }`;
    const manifests = renderAs([release, chartOf(version), `--namespace=${namespace}`], values);
    expect(manifests.flatMap(faultsOf)).toEqual([]);
    for (const { kind, metadata } of manifests) {
      for (const label of Object.values(metadata.labels ?? {}))
        expect(label).toMatch(/^[a-z\d](?:[\w.-]{0,61}[a-z\d])?$/i);
      if (kind === "Service") expect(metadata.name).toMatch(/^[a-z][a-z\d-]{0,62}$/);
    }
  });

  it("keeps the CA's key from all pods, and a token that is stored in a pod off the disk", () => {
    const manifests = render(PARTS);
    const pods = JSON.stringify(manifests.map(({ spec }) => spec?.["template"]));
    expect(pods).not.toContain("-tls-ca");
    expect(pods).toMatch(
      /"HOME","value":"(\/home\/strongroom)".*"home","mountPath":"\1".*"home","emptyDir":\{"medium":"Memory"/,
    );
  });

  it("can leave the machine and the user to the platform", () => {
    const pods = (values: string) => JSON.stringify(specOf("StatefulSet", values));
    expect(pods("")).toMatch(/podAntiAffinity.*"preStop":\{"sleep":\{"seconds":5\}/);
    expect(pods("{ server: { affinity: null }, global: { openshift: true } }")).not.toMatch(
      /ffinity|runAsUser|fsGroup/,
    );
  });

  it.each([
    ["server: { sael: x }", "sael"],
    ["server: { ha: { raft: { config: x } } }", "raft"],
    ["server: { restore: { file: /a }, ha: { bootstrap: false } }", "needs server.ha.bootstrap"],
    ["server: { image: { tag: v0.6.0-1 } }", `needs an image of ${PREVIOUS_RELEASE.name} or later`],
    ["upgradeHook: true", "upgradeHook"],
    ["kms: { enabled: true }", "needs global.externalVaultAddr"],
    ["controller: { enabled: true, externalSecrets: { enabled: false } }", "would serve nothing"],
    ["controller: { enabled: true, watchNamespace: a, clusterExternalSecrets: { enabled: true } }", "onlyNamespaces"],
    ["injector: { agentDefaults: { memoryLimit: 1Gi } }", "memoryLimit"],
  ])("refuses %s", (values, message) => {
    expect(() => render(values)).toThrow(message);
  });

  it("runs the KMS plugin without a server, a secret or a permission", () => {
    const manifests = render(KMS);
    expect(manifests.map(({ kind }) => kind)).toEqual(["ServiceAccount", "DaemonSet"]);
    expect(manifests.flatMap(faultsOf)).toEqual([]);
    expect(JSON.stringify(manifests)).not.toMatch(/secretName|secretKeyRef/);
  });

  it("gives the pods of each part annotations, labels and volumes, and monitors them", () => {
    const manifests = render(TUNED_PARTS);
    expect(manifests.flatMap(faultsOf)).toEqual([]);
    const workloads = manifests.filter(({ kind }) => kind === "Deployment" || kind === "DaemonSet");
    expect(workloads).toHaveLength(4);
    for (const { metadata, spec } of workloads) {
      const labels = { team: "security", "app.kubernetes.io/name": metadata.name.replace("vault-", "") };
      expect(spec?.["template"]).toMatchObject({
        metadata: { annotations: { team: "security" }, labels },
        spec: {
          volumes: expect.arrayContaining([{ name: "company", configMap: { name: "company-ca" } }]),
          containers: [{ volumeMounts: expect.arrayContaining([{ name: "company", mountPath: "/etc/company" }]) }],
        },
      });
      const service = manifests.find((one) => one.metadata.name === `${metadata.name}-metrics`);
      expect(service?.metadata.namespace).toBe(metadata.namespace);
      expect({ matchLabels: service?.spec?.["selector"] }).toEqual(spec?.["selector"]);
    }
    expect(manifests.find(({ kind }) => kind === "ServiceMonitor")?.spec).toMatchObject({
      namespaceSelector: { matchNames: ["secrets", "kube-system"] },
    });
    const flags = ["-listen=:9443", "-health-address=:9080", "-agent-limits-mem=1Gi", "-agent-limits-cpu="];
    expect(workloads.find(({ metadata }) => metadata.name.endsWith("injector"))?.spec?.["template"]).toMatchObject({
      spec: {
        hostNetwork: true,
        containers: [{ args: expect.arrayContaining([...flags, "-agent-requests-cpu=0.5"]) }],
      },
    });
  });

  it("grants the tokens of service accounts only as far as the values say", () => {
    const rules = (values: string) =>
      render(`controller: { enabled: true, installCRDs: false, ${values} }`)
        .flatMap((manifest) => manifest.rules ?? [])
        .filter(({ resources }) => resources.includes("serviceaccounts/token"));
    expect(rules("serviceAccountTokens: { names: [web] }")).toMatchObject([{ resourceNames: ["web"] }]);
    expect(rules("serviceAccountTokens: { enabled: false }")).toEqual([]);
    expect(rules("externalSecrets: { enabled: false }, sealedSecrets: { enabled: true }")).toEqual([]);
  });

  it("renders aggregated roles by default, unless the controller serves one namespace", () => {
    const hasRoles = (values: string) =>
      JSON.stringify(render(`controller: { enabled: true, ${values} }`)).includes("aggregate-to-");
    const cases = ["", "aggregateRoles: false", "watchNamespace: a", "watchNamespace: a, aggregateRoles: true"];
    expect(cases.map(hasRoles)).toEqual([true, false, false, true]);
  });

  it.each([
    ["join tokens", ""],
    ["a seal", SEAL],
    ["a restore", RESTORE],
    ["the values of the guide", exampleOf("kubernetes/chart.md")],
    ["a second site", SECOND_SITE],
    ["the guide's set-up without a person", UNATTENDED],
  ])("writes a configuration that the server accepts, with %s", (_, values) => {
    const config = render(values).find(({ kind }) => kind === "ConfigMap")?.data ?? {};
    for (const [name, text] of Object.entries(config)) writeFileSync(join(folder, name), text);
    const files = ["strongroom.hcl", "vault-strongroom-0.hcl"].map((name) => `-config=${join(folder, name)}`);
    const env = {
      ...CHILD_ENVIRONMENT,
      HOME: folder,
      VAULT_RAFT_NODE_ID: "vault-strongroom-0",
      VAULT_API_ADDR: "https://vault-strongroom-0.vault-strongroom-internal.secrets.svc:8200",
      VAULT_CLUSTER_ADDR: "vault-strongroom-0.vault-strongroom-internal.secrets.svc:8201",
    };
    const command = join(root, "bin/strongroom");
    const printed = execFileSync(command, ["operator", "validate-config", ...files], { env, encoding: "utf8" });
    expect(printed).toContain("The configuration is valid.");
  });
});
