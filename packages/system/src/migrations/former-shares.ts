/** `sys/former-shares`: converts or ends a share that is still a policy. Each is one command, so a crash leaves no half of one. */

import { namespaceOf } from "@strongroom/core/common";
import { defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { type Share, whyUnshareable } from "@strongroom/core/shares";
import { canonicalPolicyName, LogicalError, refused } from "@strongroom/logical";
import type { ShareHolder } from "@strongroom/policy";
import { clusterVersionOf, VERSION_OF } from "@strongroom/storage";
import type { Review } from "../access/review.ts";
import { HeldRequests } from "../approvals/held-requests.ts";
import { VersionedPolicy } from "../policies/policy-history.ts";
import { sourceOf } from "../shares/share-conditions.ts";
import { currentHolder, type Scope } from "../shares/share-holders.ts";
import { folderAt } from "../shares/share-list.ts";
import {
  FORMER_PREFIX,
  type FormerShare,
  forgetFormerShare,
  formerShareOf,
  noteFormerShare,
  noteOf,
  notesOf,
} from "./former-share.ts";
import type { MigrationServices } from "./migration.ts";
import { SHARE_UNCONVERTED } from "./migration-conditions.ts";
import { writingPolicies } from "./protections.ts";

export type Conversion = Pick<Review, "tx" | "nowMs"> & { readonly services: MigrationServices };

const ROUTE = "sys/former-shares/";
const MEMBERS_MAX = 100;
/** The note on an approver that is stored as a row. Release 0.6.0 has written this text, so it must not change. */
export const STILL_NAMED = "the gate of another former share names its group: convert or end that one first";

export function formerSharesPath(services: MigrationServices): SystemPath {
  const open = (context: SystemContext, name: string): readonly [Conversion, FormerShare] => {
    const { transaction: tx, nowMs } = context;
    const former = formerShareOf(services.policies.get(tx, canonicalPolicyName(name)));
    if (former === undefined) throw refused("no policy with this name is a share of release 0.5.0");
    return [{ services, tx, nowMs }, former];
  };
  return defineSystemPath({
    pattern: "former-shares/*name",
    withoutTrash: "It ends access on purpose. Share the folder again.",
    caseless: true,
    effect: {
      class: "access",
      sharesRows: "it replaces a policy and a group by shares",
      touches: (_context, fields, operation) =>
        operation === "list"
          ? []
          : [
              { operation: "update", path: "sys/shares/*" },
              { operation: "delete", path: `sys/policies/acl/${fields.get("name")}` },
              { operation: "delete", path: `identity/group/name/${fields.get("name")}` },
            ],
    },
    access: "sudo",
    conditions: sourceOf(services, SHARE_UNCONVERTED, async (scope) =>
      (await notesOf(scope)).map(({ name, reason }) => ({ name: ROUTE + name, detail: reason, listedAt: ROUTE })),
    ),
    fields: {
      name: { type: "string", description: "The name of the policy, such as share/ann-viewer-1a2b3c4d.", default: "" },
    },
    operations: {
      list: {
        summary: "List the shares that are still policies, with the reasons.",
        handler: async ({ transaction: tx }) => {
          const info = new Map((await notesOf({ services, tx })).map(({ name, reason }) => [name, { reason }]));
          return info.size === 0
            ? { kind: "not-found" }
            : { kind: "data", data: { keys: [...info.keys()].sort(), key_info: info } };
        },
      },
      update: {
        summary: "Convert a share, although a holder may gain by it.",
        handler: async (context, fields) => {
          const [conversion, former] = open(context, fields.get("name"));
          const origin = context.origin("sudo");
          const shares = (await sharesFor(conversion, former)).map((share) => ({ ...share, origin }));
          const place = former.role === "approver" ? folderAt(conversion, former.folder) : undefined;
          const isCurrent = clusterVersionOf(conversion.tx) >= VERSION_OF.protections;
          // The migration of protections has run before this one existed.
          if (place && isCurrent && !services.shares.factors(conversion.tx, place.mount).has(place.folder)) {
            const writers = await writingPolicies(conversion, place);
            services.shares.putDirectWriters(conversion.tx, place, { writers, isUnreviewed: true });
          }
          if (await convert(conversion, former, shares)) return releaseApprovers(conversion, former);
          noteFormerShare(conversion, { name: former.policy.name, reason: STILL_NAMED });
          return { kind: "empty", warnings: [`The approver is stored, but the policy stays, because ${STILL_NAMED}.`] };
        },
      },
      delete: {
        summary: "End such a share or a copy of rights: delete its policy and its group.",
        handler: (context, fields) => {
          const [conversion, former] = open(context, fields.get("name"));
          remove(conversion, former);
          return releaseApprovers(conversion, former);
        },
      },
    },
    synopsis: "The shares of release 0.5.0 that are still policies.",
    description:
      "The leader has converted those by which nobody gains a right. A conversion drops what was added to the policy by hand.",
  });
}

/** Returns a share for each present member of the group, since that has followed merges and imports. Throws `LogicalError`. */
export async function sharesFor(scope: Scope, former: FormerShare): Promise<readonly Share[]> {
  const { services, tx } = scope;
  const { policy, role, to } = former;
  if (role === "kept")
    throw refused(`it is a copy of the rights of ${to.name} in ${former.folder}, which can only be ended`);
  const place = folderAt(scope, former.folder);
  if (place === undefined || whyUnshareable(place) !== undefined) throw refused(`${former.folder} cannot be shared`);
  requireProtected(scope, former);
  const { expiresMs } = services.policies.withExpiry(tx, policy.name);
  const shareWith = (kind: ShareHolder["kind"], id: string, untilMs = Infinity): Share => {
    const endMs = Math.min(untilMs, expiresMs ?? Infinity);
    if (role === "approver" && endMs < Infinity) throw refused("an approver cannot have an end");
    const { name } = currentHolder(scope, { kind, id, name: kind === "policy" ? id : to.name });
    return {
      mountUuid: place.mount.entry.uuid,
      folder: place.folder,
      role,
      holder: { kind, id, name },
      incarnation: kind === "policy" ? services.policies.lifeOf(tx, id)?.incarnation : undefined,
      ...(endMs < Infinity && { endMs }),
    };
  };
  if (to.kind === "application") return [shareWith("policy", policy.name)];
  const { groups, entities } = services.identities;
  const found = groups.byName(tx, policy.name);
  const group = found?.policies.includes(policy.name) ? found : undefined;
  const shares = (group?.memberGroupIds ?? []).map((id) => shareWith("group", id));
  for (const id of group ? await groups.someMemberIds(tx, group.id, MEMBERS_MAX + 1) : [])
    shares.push(shareWith("entity", id, entities.get(tx, id)?.groupEndsMs?.[group?.id ?? ""]));
  if (shares.length > MEMBERS_MAX)
    throw refused(`its group has more than ${MEMBERS_MAX} members: share the folder with a group of them`);
  // A folder stays protected when its approver is gone.
  return shares.length === 0 && role === "approver" ? [shareWith("entity", "deleted")] : shares;
}

/** Stores the shares in place of the policy. Returns false for an approver whose policy and group must stay. */
export async function convert(conversion: Conversion, former: FormerShare, shares: readonly Share[]): Promise<boolean> {
  const { services, tx, nowMs } = conversion;
  const { name, rules } = former.policy;
  const stays = former.role === "approver" && (await isNamedByGate(conversion, name));
  // An approver that was stored earlier may have been replaced since, and must not come back.
  const isStored = noteOf(conversion, name)?.reason === STILL_NAMED;
  for (const share of isStored ? [] : shares) services.shares.add(tx, share);
  if (stays) return false;
  if (former.role === "approver") {
    const ids = (kind: string): string[] => shares.flatMap(({ holder }) => (holder.kind === kind ? holder.id : []));
    const requests = new HeldRequests(services, { transaction: tx, nowMs }, namespaceOf(tx));
    await requests.replaceGroup(name, { groupIds: ids("group"), entityIds: ids("entity") });
  }
  if (former.to.kind !== "application") {
    remove(conversion, former);
    return true;
  }
  // Its tokens and its role keep the policy, and have the folder through it.
  const own = rules.filter(({ pattern }) => pattern.startsWith("auth/token/") && pattern.endsWith("-self"));
  const lines = own.map(
    ({ pattern, capabilities }) =>
      `path ${JSON.stringify(pattern)} { capabilities = ${JSON.stringify([...capabilities])} }\n`,
  );
  const text = `# An application holds this policy, and a folder is shared with it.\n${lines.join("")}`;
  const { expiresMs } = services.policies.withExpiry(tx, name);
  new VersionedPolicy(services, tx, name, nowMs).record(text, {}, { casRequired: false, expiresMs });
  services.policies.put(tx, name, text, expiresMs);
  forgetFormerShare(conversion, name);
  return true;
}

/** Finishes the conversion of the approvers whose policies stayed only for the gate of a share that is now gone. */
async function releaseApprovers(conversion: Conversion, gone: FormerShare): Promise<{ readonly kind: "empty" }> {
  for (const approver of approversOf(conversion, gone)) {
    if (noteOf(conversion, approver.policy.name)?.reason !== STILL_NAMED) continue;
    const shares = await sharesFor(conversion, approver).catch((error: unknown) => {
      // An approver that was changed since then stays for the operator.
      if (error instanceof LogicalError && error.code === "invalid_request") return undefined;
      throw error;
    });
    if (shares !== undefined) await convert(conversion, approver, shares);
  }
  return { kind: "empty" };
}

/** A group that an operator has put to another use only loses the policy. */
function remove(conversion: Conversion, { policy: { name } }: FormerShare): void {
  const { services, tx, nowMs } = conversion;
  const { groups } = services.identities;
  const group = groups.byName(tx, name);
  if (group !== undefined) {
    const policies = group.policies.filter((each) => each !== name);
    const isUsed =
      policies.length + group.parentIds.length + services.shares.of(tx, { kind: "group", id: group.id }).length > 0;
    groups.save(tx, group, isUsed ? { ...group, policies } : undefined);
  }
  new VersionedPolicy(services, tx, name, nowMs).delete();
  forgetFormerShare(conversion, name);
}

/** An editor must not lose its gate because it is converted before the folder's approvers. */
function requireProtected(scope: Scope, former: FormerShare): void {
  const { services, tx } = scope;
  for (const approver of approversOf(scope, former)) {
    const place = folderAt(scope, approver.folder);
    if (place && !services.shares.approvers(tx, place.mount).some(({ folder }) => folder === place.folder))
      throw refused(`its gate names the approver ${approver.policy.name}: convert or end that one first`);
  }
}

/** Returns the former shares whose groups the gates of this one name. */
function approversOf({ services, tx }: Scope, { policy }: FormerShare): readonly FormerShare[] {
  const names = policy.rules.flatMap(({ gate }) => gate?.factors ?? []).flatMap(({ groupNames }) => groupNames);
  return [...new Set(names)].flatMap((name) => formerShareOf(services.policies.get(tx, name)) ?? []);
}

async function isNamedByGate({ services, tx }: Scope, group: string): Promise<boolean> {
  for (const name of await services.policies.namesBelow(tx, FORMER_PREFIX)) {
    if (tx.unguarded(() => services.policies.textOf(tx, name))?.includes(JSON.stringify(group))) return true;
    await tx.pacer.step();
  }
  return false;
}
