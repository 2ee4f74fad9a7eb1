import { isHeld } from "@strongroom/core/background";
import type { ConditionSource, ConditionSurvey, CoreServices } from "@strongroom/core/endpoint";
import { MOST_ROWS, pathTo, visitRows } from "@strongroom/core/expiring";
import { DUE_LEASES, irrevocableRange, leaseOwner, mountUuidOf } from "@strongroom/core/lease";
import { type ConditionKind, defineCondition } from "@strongroom/runtime";
import type { KeyedRow } from "@strongroom/storage";
import { visitRetried } from "./retried-leases.ts";

type Services = Pick<CoreServices, "leases" | "mounts" | "namespaces">;

export const REVOCATION_FAILING: ConditionKind = defineCondition({
  name: "revocation_failing",
  severity: "warning",
  scope: "cluster",
  summary: "Leases have ended but could not be revoked, so their credentials may still work.",
  remedy:
    "Repair the mount's connection, unseal its namespace or finish the upgrade; the leader keeps trying. " +
    "`strongroom read sys/leases include_child_namespaces=true` lists the leases that have failed.",
});

/** The subjects are mounts, each with the number of its leases. */
export function leaseConditions(services: Services): ConditionSource {
  return {
    kinds: [REVOCATION_FAILING],
    namespaced: true,
    async search(survey) {
      const { tx } = survey;
      const byMount = new Map<string, { readonly first: KeyedRow; count: number }>();
      const tally = (first: KeyedRow): void => {
        const found = byMount.getOrInsertComputed(mountUuidOf(first.key), () => ({ first, count: 0 }));
        found.count++;
      };
      let isComplete = await visitRetried(services, survey, tally);
      // A hold parks leases on purpose, and is a condition of its own.
      for (const range of isHeld(tx) ? [irrevocableRange()] : [irrevocableRange(), DUE_LEASES.parked])
        if (!(await visitRows(tx, range, tally))) isComplete = false;
      if (!isComplete) survey.doubt(REVOCATION_FAILING, `only the first ${MOST_ROWS} leases were examined`);
      for (const { first, count } of byMount.values()) {
        addMount(services, survey, first, count);
        await tx.pacer.step();
      }
    },
  };
}

function addMount(services: Services, survey: ConditionSurvey, first: KeyedRow, count: number): void {
  const { leases, mounts, namespaces } = services;
  const { tx, viewer } = survey;
  const ref = leases.rows.refOf(first);
  const namespace = namespaces.tree(tx, "read").ownerOf(leaseOwner(ref.path));
  const prefix = pathTo(survey, namespace);
  if (namespace === undefined || prefix === undefined || !viewer.may("read", `${prefix}sys/leases`)) return;
  const { state, token } = mounts.all(tx, "read").of(namespace.id);
  const mount = [...state.mounts, ...state.closing, token.entry].find(({ uuid }) => uuid === ref.mountUuid);
  const lease = leases.rows.get(tx, ref);
  // A lease that was revoked before its end does not record when.
  const sinceMs = lease !== undefined && lease.expireTimeMs <= survey.nowMs ? lease.expireTimeMs : undefined;
  const name = prefix + (mount?.path ?? ref.mountUuid);
  survey.add(REVOCATION_FAILING, { name, count, detail: lease?.error, sinceMs });
}
