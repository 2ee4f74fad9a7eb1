/**
 * `sys/remount`: moves a mount to another path. Rows, leases and accessors refer to the mount's UUID, so only the table
 * is written, and the move is complete when the response is sent.
 */

import { randomUuid } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { recordMove } from "@strongroom/core/history";
import { AUTH_PREFIX } from "@strongroom/core/mounts";
import { invalid } from "@strongroom/logical";
import {
  checkOutsideChildren,
  checkReserved,
  endOfMount,
  type MountCategory,
  mountPathOf,
  withMountMoved,
} from "../common/mount-change.ts";
import { requireSharesRestricted } from "../shares/moved-mount.ts";

const OWN_NAMESPACE = ": a mount moves only within its namespace, by a request to that namespace";

export function remountPath(
  services: Pick<CoreServices, "identities" | "mounts" | "namespaces" | "policies" | "shares">,
): SystemPath {
  const { mounts, namespaces } = services;
  return defineSystemPath({
    pattern: "remount",
    effect: {
      class: "setting",
      // Another engine could then serve the programs that read the old path.
      changes: (context, fields) => endOfMount(context, placeOf(fields.get("from")).path),
    },
    access: "sudo",
    reply: "top-level",
    fields: {
      from: {
        type: "string",
        meaning: "folder",
        description: 'The current path, such as "secret" or "auth/userpass".',
      },
      to: {
        type: "string",
        meaning: "folder",
        description: "The new path; an auth method stays below auth/.",
      },
    },
    operations: {
      update: {
        summary: "Move a mount.",
        handler: async ({ transaction, entropy, nowMs }, fields) => {
          const from = placeOf(fields.get("from"));
          const to = placeOf(fields.get("to"));
          if (from.category !== to.category) {
            throw invalid("auth methods must stay below auth/, and secrets engines outside of it");
          }
          if (from.path === to.path) throw invalid("invalid destination mount: path is the same as the source's");
          checkReserved(from.category, from.path, "remount");
          checkReserved(to.category, to.path, "mount");
          for (const { path } of [from, to]) checkOutsideChildren(namespaces, transaction, path, OWN_NAMESPACE);
          const moved = mounts.table(transaction, "write").state.mounts.find(({ path }) => path === from.path);
          if (moved) await requireSharesRestricted({ services, tx: transaction }, { ...moved, path: to.path });
          mounts.change(transaction, (state) => withMountMoved(state, from.path, to.path));
          if (moved && from.category === "auth") {
            const { predecessors } = services.identities.entities;
            predecessors.leave(transaction, moved);
            predecessors.arrive(transaction, { ...moved, path: to.path });
          }
          if (moved && from.category === "secret") {
            const endAt = (mountPath: string) => ({ mountPath, mountUuid: moved.uuid, path: "" });
            const move = { kind: "move", from: endAt(from.path), to: endAt(to.path) } as const;
            recordMove(services.identities.rows, transaction, move, nowMs);
          }
          const id = randomUuid(entropy);
          mounts.recordMove(transaction, { id, from: from.path, to: to.path });
          return { kind: "data", data: { migration_id: id } };
        },
      },
    },
    synopsis: "Move a mount.",
    description: "Only the path changes, not the data. Its leases can be renewed and revoked as before.",
  });
}

export function remountStatusPath({ mounts }: Pick<CoreServices, "mounts">): SystemPath {
  return defineSystemPath({
    pattern: "remount/status/:migration_id",
    access: "policy",
    fields: { migration_id: { type: "string", description: "The ID from the response of sys/remount." } },
    operations: {
      read: {
        summary: "Show the status of a move.",
        handler: ({ transaction }, fields) => {
          const id = fields.get("migration_id");
          const move = mounts.moves(transaction).find((candidate) => candidate.id === id);
          if (move === undefined) return { kind: "not-found" };
          const info = { source_mount: move.from, status: "success", target_mount: move.to };
          return { kind: "data", data: { migration_id: move.id, migration_info: info } };
        },
      },
    },
    synopsis: "The status of a move.",
    description:
      "Moves are complete when sys/remount responds, so the status is always success; the last hundred are kept.",
  });
}

function placeOf(raw: string | undefined): { readonly category: MountCategory; readonly path: string } {
  const given = (raw ?? "").replace(/^\//, "");
  if (given === "") throw invalid("both 'from' and 'to' path must be specified as a string");
  if (!given.startsWith(AUTH_PREFIX)) return { category: "secret", path: mountPathOf("secret", given) };
  return { category: "auth", path: mountPathOf("auth", given.slice(AUTH_PREFIX.length)) };
}
