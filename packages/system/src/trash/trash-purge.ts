/** `sys/trash/purge/PATH`, and the job that erases each object of the trash at its time. */
import {
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemPath,
  withoutTrailingSlash,
} from "@strongroom/core/endpoint";
import type { CoreJobKind } from "@strongroom/core/jobs";
import { deletedRows, TRASH_FOLDER, trashEntryIn, valueOfContents } from "@strongroom/core/trash";
import { refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { candidateIds, changesOf, deletedAt, deletedObject } from "./deleted-object.ts";
import { entryBody } from "./entry-body.ts";
import { DELETED_PATH } from "./trash-list.ts";
import { ENTRY_ID } from "./trash-restore.ts";

type Services = Pick<CoreServices, "identities" | "mounts" | "namespaces" | "trash">;

const RETRY_MS = 5000;

export function trashPurgePath(services: Services, systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "trash/purge/*path",
    access: "sudo",
    effect: {
      class: "deletion",
      changes: ({ transaction: tx }, fields) =>
        deletedAt({ services, systems: systems(), tx }, fields.get("path"), { id: fields.get("id"), nowMs: 0 }).flatMap(
          changesOf,
        ),
    },
    withoutTrash: "It empties the trash.",
    mountedPath: "path",
    appliesOnApproval: "secrets",
    names: { path: withoutTrailingSlash },
    fields: { path: DELETED_PATH, id: ENTRY_ID },
    source: (tx, fields) => candidateIds({ services, systems: systems(), tx }, fields.get("path"), fields.get("id")),
    operations: {
      update: {
        summary: "Erase a deleted object for good.",
        handler({ transaction: tx, nowMs }, fields) {
          const [scope, path] = [{ services, systems: systems(), tx }, fields.get("path")];
          const [object] = deletedAt(scope, path, { id: fields.get("id"), nowMs });
          if (object === undefined) throw refused(`the trash has nothing at ${JSON.stringify(path)}`, "not_in_trash");
          services.trash.purge(tx, object.entry);
          const data = { ...entryBody(services, tx, object), remaining: deletedAt(scope, path, { nowMs }).length };
          return { kind: "data", data };
        },
      },
    },
    synopsis: "Make a deletion final.",
    description:
      "The object cannot be restored once the response is sent, and its rows are deleted in the background. Backups keep it. " +
      "`remaining` counts the other entries of the path.",
  });
}

export function purgeJobs(services: () => Services, systems: () => readonly SystemBackend[]): CoreJobKind {
  return {
    rows: TRASH_FOLDER,
    plan(storage, id) {
      const entry = trashEntryIn(storage, id);
      return entry && { dueMs: entry.untilMs, lane: "trash" };
    },
    isLocal: true,
    async run({ store }, id) {
      const { mounts, trash } = services();
      const due = (tx: Transaction) => {
        const entry = trash.get(tx, id);
        if (entry === undefined || entry.untilMs > store.nowMs()) return undefined;
        return { entry, object: deletedObject({ services: services(), systems: systems(), tx }, entry) };
      };
      const pending = await store.write((tx) => {
        const { entry, object } = due(tx) ?? {};
        if (entry === undefined) return undefined;
        if (object?.owner === "system" && object.kind.purge !== undefined) {
          // A restore that has read the entry before its time was over now loses a conflict.
          trash.purge(tx, entry);
          return { entry, kind: object.kind, value: valueOfContents(trash.contents(tx, entry)) };
        }
        if (object?.owner === "engine" && object.rule.purge !== undefined) {
          const storage = mounts.storage(tx, object.mount);
          object.rule.purge(storage, deletedRows(storage, trash.contents(tx, entry)), entry.captures);
        }
        trash.remove(tx, entry);
        return undefined;
      });
      if (pending === undefined) return undefined;
      if (!(await pending.kind.purge?.(store, pending.value))) return store.nowMs() + RETRY_MS;
      await store.write((tx) => trash.remove(tx, pending.entry));
      return undefined;
    },
  };
}
