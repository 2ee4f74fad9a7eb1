/** The conditions of shares. */
import { inNamespaceAsync, namespaceOf } from "@strongroom/core/common";
import type { ConditionSource } from "@strongroom/core/endpoint";
import { openNamespaces } from "@strongroom/core/expiring";
import { factorsOf } from "@strongroom/core/shares";
import type { Factor } from "@strongroom/policy";
import { type ConditionKind, defineCondition } from "@strongroom/runtime";
import { notedShares } from "./former-share.ts";
import type { Scope, ShareServices } from "./share-holders.ts";
import { foldersBelow } from "./share-list.ts";

export const APPROVER_MISSING: ConditionKind = defineCondition({
  name: "approver_missing",
  severity: "warning",
  scope: "cluster",
  summary: "Protected folders have no approver who can log in, so the changes of their editors wait for nobody.",
  remedy: "Name another one with `strongroom kv protect SUBJECT APPROVER`, or run `strongroom kv unprotect SUBJECT`.",
});

export const SHARE_UNCONVERTED: ConditionKind = defineCondition({
  name: "share_unconverted",
  severity: "warning",
  scope: "cluster",
  summary:
    "Shares of release 0.5.0, or the copies of rights that they made, are still policies, which can override other rules.",
  remedy:
    "Accept what the detail says and convert one with `strongroom write -f SUBJECT`, or end it with `strongroom delete SUBJECT`. " +
    "`strongroom list -detailed sys/former-shares` names all.",
});

export function approverConditions(services: ShareServices): ConditionSource {
  return sourceOf(services, APPROVER_MISSING, async (scope) =>
    (await foldersWithoutApprover(scope)).map((name) => ({ name, listedAt: `sys/shares/${name}` })),
  );
}

export function formerShareConditions(services: ShareServices): ConditionSource {
  const listedAt = "sys/former-shares/";
  return sourceOf(services, SHARE_UNCONVERTED, async (scope) =>
    (await notedShares(scope)).map(({ name, reason }) => ({ name: listedAt + name, detail: reason, listedAt })),
  );
}

/** Returns the protected folders of the transaction's namespace that no enabled entity approves, other than `leaverId`. */
export async function foldersWithoutApprover(scope: Scope, leaverId?: string): Promise<readonly string[]> {
  const { services, tx } = scope;
  const folders: string[] = [];
  for (const { mount } of services.shares.isUsed(tx, namespaceOf(tx)) ? foldersBelow(scope, "") : []) {
    for (const [folder, factor] of factorsOf(mount, services.shares.approvers(tx, mount)))
      if (!(await hasPerson(scope, factor, leaverId))) folders.push(mount.entry.path + folder);
  }
  return folders;
}

async function hasPerson({ services, tx }: Scope, factor: Factor, leaverId: string | undefined): Promise<boolean> {
  const { entities, groups } = services.identities;
  const isAnyEnabled = async (ids: readonly string[]): Promise<boolean> => {
    for (const id of ids) {
      await tx.pacer.step();
      const entity = entities.surviving(tx, id);
      if (entity?.disabled === false && entity.id !== leaverId) return true;
    }
    return false;
  };
  if (await isAnyEnabled(factor.entityIds ?? [])) return true;
  const groupIds = new Set(factor.groupIds);
  for (const id of groupIds) {
    const group = groups.get(tx, id);
    if (group !== undefined && (await isAnyEnabled(await groups.memberIds(tx, id)))) return true;
    for (const member of group?.memberGroupIds ?? []) groupIds.add(member);
  }
  return false;
}

/** `find` runs in each open namespace. A viewer sees a subject if it may list `listedAt`. */
function sourceOf(
  services: ShareServices,
  kind: ConditionKind,
  find: (scope: Scope) => Promise<readonly { name: string; detail?: string; listedAt: string }[]>,
): ConditionSource {
  return {
    kinds: [kind],
    namespaced: true,
    async search(survey) {
      const { tx, viewer } = survey;
      for (const { namespace, prefix } of openNamespaces(services, survey)) {
        for (const { name, detail, listedAt } of await inNamespaceAsync(tx, namespace, () => find({ services, tx })))
          if (viewer.may("list", prefix + listedAt)) survey.add(kind, { name: prefix + name, detail });
        await tx.pacer.step();
      }
    },
  };
}
