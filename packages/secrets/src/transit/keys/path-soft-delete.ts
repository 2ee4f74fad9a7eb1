/** `keys/:name/soft-delete` and `soft-delete-restore`: takes a key out of use without losing it. */
import { definePath, type LogicalResponse, type LogicalStorage, type PathDefinition } from "@strongroom/logical";
import { NAME, nameOf } from "../fields.ts";
import { keyReply } from "./key-reply.ts";
import { readSettings, writeSettings } from "./key-rows.ts";

export const pathSoftDelete: PathDefinition = definePath({
  pattern: "keys/:name/soft-delete",
  effect: { class: "deletion", also: "keys/:name", as: "delete" },
  withoutTrash: "The key stays, and soft-delete-restore brings it back into use.",
  fields: { name: NAME },
  operations: {
    delete: {
      summary: "Refuse every use of the key until it is restored.",
      handler: ({ storage }, _request, fields) => mark(storage, nameOf(fields), true),
    },
  },
  synopsis: "Takes a key out of use.",
  description: "Nothing is deleted: soft-delete-restore brings the key back.",
});

export const pathSoftDeleteRestore: PathDefinition = definePath({
  pattern: "keys/:name/soft-delete-restore",
  effect: { class: "setting", also: "keys/:name" },
  fields: { name: NAME },
  operations: {
    update: {
      summary: "Allow the use of the key again.",
      handler: ({ storage }, _request, fields) => mark(storage, nameOf(fields), false),
    },
  },
  synopsis: "Brings a key back into use.",
  description: "This undoes a soft-delete, so that the key can be used again.",
});

function mark(storage: LogicalStorage, name: string, softDeleted: boolean): LogicalResponse {
  const before = readSettings(storage, name);
  if (before === undefined) return { kind: "empty" };
  const settings = { ...before, softDeleted };
  writeSettings(storage, name, settings);
  return keyReply(storage, name, settings);
}
