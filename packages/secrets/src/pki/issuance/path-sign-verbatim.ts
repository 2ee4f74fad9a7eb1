/** `sign-verbatim`: a certificate with the subject and the extensions of a CSR. */

import { defaultSettings, definePath, type PathDefinition } from "@strongroom/logical";
import { EXTENSION, parseCsr } from "@strongroom/x509";
import { ROLE_FIELDS } from "../roles/role-fields.ts";
import { ROLES, VERBATIM_ROLE } from "../roles/role-row.ts";
import { withGiven } from "../settings.ts";
import { SIGNATURE_FIELDS, USAGE_FIELDS } from "../x509/fields.ts";
import { csrOfField } from "../x509/parse.ts";
import { certify } from "./certify.ts";
import { roleExtensions } from "./leaf.ts";
import { LEAF_FIELDS, orderOf, replyOptionsOf, signerNames, withIssuerPattern } from "./leaf-fields.ts";
import { issuedReply } from "./output.ts";
import { CSR_FIELD } from "./request.ts";
import { validityOf, withinIssuer } from "./validity.ts";

/** The fields of a role that this request sets itself. */
const CHOICES = {
  ...USAGE_FIELDS,
  ...SIGNATURE_FIELDS,
  basic_constraints_valid_for_non_ca: ROLE_FIELDS.basic_constraints_valid_for_non_ca,
};
const DEFAULT_CHOICES = { ...defaultSettings(CHOICES), key_usage: VERBATIM_ROLE.key_usage };

export const signVerbatimPaths: readonly PathDefinition[] = ["sign-verbatim", "sign-verbatim/:role"]
  .flatMap(withIssuerPattern)
  .map((pattern) =>
    definePath({
      pattern,
      effect: {
        class: "certificate",
        sameAs: "sign-verbatim",
        also: "issue/:role",
        names: ({ storage }, fields) => signerNames(storage, pattern, fields),
      },
      form: { required: ["csr"], common: ["ttl"] },
      emptyIsAbsent: true,
      fields: { ...LEAF_FIELDS, ...CHOICES, csr: CSR_FIELD },
      operations: {
        update: {
          summary: "Sign a CSR without checking its names.",
          async handler(context, request, fields) {
            const name = fields.get("role");
            const role =
              name === ""
                ? { ...VERBATIM_ROLE, issuer_ref: fields.get("issuer_ref") }
                : ROLES.require(context.storage, name);
            const { subject, key, extensions: requested } = await parseCsr(csrOfField(fields.get("csr")));
            const order = orderOf(context, request, fields, role);
            const { no_store, basic_constraints_valid_for_non_ca } = role;
            const chosen = {
              ...VERBATIM_ROLE,
              no_store,
              ...withGiven({ ...DEFAULT_CHOICES, basic_constraints_valid_for_non_ca }, fields),
            };
            const extensions = [
              ...requested.filter(({ id }) => id !== EXTENSION.basicConstraints),
              ...roleExtensions(chosen, key.type),
            ];
            const validity = withinIssuer(context, validityOf(context, role, order.request), order);
            const issued = certify(context, order.issuer, { subject, spki: key.spki, validity, extensions }, chosen);
            return issuedReply(context, issued, replyOptionsOf(fields, role));
          },
        },
      },
      synopsis: "Signs a CSR as it is.",
      description:
        "The client can obtain any name, but no CA certificate. A role supplies issuer, lifetime, lease and storage.",
    }),
  );
