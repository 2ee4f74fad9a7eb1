/** `sys/approvals/access`: asks for a group membership with an end. */
import { randomBase62 } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { Entity, GroupAccess } from "@strongroom/core/identity";
import type { JsonMembers } from "@strongroom/core/request";
import { formatDuration, invalidField, refused } from "@strongroom/logical";
import type { Factor } from "@strongroom/policy";
import { fromUtf8, present } from "@strongroom/runtime";
import { counted } from "./approval-metrics.ts";
import { withAwaited } from "./awaited-people.ts";
import { checkedReason, requireEntity } from "./checks.ts";
import { type FoundRequest, HeldRequests, type RequestServices } from "./held-requests.ts";
import { notify } from "./notices.ts";
import { requestBody } from "./request-body.ts";
import type { AskedAccess, HeldRequest } from "./request-rows.ts";

const ID_LENGTH = 24;
const PENDING_MS = 86_400_000;

export function accessPath(services: RequestServices & Pick<CoreServices, "budgets" | "dependencies">): SystemPath {
  const { groups } = services.identities;
  return defineSystemPath({
    pattern: "approvals/access",
    effect: "setting",
    access: "authenticated",
    follows: "token",
    fields: {
      group: { type: "string", description: "The name of the group.", default: "" },
      ttl: { type: "duration", description: "How long the membership lasts from its approval.", default: 0 },
      reason: { type: "string", description: "Why the membership is needed.", default: "" },
    },
    operations: {
      read: {
        summary: "List the groups that entities can ask to join.",
        handler: async (context) => {
          const { transaction, identity, namespace, pacer } = context;
          const { groupEndsMs = {} } = requireEntity(identity);
          const requests = new HeldRequests(services, context, namespace);
          const open: JsonMembers[] = [];
          for (const id of await groups.ids(transaction)) {
            await pacer.step(100);
            const group = groups.get(transaction, id);
            if (group?.access === undefined) continue;
            const { groupNames, approvals } = requests.named(factorOf(group.access));
            const ttl = Math.max(0, Math.floor(((groupEndsMs[id] ?? 0) - context.nowMs) / 1000));
            const limits = { max_access_ttl: group.access.maxTtlSeconds, required_approvals: approvals };
            open.push({ id, name: group.name, approver_group_names: groupNames, ...limits, membership_ttl: ttl });
          }
          return { kind: "data", data: { groups: open } };
        },
      },
      update: {
        summary: "Ask for a membership with an end.",
        handler: async (context, fields) => {
          const entity = requireEntity(context.identity);
          const [ttlSeconds, reason] = [fields.get("ttl"), checkedReason(fields.get("reason"))];
          if (ttlSeconds === 0 || reason === "") throw invalidField("a request for access needs a ttl and a reason");
          const group = groups.byName(context.transaction, fields.get("group"));
          if (group?.access === undefined) throw refused("no group with this name takes requests for access");
          const obstacle = whyUngrantable(entity, group.id, group.access, ttlSeconds);
          if (obstacle !== undefined) throw refused(obstacle);
          const requests = new HeldRequests(services, context, context.namespace);
          const asked: HeldRequest = {
            id: fromUtf8(randomBase62(context.entropy, ID_LENGTH)),
            subject: { kind: "access", groupId: group.id, groupName: group.name, ttlSeconds },
            requesterId: entity.id,
            reason,
            createdMs: requests.nowMs,
            expiresMs: requests.nowMs + PENDING_MS,
            factors: [factorOf(group.access)],
            approvals: [],
          };
          const request = requests.add(asked, context.token);
          notify(requests, request, "requested");
          context.doAfterCommit(counted(services, "request"));
          return { kind: "data", data: await withAwaited({ requests, request }, requestBody({ requests, request })) };
        },
      },
    },
    synopsis: "Ask to be a member of a group for a limited time.",
    description:
      "It needs no rule of its own: the group names its approvers and its longest time. The membership begins with the last approval.",
  });
}

/** Begins the membership, if today's settings of the group allow it. It never shortens one. Throws `LogicalError`. */
export function grantAccess({ requests, request }: FoundRequest, asked: AskedAccess): void {
  const [{ tx, nowMs }, { groupId, ttlSeconds }] = [requests, asked];
  const { groups } = requests.services.identities;
  const obstacle = obstacleOfAccess({ requests, request }, asked, (factors) => requests.missing(request, factors));
  if (obstacle !== undefined) throw refused(obstacle);
  const entity = present(requests.identityOf(request.requesterId)?.entity, "the requester was checked");
  groups.setMember(tx, entity, groupId, Math.max(nowMs + ttlSeconds * 1000, entity.groupEndsMs?.[groupId] ?? 0));
  groups.touch(tx, [groupId]);
}

/** Says why today's settings of the group do not allow the membership. `unmet` returns the factors that lack approvals. */
export function obstacleOfAccess(
  { requests, request }: FoundRequest,
  { groupId, ttlSeconds }: AskedAccess,
  unmet: (factors: readonly Factor[]) => readonly Factor[],
): string | undefined {
  const access = requests.services.identities.groups.get(requests.tx, groupId)?.access;
  if (access === undefined || unmet([factorOf(access)]).length > 0)
    return "the group has changed its approvers: the requester must make a new request";
  const entity = requests.identityOf(request.requesterId)?.entity;
  return entity && whyUngrantable(entity, groupId, access, ttlSeconds);
}

function whyUngrantable(entity: Entity, groupId: string, access: GroupAccess, ttlSeconds: number): string | undefined {
  if (ttlSeconds > access.maxTtlSeconds)
    return `the group grants access for at most ${formatDuration(access.maxTtlSeconds)}`;
  const isMember = entity.groupIds.includes(groupId) && entity.groupEndsMs?.[groupId] === undefined;
  return isMember ? "the requester is already a member of the group, without an end" : undefined;
}

function factorOf({ approverGroupIds, approvals }: GroupAccess): Factor {
  return { name: "approvers", groupNames: [], groupIds: approverGroupIds, approvals };
}
