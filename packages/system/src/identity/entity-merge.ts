/** `identity/entity/merge`: merges entities. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { bindingCheck } from "./binding-check.ts";
import { changesOf } from "./identity-effects.ts";
import { type Merge, mergeEntities } from "./merge-entities.ts";
import { boundByCaller } from "./offboarded.ts";

export function entityMergePath(services: Pick<CoreServices, "dependencies" | "identities" | "policies">): SystemPath {
  const { identities } = services;
  const { entities } = identities;
  return defineSystemPath({
    pattern: "entity/merge",
    effect: {
      class: "access",
      asksPolicies: true,
      touches: (_context, fields) => [
        ...changesOf("entity", [fields.get("to_entity_id")]),
        ...changesOf("entity", fields.get("from_entity_ids") ?? []).map((each) => ({
          ...each,
          operation: "delete" as const,
        })),
      ],
    },
    access: "policy",
    fields: {
      from_entity_ids: { type: "comma-string-slice", refersTo: "entity", description: "The entities that end." },
      to_entity_id: { type: "string", refersTo: "entity", description: "The entity that stays.", default: "" },
      conflicting_alias_ids_to_keep: {
        type: "comma-string-slice",
        description: "The aliases that stay where two entities have one on the same mount.",
      },
      force: { type: "bool", description: "Replace the MFA secrets of the entity that stays.", default: false },
    },
    operations: {
      update: {
        summary: "Merge entities.",
        handler: async (context, fields) => {
          const { transaction, nowMs } = context;
          const toId = fields.get("to_entity_id");
          const fromIds = [...new Set(fields.get("from_entity_ids"))];
          if (toId === "") throw refused("missing entity id to merge to");
          if (fromIds.length === 0) throw refused("missing entity ids to merge from");
          if (fromIds.includes(toId)) throw refused("to_entity_id should not be present in from_entity_ids");
          const to = entities.get(transaction, toId);
          if (to === undefined) throw refused("entity id to merge to is invalid");
          const from = fromIds.map((id) => {
            const entity = entities.get(transaction, id);
            if (entity === undefined) throw refused("entity id to merge from is invalid");
            return entity;
          });
          const aliasIdsToKeep = fields.get("conflicting_alias_ids_to_keep") ?? [];
          const check = bindingCheck(services, context, "entity");
          const replacesSecrets = fields.get("force");
          const bound = boundByCaller(context);
          mergeEntities(transaction, identities, { to, from, aliasIdsToKeep, replacesSecrets, check, bound, nowMs });
          requireRestrictionsKept(services, transaction, { to, from });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Merge entities.",
    description:
      "The entity that stays gets the aliases, groups, tokens and second factors of the others. Its name, metadata and " +
      "policies do not change, and the policies of the others end.",
  });
}

/** The policies of the merged entities end. Throws `LogicalError` if a deny or a gate would end with them. */
function requireRestrictionsKept(
  { identities, policies }: Pick<CoreServices, "identities" | "policies">,
  tx: Transaction,
  { to, from }: Pick<Merge, "to" | "from">,
): void {
  // A membership with an end would keep a restriction only until then.
  const groupIds = [to, ...from].flatMap((entity) => entity.groupIds.filter((id) => !entity.groupEndsMs?.[id]));
  const { direct, inherited } = identities.groups.ofEntity(tx, { groupIds });
  const kept = new Set([to, ...direct, ...inherited].flatMap((holder) => holder.policies));
  for (const entity of from) {
    for (const name of entity.policies.filter((each) => !kept.has(each))) {
      const rule = policies.get(tx, name)?.rules.find(({ capabilities, gate }) => capabilities.has("deny") || gate);
      if (rule === undefined) continue;
      throw refused(
        `the merge would lift a ${rule.capabilities.has("deny") ? "deny" : "gate"} in the policy ${JSON.stringify(name)}: add the policy to ${to.id}, or remove it from ${entity.id}`,
      );
    }
  }
}
