/** Turns whatever may give a client more access here into gaps, so that the cut-over waits for the operator's decision. */
import type { AccessReport } from "./compare-access.ts";
import type { Item } from "./kind.ts";
import type { ImportOutcome } from "./outcome.ts";
import type { ImportPlan } from "./plan.ts";

/** Returns each object of the source with such a finding. An object that `-accept` names has none. */
export function accessFindings(
  { run, affected, accepted }: ImportPlan,
  { copier, exposed, access }: ImportOutcome & { readonly access: AccessReport },
): readonly { readonly item: Item; readonly reason: string }[] {
  const grants = copier.localGrants();
  const withGrant = ([path, reason]: readonly [string, string]): readonly [string, string] => {
    const item = run.from.items.get(path);
    const groups = grants.get((item && copier.found(item)?.id) ?? "")?.map(({ body }) => String(body["name"]));
    return [path, groups ? `It was added to ${groups.join(", ")} here, and stays a member. ${reason}` : reason];
  };
  const findings = [
    ...affected.map(({ path, reason }) => [path, reason] as const),
    ...[...exposed].map(([path, reason]) => [path, `It works here although ${reason}`] as const),
    ...Object.entries(access.by_object).map(withGrant),
  ];
  return findings.flatMap(([path, reason]) => {
    const item = run.from.items.get(path);
    return item === undefined || accepted.includes(path) ? [] : { item, reason };
  });
}
