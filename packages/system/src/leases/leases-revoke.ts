/**
 * `sys/leases/revoke` and Vault's older `sys/revoke`: revokes a lease. After the commit it can no longer be renewed;
 * the leader undoes its effect, and with `sync` the response waits for that.
 */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { revocationWarnings } from "@strongroom/core/lease";
import { AUTH_PREFIX } from "@strongroom/core/mounts";
import { type FieldSchemas, OUTSIDE_LIMIT_MS, refused, type Touch } from "@strongroom/logical";
import { commonPath, parsePattern } from "@strongroom/policy";
import { awaitRevocation } from "./await-revocation.ts";
import { LEASE_ID_IN_PATH, leaseIdOf, revocationOf } from "./lease-body.ts";

type Services = Pick<CoreServices, "dependencies" | "leases" | "mounts" | "namespaces">;

const FIELDS = {
  url_lease_id: { type: "string", aliases: ["lease_id"], meaning: "trimmed", description: "The ID of the lease." },
  lease_id: { type: "string", meaning: "trimmed", size: "medium", description: "The lease, if it is not in the path." },
  sync: { type: "bool", description: "Wait until the revocation is complete.", default: true },
} as const satisfies FieldSchemas;

/** Sent with status 202: the revocation is committed, but not complete. */
export const QUEUED = "All revocation operations queued successfully.";

export function leaseRevokePaths(services: Services): readonly SystemPath[] {
  return ["leases/revoke", "leases/revoke/*url_lease_id", "revoke", "revoke/*url_lease_id"].map((pattern) =>
    pathOf(services, pattern),
  );
}

function pathOf(services: Services, pattern: string): SystemPath {
  const { leases, dependencies } = services;
  return defineSystemPath({
    pattern,
    effect: {
      class: "revocation",
      sameAs: "leases/revoke",
      names: (_context, fields) => [{ url_lease_id: leaseIdOf(fields.get("url_lease_id"), fields.get("lease_id")) }],
      touches: (_context, fields) => tokensUnder(leaseIdOf(fields.get("url_lease_id"), fields.get("lease_id"))),
    },
    access: "policy",
    follows: "lease",
    ...(pattern.includes("*") && LEASE_ID_IN_PATH),
    idempotent: true,
    fields: FIELDS,
    operations: {
      update: {
        summary: "Revoke a lease.",
        longestMs: OUTSIDE_LIMIT_MS,
        handler: (context, fields) => {
          const leaseId = leaseIdOf(fields.get("url_lease_id"), fields.get("lease_id"));
          const found = leases.manager.find(context.transaction, leaseId, "write");
          if (found === undefined) {
            // Reports put the namespace before an id. Policies have not seen the id without it.
            const { transaction, followedPrefix: prefix } = context;
            if (!leases.manager.find(transaction, leaseId.slice(prefix.length), "write")) return { kind: "empty" };
            throw refused(`give the lease's ID without the namespace ${prefix} at its start`);
          }
          leases.manager.queue(context.transaction, found, { force: false });
          context.recordEnd?.({ kind: "lease", name: leaseId });
          if (!fields.get("sync")) return { kind: "empty", status: 202, warnings: [QUEUED] };
          context.doAfterCommit(async (commands, _revision, warn) => {
            await awaitRevocation(dependencies.store, context.request, async (tx) =>
              revocationOf(tx, leases, found.ref),
            );
            const uuids = [found.ref.mountUuid];
            warn(await commands.read((tx) => revocationWarnings(services, tx, uuids, context.nowMs)));
          });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Revoke a lease.",
    description:
      "A lease that does not exist counts as revoked. A failed revocation is retried, and reported in the response.",
  });
}

/** To revoke the lease of a login is to revoke its token. */
export function tokensUnder(prefix: string): readonly Touch[] {
  // A question about access may have wildcards.
  const mayBeLogin = commonPath(
    parsePattern(`${prefix}${prefix.endsWith("*") ? "" : "/"}`),
    parsePattern(`${AUTH_PREFIX}*`),
  );
  return mayBeLogin !== undefined ? [{ operation: "update", path: "auth/token/revoke" }] : [];
}
