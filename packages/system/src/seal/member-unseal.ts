/** `sys/member-unseal`: whether unsealed members unseal one that restarts. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { type MemberUnsealSettings, readMemberUnsealSettings, writeMemberUnsealSettings } from "@strongroom/core/node";
import type { JsonMembers } from "@strongroom/core/request";
import { type FieldSchemas, invalidField } from "@strongroom/logical";

const MIN_DOWNTIME_SECONDS = 60;
/** A week: a disk that was stolen longer ago must not get the root key. */
const MAX_DOWNTIME_SECONDS = 7 * 86_400;

const FIELDS = {
  enabled: { type: "bool", description: "Unseal members that restart. Default: false." },
  max_downtime: {
    type: "duration",
    description: "Unseal only members that were unsealed within this time, from 1m to 168h. Default: 1h.",
  },
  any_address: { type: "bool", description: "Also unseal members whose address has changed. Default: false." },
} as const satisfies FieldSchemas;

export function memberUnsealPath({ dependencies: { barrier } }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "member-unseal",
    object: { noun: "member-unseal settings", stays: "This cluster's custodians decide about them" },
    access: "sudo",
    fields: FIELDS,
    operations: {
      read: {
        summary: "Show whether members unseal each other.",
        handler: ({ transaction }) => ({
          kind: "data",
          data: settingsBody(readMemberUnsealSettings(transaction, barrier)),
        }),
      },
      update: {
        summary: "Change whether members unseal each other; omitted settings are kept.",
        handler: ({ transaction }, fields) => {
          const before = readMemberUnsealSettings(transaction, barrier);
          const maxDowntimeSeconds = fields.get("max_downtime") ?? before.maxDowntimeSeconds;
          if (maxDowntimeSeconds < MIN_DOWNTIME_SECONDS || maxDowntimeSeconds > MAX_DOWNTIME_SECONDS)
            throw invalidField("max_downtime must be from 1m to 168h");
          const after: MemberUnsealSettings = {
            enabled: fields.get("enabled") ?? before.enabled,
            maxDowntimeSeconds,
            anyAddress: fields.get("any_address") ?? before.anyAddress,
          };
          writeMemberUnsealSettings(transaction, barrier, after);
          return { kind: "data", data: settingsBody(after) };
        },
      },
    },
    synopsis: "Whether members unseal each other.",
    description:
      "If enabled, an unsealed member gives the root key to one that restarts. That member must prove its identity, and must have been " +
      "unsealed shortly before. Key shares are then needed only when all members are sealed.",
  });
}

function settingsBody({ enabled, maxDowntimeSeconds, anyAddress }: MemberUnsealSettings): JsonMembers {
  return { enabled, max_downtime: maxDowntimeSeconds, any_address: anyAddress };
}
