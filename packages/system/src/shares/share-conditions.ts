/** The conditions of shares. */

import { inNamespaceAsync, namespaceOf } from "@strongroom/core/common";
import type { ConditionSource } from "@strongroom/core/endpoint";
import { openNamespaces } from "@strongroom/core/expiring";
import type { Entity } from "@strongroom/core/identity";
import type { Factor } from "@strongroom/policy";
import { type ConditionKind, defineCondition } from "@strongroom/runtime";
import { authMountsOf } from "../access/login-names.ts";
import type { ReviewServices } from "../access/review.ts";
import type { Scope } from "./share-holders.ts";
import { foldersBelow } from "./share-list.ts";

export const APPROVER_MISSING: ConditionKind = defineCondition({
  name: "approver_missing",
  severity: "warning",
  scope: "cluster",
  summary: "Protected folders have no approver who can log in, so their changes wait for nobody.",
  remedy: "Name another one with a token that has `sudo`: `strongroom kv protect -emergency=REASON SUBJECT APPROVER`.",
});

export function approverConditions(services: ReviewServices): ConditionSource {
  return sourceOf(services, APPROVER_MISSING, async (scope) =>
    (await foldersWithoutApprover(scope)).map((name) => ({ name, listedAt: `sys/shares/${name}` })),
  );
}

/** Returns the protected folders of the transaction's namespace whose approvers cannot log in, or those that `leaverId` leaves so. */
export async function foldersWithoutApprover(scope: Scope, leaverId?: string): Promise<readonly string[]> {
  const { services, tx } = scope;
  const folders: string[] = [];
  if (!services.shares.isUsed(tx, namespaceOf(tx))) return folders;
  const logins = authMountsOf(scope, namespaceOf(tx));
  const hasUser = ({ mountAccessor, name }: Entity["aliases"][number]): boolean => {
    const mount = logins.get(mountAccessor);
    return (
      !!mount && mount.backend.passwords?.stateOf(services.mounts.storage(tx, mount), name.toLowerCase()) !== "absent"
    );
  };
  const canApprove = ({ id, disabled, aliases }: Entity) => id !== leaverId && !disabled && aliases.some(hasUser);
  for (const { mount } of foldersBelow(scope, "")) {
    for (const [folder, factor] of services.shares.factors(tx, mount)) {
      if (leaverId !== undefined && !(await hasPerson(scope, factor, ({ id }) => id === leaverId))) continue;
      if (!(await hasPerson(scope, factor, canApprove))) folders.push(mount.entry.path + folder);
    }
  }
  return folders;
}

async function hasPerson({ services, tx }: Scope, factor: Factor, counts: (one: Entity) => boolean): Promise<boolean> {
  const { entities, groups } = services.identities;
  const hasAny = async (ids: readonly string[]): Promise<boolean> => {
    for (const id of ids) {
      await tx.pacer.step();
      const entity = entities.surviving(tx, id);
      if (entity !== undefined && counts(entity)) return true;
    }
    return false;
  };
  if (await hasAny(factor.entityIds ?? [])) return true;
  const groupIds = new Set(factor.groupIds);
  for (const id of groupIds) {
    const group = groups.get(tx, id);
    if (group !== undefined && (await hasAny(await groups.memberIds(tx, id)))) return true;
    for (const member of group?.memberGroupIds ?? []) groupIds.add(member);
  }
  return false;
}

/** `find` runs in each open namespace. A viewer sees a subject if it may list `listedAt`. */
export function sourceOf(
  services: ReviewServices,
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
