/** An ACL policy in the trash. It returns with its incarnation, and so with its shares. */

import { isDeepStrictEqual } from "node:util";
import type { CoreServices, SystemContext, TrashKind } from "@strongroom/core/endpoint";
import type { StoredPolicy } from "@strongroom/core/policies";
import { valueOfContents } from "@strongroom/core/trash";
import { nameTaken, refused } from "@strongroom/logical";
import { Gains } from "../access/gains.ts";
import type { ReviewServices } from "../access/review.ts";
import { type History, type HistoryServices, VersionedPolicy } from "./policy-history.ts";

type Services = HistoryServices & ReviewServices;

interface TrashedPolicy {
  readonly name: string;
  readonly policy: StoredPolicy;
  readonly history: History;
}

/** `name` is in canonical form. Throws `LogicalError` for a built-in policy. */
export function deletePolicy(services: Services, context: SystemContext, name: string): void {
  const { transaction: tx, nowMs } = context;
  const versioned = new VersionedPolicy(services, tx, name, nowMs);
  const [policy, history] = [services.policies.stored(tx, name), versioned.current()];
  versioned.delete();
  if (policy === undefined || history === undefined) return;
  const value: TrashedPolicy = { name, policy, history };
  context.putInTrash?.(tx, { paths: [`policies/acl/${name}`, `policy/${name}`], value });
}

export function trashedPolicyKind(services: Services): TrashKind<TrashedPolicy> {
  return {
    noun: "policy",
    async restore(context, { name, policy, history }) {
      const { transaction: tx, nowMs } = context;
      if (services.policies.exists(tx, name)) throw nameTaken();
      if ((policy.expiresMs ?? Number.POSITIVE_INFINITY) <= nowMs)
        throw refused("the policy has expired meanwhile", "cannot_return");
      const gains = new Gains(services, context);
      await gains.addHoldersOf(name);
      new VersionedPolicy(services, tx, name, nowMs).revive(history);
      services.policies.restore(tx, name, policy);
      const { entries } = services.mounts.all(tx, "read");
      for (const { mountUuid, folder, role } of services.shares.of(tx, { kind: "policy", id: name })) {
        const path = entries.enabled(mountUuid)?.path.concat(folder);
        const shownBy = { path: `sys/shares/${path}`, operation: "list" } as const;
        if (path !== undefined) gains.add({ who: `holders of ${name}`, what: `${role} of ${path}` }, shownBy);
      }
      return gains.report();
    },
  };
}

/**
 * Lets a rollback of a policy that has ended continue the one in the trash, and so keep its shares. Call it before the text
 * is stored. Returns a warning if the trash does not have it.
 */
export function takeFromTrash(
  { policies, trash }: Pick<CoreServices, "policies" | "trash">,
  { transaction: tx, mount, nowMs }: SystemContext,
  { name, ended: { endedMs: _ended, ...history } }: { readonly name: string; readonly ended: History },
): readonly string[] {
  for (const entry of trash.at(tx, { mountUuid: mount.uuid, path: `policies/acl/${name}` }, nowMs)) {
    const kept = valueOfContents(trash.contents(tx, entry)) as TrashedPolicy;
    if (!isDeepStrictEqual(kept.history, history)) continue;
    policies.restore(tx, name, { ...kept.policy, expiresMs: undefined });
    trash.remove(tx, entry);
    return [];
  }
  return ["The trash does not have the policy, so any shares that it had stay ended."];
}
