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
import { flatMapPaced, formatTimestamp, invalidField } from "@strongroom/logical";
import { parseTimeMs, TIME_FORMS } from "@strongroom/runtime";
import type { ReviewServices } from "../access/review.ts";
import { creationsOf, type DeletedObject, deletedAt, deletedObject, type TrashScope } from "./deleted-object.ts";
import { deleterTest } from "./deleting-client.ts";
import { deletionTerms } from "./deletion-terms.ts";
import { entryBody } from "./entry-body.ts";

type Services = ReviewServices & Pick<CoreServices, "trash">;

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
        since: { type: "string", description: `Only deletions from this time on: ${TIME_FORMS}.`, default: "" },
        by: {
          type: "string",
          description:
            "Only deletions by this client and the tokens that it has created, named as in sys/audit-search.",
          default: "",
        },
        by_levels_up: {
          type: "int",
          description: "The name in by is that of the namespace this many levels above the request's.",
          default: 0,
        },
        limit: { type: "int", description: `The number of entries, at most ${MAX_LIMIT}.`, default: DEFAULT_LIMIT },
        after: { type: "string", description: "The member next of the previous page.", default: "" },
      },
      operations: {
        read: {
          summary: "List the trash, newest first.",
          async handler(context, fields) {
            const { transaction: tx, nowMs } = context;
            const [scope, limit] = [scopeOf(context), fields.get("limit")];
            if (limit < 1 || limit > MAX_LIMIT) throw invalidField(`limit is between 1 and ${MAX_LIMIT}`);
            const sinceMs = startOf(fields.get("since"), nowMs);
            const client = { name: fields.get("by"), levelsUp: fields.get("by_levels_up") };
            const isOfClient = await deleterTest(services, context, client);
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
              if (isOfClient(entry.by) && isShown(object) && shown.push(object) > limit) break;
            }
            const last = shown.length > limit ? shown[limit - 1]?.entry : undefined;
            const data = {
              entries: await flatMapPaced(context.pacer, shown.slice(0, limit), (each) => [
                entryBody(services, tx, each),
              ]),
              since: formatTimestamp(sinceMs),
              next: last === undefined ? "" : `${last.index}-${last.deletedMs}-${last.part ?? 0}-${last.id}`,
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
      follows: "path",
      sparesUses: true,
      names: { path: withoutTrailingSlash },
      fields: {
        path: DELETED_PATH,
        request_id: {
          type: "string",
          description:
            "Only the entry of this request. purge_time then gives its end, also if the token may not restore it.",
          default: "",
        },
      },
      operations: {
        read: {
          summary: "List the entries of one path, newest first.",
          handler(context, fields) {
            const scope = scopeOf(context);
            const { followedPrefix: namespace, nowMs } = context;
            const requestId = fields.get("request_id");
            const path = fields.get("path").slice(namespace.length);
            const all = deletedAt(scope, path, { nowMs });
            // An approved request runs as a part of the one that the client has sent.
            const own = all.find(({ entry }) => [requestId, `${requestId}.1`].includes(entry.requestId));
            const objects = requestId === "" ? all : all.filter((each) => each === own);
            const shown = objects.filter(restorableTest(services, context, scope));
            const entries = shown.map((each) => entryBody(services, scope.tx, each));
            const terms = deletionTerms(scope, services.policies.aclOf(scope.tx, context.token, "read"), path);
            const end = own && { purge_time: formatTimestamp(own.entry.untilMs) };
            return { kind: "data", data: { entries, namespace, ...terms, ...end } };
          },
        },
      },
      synopsis: "The deletions of one path.",
      description:
        "It works like sys/trash, and takes the same time however full the trash is. `retention` is the number of seconds for which it will keep a deletion there, and `except` names the cases that are final. " +
        "The path may begin with a child namespace, which `namespace` then names. It spends no use of a token.",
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
function startOf(since: string, nowMs: number): number {
  const sinceMs = since === "" ? 0 : parseTimeMs(since, nowMs);
  if (sinceMs === undefined) throw invalidField(`since takes ${TIME_FORMS}`);
  return Math.floor(sinceMs);
}

/** Throws `LogicalError`. */
function pageTest(after: string): (entry: TrashEntry) => boolean {
  if (after === "") return () => true;
  const [, index, deletedMs, part, id] = /^(\d+)-(\d+)-(\d+)-(\w+)$/.exec(after) ?? [];
  if (id === undefined) throw invalidField("after is not the member next of a page");
  return (entry) =>
    newestFirst({ index: Number(index), deletedMs: Number(deletedMs), part: Number(part), id }, entry) < 0;
}
