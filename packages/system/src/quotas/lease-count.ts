/** `sys/quotas/lease-count`: limits for the number of leases, those of tokens included. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { addLeaseTask } from "@strongroom/core/lease";
import { createLeaseCount, deleteLeaseCount, leaseCount, type QuotaScope } from "@strongroom/core/quotas";
import { refused } from "@strongroom/logical";
import { ownMember, toHex } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { nameListPath } from "../common/name-list.ts";
import { namedTrash } from "../common/named-trash.ts";
import { requireScope, SCOPE_FIELDS, scopeIn } from "./quota-scope.ts";

export function leaseQuotasPath({ leaseQuotas }: Pick<CoreServices, "leaseQuotas">): SystemPath {
  return nameListPath({
    pattern: "quotas/lease-count",
    access: "policy",
    names: (tx) => Object.keys(leaseQuotas.all(tx)).sort(),
    summary: "List the names of all lease-count quotas.",
    synopsis: "The names of all lease-count quotas.",
    description: "A lease counts against the most specific one.",
  });
}

export function leaseQuotaPath(
  services: Pick<CoreServices, "dependencies" | "leaseQuotas" | "mounts" | "namespaces">,
): SystemPath {
  const { leaseQuotas } = services;
  const { barrier, entropy } = services.dependencies;
  const recount = (tx: Transaction, { path }: QuotaScope): void => {
    addLeaseTask(tx, barrier, { type: "recount", path }, entropy);
  };
  const trash = namedTrash({
    noun: "lease-count quota",
    path: (name) => `quotas/lease-count/${name}`,
    find: (tx, name) => ownMember(leaseQuotas.all(tx), name),
    put({ transaction }, name, deleted) {
      const quotas = leaseQuotas.all(transaction);
      requireScope(services, transaction, deleted, quotas);
      // Leases may still name the deleted counter, and must be counted again.
      const quota = { ...deleted, id: toHex(entropy.bytes(8)) };
      leaseQuotas.save(transaction, { ...quotas, [name]: quota });
      createLeaseCount(transaction, quota.id);
      recount(transaction, quota);
    },
  });
  return defineSystemPath({
    pattern: "quotas/lease-count/:name",
    repeatable: true,
    object: { noun: "lease-count quota", list: "quotas/lease-count", computed: ["counter"] },
    trash,
    effect: "access",
    access: "policy",
    fields: { ...SCOPE_FIELDS, max_leases: { type: "int", description: "The highest number of leases." } },
    operations: {
      read: {
        summary: "Show a lease-count quota, with the current number of its leases.",
        handler: ({ transaction }, fields) => {
          const name = fields.get("name");
          const quota = ownMember(leaseQuotas.all(transaction), name);
          if (quota === undefined) return { kind: "not-found" };
          const { id, inheritable, maxLeases, path, role } = quota;
          const counter = leaseCount(transaction, id);
          return {
            kind: "data",
            data: { counter, inheritable, max_leases: maxLeases, name, path, role, type: "lease-count" },
          };
        },
      },
      update: {
        summary: "Create or change a lease-count quota.",
        handler: async ({ transaction }, fields) => {
          const name = fields.get("name");
          const quotas = leaseQuotas.all(transaction);
          const before = ownMember(quotas, name);
          const scope = scopeIn(services, transaction, fields, quotas);
          const maxLeases = fields.get("max_leases") ?? before?.maxLeases ?? 0;
          if (maxLeases < 1) throw refused("'max_leases' is invalid");
          const id = before?.id ?? toHex(entropy.bytes(8));
          leaseQuotas.save(transaction, { ...quotas, [name]: { ...scope, id, maxLeases } });
          if (before === undefined) createLeaseCount(transaction, id);
          else if (before.path !== scope.path) recount(transaction, before);
          recount(transaction, scope);
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Delete a lease-count quota.",
        handler: (context, fields) => {
          const { transaction } = context;
          trash.keep(context, fields.get("name"));
          const quotas = leaseQuotas.all(transaction);
          const quota = ownMember(quotas, fields.get("name"));
          if (quota === undefined) return { kind: "empty" };
          const { [fields.get("name")]: _deleted, ...others } = quotas;
          leaseQuotas.save(transaction, others);
          deleteLeaseCount(transaction, quota.id);
          recount(transaction, quota);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Limit the number of leases and service tokens.",
    description: "A request for one more gets the status 429. The leader counts existing leases in the background.",
  });
}
