/** `sys/trash` and `sys/trash/entries/PATH`: what was deleted, as far as the client could restore it. */
import {
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
  withoutTrailingSlash,
} from "@strongroom/core/endpoint";
import { newestFirst, type TrashEntry } from "@strongroom/core/trash";
import { flatMapPaced, invalidField } from "@strongroom/logical";
import { creationsOf, type DeletedObject, deletedAt, deletedObject, type TrashScope } from "./deleted-object.ts";
import { entryBody, isNamed } from "./entry-body.ts";

type Services = Pick<CoreServices, "identities" | "mounts" | "namespaces" | "policies" | "trash">;

const DEFAULT_LIMIT = 1000;
const MAX_LIMIT = 10_000;

export const DELETED_PATH = {
  type: "string",
  description: "The path that was deleted, such as sys/mounts/pki or secret/metadata/db.",
  default: "",
} as const;

export function trashListPaths(services: Services, systems: () => readonly SystemBackend[]): readonly SystemPath[] {
  const scopeOf = ({ transaction }: SystemContext): TrashScope => ({ services, systems: systems(), tx: transaction });
  return [
    defineSystemPath({
      pattern: "trash",
      access: "authenticated",
      fields: {
        prefix: { type: "string", description: "Only paths that begin with this text.", default: "" },
        since: { type: "duration", description: "Only deletions of this last span, such as 10m." },
        by: {
          type: "string",
          description: "Only deletions by this entity, user, role or token accessor.",
          default: "",
        },
        limit: { type: "int", description: `The number of entries, at most ${MAX_LIMIT}.`, default: DEFAULT_LIMIT },
        after: { type: "string", description: "The member next of the previous page.", default: "" },
      },
      operations: {
        read: {
          summary: "List the trash, newest first.",
          async handler(context, fields) {
            const { transaction: tx, nowMs } = context;
            const [scope, limit, by] = [scopeOf(context), fields.get("limit"), fields.get("by")];
            if (limit < 1 || limit > MAX_LIMIT) throw invalidField(`limit is between 1 and ${MAX_LIMIT}`);
            const sinceMs = nowMs - (fields.get("since") ?? Number.POSITIVE_INFINITY) * 1000;
            const isOnPage = pageTest(fields.get("after"));
            const isShown = restorableTest(services, context, scope);
            const entries = (await Array.fromAsync(services.trash.entries(tx, nowMs))).flat();
            const shown: DeletedObject[] = [];
            for (const entry of entries
              .filter((each) => each.deletedMs >= sinceMs && isOnPage(each))
              .sort(newestFirst)) {
              await context.pacer.step();
              const object = deletedObject(scope, entry);
              if (object === undefined || !beginsWith(object, fields.get("prefix"))) continue;
              if (by !== "" && !isNamed(services, tx, entry.by, by)) continue;
              if (isShown(object) && shown.push(object) > limit) break;
            }
            const last = shown.length > limit ? shown[limit - 1]?.entry : undefined;
            const data = {
              entries: await flatMapPaced(context.pacer, shown.slice(0, limit), (each) => [
                entryBody(services, tx, each),
              ]),
              next: last === undefined ? "" : `${last.index}-${last.deletedMs}-${last.id}`,
            };
            return { kind: "data", data };
          },
        },
      },
      synopsis: "The deletions that can be undone.",
      description:
        "A client sees an entry if it may create that object. An entry names the object, and never shows its contents.",
    }),
    defineSystemPath({
      pattern: "trash/entries/*path",
      access: "authenticated",
      names: { path: withoutTrailingSlash },
      fields: { path: DELETED_PATH },
      operations: {
        read: {
          summary: "List the entries of one path, newest first.",
          handler(context, fields) {
            const scope = scopeOf(context);
            const objects = deletedAt(scope, fields.get("path"), { nowMs: context.nowMs });
            const shown = objects.filter(restorableTest(services, context, scope));
            const entries = shown.map((each) => entryBody(services, scope.tx, each));
            const retention = services.trash.isAvailable(scope.tx) ? services.trash.retentionSeconds(scope.tx) : 0;
            return { kind: "data", data: { entries, retention } };
          },
        },
      },
      synopsis: "The deletions of one path.",
      description:
        "It works like sys/trash, and takes the same time however full the trash is. `retention` is the number of seconds for which it will keep a deletion.",
    }),
  ];
}

/** Returns a test of whether the client may restore an object, perhaps with approval. */
export function restorableTest(
  { policies }: Pick<CoreServices, "policies">,
  { bearer }: SystemContext,
  scope: TrashScope,
): (object: DeletedObject) => boolean {
  const acl = policies.aclWith(scope.tx, bearer.entry, bearer.identity, scope.tx.readOnly ? "read" : "write");
  return (object) =>
    creationsOf(scope, object).some((each) => acl.check({ ...each, pastGates: true }).outcome === "allowed");
}

function beginsWith({ entry, mountPath }: DeletedObject, prefix: string): boolean {
  return entry.paths.some((path) => (mountPath + path).startsWith(prefix));
}

/** Throws `LogicalError`. */
function pageTest(after: string): (entry: TrashEntry) => boolean {
  if (after === "") return () => true;
  const [, index, deletedMs, id] = /^(\d+)-(\d+)-(\w+)$/.exec(after) ?? [];
  if (id === undefined) throw invalidField("after is not the member next of a page");
  return (entry) => newestFirst({ index: Number(index), deletedMs: Number(deletedMs), id }, entry) < 0;
}
