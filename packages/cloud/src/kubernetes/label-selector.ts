/** Label selectors, with which roles choose namespaces. */
import { LogicalError } from "@strongroom/runtime";
import { isRecord, isTextList, parseManifest } from "./manifest.ts";

export interface LabelSelector {
  /** The selector as the operator wrote it. */
  readonly text: string;
  /** All must hold. Without any, nothing is selected. */
  readonly requirements: readonly Requirement[];
}

interface Requirement {
  readonly key: string;
  readonly operator: "In" | "NotIn" | "Exists" | "DoesNotExist";
  readonly values: readonly string[];
}

export const NO_SELECTOR: LabelSelector = { text: "", requirements: [] };

/**
 * Parses a label selector. Throws `LogicalError` for an invalid one, also for an unknown member or an empty selector: a
 * typing error must not select more.
 */
export async function parseSelector(text: string, { field }: { readonly field: string }): Promise<LabelSelector> {
  if (text === "") return NO_SELECTOR;
  const requirements = requirementsOf(await parseManifest(text, { field }));
  if (requirements !== undefined && requirements.length > 0) return { text, requirements };
  throw new LogicalError(
    "invalid_field",
    `invalid ${field}: give matchLabels or matchExpressions, such as {"matchLabels": {"team": "shop"}}`,
  );
}

/** Applies the selector of a Kubernetes object. There an empty selector matches everything. An invalid one never matches. */
export function matchesLabels(selector: object, labels: Readonly<Record<string, string>>): boolean {
  const byKey = new Map(Object.entries(labels));
  return requirementsOf({ ...selector })?.every((one) => holds(one, byKey.get(one.key))) ?? false;
}

function requirementsOf(selector: Readonly<Record<string, unknown>>): Requirement[] | undefined {
  const { matchLabels = {}, matchExpressions = [], ...unknown } = selector;
  if (!isRecord(matchLabels) || !Array.isArray(matchExpressions) || Object.keys(unknown).length > 0) return undefined;
  const labels = Object.entries(matchLabels).map(([key, value]) => ({ key, operator: "In", values: [value] }));
  const requirements = [...labels, ...matchExpressions].map(requirementOf);
  return requirements.every((parsed) => parsed !== undefined) ? requirements : undefined;
}

function requirementOf(given: unknown): Requirement | undefined {
  const { key, operator, values = [] } = isRecord(given) ? given : {};
  if (typeof key !== "string" || !isTextList(values)) return undefined;
  if (values.length > 0) return operator === "In" || operator === "NotIn" ? { key, operator, values } : undefined;
  return operator === "Exists" || operator === "DoesNotExist" ? { key, operator, values } : undefined;
}

export function holds({ operator, values }: Requirement, label: string | undefined): boolean {
  switch (operator) {
    case "In":
      return label !== undefined && values.includes(label);
    case "NotIn":
      return label === undefined || !values.includes(label);
    case "Exists":
      return label !== undefined;
    case "DoesNotExist":
      return label === undefined;
  }
}
