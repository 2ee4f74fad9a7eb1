/** `sys/leases/renew` and Vault's older `sys/renew`: extends a lease within the limits of its engine and mount. */

import { calculateTtl } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { boundWarning, secondsUntil } from "@strongroom/core/identity";
import type { FoundLease } from "@strongroom/core/lease";
import { EngineWork, type Mount, withDeadline } from "@strongroom/core/mounts";
import {
  beforeCutOver,
  type FieldSchemas,
  type Fields,
  type HeldLease,
  type LeaseGrant,
  NEEDS_PREPARE,
  OUTSIDE_LIMIT_MS,
  refused,
} from "@strongroom/logical";
import { LEASE_ID_IN_PATH, leaseIdOf } from "./lease-body.ts";
import { requireRenewalRight } from "./renewal-right.ts";

type Services = Pick<
  CoreServices,
  "bounds" | "dependencies" | "leases" | "mounts" | "passwordPolicies" | "policies" | "tokens"
>;

const FIELDS = {
  url_lease_id: { type: "string", aliases: ["lease_id"], meaning: "trimmed", description: "The ID of the lease." },
  lease_id: { type: "string", meaning: "trimmed", size: "medium", description: "The lease, if it is not in the path." },
  increment: {
    type: "duration",
    description: "New lifetime from now (default: the original one).",
    default: 0,
  },
} as const satisfies FieldSchemas;

export function leaseRenewPaths(services: Services): readonly SystemPath[] {
  return ["leases/renew", "leases/renew/*url_lease_id", "renew", "renew/*url_lease_id"].map((pattern) =>
    pathOf(services, pattern),
  );
}

function pathOf(services: Services, pattern: string): SystemPath {
  return defineSystemPath({
    pattern,
    effect: {
      class: "session",
      sameAs: "leases/renew",
      names: (_context, fields) => [{ url_lease_id: leaseIdOf(fields.get("url_lease_id"), fields.get("lease_id")) }],
    },
    access: "policy",
    follows: "lease",
    ...(pattern.includes("*") && LEASE_ID_IN_PATH),
    fields: FIELDS,
    operations: {
      update: {
        summary: "Renew a lease.",
        longestMs: OUTSIDE_LIMIT_MS,
        preparesOnDemand: true,
        prepare: async (context, fields) => {
          const { mount, held } = renewalOf(services, context, fields);
          return mount.backend.renewOutside?.({ mount: mount.info, deadlineMs: context.request.deadlineMs }, held);
        },
        handler: async (context, fields) => {
          const renewal = renewalOf(services, context, fields);
          if (renewal.mount.backend.renewOutside !== undefined && context.prepared === undefined) return NEEDS_PREPARE;
          const warnings = await renew(services, context, renewal);
          return { kind: "empty", ...(warnings.length === 0 ? {} : { warnings }) };
        },
      },
    },
    synopsis: "Renew a lease.",
    description:
      "A renewal is limited by the maximum TTL of the lease's role and mount, counted from its creation. " +
      "The lease's token, or the client, must still have the right that made it.",
  });
}

interface Renewal {
  readonly entry: FoundLease["entry"];
  readonly mount: Mount;
  /** The end of the first timed membership that bounds the lease. */
  readonly endMs: number;
  readonly leftSeconds: number;
  readonly held: HeldLease;
}

/** Throws `LogicalError` unless the client may renew the lease. */
function renewalOf(services: Services, context: SystemContext, fields: Fields<typeof FIELDS>): Renewal {
  const { leases, mounts } = services;
  const { transaction, nowMs } = context;
  const found = leases.manager.find(
    transaction,
    leaseIdOf(fields.get("url_lease_id"), fields.get("lease_id")),
    "write",
  );
  if (found?.entry.state === "live" && leases.manager.awaitsCutOver(transaction, found.entry)) {
    throw refused(beforeCutOver("renews this lease"));
  }
  const { ref, entry, leaseId } = checked(found, nowMs);
  const { byUuid, byPath } = mounts.table(transaction, "read");
  const mount = byUuid.get(ref.mountUuid);
  // Leases of a closing mount cannot be renewed.
  if (mount === undefined || byPath.get(mount.entry.path) !== mount) throw refused("lease not found");
  const { issueTimeMs, expireTimeMs } = entry;
  const internal = leases.internals.decrypt(transaction, ref, entry.internal);
  const path = ref.path.slice(0, Math.max(0, ref.path.lastIndexOf("/")));
  const isTimed = context.bearer.identity.endMs !== undefined;
  const bounds = entry.origin?.bounds ?? (isTimed ? services.bounds.recorded(transaction, context.token, leaseId) : []);
  const endMs = services.bounds.endOf(transaction, bounds);
  const leftSeconds = secondsUntil(endMs, nowMs);
  requireRenewalRight(services, context, { mount, path, tokenHash: entry.tokenHash });
  const incrementSeconds = fields.get("increment");
  return {
    entry,
    mount,
    endMs,
    leftSeconds,
    held: { leaseId, path, issueTimeMs, expireTimeMs, incrementSeconds, internal },
  };
}

async function renew(
  services: Services,
  context: SystemContext,
  { entry, mount, endMs, leftSeconds, held }: Renewal,
): Promise<readonly string[]> {
  const { leases, mounts } = services;
  const { transaction, nowMs, presentMs, entropy } = context;
  const { leaseId, issueTimeMs, incrementSeconds, internal } = held;
  const world = { storage: mounts.storage(transaction, mount), nowMs, presentMs, mount: mount.info, entropy };
  const prepared = context.prepared as LeaseGrant | undefined;
  const granted = prepared ?? (await mount.backend.renew?.(world, held)) ?? { ...entry, internal };
  const limited = calculateTtl({
    incrementSeconds,
    ttlSeconds: granted.ttlSeconds,
    maxTtlSeconds: granted.maxTtlSeconds,
    explicitMaxTtlSeconds: 0,
    periodSeconds: 0,
    mount: mount.info.config,
    issueTimeMs,
    nowMs,
  });
  const ttlSeconds = Math.min(limited.ttlSeconds, leftSeconds);
  const renewed = { expireTimeMs: Math.floor(nowMs) + ttlSeconds * 1000, internal: granted.internal };
  leases.manager.renew(transaction, leaseId, { ...renewed, renewable: granted.renewable });
  if (mount.backend.extend !== undefined) {
    extendAfterCommit(services, context, mount, { ...held, ...renewed });
  }
  context.answerLease({ leaseId, renewable: granted.renewable, ttlSeconds });
  return ttlSeconds < limited.ttlSeconds ? [...limited.warnings, boundWarning(endMs)] : limited.warnings;
}

/** If the extension fails, so does the request: the client then renews again, which extends it again. */
function extendAfterCommit(
  { mounts, passwordPolicies, dependencies }: Services,
  context: SystemContext,
  { backend, info }: Mount,
  lease: HeldLease,
): void {
  const { clock, timers } = dependencies;
  const { pacer } = context;
  const { deadlineMs, signal } = context.request;
  context.doAfterCommit((commands) =>
    withDeadline({ clock, timers, deadlineMs, signal }, async (limited) => {
      const parts = { ...dependencies, mounts, passwordPolicies, mount: info, signal: limited, pacer, commands };
      await backend.extend?.(new EngineWork(parts), lease);
    }),
  );
}

/** Returns the lease if it can be renewed. Throws `LogicalError`. */
function checked(found: FoundLease | undefined, nowMs: number): FoundLease {
  if (found === undefined || found.entry.state !== "live") throw refused("lease not found");
  if (found.entry.expireTimeMs <= nowMs) throw refused("lease expired");
  if (found.entry.kind === "token") throw refused("tokens cannot be renewed through this endpoint");
  if (!found.entry.renewable) throw refused("lease is not renewable");
  return found;
}
