/** `issuers` and `issuers/import`: lists the CAs of the mount, and adds one. */
import { definePath, NEW_NAME, type PathDefinition, withWarnings } from "@strongroom/logical";
import { IMPORTED_ID } from "@strongroom/logical/bridge";
import { readIssuers, setDefaultIssuer } from "./issuer-rows.ts";
import { importIssuer, KEY_FIELDS, prepareKey } from "./new-issuer.ts";

export const pathIssuerList: PathDefinition = definePath({
  pattern: "issuers",
  fields: {
    after: { type: "string", description: "List only the ids after this one.", default: "" },
    limit: { type: "int", description: "Maximum number of ids (0: all).", default: 0 },
  },
  operations: {
    list: {
      summary: "List the issuers.",
      handler({ storage }, _request, fields) {
        const { issuers, defaultId } = readIssuers(storage);
        const limit = fields.get("limit");
        const page = issuers
          .filter((issuer) => issuer.issuer_id > fields.get("after"))
          .sort((a, b) => (a.issuer_id < b.issuer_id ? -1 : 1))
          .slice(0, limit > 0 ? limit : undefined);
        if (page.length === 0) return { kind: "not-found" };
        const info = new Map(page.map(({ issuer_id: id, ...rest }) => [id, { is_default: id === defaultId, ...rest }]));
        return { kind: "data", data: { key_info: info, keys: [...info.keys()] } };
      },
    },
  },
  synopsis: "Lists issuers.",
  description: "The list contains the id of each issuer, with its name and public key.",
});

export const issuerImportPaths: readonly PathDefinition[] = ["issuers/import", "issuers/import/:issuer_name"].map(
  (pattern) =>
    definePath({
      pattern,
      effect: {
        class: "key",
        sameAs: "issuers/import",
        also: "config/ca",
        sharesRows: "one row lists all issuers",
        names: (_context, fields) => [{ issuer_name: fields.get("issuer_name"), issuer_ref: NEW_NAME }],
      },
      emptyIsAbsent: true,
      fields: {
        ...KEY_FIELDS,
        issuer_name: { type: "string", description: "A name for the issuer.", default: "" },
        set_default: { type: "bool", description: "Make it the default issuer.", default: false },
        imported_id: IMPORTED_ID,
      },
      operations: {
        update: {
          summary: "Generate or import the key of an issuer.",
          prepare: (_context, _request, fields) => prepareKey(fields),
          handler(context, _request, fields) {
            const { issuer, isNew } = importIssuer(
              context,
              fields,
              fields.get("issuer_name"),
              fields.get("imported_id"),
            );
            if (fields.get("set_default")) setDefaultIssuer(context.storage, issuer);
            return withWarnings(
              { kind: "data", data: issuer },
              isNew ? [] : ["an issuer with this key already exists, and keeps its name"],
            );
          },
        },
      },
      synopsis: "Adds an issuer.",
      description: "The first issuer of a mount becomes its default. The private key cannot be read.",
    }),
);
