/** `sys/leases` and `sys/leases/count`: leases that could not be revoked. `sys/leases/tidy`: a check of all leases. */

import { namespaceOf } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { addLeaseTask, DUE_LEASES, irrevocableRange, mountUuidOf } from "@strongroom/core/lease";
import type { MountEntry } from "@strongroom/core/mounts";
import { type FieldSchemas, invalid, type JsonValue } from "@strongroom/logical";
import type { KeyedRow, Transaction } from "@strongroom/storage";
import { leaseConditions } from "./lease-conditions.ts";
import { visitRetried } from "./retried-leases.ts";

type Services = Pick<CoreServices, "mounts" | "namespaces">;

const FIELDS = {
  type: { type: "string", description: 'Only "irrevocable".', default: "irrevocable" },
  include_child_namespaces: { type: "bool", description: "Include the namespaces below this one.", default: false },
} as const satisfies FieldSchemas;

const MAX_LISTED = 10_000;

export function leasesPath(services: Pick<CoreServices, "leases" | "mounts" | "namespaces">): SystemPath {
  const { leases } = services;
  return defineSystemPath({
    pattern: "leases",
    conditions: leaseConditions(services),
    access: "sudo",
    fields: {
      ...FIELDS,
      limit: { type: "int", description: "Maximum number of leases to return.", default: MAX_LISTED },
    },
    operations: {
      read: {
        summary: "List irrevocable leases.",
        handler: async (context, fields) => {
          checkType(fields.get("type"));
          const limit = Math.min(MAX_LISTED, Math.max(0, fields.get("limit")));
          const { transaction, nowMs } = context;
          const visible = mountsInView(services, transaction, fields.get("include_child_namespaces"));
          const shown: JsonValue[] = [];
          const retried: JsonValue[] = [];
          let count = 0;
          const addTo = (list: JsonValue[], row: KeyedRow): void => {
            const mount = visible.get(mountUuidOf(row.key));
            if (mount === undefined || count++ >= limit) return;
            const ref = leases.rows.refOf(row);
            const error = leases.rows.get(transaction, ref)?.error ?? "";
            list.push({ error, lease_id: mount.path + ref.path });
          };
          for await (const row of transaction.rows(irrevocableRange())) addTo(shown, row);
          const irrevocable = { lease_count: count, leases: shown };
          const isComplete = await visitRetried(services, { tx: transaction, nowMs }, (row) => addTo(retried, row));
          const data = { ...irrevocable, ...(retried.length > 0 && { retried_leases: retried }) };
          const warnings = await parkedWarnings(transaction, visible);
          if (count > limit) warnings.push(`${count - limit} more are not shown`);
          if (!isComplete) warnings.push("too many leases are due soon to find all retried_leases");
          return { kind: "data", data, warnings };
        },
      },
    },
    synopsis: "Leases that could not be revoked.",
    description:
      "Their revocation failed six times, or fewer for those in retried_leases. It is retried until it works, or until they are revoked by force.",
  });
}

export function leasesCountPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "leases/count",
    access: "policy",
    fields: FIELDS,
    operations: {
      read: {
        summary: "Show the number of irrevocable leases.",
        handler: async (context, fields) => {
          checkType(fields.get("type"));
          const { transaction } = context;
          const visible = mountsInView(services, transaction, fields.get("include_child_namespaces"));
          const counts = new Map<string, number>();
          let total = 0;
          for await (const { key } of transaction.rows(irrevocableRange())) {
            const accessor = visible.get(mountUuidOf(key))?.accessor;
            if (accessor === undefined) continue;
            counts.set(accessor, (counts.get(accessor) ?? 0) + 1);
            total++;
          }
          const data = { counts: Object.fromEntries(counts), lease_count: total };
          return { kind: "data", data, warnings: await parkedWarnings(transaction, visible) };
        },
      },
    },
    synopsis: "The number of leases that could not be revoked.",
    description: "The numbers are grouped by the mount's accessor.",
  });
}

export function leasesTidyPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "leases/tidy",
    effect: "session",
    access: "policy",
    operations: {
      update: {
        summary: "Check all leases.",
        handler: ({ transaction, entropy }) => {
          addLeaseTask(transaction, dependencies.barrier, { type: "tidy" }, entropy);
          const warnings = ["The leases are being checked in the background. The leader's log shows the result."];
          return { kind: "empty", status: 202, warnings };
        },
      },
    },
    synopsis: "Check all leases.",
    description:
      "Revokes those whose token no longer exists, and repairs the index. Runs in the background on the leader.",
  });
}

/** The mounts whose leases the request covers, by UUID. */
function mountsInView(
  { mounts, namespaces }: Services,
  tx: Transaction,
  withChildren: boolean,
): ReadonlyMap<string, MountEntry> {
  const own = namespaceOf(tx);
  const below = withChildren ? namespaces.tree(tx, "read").descendants(own) : [];
  const entries = [own, ...below].flatMap(({ id }) => {
    const { state, token } = mounts.all(tx, "read").of(id);
    return [...state.mounts, ...state.closing, token.entry];
  });
  return new Map(entries.map((entry) => [entry.uuid, entry]));
}

function checkType(type: string): void {
  if (type !== "irrevocable") throw invalid('unknown type; the only one is "irrevocable"');
}

async function parkedWarnings(tx: Transaction, visible: ReadonlyMap<string, MountEntry>): Promise<string[]> {
  let count = 0;
  for await (const { key } of tx.rows(DUE_LEASES.parked)) if (visible.has(mountUuidOf(key))) count++;
  if (count === 0) return [];
  return [
    `${count} other leases have ended, and are revoked only after their namespace is unsealed or all members are upgraded`,
  ];
}
