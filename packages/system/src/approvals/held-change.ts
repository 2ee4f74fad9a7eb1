/** Applies a held change: in the transaction of its last approval, or in the one in which its author runs it (ADR 114). */
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { CoreResult, JsonMembers } from "@strongroom/core/request";
import type { Bearer } from "@strongroom/core/token";
import { editsOf } from "./change-body.ts";
import { conflictsOf, type PlannedSecret, planChange } from "./change-plan.ts";
import { plannedPromotion } from "./change-sources.ts";
import type { FoundRequest } from "./held-requests.ts";
import { type Inspector, scopeOf } from "./held-write.ts";
import { changedGate } from "./obstacle.ts";
import type { AppliedSecret, HeldChange, HeldRequest, Payload } from "./request-rows.ts";
import type { SecretScope } from "./secret-place.ts";
import { bodyOf } from "./shown-parameters.ts";

export interface Applier extends Inspector {
  readonly services: Inspector["services"] & Pick<CoreServices, "changes" | "standing">;
  readonly context: SystemContext;
}

/** A change that its author may make now, or the reason why it can never run. */
type Readiness = { readonly apply: () => Promise<HeldRequest> } | { readonly obstacle: string };

/**
 * Checks an approved change against the rights that its author has now, and against the stored secrets. It writes nothing.
 * The author is `bearer`, or else the client. Throws if the author's policies refuse a write.
 */
export async function prepareChange(
  applier: Applier,
  found: FoundRequest,
  payload: Payload & { readonly change: HeldChange },
  bearer?: Bearer,
): Promise<Readiness> {
  const { requests, request } = found;
  const scope = { ...scopeOf(applier, found, payload), ...(bearer && { bearer }) };
  const body = bodyOf(payload);
  const plan = await planChange(scope, editsOf(body?.get("secrets"), body?.get("sources")), payload.change.seen);
  const justification = requests.justificationOf(request);
  const writes = plan.map(({ write }) => write);
  const batch = applier.context.batchOf(writes, { bearer, namespace: payload.namespace, justification });
  const gate = await batch.gate();
  const missing = requests.missing(request, gate?.factors ?? []);
  const obstacle = missing.length > 0 ? changedGate(found, missing) : conflictsOf(plan);
  if (obstacle !== undefined) return { obstacle };
  return {
    async apply() {
      const applied = await applyPlan(scope, plan, () => batch.write(gate));
      const loggedAs = applier.services.changes.lastIdIn(scope.tx);
      return { ...request, applied, ...(loggedAs && { loggedAs }) };
    },
  };
}

/** `write` makes the writes of the plan. */
export async function applyPlan(
  scope: SecretScope,
  plan: readonly PlannedSecret[],
  write: () => Promise<readonly CoreResult[]>,
): Promise<readonly AppliedSecret[]> {
  const finishPromotion = await plannedPromotion(
    scope,
    plan.map(({ edit }) => edit),
  );
  const results = await write();
  await finishPromotion();
  return plan.map(({ edit, place }, index) => {
    const { path } = edit;
    const result = results[index];
    const { data, warnings } = result?.kind === "data" ? result : {};
    const version = Number((data as JsonMembers | undefined)?.["version"]);
    const outcome = edit.revertTo === 0 ? { version: edit.version, deleted: true as const } : { version };
    return { path, name: place?.name ?? path, ...outcome, ...(warnings && { warnings }) };
  });
}
