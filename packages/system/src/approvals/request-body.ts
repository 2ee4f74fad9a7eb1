/** Held requests in responses and in notices. */
import type { SystemBackend } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp, type JsonValue } from "@strongroom/logical";
import { describeNamed } from "./checks.ts";
import { type FoundRequest, isMember } from "./held-requests.ts";
import { heldSecretCall, secretsSubjectOf } from "./held-secret.ts";
import { bodyOf, heldTarget, shownParameters } from "./shown-parameters.ts";

/** The members of Vault's `sys/control-group/request`, and more. `systems` are the server's own routes. */
export function requestBody(found: FoundRequest, systems: readonly SystemBackend[] = []): JsonMembers {
  return { ...summaryOf(found), ...secretMembers(found), request_data: parametersOf(found, systems) };
}

/** Returns no member unless the request is about secrets. `effect` has no secrets yet, because they depend on the client. */
function secretMembers(found: FoundRequest): JsonMembers {
  const subject = secretsSubjectOf(found);
  if (subject === undefined) return {};
  const { name, title } = subject;
  const effect = { title, secrets: [], more_secrets: 0, notes: [], has_values: false };
  return { secret: { name, title, keys: givenKeys(found) }, effect };
}

/** Null unless the keys are all that the call gives. */
function givenKeys(found: FoundRequest): readonly string[] | null {
  const payload = found.requests.payloadOf(found.request);
  const contents = payload?.query.length === 0 ? heldSecretCall(found)?.route.comparison?.contents : undefined;
  const given: unknown = contents && (contents === true ? payload?.shown : Object(payload?.shown)[contents]);
  return typeof given === "object" && given !== null ? Object.keys(given) : null;
}

function parametersOf(found: FoundRequest, systems: readonly SystemBackend[]): JsonValue {
  if (found.request.subject.kind === "access") return { ttl: found.request.subject.ttlSeconds };
  const payload = found.requests.payloadOf(found.request);
  if (payload === undefined) return null;
  if (payload.basis !== undefined) return payload.shown;
  return shownParameters(heldTarget(found, payload, systems)?.target, { query: payload.query, body: bodyOf(payload) });
}

/** Leaves out the parameters. */
export function summaryOf({ requests, request }: FoundRequest): JsonMembers {
  const { id, subject, requesterId, reason, end, applied, appliedIn, writtenVersion: version } = request;
  const decision = ({ entityId, timeMs }: { readonly entityId: string; readonly timeMs: number }): JsonMembers => {
    const entity = requests.identityOf(entityId)?.entity;
    const names = { entity_name: entity?.name ?? "", alias_names: requests.aliasNamesOf(entity) };
    return { entity_id: entityId, ...names, time: formatTimestamp(timeMs) };
  };
  const requester = requests.identityOf(requesterId)?.entity;
  const [, ...creatorIds] = requests.requestersOf(request);
  const creators = creatorIds.map((each) => {
    const entity = requests.identityOf(each)?.entity;
    return entity === undefined ? each : requests.nameOf(entity);
  });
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
      alias_names: requests.aliasNamesOf(requester),
      ...(creators.length > 0 && { created_by: creators }),
    },
    reason,
    creation_time: formatTimestamp(request.createdMs),
    expire_time: formatTimestamp(request.expiresMs),
    factors: request.factors.map((factor) => ({
      name: factor.name,
      group_names: requests.named(factor).groupNames,
      ...(factor.entityIds && { entity_names: requests.named(factor).entityIds ?? [] }),
      approvals: factor.approvals,
      given: approvers.filter((approver) => isMember(approver, factor)).length,
    })),
    needs: state === "pending" ? describeNamed(requests, requests.missing(request)) : "",
    authorizations: request.approvals.map(decision),
    ended: end ? { ...decision(end), reason: end.reason } : null,
    ...(subject.kind === "call" && subject.appliesOnApproval && { apply_on_approval: true }),
    ...(applied && { applied }),
    ...(request.loggedAs !== undefined && { logged_as: request.loggedAs }),
    ...(appliedIn !== undefined && { applied_in: appliedIn }),
    ...(version !== undefined && { version }),
  };
}
