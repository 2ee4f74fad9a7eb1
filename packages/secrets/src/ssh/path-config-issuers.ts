/** `config/issuers`: the default issuer. */
import { definePath, LogicalError, type PathDefinition } from "@strongroom/logical";
import { DEFAULT_REF, requireIssuer, setDefaultIssuer } from "./issuer-rows.ts";

export const pathConfigIssuers: PathDefinition = definePath({
  pattern: "config/issuers",
  object: { noun: "issuer settings" },
  fields: { default: { type: "string", description: "The id or name of an issuer.", default: "" } },
  operations: {
    read: {
      summary: "Show the id of the default issuer.",
      handler: ({ storage }) => ({ kind: "data", data: { default: requireIssuer(storage).issuer_id } }),
    },
    update: {
      summary: "Choose the default issuer.",
      handler({ storage }, _request, fields) {
        const ref = fields.get("default");
        if (ref === "" || ref === DEFAULT_REF) {
          throw new LogicalError("invalid_field", "invalid issuer specification: give an issuer's id or name");
        }
        const issuer = requireIssuer(storage, ref);
        setDefaultIssuer(storage, issuer);
        return { kind: "data", data: { default: issuer.issuer_id } };
      },
    },
  },
  synopsis: "Manages the default issuer.",
  description: "It signs for the roles that name no other issuer.",
});
