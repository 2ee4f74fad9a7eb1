/** Applies a held change: in the transaction of its last approval, or in the one in which its author runs it (ADR 114). */
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { type CoreResult, type JsonMembers, PermissionDeniedError } from "@strongroom/core/request";
import { type Bearer, decodeTokenEntry } from "@strongroom/core/token";
import { LogicalError } from "@strongroom/logical";
import { editsOf } from "./change-body.ts";
import { conflictsOf, type PlannedSecret, planChange } from "./change-plan.ts";
import { plannedPromotion } from "./change-sources.ts";
import type { FoundRequest } from "./held-requests.ts";
import { type Inspector, scopeOf } from "./held-write.ts";
import { notify } from "./notices.ts";
import { changedGate, end } from "./obstacle.ts";
import type { AppliedSecret, HeldChange, HeldRequest, Payload } from "./request-rows.ts";
import type { SecretScope } from "./secret-place.ts";
import { bodyOf } from "./shown-parameters.ts";

export interface Applier extends Inspector {
  readonly services: Inspector["services"] & Pick<CoreServices, "standing">;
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
  return { apply: async () => ({ ...request, applied: await applyPlan(scope, plan, () => batch.write(gate)) }) };
}

/**
 * Applies a change that has all of its approvals, if its author has asked for that, and ends the request. If its rights or a
 * conflict rule that out, the request ends with the reason. Any other failure is thrown, and undoes the approval too.
 */
export async function applyIfApproved(applier: Applier, found: FoundRequest): Promise<HeldRequest> {
  const { requests, request } = found;
  const payload = requests.payloadOf(request);
  const change = payload?.change;
  if (payload === undefined || change?.author === undefined || requests.stateOf(request) !== "approved") return request;
  const token = decodeTokenEntry(Buffer.from(change.author.token, "base64"));
  const author = applier.services.standing.bearerOf(requests.tx, change.author.delegation, token);
  const readiness =
    "gone" in author
      ? { obstacle: `its author has lost access: ${author.gone}` }
      : await prepareChange(applier, found, { ...payload, change }, author).catch(asObstacle);
  if ("obstacle" in readiness) return end(found, readiness.obstacle).request;
  const { entityId } = applier.context.token;
  const done = requests.close(await readiness.apply(), { state: "done", entityId, reason: "" });
  notify(requests, done, "approved");
  return done;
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
  return plan.map(({ edit: { path }, place }, index) => {
    const result = results[index];
    const { data, warnings } = result?.kind === "data" ? result : {};
    const version = Number((data as JsonMembers | undefined)?.["version"]);
    return { path, name: place?.name ?? path, version, ...(warnings && { warnings }) };
  });
}

function asObstacle(error: unknown): Readiness {
  const isRefusal =
    error instanceof PermissionDeniedError || (error instanceof LogicalError && error.code !== "overloaded");
  if (!isRefusal) throw error;
  return { obstacle: `its author can no longer make it: ${error.message}` };
}
