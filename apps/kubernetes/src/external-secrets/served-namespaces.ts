/** Says in words which namespaces a ClusterSecretStore serves. Its conditions often admit more than they seem to. */
import type { StoreSpec } from "./specs.ts";

export function servedNamespaces({ conditions = [] }: Pick<StoreSpec, "conditions">): string {
  if (conditions.length === 0) return "all namespaces, because it has no conditions";
  const selectors = conditions.flatMap(({ namespaceSelector }) => namespaceSelector ?? []);
  if (selectors.some(isEmpty)) return "all namespaces, because a namespaceSelector is empty";
  const served = conditions.flatMap(({ namespaces = [], namespaceRegexes = [] }) => [
    ...namespaces.map((name) => `the namespace ${name}`),
    ...namespaceRegexes.map((source) => `each namespace with a match of /${source}/ anywhere in its name`),
  ]);
  const selected = selectors.map((selector) => `each namespace that ${JSON.stringify(selector)} selects`);
  return [...served, ...selected].join(", ") || "no namespace";
}

function isEmpty(selector: object): boolean {
  return Object.values(selector).every((part) => Object.keys(part ?? {}).length === 0);
}
