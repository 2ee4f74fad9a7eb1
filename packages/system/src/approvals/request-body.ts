/** Held requests in responses and in notices. */
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp } from "@strongroom/logical";
import { describeNamed } from "./checks.ts";
import { type HeldRequests, isMember } from "./held-requests.ts";
import type { HeldRequest } from "./request-rows.ts";

/** The members of Vault's `sys/control-group/request`, and more. */
export function requestBody(requests: HeldRequests, request: HeldRequest): JsonMembers {
  const { subject } = request;
  const shown = subject.kind === "call" ? requests.payloadOf(request)?.shown : { ttl: subject.ttlSeconds };
  return { ...summaryOf(requests, request), request_data: shown ?? null };
}

/** Leaves out the parameters. */
export function summaryOf(requests: HeldRequests, request: HeldRequest): JsonMembers {
  const { id, subject, requesterId, reason, end } = request;
  const nameOf = (entityId: string): string => requests.identityOf(entityId)?.entity?.name ?? "";
  const requester = requests.identityOf(requesterId)?.entity;
  const state = requests.stateOf(request);
  const approvers = requests.approversOf(request);
  return {
    id,
    kind: subject.kind,
    state,
    approved: state === "approved" || state === "done",
    ...(subject.kind === "call"
      ? { request_path: subject.path, request_operation: subject.operation }
      : { group: { id: subject.groupId, name: subject.groupName } }),
    request_entity: {
      id: requesterId,
      name: requester?.name ?? "",
      alias_names: requester?.aliases.map(({ name }) => name) ?? [],
    },
    reason,
    creation_time: formatTimestamp(request.createdMs),
    expire_time: formatTimestamp(request.expiresMs),
    factors: request.factors.map((factor) => ({
      name: factor.name,
      group_names: requests.named(factor).groupNames,
      approvals: factor.approvals,
      given: approvers.filter((approver) => isMember(approver, factor)).length,
    })),
    needs: state === "pending" ? describeNamed(requests, requests.missing(request)) : "",
    authorizations: request.approvals.map(({ entityId, timeMs }) => ({
      entity_id: entityId,
      entity_name: nameOf(entityId),
      time: formatTimestamp(timeMs),
    })),
    ended: end
      ? {
          entity_id: end.entityId,
          entity_name: nameOf(end.entityId),
          time: formatTimestamp(end.timeMs),
          reason: end.reason,
        }
      : null,
  };
}
