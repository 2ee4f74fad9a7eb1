/** `sys/trash/restore/PATH`: undoes a deletion, or shows what that would do. */

import {
  type CoreServices,
  defineSystemPath,
  type Gain,
  type RestoreReport,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
  withoutTrailingSlash,
} from "@strongroom/core/endpoint";
import { lastMoveAt, movesSince } from "@strongroom/core/history";
import { checkApproved } from "@strongroom/core/policies";
import { deniedByPolicy, PermissionDeniedError } from "@strongroom/core/request";
import { deletedRows, valueOfContents } from "@strongroom/core/trash";
import {
  type Fields,
  invalidField,
  type LogicalResponse,
  type NEEDS_PREPARE,
  refused,
  type Touch,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { pathInSys } from "../mounts/trashed-mount.ts";
import {
  candidateIds,
  changesOf,
  creationsOf,
  type DeletedObject,
  deletedAt,
  type TrashScope,
} from "./deleted-object.ts";
import { entryBody } from "./entry-body.ts";
import { DELETED_PATH, restorableTest } from "./trash-list.ts";

type Services = Pick<CoreServices, "dependencies" | "identities" | "mounts" | "namespaces" | "policies" | "trash">;

export const ENTRY_ID = {
  type: "string",
  description: "The ID of the entry (default: the newest one of the path).",
  secret: false,
  default: "",
} as const;

const FIELDS = {
  path: DELETED_PATH,
  id: ENTRY_ID,
  to: { type: "string", description: "Another path for a mount, such as pki-old. It needs sudo.", default: "" },
} as const;

type Given = Fields<typeof FIELDS>;

/** The result of a rule's `prepare`, for the entry with that ID. */
interface Prepared {
  readonly id: string;
  readonly value: unknown;
}

const LOGINS_STAY_ENDED = "Its tokens do not return: its clients must log in again.";

export function trashRestorePath(services: Services, systems: () => readonly SystemBackend[]): SystemPath {
  const prepare = async (context: SystemContext, fields: Given): Promise<Prepared> => {
    const { transaction: tx } = context;
    const object = chosen(services, context, { services, systems: systems(), tx }, fields);
    const { entry } = object;
    if (object.owner === "system") return { id: entry.id, value: undefined };
    const storage = services.mounts.storage(tx, object.mount);
    const deleted = deletedRows(storage, services.trash.contents(tx, entry));
    return { id: entry.id, value: await object.rule.prepare?.(storage, deleted, entry.captures) };
  };
  return defineSystemPath({
    pattern: "trash/restore/*path",
    access: "policy",
    needsNoRule: true,
    mountedPath: "path",
    appliesOnApproval: "secrets",
    names: { path: withoutTrailingSlash },
    fields: FIELDS,
    effect: {
      class: "access",
      asksPolicies: true,
      touches: ({ transaction: tx }, fields) => touches({ services, systems: systems(), tx }, fields),
      changes({ transaction: tx }, fields) {
        const scope = { services, systems: systems(), tx };
        return deletedAt(scope, fields.get("path"), { id: fields.get("id"), nowMs: 0 }).flatMap((object) =>
          changesOf(object).map((change) => ({ ...change, by: creationsOf(scope, object) })),
        );
      },
    },
    source: (tx, fields) => candidateIds({ services, systems: systems(), tx }, fields.get("path"), fields.get("id")),
    operations: {
      read: {
        summary: "Show what a restore would do, or why it would fail.",
        effect: "none",
        writes: true,
        prepare,
        preparesOnDemand: true,
        async handler(context, fields) {
          const scope = { services, systems: systems(), tx: context.transaction };
          const response = await restore(services, context, scope, chosen(services, context, scope, fields), fields);
          context.transaction.discardWrites();
          return response;
        },
      },
      update: {
        summary: "Restore a deleted object.",
        prepare,
        preparesOnDemand: true,
        handler(context, fields) {
          const scope = { services, systems: systems(), tx: context.transaction };
          const object = chosen(services, context, scope, fields);
          const acl = services.policies.aclWith(scope.tx, context.token, context.bearer.identity, "write");
          const decisions = creationsOf(scope, object).map((each) => checkApproved(acl, each, context.approval));
          if (decisions.every(({ outcome }) => outcome !== "allowed")) throw deniedByPolicy();
          return restore(services, context, scope, object, fields);
        },
      },
    },
    synopsis: "Undo a deletion.",
    description:
      "The token needs no rule for this path, but the right to create the object without limits on its parameters. The gates " +
      "of that request apply. A restore never overwrites, and revives no token or lease.",
  });
}

/** The client learns nothing about an entry that it may not restore. Throws `LogicalError`. */
function chosen(services: Services, context: SystemContext, scope: TrashScope, fields: Given): DeletedObject {
  const path = fields.get("path");
  const objects = deletedAt(scope, path, { id: fields.get("id"), nowMs: context.nowMs });
  const object = objects.find(restorableTest(services, context, scope));
  if (object !== undefined) return object;
  throw refused(`the trash has nothing at ${JSON.stringify(path)} that this token may create`, "not_in_trash");
}

/** Returns the requests that create the object, at its old path and at the new one of a mount. */
function touches(scope: TrashScope, fields: Given): readonly Touch[] {
  // An entry whose time is over meets gates too, and is then refused by the handler.
  const objects = deletedAt(scope, fields.get("path"), { id: fields.get("id"), nowMs: 0 });
  const creations = objects.flatMap((object) => creationsOf(scope, object));
  const to = withoutTrailingSlash(fields.get("to"));
  const moved = to === "" ? [] : [`sys/${fields.get("path").startsWith("sys/auth/") ? "auth" : "mounts"}/${to}`];
  return [
    ...new Map(creations.map(({ path, operation }) => [path, { path, operation }])).values(),
    ...moved.map((path) => ({ path, operation: "update" as const })),
  ];
}

async function restore(
  services: Services,
  context: SystemContext,
  { tx }: TrashScope,
  object: DeletedObject,
  fields: Given,
): Promise<LogicalResponse> {
  const to = fields.get("to") || undefined;
  if (to !== undefined && (object.owner === "engine" || !object.kind.isMovable))
    throw invalidField("only a secrets engine or an auth method can return at another path");
  if (to !== undefined && !context.sudo) {
    throw new PermissionDeniedError(`permission denied: another path needs sudo on sys/trash/restore/${object.path}`);
  }
  const body = entryBody(services, tx, object);
  const report =
    object.owner === "system"
      ? await object.kind.restore(context, valueOfContents(services.trash.contents(tx, object.entry)), to)
      : await restoreRows(services, context, object);
  if ("kind" in report) return report;
  services.trash.remove(tx, object.entry);
  const { path, gains = [], warnings = [] } = report;
  const data = {
    ...body,
    restored_path: path === undefined ? object.path : object.mountPath + path,
    gains: gains.map(({ who, what }) => ({ who, what })),
  };
  return { kind: "data", data, warnings };
}

async function restoreRows(
  { dependencies, identities, mounts, trash }: Services,
  { transaction: tx, nowMs, presentMs, entropy, others, prepared, token }: SystemContext,
  { entry, path, mount, rule, isMountTrashed }: DeletedObject & { readonly owner: "engine" },
): Promise<RestoreReport | typeof NEEDS_PREPARE> {
  if (isMountTrashed) {
    const first = `sys/${pathInSys(mount.entry.path)}`;
    throw refused(`the mount of this ${entry.noun} is in the trash too: restore ${first} first`);
  }
  const storage = mounts.storage(tx, mount);
  const deleted = deletedRows(storage, trash.contents(tx, entry));
  const { id, value } = (prepared ?? {}) as Partial<Prepared>;
  const context = {
    storage,
    mount: mount.info,
    nowMs,
    presentMs,
    entropy,
    client: { displayName: token.displayName, entityId: token.entityId },
    mountWith: mounts.finder(tx),
    others: present(others, "a restore asks the policies"),
    prepared: id === entry.id ? value : undefined,
    async hasMoved(mountUuid: string, below: string): Promise<boolean> {
      const home = mounts.all(tx, "read").enabled(mountUuid)?.entry;
      const paths = (home ? [home.path, ...home.formerPaths] : []).map((each) => each + below);
      const moves = await movesSince(identities.rows, tx, paths, entry.lastMove ?? lastMoveAt(entry.deletedMs));
      // The row that numbers the moves is guarded.
      dependencies.barrier.answeredList(tx);
      // A move of a whole mount has no names, and keeps the mount's UUID.
      return moves.some(({ from, names }) => names !== undefined && from.mountUuid === mountUuid);
    },
  };
  if (rule.restore === undefined) deleted.putBack();
  const warnings = (await rule.restore?.(context, deleted, entry.captures)) ?? [];
  if ("kind" in warnings) return warnings;
  const role = mount.backend.loginRole?.(storage, entry.paths[0] ?? "");
  if (role === undefined) return { warnings };
  const gains: readonly Gain[] = role.policies.map((name) => ({ who: `logins of ${path}`, what: `policy ${name}` }));
  return { gains, warnings: role.isMapping ? warnings : [...warnings, LOGINS_STAY_ENDED] };
}
