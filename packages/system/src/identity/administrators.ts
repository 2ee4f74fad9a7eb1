/** `sys/administrators`: the group whose logins only administrators can change. Only the root namespace has this endpoint. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { administratorsGroup, nameAdministrators } from "@strongroom/core/identity";
import { invalidField, refused } from "@strongroom/logical";
import { clusterVersionOf, type Transaction, VERSION_OF } from "@strongroom/storage";

export function administratorsPath({ identities }: Pick<CoreServices, "identities">): SystemPath {
  return defineSystemPath({
    pattern: "administrators",
    access: "sudo",
    effect: { class: "access", withoutObject: "the cluster has one such setting, and no other route changes it" },
    fields: { group_id: { type: "string", description: "The ID of a group with a policy. Empty for none." } },
    operations: {
      read: {
        summary: "Show the group of the administrators.",
        handler({ transaction: tx }) {
          requireUpgraded(tx);
          const group = administratorsGroup(identities, tx);
          return { kind: "data", data: { group_id: group?.id ?? "", group_name: group?.name ?? "" } };
        },
      },
      update: {
        summary: "Name the group of the administrators.",
        handler({ transaction: tx }, fields) {
          const id = fields.get("group_id");
          if (id === undefined) throw invalidField("group_id is required");
          requireUpgraded(tx);
          if (id !== "" && !identities.groups.get(tx, id)?.policies.length)
            throw refused("there is no group with this ID that has a policy");
          nameAdministrators(identities, tx, id);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "The group whose logins only administrators can change.",
    description:
      "An administrator is a token with root, or with all policies of this group. No other token can change the group, its policies, " +
      "its members' entities, aliases, users and second factors, their auth methods, or this setting. `strongroom setup` and an import name the group.",
  });
}

function requireUpgraded(tx: Transaction): void {
  if (clusterVersionOf(tx) < VERSION_OF.administrators)
    throw refused("guarding the administrators needs all members upgraded", "older_cluster");
}
