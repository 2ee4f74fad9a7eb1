/** Ends a held request that no approval could make run any more. */

import { DEFAULT_JSON_LIMITS, type JsonNode, parseJson } from "@strongroom/logical";
import type { Factor } from "@strongroom/policy";
import { utf8 } from "@strongroom/runtime";
import { policyCheckOf } from "../access/policy-body.ts";
import { protectionFactors } from "../access/protected-request.ts";
import { findRestore } from "../common/restore-row.ts";
import { obstacleOfAccess } from "./access.ts";
import { awaitedOf } from "./awaited-people.ts";
import { editsOf } from "./change-body.ts";
import { obstacleOfChange } from "./change-plan.ts";
import { describeNamed } from "./checks.ts";
import type { FoundRequest } from "./held-requests.ts";
import { type HeldWrite, type Inspector, isOutdated, scopeOf, withHeldWrite } from "./held-write.ts";
import { obstacleOfMove } from "./moved-secrets.ts";
import { abandon } from "./notices.ts";
import type { HeldCall } from "./request-rows.ts";
import { bodyOf, heldTarget } from "./shown-parameters.ts";

export const RESTORED = "the cluster was restored after this request was made: make a new request";

/** The former cluster may have run or refused such a request after its backup. */
export function predatesRestore(services: Inspector["services"], { requests, request }: FoundRequest): boolean {
  return request.createdMs < (findRestore(services, requests.tx)?.list.restoredMs ?? 0);
}

/** Returns the reason why an open request can never run, if there is one. */
export async function obstacleOf(inspector: Inspector, found: FoundRequest): Promise<string | undefined> {
  const { requests, request } = found;
  if (request.end !== undefined) return undefined;
  if (predatesRestore(inspector.services, found)) return RESTORED;
  const payload = requests.payloadOf(request);
  if (payload && !heldTarget(found, payload, inspector.systems)) return "no mount serves its path any more";
  const moved = await obstacleOfMove(inspector.services, found);
  if (moved !== undefined) return moved;
  const awaited = await awaitedOf(found);
  const short = awaited.flatMap(({ factor, people, isAll }) =>
    isAll && people.length < factor.approvals ? factor : [],
  );
  const isRequester = requests.isOwn(request, inspector.context.identity);
  // An approver can still agree, and then find another.
  if (short.length > 0 && isRequester)
    return `too few people can give ${describeNamed(requests, short)}: ask an administrator to add an approver, and make a new request`;
  // The best that can happen is that all of these approve.
  const possible = awaited.flatMap(({ people }) => people.map(({ id }) => ({ entityId: id, timeMs: 0 })));
  const best = { ...request, approvals: [...request.approvals, ...possible] };
  const isKnown = short.length === 0 && awaited.every(({ isAll }) => isAll);
  const unmet = (factors: readonly Factor[]) => (isKnown ? requests.missing(best, factors) : []);
  // A membership is decided by the approval that completes it, so no further one can follow.
  const exceeds = ({ approvals }: Factor): boolean => request.factors.every((own) => own.approvals < approvals);
  if (request.subject.kind === "access")
    return obstacleOfAccess(found, request.subject, (factors) => (factors.some(exceeds) ? factors : unmet(factors)));
  if (payload?.change !== undefined) {
    const body = bodyOf(payload);
    const edits = editsOf(body?.get("secrets"), body?.get("sources"));
    return obstacleOfChange(scopeOf(inspector, found, payload), edits, payload.change.seen);
  }
  const missing = payload && isRequester ? unmet(currentFactors(inspector, request.subject)) : [];
  return missing.length > 0 ? changedGate(found, missing) : withHeldWrite(inspector, found, obstacleOfWrite);
}

/** Returns the request if this has ended it. */
export async function endIfFutile(inspector: Inspector, found: FoundRequest): Promise<FoundRequest | undefined> {
  const reason = await obstacleOf(inspector, found);
  return reason === undefined ? undefined : end(found, reason);
}

/** Withdraws a request in no entity's name. */
export function end(found: FoundRequest, reason: string): FoundRequest {
  return abandon(found, { state: "withdrawn", entityId: "", reason });
}

export function changedGate({ requests }: FoundRequest, missing: readonly Factor[]): string {
  return `the policies have changed, and now also require ${describeNamed(requests, missing)}: make a new request`;
}

/** Gates follow from a token, so only the requester's shows them. The run also meets those of the call's effect. */
function currentFactors({ services, systems, context }: Inspector, { path, operation }: HeldCall): readonly Factor[] {
  const { acl, asked } = policyCheckOf(services, systems, context.transaction, { token: context.token, path });
  const { reason } = acl.check({ ...asked, operation });
  const protections = protectionFactors(services, systems, context.transaction, {
    token: context.token,
    path,
    operation,
  });
  return [...(reason.type === "approval" ? reason.gate.factors : []), ...protections];
}

export function obstacleOfWrite(write: HeldWrite): string | undefined {
  const { route, fields, operation, stored, secret } = write;
  const noun = route.object?.noun ?? (secret ? "secret" : "object");
  const because = (event: string): string =>
    `the ${noun} was ${event} after this request was made: make the change again`;
  if (stored === "absent" && operation === "patch" && (secret?.isOvertaken || isOutdated(write)))
    return because("deleted");
  if (stored === "absent" && operation === "patch" && secret) return "there is no such secret to patch: check its name";
  if (typeof stored !== "string" && operation === "create" && route.comparison?.contents) return because("created");
  if (secret?.isOvertaken) return because("changed");
  if (secret?.obstacle !== undefined) return secret.obstacle;
  if (typeof stored === "string") return undefined;
  const isOvertaken = Object.entries(fields).some(([name, schema]) => {
    const given = schema.isOvertaken && givenValue(write, name);
    return given !== undefined && schema.isOvertaken?.(given, stored, operation);
  });
  return isOvertaken ? because("changed") : undefined;
}

function givenValue({ operation, body, payload }: HeldWrite, name: string): JsonNode | undefined {
  if (operation !== "delete") return body?.get(name);
  const text = new Map(payload.query).get(name)?.join() ?? "";
  return /^[1-9]\d{0,14}$/.test(text) ? parseJson(utf8(text), DEFAULT_JSON_LIMITS).root : undefined;
}
