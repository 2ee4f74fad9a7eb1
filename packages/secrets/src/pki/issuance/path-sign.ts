/** `sign/:role`: a certificate for the key in a CSR. */

import { definePath, type PathDefinition, withWarnings } from "@strongroom/logical";
import { parseCsr } from "@strongroom/x509";
import { ROLES } from "../roles/role-row.ts";
import { csrOfField } from "../x509/parse.ts";
import { signCsr } from "./leaf.ts";
import { LEAF_FIELDS, orderOf, replyOptionsOf, signerNames, withIssuerPattern } from "./leaf-fields.ts";
import { issuedReply } from "./output.ts";
import { CSR_FIELD } from "./request.ts";

export const signPaths: readonly PathDefinition[] = withIssuerPattern("sign/:role").map((pattern) =>
  definePath({
    pattern,
    task: pattern === "sign/:role" ? { title: "Sign a request", names: "roles" } : undefined,
    effect: {
      class: "certificate",
      sameAs: "issue/:role",
      names: ({ storage }, fields) => signerNames(storage, pattern, fields),
    },
    form: { required: ["csr"], common: ["common_name", "ttl"] },
    emptyIsAbsent: true,
    fields: { ...LEAF_FIELDS, csr: CSR_FIELD },
    operations: {
      update: {
        summary: "Sign a CSR under the rules of a role.",
        async handler(context, request, fields) {
          const role = ROLES.require(context.storage, fields.get("role"));
          const csr = await parseCsr(csrOfField(fields.get("csr")));
          const order = orderOf(context, request, fields, role);
          const { common_name, alt_names, ip_sans, uri_sans } = order.request;
          const warnings: string[] = [];
          if (role.use_csr_common_name && csr.commonName !== "" && ![csr.commonName, ""].includes(common_name)) {
            warnings.push("common_name is ignored, because the role has use_csr_common_name.");
          }
          if (role.use_csr_sans && alt_names.length + ip_sans.length + uri_sans.length > 0) {
            warnings.push("alt_names, ip_sans and uri_sans are ignored, because the role has use_csr_sans.");
          }
          return withWarnings(
            issuedReply(context, signCsr(context, { ...order, csr }), replyOptionsOf(fields, role)),
            warnings,
          );
        },
      },
    },
    synopsis: "Signs a CSR.",
    description: "Only the key and the names of the CSR are used, and the role must allow them.",
  }),
);
