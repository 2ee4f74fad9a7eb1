/** On Kubernetes, one deletion takes all claims of a namespace. Only a bucket elsewhere is known to survive that. */
import type { Destination } from "@strongroom/core/backup";
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const BACKUP_IN_NAMESPACE: ConditionKind = defineCondition({
  name: "backup_in_namespace",
  severity: "warning",
  scope: "cluster",
  summary: "Backups would be lost with the Kubernetes namespace: no schedule writes to a bucket outside it.",
  remedy:
    "Add a bucket to the release's values, or run `helm upgrade RELEASE CHART --reuse-values --set server.backups.bucket=s3://BUCKET/FOLDER`. " +
    "docs/guides/kubernetes/chart.md describes its credentials.",
});

/** Says why a store would be lost with the namespace. Undefined if it would not. */
export function whyInNamespace(destination: Destination, namespace: string): string | undefined {
  if (destination.type === "local") return `${destination.pathPrefix} is on a volume of the pods`;
  const { endpoint } = destination;
  const host = endpoint ? URL.parse(endpoint.includes("://") ? endpoint : `https://${endpoint}`)?.hostname : undefined;
  return host && isNameIn(namespace, host) ? `${host} is a Service in the namespace ${namespace}` : undefined;
}

/** A pod finds a Service of its namespace as NAME, as NAME.NAMESPACE, or with `.svc` and the cluster's domain after that. */
function isNameIn(namespace: string, host: string): boolean {
  if (host.startsWith("[")) return false;
  const labels = host.split(".");
  return (
    labels.length === 1 || (labels.length === 2 && labels[1] === namespace) || `${host}.`.includes(`.${namespace}.svc.`)
  );
}
