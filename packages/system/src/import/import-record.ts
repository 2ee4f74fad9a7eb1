/**
 * `sys/import-record`: what `strongroom import` has written to a namespace (docs/formats/import-record.md). The record
 * names every imported secret and has a digest of it. Reading it therefore needs `update` and `sudo`, so that no policy
 * for `*` that only reads, or that lacks `sudo`, reaches it.
 */
import type { BarrierView } from "@strongroom/barrier";
import { namespaceOf, scopesOf } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalidField, JsonRow, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

const DIRECTORY = "core/import-record/";
const ROW = new JsonRow<{ readonly content: string }>("a part of the record of imports", { version: 1 });
/** A transaction cannot delete what it has listed, so one row has the names of the parts. */
const NAMES_PATH = "core/import-record-parts";
const NAMES = new JsonRow<{ readonly names: readonly string[] }>("the parts of the record of imports", { version: 1 });
/** A source has up to 256 parts. */
const MAX_PARTS = 16_384;
const PART_NAME = /^[\w-]{1,64}$/;

export function importRecordPaths({ namespaceKeys }: Pick<CoreServices, "namespaceKeys">): readonly SystemPath[] {
  const rows = (tx: Transaction): BarrierView => namespaceKeys.view(tx, scopesOf(namespaceOf(tx)).system);
  return [
    defineSystemPath({
      pattern: "import-record",
      withoutTrash: "It forgets what an import has done, and deletes nothing that it has copied.",
      effect: "none",
      access: "sudo",
      fields: { part: { type: "string", description: "The part to return. Without it, the parts are listed." } },
      operations: {
        update: {
          summary: "List the parts of the record of imports, or return one.",
          handler: ({ transaction }, fields) => {
            const part = fields.get("part");
            if (!part) return { kind: "data", data: { parts: namesIn(rows(transaction)) } };
            return { kind: "data", data: { content: ROW.read(rows(transaction), pathOf(part))?.content ?? "" } };
          },
        },
        delete: {
          effect: { class: "session", also: "import-record/:part" },
          summary: "Delete the record of imports.",
          handler: ({ transaction }) => {
            const view = rows(transaction);
            for (const part of namesIn(view)) view.delete(pathOf(part));
            view.delete(NAMES_PATH);
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Read or delete the record of `strongroom import`.",
      description: "With the record, a later import tells a change at the source from one made here.",
    }),
    defineSystemPath({
      pattern: "import-record/:part",
      effect: "setting",
      access: "sudo",
      fields: {
        part: { type: "string", description: "The name of the part." },
        content: { type: "string", secret: true, size: "body", description: "The text to store.", default: "" },
      },
      operations: {
        update: {
          summary: "Write a part of the record of imports.",
          handler: ({ transaction }, fields) => {
            putPart(rows(transaction), { part: fields.get("part") ?? "", content: fields.get("content") });
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Write the record of `strongroom import`.",
      description: "The server stores the content without interpreting it.",
    }),
  ];
}

/** True if an import into the transaction's namespace has left its record. */
export function hasImportRecord({ namespaceKeys }: Pick<CoreServices, "namespaceKeys">, tx: Transaction): boolean {
  return namespaceKeys.view(tx, scopesOf(namespaceOf(tx)).system).exists(NAMES_PATH);
}

function namesIn(view: BarrierView): readonly string[] {
  return NAMES.read(view, NAMES_PATH)?.names ?? [];
}

function putPart(view: BarrierView, { part, content }: { readonly part: string; readonly content: string }): void {
  const path = pathOf(part);
  const names = namesIn(view);
  if (!names.includes(part)) {
    if (names.length >= MAX_PARTS) throw refused(`the record of imports has ${MAX_PARTS} parts: delete it first`);
    NAMES.write(view, NAMES_PATH, { names: [...names, part] });
  }
  ROW.write(view, path, { content });
}

function pathOf(part: string): string {
  if (PART_NAME.test(part)) return DIRECTORY + part;
  throw invalidField('field "part" must have 1 to 64 letters, digits, underscores or hyphens');
}
