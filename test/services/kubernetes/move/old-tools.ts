/** Stands for the releases of external-secrets, Sealed Secrets and Vault's injector, and for what their controllers write. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type ControlPlane, SECRETS } from "@strongroom/kubernetes/testing";
import { stringify } from "yaml";

const ANNOTATIONS = "{{ annotations }}";

function definition(apiVersion: string, kind: string): object {
  const [group, name] = apiVersion.split("/");
  const plural = `${kind.toLowerCase()}s`;
  const openAPIV3Schema = {
    type: "object",
    description: "Another tool's.",
    "x-kubernetes-preserve-unknown-fields": true,
  };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}`, annotations: ANNOTATIONS },
    spec: {
      group,
      scope: "Namespaced",
      names: { kind, plural },
      versions: [{ name, served: true, storage: true, subresources: { status: {} }, schema: { openAPIV3Schema } }],
    },
  };
}

export function deployment(name: string, annotations: object = {}) {
  const labels = { app: name };
  const template = { metadata: { labels, annotations }, spec: { containers: [{ name: "app", image: "app" }] } };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template },
  };
}

/** Writes a chart whose uninstall deletes its definitions, and returns its path. */
export function oldChart(folder: string, name: "external-secrets" | "sealed-secrets"): string {
  const path = join(folder, name);
  const definitions =
    name === "sealed-secrets"
      ? [definition("bitnami.com/v1alpha1", "SealedSecret")]
      : ["ExternalSecret", "SecretStore"].map((kind) => definition("external-secrets.io/v1", kind));
  const documents = [...definitions, deployment(name)].map((object) => `---\n${stringify(object)}`);
  mkdirSync(join(path, "templates"), { recursive: true });
  writeFileSync(join(path, "Chart.yaml"), `{ apiVersion: v2, name: ${name}, version: 1.0.0 }`);
  writeFileSync(join(path, "values.yaml"), "crds: { annotations: {} }");
  const block = "{{ toYaml .Values.crds.annotations | nindent 4 }}";
  writeFileSync(join(path, "templates/all.yaml"), documents.join("").replaceAll(`"${ANNOTATIONS}"`, block));
  return path;
}

/** Its Service does not exist, so the API server calls nobody. */
export const VAULT_WEBHOOK = {
  apiVersion: "admissionregistration.k8s.io/v1",
  kind: "MutatingWebhookConfiguration",
  metadata: { name: "vault-agent-injector-cfg" },
  webhooks: [
    {
      name: "vault.hashicorp.com",
      admissionReviewVersions: ["v1"],
      sideEffects: "None",
      failurePolicy: "Ignore",
      clientConfig: { service: { name: "vault-agent-injector-svc", namespace: "vault" } },
      rules: [{ apiGroups: [""], apiVersions: ["v1"], resources: ["pods"], operations: ["CREATE"] }],
    },
  ],
};

/** Creates an ExternalSecret or SealedSecret in `shop`, with the Secret and the status that its controller would write. */
export async function addSynced(plane: ControlPlane, object: { apiVersion: string; kind: string }, stringData: object) {
  const { apiVersion, kind } = object;
  const resource = { apiVersion, kind, plural: `${kind.toLowerCase()}s` };
  const namespace = "shop";
  const { name, uid } = (await plane.api.create(resource, { namespace }, object)).metadata;
  const isSealed = kind === "SealedSecret";
  const labels = isSealed ? {} : { "reconcile.external-secrets.io/managed": "true" };
  const metadata = { name, labels, ownerReferences: [{ apiVersion, kind, name, uid, controller: true }] };
  await plane.api.create(SECRETS, { namespace }, { metadata, stringData });
  const status = isSealed
    ? { observedGeneration: 1 }
    : { syncedResourceVersion: "1-old", refreshTime: new Date().toISOString() };
  await plane.api.patch(resource, { namespace, name, subresource: "status" }, { status });
}
