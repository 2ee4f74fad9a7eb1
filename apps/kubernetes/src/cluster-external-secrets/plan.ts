/** The ExternalSecrets that a ClusterExternalSecret asks for. */
import { matchesLabels } from "@strongroom/cloud/kubernetes";
import type { KubeObject, Metadata, TextMap } from "../cluster/objects.ts";
import { conform } from "../cluster/schema.ts";
import { EXTERNAL_SECRETS } from "../external-secrets/definitions.ts";
import { FORCE_ANNOTATION } from "../external-secrets/plan.ts";
import type { Custom } from "../external-secrets/specs.ts";
import { CLUSTER_EXTERNAL_SECRETS } from "./definition.ts";

interface Spec {
  readonly externalSecretName?: string;
  readonly externalSecretMetadata?: { readonly labels?: TextMap; readonly annotations?: TextMap };
  readonly externalSecretSpec: object;
  readonly namespaces?: readonly string[];
  readonly namespaceSelector?: object;
  readonly namespaceSelectors?: readonly object[];
}

export interface WantedObject extends Omit<KubeObject, "metadata"> {
  readonly metadata: Required<Pick<Metadata, "name" | "namespace" | "labels" | "annotations" | "ownerReferences">>;
  readonly spec: object;
}

/** Returns an ExternalSecret for each selected namespace that is not being deleted. Throws `SetupError`. */
export function wantedOf(object: Custom, namespaces: Iterable<KubeObject>): WantedObject[] {
  const spec = conform<Spec>(CLUSTER_EXTERNAL_SECRETS.spec, object.spec, "spec");
  const { apiVersion, kind, metadata } = object;
  const selectors = [spec.namespaceSelector ?? [], spec.namespaceSelectors ?? []].flat();
  const isSelected = ({ metadata: { name, labels = {}, deletionTimestamp } }: KubeObject): boolean =>
    deletionTimestamp === undefined &&
    (spec.namespaces?.includes(name) === true || selectors.some((selector) => matchesLabels(selector, labels)));
  const force = metadata.annotations?.[FORCE_ANNOTATION];
  const common = {
    name: spec.externalSecretName || metadata.name,
    labels: spec.externalSecretMetadata?.labels ?? {},
    annotations: { ...spec.externalSecretMetadata?.annotations, ...(force && { [FORCE_ANNOTATION]: force }) },
    ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true }],
  };
  return [...namespaces].filter(isSelected).map((namespace) => ({
    apiVersion,
    kind: EXTERNAL_SECRETS.resource.kind,
    metadata: { ...common, namespace: namespace.metadata.name },
    spec: spec.externalSecretSpec,
  }));
}

/** Returns the name of the ClusterExternalSecret that an ExternalSecret belongs to. */
export function parentOf({ metadata }: KubeObject): string | undefined {
  const { kind } = CLUSTER_EXTERNAL_SECRETS.resource;
  return metadata.ownerReferences?.find((one) => one.controller === true && one.kind === kind)?.name;
}
