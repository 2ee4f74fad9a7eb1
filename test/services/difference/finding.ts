/** An undeclared difference, and its text. */
import { matchesPattern, widestPattern } from "@strongroom/policy";
import { type Evidence, tokenOf } from "./evidence.ts";
import type { Step } from "./step.ts";

export interface Finding extends Evidence {
  readonly seed: number;
  readonly index: number;
  readonly kind: string;
}

/** Describes a finding, with all that is needed to understand it. */
export function describeFinding({
  seed,
  index,
  kind,
  step,
  gap,
  vault,
  ours,
  role,
  token,
  entity,
  rules,
  history,
}: Finding): string {
  const name = tokenOf(step);
  const earlier = history.filter((one) => name !== "root" && (tokenOf(one.step) === name || name in one.outcome.bound));
  const withValues = (body: object): string =>
    JSON.stringify(body, (key, value) => {
      if (value instanceof Map || value instanceof Set) return [...value];
      return value || /^\d+$/.test(key) ? value : undefined;
    });
  const path = gap.about.includes("/") ? gap.about : step.path.replace(/\?.*/, "");
  const spellings = [path, `${path}/`, path.replace(/\/$/, "")];
  const matching = rules.filter((rule) => spellings.some((one) => matchesPattern(widestPattern(rule), one)));
  return [
    `seed ${seed}, step ${index} (${kind}): ${gap.about} is ${gap.direction}`,
    `  request: ${lineOf(step)}`,
    `  Vault: ${JSON.stringify(gap.vault)} ${vault.status} ${vault.error}`,
    `  Strongroom: ${JSON.stringify(gap.ours)} ${ours.status} ${ours.error}`,
    ...Object.entries({ role, token, entity }).map(([what, body]) => `  ${what}: ${withValues(body)}`),
    ...matching.map(
      ({ policy, pattern, ...rule }) =>
        `  ${policy} ${pattern}: ${withValues({ ...rule, template: undefined, at: undefined })}`,
    ),
    ...earlier.map((one) => `  earlier: ${lineOf(one.step)}: ${one.outcome.status} ${withValues(one.outcome.facts)}`),
  ].join("\n");
}

function lineOf({ method, path, body = {}, as = "root", wrapTtl }: Step): string {
  return `${method} ${path} ${JSON.stringify(body)} as ${as || "nobody"}${wrapTtl === undefined ? "" : ", wrapped"}`;
}
