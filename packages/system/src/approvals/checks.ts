/** The refusals that several steps of a held request share. The functions throw `LogicalError`. */
import type { Entity, Identity } from "@strongroom/core/identity";
import { MAX_REASON_LENGTH } from "@strongroom/core/pipeline";
import { denied, invalidField, refused } from "@strongroom/logical";
import { describeFactors, type Factor } from "@strongroom/policy";
import type { FoundRequest, HeldRequests } from "./held-requests.ts";
import type { HeldRequest } from "./request-rows.ts";

const ENDS = { done: "has already taken effect", refused: "was refused", withdrawn: "was withdrawn" } as const;

export function requireEntity({ entity }: Identity): Entity {
  if (entity !== undefined) return entity;
  throw denied("a token without an entity can neither ask for an approval nor give one: log in with an auth method");
}

export function requireRequest(requests: HeldRequests, id: string): FoundRequest {
  const request = requests.get(id);
  if (request !== undefined) return { requests, request };
  throw refused("this namespace has no such request for approval: it may have expired", "unknown_request");
}

/** The error leaves out the reason of a refusal, since errors are audited in clear text. */
export function requireOpen({ end, subject }: HeldRequest): void {
  if (end === undefined) return;
  if (end.entityId === "") throw refused(`the request has ended, because ${end.reason}`, `request_${end.state}`);
  const isMembership = end.state === "done" && subject.kind === "access";
  const advice = isMembership ? ": to end the membership early, delete identity/membership/GROUP_ID/ENTITY_ID" : "";
  throw refused(`the request ${ENDS[end.state]}${advice}`, `request_${end.state}`);
}

export function requireApproved({ requests, request }: FoundRequest): void {
  requireOpen(request);
  const missing = requests.missing(request);
  if (missing.length === 0) return;
  throw refused(`the request still needs ${describeNamed(requests, missing)}`, "approvals_missing");
}

export function describeNamed(requests: HeldRequests, factors: readonly Factor[]): string {
  return describeFactors(
    factors.map((factor) => requests.named(factor)),
    { areNamed: true },
  );
}

export function checkedReason(text: string): string {
  if (text.length > MAX_REASON_LENGTH) throw invalidField(`a reason has at most ${MAX_REASON_LENGTH} characters`);
  return text.trim();
}
