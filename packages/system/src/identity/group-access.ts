/** The settings with which a group lets entities ask for a membership with an end. */
import type { CoreServices } from "@strongroom/core/endpoint";
import type { Group, GroupAccess } from "@strongroom/core/identity";
import { type Fields, invalidField, refused, refusedField } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

const MAX_APPROVALS = 32;
const MAX_APPROVER_GROUPS = 64;
/** The longest time of a membership with an end. */
export const MAX_MEMBERSHIP_SECONDS: number = 366 * 86_400;

export const ACCESS_FIELDS = {
  approver_group_ids: {
    type: "comma-string-slice",
    refersTo: "group",
    description: "The groups whose members approve requests to join. Without any, the group takes no requests.",
  },
  required_approvals: {
    type: "int",
    description: "The number of approvals that a request to join needs (default: 1).",
  },
  max_access_ttl: { type: "duration", description: "The longest membership that an entity can ask for." },
} as const;

/** Returns the settings of a group after a write. Throws `LogicalError`. */
export function accessOf(
  services: Pick<CoreServices, "identities">,
  tx: Transaction,
  { access, type }: Group,
  fields: Pick<Fields<typeof ACCESS_FIELDS>, "get">,
): GroupAccess | undefined {
  const given = fields.get("approver_group_ids");
  const approverGroupIds = [...new Set(given ?? access?.approverGroupIds)];
  const approvals = fields.get("required_approvals") ?? access?.approvals ?? 1;
  const maxTtlSeconds = fields.get("max_access_ttl") ?? access?.maxTtlSeconds ?? 0;
  if (approverGroupIds.length === 0) {
    if (given !== undefined || maxTtlSeconds === 0) return undefined;
    throw refusedField("max_access_ttl needs approver_group_ids");
  }
  if (type === "external") throw refused("an external group gets its members from logins, so it takes no requests");
  if (approverGroupIds.length > MAX_APPROVER_GROUPS)
    throw invalidField(`a group has at most ${MAX_APPROVER_GROUPS} groups of approvers`);
  if (approvals < 1 || approvals > MAX_APPROVALS)
    throw invalidField(`required_approvals must be from 1 to ${MAX_APPROVALS}`);
  if (maxTtlSeconds === 0 || maxTtlSeconds > MAX_MEMBERSHIP_SECONDS) {
    throw refusedField("a group with approvers needs a max_access_ttl of at most 366 days");
  }
  const unknown = given?.find((id) => services.identities.groups.get(tx, id) === undefined);
  if (unknown !== undefined) throw refused(`invalid approver group ID ${JSON.stringify(unknown)}`);
  return { approverGroupIds, approvals, maxTtlSeconds };
}
