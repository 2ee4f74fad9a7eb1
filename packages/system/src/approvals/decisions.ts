/** Approves a held request, and checks who may see it or decide about it. The functions throw `LogicalError`. */

import type { SystemContext } from "@strongroom/core/endpoint";
import type { Identity } from "@strongroom/core/identity";
import { creatorEntities, denied, refused } from "@strongroom/logical";
import type { Acl } from "@strongroom/policy";
import { grantAccess } from "./access.ts";
import { requireEntity, requireOpen } from "./checks.ts";
import { type FoundRequest, isMember, knownCreators } from "./held-requests.ts";
import { type HeldWrite, isOutdated, isWrite } from "./held-write.ts";
import { notify } from "./notices.ts";
import type { HeldRequest } from "./request-rows.ts";

/** The client that decides. */
type Approver = Pick<SystemContext, "identity" | "token">;

/** Bounds the row. It is twice the number that a factor can require. */
const MAX_APPROVALS = 64;

/**
 * Drops the approvals that stand for an earlier state of a write's object. `seen` is the basis that the approver was shown, or
 * empty.
 */
export function rebased(found: FoundRequest, write: HeldWrite | undefined, seen: string): FoundRequest {
  const { requests, request } = found;
  if (write === undefined) {
    // The approval would stand for no object, and so for any that a new mount has.
    if (isWrite(request) && requests.payloadOf(request)?.basis !== undefined) {
      throw refused("no mount serves the path of the request any more");
    }
    return found;
  }
  if (seen !== "" && seen !== write.basis) {
    throw refused("the object has changed since you saw the request: look at it again", "object_changed");
  }
  return isOutdated(write) ? { requests, request: { ...request, approvals: [] } } : found;
}

/** Returns the request with the client's approval, and stores nothing. A second approval by one entity adds nothing. */
export function withApproval(found: FoundRequest, approver: Approver): HeldRequest {
  const { requests, request } = found;
  const entityId = requireApprover(found, approver);
  if (requests.identityOf(request.requesterId) === undefined) throw refused("the requester is disabled or deleted");
  if (request.subject.kind === "call" && requests.payloadOf(request) === undefined) {
    throw refused("the namespace of the request is sealed, locked or deleted");
  }
  if (requests.hasApproval(request, entityId)) return request;
  if (request.approvals.length >= MAX_APPROVALS) throw refused(`a request takes at most ${MAX_APPROVALS} approvals`);
  const others = creatorEntities(knownCreators(approver.token)).filter((id) => id !== approver.token.entityId);
  const creatorIds = others.length > 0 ? others : undefined;
  const approved = { ...request, approvals: [...request.approvals, { entityId, creatorIds, timeMs: requests.nowMs }] };
  if (requests.hasApproval(approved, entityId)) return approved;
  throw denied("the person behind this token has already approved the request");
}

/**
 * Stores the approvals of `approved`, which stand for the object of `write` as it is now. The last approval of an access
 * begins the membership.
 */
export function storeApproval(
  { requests, request }: FoundRequest,
  approved: HeldRequest,
  { write, entityId }: { readonly write: HeldWrite | undefined; readonly entityId: string },
): HeldRequest {
  if (write?.payload.basis !== undefined && write.payload.basis !== write.basis)
    requests.savePayload(request, { ...write.payload, basis: write.basis });
  if (approved !== request) requests.save(approved);
  if (requests.missing(approved).length > 0) return approved;
  if (approved.subject.kind === "access") {
    grantAccess({ requests, request: approved }, approved.subject);
    const done = requests.close(approved, { state: "done", entityId, reason: "" });
    notify(requests, done, "approved");
    return done;
  }
  const wasApproved = requests.missing(request).length === 0 && !(write && isOutdated(write));
  if (!wasApproved) notify(requests, approved, "approved");
  return approved;
}

export function requireRequester({ requests, request }: FoundRequest, identity: Identity): void {
  if (!requests.isOwn(request, identity)) throw denied("only its requester can run or withdraw a request");
}

export function requireInvolved({ requests, request }: FoundRequest, identity: Identity): void {
  if (requests.isOwn(request, identity) || mayApprove(request, identity)) return;
  throw denied("only its requester and its approvers see a request");
}

export function requireApprover({ requests, request }: FoundRequest, { identity, token }: Approver): string {
  const { id } = requireEntity(identity);
  const requesters = requests.requestersOf(request);
  const people = requests.peopleOf(creatorEntities(knownCreators(token)));
  const isRequester = people.some((each) => requesters.includes(each));
  const reason = requests.isOwn(request, identity) ? "" : ", and each creator of a token counts as the requester";
  if (isRequester) throw denied(`a requester cannot decide about its own request${reason}`);
  if (!mayApprove(request, identity))
    throw denied("this entity is in none of the groups that decide about the request");
  requireOpen(request);
  return id;
}

/** The approver of a folder needs no policy to approve, but only for the changes of that folder. */
export function requireRuleOrFolder(acl: Acl, { request }: FoundRequest, { identity }: Approver): void {
  const { rules } = acl.check({ path: "sys/control-group/authorize", operation: "update", pastGates: true });
  if (!rules.some(({ share }) => share)) return;
  if (request.factors.every((factor) => factor.entityIds !== undefined || !isMember(identity, factor))) return;
  throw denied("to approve for a group that a policy names, this token needs update on sys/control-group/authorize");
}

/** True if the client may decide about the request, which is not its own. */
export function isApproverOf({ requests, request }: FoundRequest, identity: Identity): boolean {
  return mayApprove(request, identity) && !requests.isFrom(request, identity);
}

function mayApprove({ factors }: HeldRequest, identity: Identity): boolean {
  return factors.some((factor) => isMember(identity, factor));
}
