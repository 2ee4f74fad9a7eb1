/** Finds out what keeps a Secret, by the objects that name it and by the marks that tools leave on it. */
import { type KubeSecret, keyOf, memberOf } from "../cluster/objects.ts";
import { claimsOf, writerOf } from "../cluster/secret-claims.ts";
import { STATE_LABEL } from "../external-secrets/saved-state.ts";
import { type Inventory, type Item, memberAt } from "./inventory.ts";

const BY_TYPE: Readonly<Record<string, string>> = {
  "kubernetes.io/service-account-token": "Kubernetes",
  "bootstrap.kubernetes.io/token": "Kubernetes",
  "helm.sh/release.v1": "Helm",
};

/** The labels and annotations of tools that would write the Secret again. */
const BY_MARK: Readonly<Record<string, string>> = {
  [STATE_LABEL]: "Strongroom's controller",
  "meta.helm.sh/release-name": "Helm",
  "argocd.argoproj.io/tracking-id": "Argo CD",
  "kustomize.toolkit.fluxcd.io/name": "Flux",
  "cert-manager.io/certificate-name": "cert-manager",
  "sealedsecrets.bitnami.com/sealed-secrets-key": "the Sealed Secrets controller",
};

/** Returns the name of the Secret that an ExternalSecret or SealedSecret writes, even if the object is invalid. */
function targetOf({ kind, metadata, spec }: Item): string | undefined {
  if (kind === "SealedSecret") return metadata.name;
  const name = memberAt(spec, "target", "name");
  if (memberAt(spec, "target", "creationPolicy") === "None") return undefined;
  return typeof name === "string" && name !== "" ? name : metadata.name;
}

/** Returns the function that lists the managers of a Secret, such as `ExternalSecret/web` or `Helm`. */
export function managersIn(inventory: Inventory): (secret: KubeSecret) => string[] {
  const kinds = ["ExternalSecret", "SealedSecret"];
  const writers = Map.groupBy(
    kinds.flatMap((kind) => inventory.of(kind)),
    (item) => keyOf({ namespace: item.metadata.namespace, name: targetOf(item) ?? "" }),
  );
  // A Secret outlives an ExternalSecret with the policy Orphan, and keeps its marks.
  const mayExist = (writer: string): boolean => !inventory.hasAll(writer.split("/")[0] ?? "");
  return (secret) => {
    const { labels, annotations, ownerReferences = [] } = secret.metadata;
    const marks = Object.keys({ ...labels, ...annotations }).map((name) => memberOf(BY_MARK, name));
    const found = [
      ...(writers.get(keyOf(secret.metadata)) ?? []).map(writerOf),
      ...ownerReferences.map(({ kind, name }) => `${kind}/${name}`),
      ...[...claimsOf(secret).keys()].filter(mayExist),
      memberOf(BY_TYPE, secret.type ?? ""),
      ...marks,
    ];
    return [...new Set(found)].filter((manager) => manager !== undefined);
  };
}
