/** `sign-self-issued`: cross-signs the certificate of another root. */

import { definePath, invalid, type PathDefinition, refused } from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";
import { certificatePem, EXTENSION, parseCertificate, publicObjectOf } from "@strongroom/x509";
import { certify } from "../issuance/certify.ts";
import { UNLIMITED_ROLE } from "../roles/role-row.ts";
import { certificateOfField } from "../x509/parse.ts";
import { namedIssuer } from "./directory.ts";
import { ISSUER_REF, requireIssuer } from "./issuer-row.ts";

/** These describe the previous issuer. */
const REPLACED: readonly string[] = [EXTENSION.authorityAccess, EXTENSION.crlDistributionPoints, EXTENSION.freshestCrl];

export const signSelfIssuedPaths: readonly PathDefinition[] = ["root", "issuer/:issuer_ref"].map((prefix) =>
  definePath({
    pattern: `${prefix}/sign-self-issued`,
    effect: { class: "certificate", sameAs: "root/sign-self-issued", names: namedIssuer },
    ...(prefix === "root" && { sudo: true }),
    emptyIsAbsent: true,
    fields: {
      issuer_ref: ISSUER_REF,
      certificate: { type: "string", size: "large", description: "A self-issued CA certificate in PEM." },
      require_matching_certificate_algorithms: {
        type: "bool",
        description: "Refuse a certificate with another type of key than the issuer's.",
        default: false,
      },
    },
    operations: {
      update: {
        summary: "Sign a self-issued CA certificate.",
        async handler(context, _request, fields) {
          const given = await parseCertificate(certificateOfField(fields.get("certificate")));
          const { subject, key, keyIdentifier, notBeforeMs, notAfterMs } = given;
          if (!given.isCa) throw invalid("given certificate is not a CA certificate");
          if (!equalBytes(subject, given.issuer)) throw invalid("given certificate is not self-issued");
          const issuer = requireIssuer(context.storage, fields.get("issuer_ref"));
          if (
            fields.get("require_matching_certificate_algorithms") &&
            publicObjectOf(issuer.parts.spki).asymmetricKeyType !== key.type
          ) {
            throw refused("the issuer's public key algorithm does not match the submitted certificate's");
          }
          const extensions = given.extensions.filter(({ id }) => !REPLACED.includes(id));
          const validity = { notBeforeMs, notAfterMs, warnings: [] };
          const { der } = certify(
            context,
            issuer,
            { subject, spki: key.spki, keyIdentifier, validity, extensions },
            UNLIMITED_ROLE,
          );
          return { kind: "data", data: { certificate: certificatePem(der), issuing_ca: issuer.pem } };
        },
      },
    },
    synopsis: "Cross-signs another root.",
    description: "Subject, key, validity and extensions are copied unchecked. The new serial number can be revoked.",
  }),
);
