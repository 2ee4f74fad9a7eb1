/** The entries of `sys/expiring` that are faults. */
import type { ConditionSource } from "@strongroom/core/endpoint";
import type { Entry, Source } from "@strongroom/core/expiring";
import { formatTimestamp } from "@strongroom/logical";
import { type ConditionKind, defineCondition, NEAR_END_MAX_MS } from "@strongroom/runtime";

export const ROTATION_FAILING: ConditionKind = defineCondition({
  name: "rotation_failing",
  severity: "warning",
  scope: "cluster",
  summary: "Scheduled rotations or links to cloud vaults fail, or are late.",
  remedy:
    "Remove the cause, or delete the role or setting; the leader tries again within minutes. " +
    "`strongroom expiring -within=0s` lists them all.",
});

export const CA_EXPIRING: ConditionKind = defineCondition({
  name: "ca_expiring",
  severity: "warning",
  scope: "cluster",
  summary: "Certificates of CAs that are in use are near their end.",
  remedy:
    "In a PKI mount, create a new issuer and make it the default and that of the roles. In a certificate login, replace the " +
    "role's certificate. `strongroom read SUBJECT` shows the old one.",
});

export function expiringConditions(sources: readonly Source[]): ConditionSource {
  return {
    kinds: [ROTATION_FAILING, CA_EXPIRING],
    namespaced: true,
    async search(survey) {
      const { nowMs } = survey;
      const add = ({ kind, name, detail, timeMs, nearEndMs = Number.POSITIVE_INFINITY }: Entry): void => {
        if (kind === "failed_rotation" || kind === "failed_link")
          survey.add(ROTATION_FAILING, { name, detail, sinceMs: timeMs });
        else if (timeMs !== undefined && nearEndMs <= nowMs) {
          const end = `${detail} is valid until ${formatTimestamp(timeMs)}`;
          survey.add(CA_EXPIRING, { name, detail: end, sinceMs: nearEndMs });
        }
      };
      const searches = [
        { entries: "failed_rotation", kind: ROTATION_FAILING, untilMs: nowMs },
        { entries: "ca", kind: CA_EXPIRING, untilMs: nowMs + NEAR_END_MAX_MS },
      ] as const;
      for (const { entries, kind, untilMs } of searches)
        for (const source of sources.filter(({ kinds }) => kinds.includes(entries)))
          await source.search({ ...survey, untilMs, add, warn: (text) => survey.doubt(kind, text) });
    },
  };
}
