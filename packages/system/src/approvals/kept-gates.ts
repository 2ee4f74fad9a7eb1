/**
 * Refuses a child whose own policies lack a gate of its creator. The child would meet that gate anyway, but often could not
 * ask for an approval.
 */
import { ownedBy } from "@strongroom/core/common";
import type { CoreServices, SystemBackend, SystemContext } from "@strongroom/core/endpoint";
import type { TokenEntry } from "@strongroom/core/token";
import { refused } from "@strongroom/logical";
import { aclChanges, type CompiledAcl, includesGate, parsePattern } from "@strongroom/policy";
import { type EffectSearch, sharedRequests } from "../access/shared-effects.ts";

/** Throws `LogicalError` if the child could use a path with fewer approvals than its parent needs there. */
export async function requireGatesKept(
  services: Pick<CoreServices, "mounts" | "namespaces" | "policies">,
  systems: readonly SystemBackend[],
  context: SystemContext,
  child: Pick<TokenEntry, "policies" | "entityId" | "noIdentityPolicies">,
): Promise<void> {
  const { policies } = services;
  const { transaction, bearer, namespace } = context;
  const before = policies.aclWith(transaction, { ...bearer.entry, origin: undefined }, bearer.identity, "write");
  const gated = [...before.rules, ...before.narrowingRules].flatMap(({ gates, pattern }) =>
    gates === undefined ? [] : [pattern],
  );
  if (gated.length === 0) return;
  const after = policies.aclOf(transaction, { ...child, ...ownedBy(namespace) }, "write");
  const extent = { scopes: gated, folders: true } as const;
  for (const change of await aclChanges({ before, after }, (path) => ({ path }), context.pacer, extent)) {
    const [capability] = change.weakened.find(({ condition }) => condition === "control_group")?.capabilities ?? [];
    if (capability === undefined) continue;
    const key = before.matching({ path: change.path, operation: "read" }).find(({ gates }) => gates)?.pattern.key;
    throw shedding(capability, key);
  }
  await requireSharedGatesKept({ services, systems, tx: transaction, pacer: context.pacer }, before, after);
}

/** The child may have only another path with the effect of a gated one. */
async function requireSharedGatesKept(search: EffectSearch, before: CompiledAcl, after: CompiledAcl): Promise<void> {
  const kept = new Map(after.gated.map(({ pattern, gates }) => [pattern.key, JSON.stringify(gates)]));
  const lost = before.gated.filter(({ pattern, gates }) => kept.get(pattern.key) !== JSON.stringify(gates));
  if (lost.length === 0) return;
  // The endpoints of `sys/` also touch the objects of other mounts.
  const near = [parsePattern("sys/*"), ...lost.map(({ pattern }) => pattern)];
  const within = after.rules.filter(({ grantsSomething }) => grantsSomething).map(({ pattern }) => pattern);
  for await (const request of sharedRequests(search, { near, within })) {
    const needed = before.gateOn(request.effect);
    if (needed === undefined) continue;
    const { outcome, reason } = after.check(request);
    const isKept = reason.type === "approval" ? includesGate(reason.gate, needed) : outcome === "denied";
    if (!isKept || reason.type === "wrapping") throw shedding(request.operation, request.path);
  }
}

function shedding(capability: string, path: string | undefined): Error {
  return refused(
    `the new token could ${capability} ${JSON.stringify(path)} without the approval that this token needs: include the policy with that control_group`,
  );
}
