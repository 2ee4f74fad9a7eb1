/** `new-eab` in each directory, `eab` and `eab/:key_id`: operators manage the keys for external account binding. */
import { definePath, formatTimestamp, PAGE_FIELDS, type PathDefinition, pageOf } from "@strongroom/logical";
import { detailedList } from "../paging.ts";
import { BINDING_KEYS, type BindingKey } from "./binding-key.ts";
import { DIRECTORY_PATTERNS } from "./directory.ts";
import { capturesOf } from "./endpoint.ts";
import { newId, randomText } from "./ids.ts";

const ENDPOINT = "new-eab";
/** Part of the key, and valid base64url. Scanners for leaked secrets know it. */
const KEY_PREFIX = "vault-eab-0-";
/** A multiple of three needs no padding, about which clients disagree. */
const KEY_BYTES = 33;

export const eabPaths: readonly PathDefinition[] = [
  ...DIRECTORY_PATTERNS.map((directory) =>
    definePath({
      pattern: directory + ENDPOINT,
      effect: {
        class: "credential",
        withoutOrigin: "it admits an ACME account, and no client of the API",
        sameAs: `acme/${ENDPOINT}`,
      },
      returnsSecrets: ["key"],
      fields: capturesOf(directory),
      operations: {
        update: {
          summary: "Create a key for external account binding.",
          handler: ({ storage, entropy, nowMs }, { path }) => {
            const id = newId(entropy);
            const row: BindingKey = {
              key: KEY_PREFIX + randomText(entropy, KEY_BYTES),
              directory: path.slice(0, -ENDPOINT.length),
              createdMs: nowMs,
            };
            BINDING_KEYS.write(storage, id, row);
            return { kind: "data", data: { ...describe(row), id, key: row.key } };
          },
        },
      },
      synopsis: "Creates keys for external account binding.",
      description: "A key admits one account to this directory. It is shown only once.",
    }),
  ),
  definePath({
    pattern: "eab",
    fields: PAGE_FIELDS,
    operations: {
      list: {
        summary: "List the unused keys.",
        handler: async ({ storage }, _request, fields) => {
          const info = new Map<string, Readonly<Record<string, string>>>();
          for (const id of await storage.list(BINDING_KEYS.folder, pageOf(fields))) {
            const row = BINDING_KEYS.read(storage, id);
            if (row !== undefined) info.set(id, describe(row));
            await storage.pacer.step();
          }
          return detailedList(info);
        },
      },
    },
    synopsis: "Lists keys for external account binding.",
    description: "The list contains the ID of each key, with its directory.",
  }),
  definePath({
    pattern: "eab/:key_id",
    withoutTrash: "It revokes a credential. acme/new-eab makes another.",
    effect: "access",
    fields: { key_id: { type: "string", description: "The ID of the key.", default: "" } },
    operations: {
      delete: {
        summary: "Delete an unused key.",
        handler: ({ storage }, _request, fields) => {
          const id = fields.get("key_id");
          if (BINDING_KEYS.read(storage, id) === undefined)
            return { kind: "empty", warnings: ["There is no unused key with this ID."] };
          BINDING_KEYS.delete(storage, id);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Deletes keys for external account binding.",
    description: "An account that has used the key is not affected.",
  }),
];

function describe({ directory, createdMs }: BindingKey): Readonly<Record<string, string>> {
  return { acme_directory: `${directory}directory`, created_on: formatTimestamp(createdMs), key_type: "hs" };
}
