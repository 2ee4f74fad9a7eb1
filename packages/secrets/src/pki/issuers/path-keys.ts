/** `keys` and `key/:key_ref`: the private keys of a mount. A stored key is never returned. */

import {
  definePath,
  invalid,
  NEEDS_PREPARE,
  PAGE_FIELDS,
  type PathDefinition,
  pageOf,
  type RowReader,
  readPemField,
  refused,
} from "@strongroom/logical";
import { IMPORTED_ID } from "@strongroom/logical/bridge";
import { toHex } from "@strongroom/runtime";
import { keyHashOf, privateKeyOf, withColons } from "@strongroom/x509";
import { FORMAT_FIELDS, outputOf, privateKeyText } from "../issuance/output.ts";
import { detailedList } from "../paging.ts";
import { CA_KEY_FIELDS, caKey, prepareCaKey } from "./ca-key.ts";
import { KEYS } from "./directory.ts";
import { importKey } from "./import.ts";
import { allIssuers } from "./issuer-row.ts";
import { readKey } from "./key-row.ts";
import { TRASHED_KEY } from "./trashed-issuers.ts";

const { key_name, key_ref } = CA_KEY_FIELDS;

const pathKeys = definePath({
  pattern: "keys",
  fields: PAGE_FIELDS,
  operations: {
    list: {
      summary: "List the keys.",
      handler({ storage }, _request, fields) {
        const { defaultId } = KEYS.read(storage);
        const page = KEYS.page(storage, pageOf(fields));
        return detailedList(
          new Map(page.map(({ id, name }) => [id, { key_name: name, is_default: id === defaultId }])),
        );
      },
    },
  },
  synopsis: "Lists the keys.",
  description: "key_info has their names.",
});

const pathKey = definePath({
  pattern: "key/:key_ref",
  object: { noun: "key", list: "keys" },
  trash: TRASHED_KEY,
  effect: { names: ({ storage }, fields) => KEYS.names(storage, fields.get("key_ref") ?? "") },
  fields: { key_ref, key_name },
  operations: {
    read: {
      summary: "Read the name, type and identifier of a key.",
      handler({ storage }, _request, fields) {
        const { id } = KEYS.require(storage, fields.get("key_ref"), "legacy_refusal");
        const subject_key_id = withColons(toHex(keyHashOf(readKey(storage, id).spki)));
        return { kind: "data", data: { ...keyData(storage, id), subject_key_id } };
      },
    },
    update: {
      summary: "Rename a key.",
      handler({ storage }, _request, fields) {
        const { id } = KEYS.require(storage, fields.get("key_ref"));
        KEYS.put(storage, { id, name: fields.get("key_name") });
        return { kind: "data", data: keyData(storage, id) };
      },
    },
    delete: {
      summary: "Delete a key that no issuer uses.",
      handler({ storage }, _request, fields) {
        const key = KEYS.find(storage, fields.get("key_ref"));
        const user = allIssuers(storage).find(({ keyId }) => keyId === key?.id);
        if (user !== undefined) throw refused(`the key is in use by issuer ${user.id}; delete the issuer first`);
        if (key !== undefined) KEYS.delete(storage, key.id);
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Manages a key.",
  description: "The private key cannot be read.",
});

const generatePaths = ["internal", "exported", "kms"].map((type) =>
  definePath({
    pattern: `keys/generate/${type}`,
    effect: {
      class: "key",
      sameAs: "keys/generate/internal",
      sharesRows: "one row lists all keys",
      revealsKey: () => type === "exported",
    },
    returnsSecrets: ["private_key"],
    emptyIsAbsent: true,
    fields: { ...CA_KEY_FIELDS, ...FORMAT_FIELDS },
    operations: {
      update: {
        summary: "Generate a key.",
        preparesOnDemand: true,
        prepare: (_context, _request, fields) => prepareCaKey(fields),
        async handler(context, _request, fields) {
          const made = await caKey(context, type, fields);
          if (made === undefined) return NEEDS_PREPARE;
          const { key, exported } = made;
          const secret = exported && { private_key: privateKeyText(exported, outputOf(fields)) };
          return { kind: "data", data: { ...keyData(context.storage, key.id), ...secret } };
        },
      },
    },
    synopsis: "Generates a key for a future issuer.",
    description: "Only the type exported returns the private key, once.",
  }),
);

const pathImportKey = definePath({
  pattern: "keys/import",
  effect: "key",
  fields: {
    key_name,
    imported_id: IMPORTED_ID,
    pem_bundle: {
      type: "string",
      secret: true,
      size: "large",
      description: "One unencrypted private key in PEM.",
      default: "",
    },
  },
  operations: {
    update: {
      summary: "Import a key.",
      async handler(context, _request, fields) {
        const [block, another] = readPemField("pem_bundle", fields.get("pem_bundle"), ["private key"]);
        if (block === undefined || another !== undefined)
          throw invalid("pem_bundle must contain exactly one private key");
        const { id, existed } = await importKey(
          context,
          privateKeyOf(block),
          fields.get("key_name"),
          fields.get("imported_id"),
        );
        const warnings = existed ? ["The mount already has this key. Its name is unchanged."] : [];
        return { kind: "data", data: keyData(context.storage, id), warnings };
      },
    },
  },
  synopsis: "Imports a key.",
  description: "Issuers with its public key can then sign.",
});

export const keyPaths: readonly PathDefinition[] = [pathKeys, pathKey, ...generatePaths, pathImportKey];

function keyData(storage: RowReader, id: string): Record<string, string> {
  return { key_id: id, key_name: KEYS.require(storage, id).name, key_type: readKey(storage, id).type };
}
