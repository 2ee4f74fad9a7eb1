/** `sys/standing`: lists, stops and deletes links, webhooks and references, also in a locked namespace below the request's. */
import { isBehindSeal, type Namespace, namespaceOf } from "@strongroom/core/common";
import {
  type CoreServices,
  defineSystemPath,
  type SystemPath,
  type SystemTouchContext,
} from "@strongroom/core/endpoint";
import { findMount } from "@strongroom/core/mounts";
import type { Standing } from "@strongroom/core/standing";
import { formatTimestamp, type JsonValue, refused, type StandingOwner, withWarnings } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

type Services = Pick<CoreServices, "mounts" | "namespaces" | "standing">;
type Change = (tx: Transaction, namespace: Namespace, path: string) => boolean;

export function standingPaths(services: Services): readonly SystemPath[] {
  const { standing } = services;
  return [
    listPath(services),
    changePath(services, "stop", "Stop a link, a webhook or a reference until a token adopts it.", (...place) =>
      standing.stop(...place, "an operator has stopped it"),
    ),
    changePath(services, "delete", "Delete a link, a reference, or a webhook with its rotation.", (...place) =>
      standing.remove(...place),
    ),
  ];
}

function listPath({ namespaces, standing }: Services): SystemPath {
  return defineSystemPath({
    pattern: "standing",
    access: "sudo",
    operations: {
      read: {
        summary: "List the links, webhooks and references, with their owners.",
        async handler({ transaction: tx, namespace }) {
          const items: JsonValue[] = [];
          const warnings: string[] = [];
          for (const inner of [namespace, ...namespaces.tree(tx, "read").descendants(namespace)]) {
            const prefix = inner.path.slice(namespace.path.length);
            if (inner.closing) continue;
            if (isBehindSeal(inner)) warnings.push(`The namespace ${prefix} is sealed, so it was not examined.`);
            else for await (const each of standing.list(tx, inner)) items.push(itemOf(prefix, each));
          }
          return withWarnings({ kind: "data", data: { items } }, warnings);
        },
      },
    },
    synopsis: "Everything that sends or takes values without a token.",
    description: "The list covers the namespace and those below it, including locked ones.",
  });
}

/** A rotation or a reference belongs to the secret in its path. A link may belong to any folder of its mount. */
function changesOf({ mounts, namespaces }: Services, { transaction: tx }: SystemTouchContext, given: string) {
  const { namespace, path } = namespaces.tree(tx, "read").resolve(namespaceOf(tx), given);
  const mount = findMount(mounts.all(tx, "read").of(namespace.id), path);
  if (mount === undefined) return [];
  const below = path.slice(mount.entry.path.length);
  const name = mount.backend.route(below)?.captures.get("path") ?? "";
  return [{ name: given.slice(0, given.length - below.length) + name }];
}

function changePath(services: Services, verb: string, summary: string, change: Change): SystemPath {
  const { namespaces } = services;
  return defineSystemPath({
    pattern: `standing/${verb}`,
    effect: {
      class: "lock",
      touches: (_context, fields) => [{ operation: verb === "delete" ? "delete" : "update", path: fields.get("path") }],
      // Stopping only ends its owner's access, which must not wait.
      changes: (context, fields) => (verb === "delete" ? changesOf(services, context, fields.get("path")) : []),
    },
    access: "sudo",
    fields: {
      path: { type: "string", description: "The path as in the list, such as team/secret/links/aws.", default: "" },
    },
    operations: {
      update: {
        summary,
        handler({ transaction: tx, recordEnd }, fields) {
          const given = fields.get("path");
          const { namespace, path } = namespaces.tree(tx, "write").resolve(namespaceOf(tx), given);
          if (namespace.closing || !change(tx, namespace, path))
            throw refused(
              `there is no link, webhook or reference at ${JSON.stringify(given)}: sys/standing lists them`,
            );
          recordEnd?.({ kind: "object", name: `standing/${verb}/${given}` });
          return { kind: "empty" };
        },
      },
    },
    synopsis: summary,
    description: "The path may begin with a namespace below the request's, which may be locked.",
  });
}

function itemOf(
  prefix: string,
  { destination, kind, owner, path, policies, reason, state, uses }: Standing,
): JsonValue {
  return {
    destination,
    kind,
    owner: owner === undefined ? null : ownerBody(owner),
    path: prefix + path,
    policies,
    reason,
    state,
    uses: uses.map((use) => ({ capabilities: use.capabilities, path: prefix + use.path + (use.isFolder ? "*" : "") })),
  };
}

function ownerBody(owner: StandingOwner): JsonValue {
  return {
    accessor: owner.accessors[0] ?? "",
    display_name: owner.displayName,
    entity_id: owner.entityId,
    entity_name: owner.entityName,
    mount: owner.mount,
    roles: owner.roles,
    since: owner.sinceMs === undefined ? null : formatTimestamp(owner.sinceMs),
  };
}
