/** `sys/leases/lookup`: one lease by id; with a prefix, the ids that begin with it. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { unknownLease } from "@strongroom/core/lease";
import { deniedByPolicy } from "@strongroom/core/request";
import { type FieldSchemas, listResponse } from "@strongroom/logical";
import { trimEnd } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { leaseBody, leaseIdOf } from "./lease-body.ts";
import { spellingsOf } from "./lease-spellings.ts";

type Services = Pick<CoreServices, "leases" | "mounts">;

export function leasesLookupPath(services: Services): SystemPath {
  const { leases } = services;
  return defineSystemPath({
    pattern: "leases/lookup",
    effect: "none",
    access: "policy",
    follows: "lease",
    fields: { lease_id: { type: "string", meaning: "trimmed", size: "medium", description: "The ID of the lease." } },
    operations: {
      update: {
        summary: "Show one lease.",
        handler: ({ transaction, nowMs }, fields) => {
          const found = leases.manager.find(transaction, leaseIdOf(undefined, fields.get("lease_id")), "write");
          if (found === undefined) throw unknownLease();
          const username = leases.manager.usernameOf(transaction, found);
          return { kind: "data", data: { ...leaseBody(found, nowMs), ...(username !== undefined && { username }) } };
        },
      },
      list: {
        summary: "List the first path segments of all lease IDs; needs sudo.",
        handler: async ({ sudo, transaction }) => {
          if (!sudo) throw deniedByPolicy();
          return listResponse(await children(services, transaction, ""));
        },
      },
    },
    synopsis: "Look up a lease.",
    description:
      "A lease that has ended but is not fully revoked has a state: revoking, or irrevocable after too many failures. That of a database user has its username.",
  });
}

export function leasesListPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "leases/lookup/*prefix",
    access: "sudo",
    mountedPath: "prefix",
    fields: {
      prefix: { type: "string", description: "The beginning of the lease IDs, up to a slash." },
    } satisfies FieldSchemas,
    operations: {
      list: {
        summary: "List the next path segments of the lease IDs.",
        handler: async (context, fields) => {
          const prefix = `${trimEnd(fields.get("prefix") ?? "", "/")}/`;
          return listResponse(await children(services, context.transaction, prefix));
        },
      },
    },
    synopsis: "Which leases there are.",
    description: "Directories end in a slash.",
  });
}

/** The next segments of the lease ids that begin with `prefix`, which is "" or ends with a slash. */
async function children({ leases, mounts }: Services, tx: Transaction, prefix: string): Promise<string[]> {
  const table = mounts.table(tx, "read");
  const { state, token } = table;
  const names = new Set<string>();
  for (const mount of [...state.mounts, token.entry, ...state.closing]) {
    const { path, uuid } = mount;
    const view = leases.rows.view(tx, uuid);
    if (path !== "" && prefix.startsWith(path)) {
      const place = { mount, prefix: prefix.slice(path.length) };
      for (const spelled of (await spellingsOf(tx, { rows: leases.rows, table }, place)).prefixes) {
        for (const name of await view.list(spelled.prefix)) names.add(name);
      }
    } else if (path.startsWith(prefix)) {
      const name = `${path.slice(prefix.length).split("/", 1)[0]}/`;
      if (!names.has(name) && (await view.walk("", { limit: 1 })).length > 0) names.add(name);
    }
  }
  return [...names].sort();
}
