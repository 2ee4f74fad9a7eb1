/** `config/ca`: Vault's path for a mount with one CA, which is the default issuer. */

import { definePath, type PathDefinition, refused, unsupported, withWarnings } from "@strongroom/logical";
import {
  DEFAULT_REF,
  deleteAllIssuers,
  findIssuer,
  issuerNames,
  requireIssuer,
  restoreIssuers,
  setDefaultIssuer,
} from "./issuer-rows.ts";
import { importIssuer, KEY_FIELDS, prepareKey } from "./new-issuer.ts";

const MANAGED_KEY = unsupported("string", "The key is stored inside the barrier, which an HSM can seal.");

export const pathConfigCa: PathDefinition = definePath({
  pattern: "config/ca",
  trash: { noun: "issuers", restore: restoreIssuers },
  effect: {
    class: "key",
    sameAs: "issuer/:issuer_ref",
    names: ({ storage }) => issuerNames(storage),
    touches: ({ mount }, _fields, operation) =>
      operation === "delete" ? [{ operation, path: `${mount.path}issuer/+` }] : [],
  },
  rewrite: "never",
  emptyIsAbsent: true,
  fields: { ...KEY_FIELDS, managed_key_id: MANAGED_KEY, managed_key_name: MANAGED_KEY },
  operations: {
    read: {
      summary: "Show the default issuer.",
      handler: ({ storage }) => ({ kind: "data", data: requireIssuer(storage) }),
    },
    update: {
      summary: "Generate or import the key of the default issuer.",
      prepare: (_context, _request, fields) => prepareKey(fields),
      handler(context, _request, fields) {
        if (findIssuer(context.storage, DEFAULT_REF) !== undefined) {
          throw refused("keys are already configured; delete them before reconfiguring, or use issuers/import");
        }
        const { issuer } = importIssuer(context, fields, "");
        setDefaultIssuer(context.storage, issuer);
        return fields.has("private_key") ? { kind: "empty" } : { kind: "data", data: issuer };
      },
    },
    delete: {
      summary: "Delete all issuers. Their certificates stay valid until they expire.",
      async handler({ storage }) {
        const count = await deleteAllIssuers(storage);
        // Vault's clients expect 204, which a warning would change.
        return withWarnings({ kind: "empty" }, count > 1 ? [`deleted all ${count} issuers`] : []);
      },
    },
  },
  synopsis: "Manages the key that signs certificates.",
  description: "The private key cannot be read.",
});
