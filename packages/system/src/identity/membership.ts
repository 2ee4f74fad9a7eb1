/** `identity/membership`: an operator grants and ends a group membership with an end. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { formatTimestamp, invalidField, refused } from "@strongroom/logical";
import { bindingCheck } from "./binding-check.ts";
import { MAX_MEMBERSHIP_SECONDS } from "./group-access.ts";
import { changesOf } from "./identity-effects.ts";

export function membershipPath(services: Pick<CoreServices, "identities" | "policies">): SystemPath {
  const { groups, entities } = services.identities;
  return defineSystemPath({
    pattern: "membership/:group_id/:entity_id",
    withoutTrash: "It ends access on purpose. A write grants the membership again.",
    effect: {
      class: "access",
      asksPolicies: true,
      touches: (_context, fields) => changesOf("group", [fields.get("group_id")]),
    },
    access: "policy",
    fields: {
      group_id: { type: "string", description: "The ID of an internal group.", default: "" },
      entity_id: { type: "string", description: "The ID of the entity.", default: "" },
      ttl: { type: "duration", description: "How long the membership lasts from now.", default: 0 },
    },
    operations: {
      update: {
        summary: "Make an entity a member for a limited time.",
        handler: (context, fields) => {
          const { transaction, nowMs } = context;
          const ttl = fields.get("ttl");
          if (ttl === 0 || ttl > MAX_MEMBERSHIP_SECONDS) throw invalidField("ttl must be from 1 second to 366 days");
          const group = groups.get(transaction, fields.get("group_id"));
          const entity = entities.get(transaction, fields.get("entity_id"));
          if (group?.type !== "internal") throw refused("there is no internal group with this ID");
          bindingCheck(services, context, "group", "changing a membership")(group);
          if (entity === undefined) throw refused("there is no entity with this ID");
          if (entity.groupIds.includes(group.id) && entity.groupEndsMs?.[group.id] === undefined) {
            throw refused("the entity is a member without an end: remove it from member_entity_ids first");
          }
          const endMs = Math.floor(nowMs) + ttl * 1000;
          groups.setMember(transaction, entity, group.id, endMs);
          groups.touch(transaction, [group.id]);
          return { kind: "data", data: { expire_time: formatTimestamp(endMs) } };
        },
      },
      delete: {
        summary: "End a membership before its time.",
        handler: (context, fields) => {
          const { transaction } = context;
          const [groupId, entity] = [fields.get("group_id"), entities.get(transaction, fields.get("entity_id"))];
          const group = groups.get(transaction, groupId);
          if (group !== undefined) bindingCheck(services, context, "group", "changing a membership")(group);
          if (entity?.groupIds.includes(groupId) !== true) return { kind: "empty" };
          if (entity.groupEndsMs?.[groupId] === undefined) {
            throw refused("the entity is a member without an end: remove it from member_entity_ids");
          }
          groups.setMember(transaction, entity, groupId, "none");
          groups.touch(transaction, [groupId]);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "A group membership with an end.",
    description:
      "The client must also be allowed to change the group. The end also ends the watches, leases and standing access that depended on it.",
  });
}
