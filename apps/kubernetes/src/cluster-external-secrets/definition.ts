import { ANY_OBJECT, type Definition, list, object, TEXT, TEXT_MAP } from "../cluster/schema.ts";
import { EXTERNAL_SECRETS, LABEL_SELECTOR } from "../external-secrets/definitions.ts";

export const CLUSTER_EXTERNAL_SECRETS: Definition = {
  resource: { ...EXTERNAL_SECRETS.resource, kind: "ClusterExternalSecret", plural: "clusterexternalsecrets" },
  olderApiVersions: EXTERNAL_SECRETS.olderApiVersions ?? [],
  scope: "Cluster",
  shortNames: ["ces"],
  description: "Keeps an ExternalSecret in each of several namespaces.",
  spec: object(
    {
      externalSecretName: { ...TEXT, description: "By default the name of this object." },
      externalSecretMetadata: object({ labels: TEXT_MAP, annotations: TEXT_MAP }),
      // Each ExternalSecret reports the faults of its spec, and may be another controller's.
      externalSecretSpec: { ...ANY_OBJECT, description: "The spec of each ExternalSecret." },
      namespaces: list(TEXT),
      namespaceSelector: LABEL_SELECTOR,
      namespaceSelectors: { ...list(LABEL_SELECTOR), description: "A namespace must match one of these." },
      refreshTime: { ...TEXT, description: "Has no effect, because namespaces are watched." },
    },
    "externalSecretSpec",
  ),
  columns: {
    Store: ".spec.externalSecretSpec.secretStoreRef.name",
    Ready: '.status.conditions[?(@.type=="Ready")].status',
  },
};
