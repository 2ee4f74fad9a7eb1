/** `issue/:role`: a new key with its certificate. */

import {
  definePath,
  type Fields,
  NEEDS_PREPARE,
  type PathDefinition,
  refused,
  withWarnings,
} from "@strongroom/logical";
import { NEXT_STAGE } from "@strongroom/runtime";
import { KEY_TYPES, type KeySpec, keySpecOf } from "@strongroom/x509";
import { storeCertificate } from "../certificates/certificate-row.ts";
import { ROLES, type Role } from "../roles/role-row.ts";
import { signTemplate } from "./certify.ts";
import { leafTemplate } from "./leaf.ts";
import { LEAF_FIELDS, orderOf, replyOptionsOf, signerNames, withIssuerPattern } from "./leaf-fields.ts";
import { newKey, prepareKey } from "./new-key.ts";
import { issuedReply } from "./output.ts";

const FIELDS = {
  ...LEAF_FIELDS,
  key_type: {
    type: "string",
    choices: KEY_TYPES,
    description: "The type of the key: rsa, ec or ed25519, if the role's key_type is any.",
  },
  key_bits: { type: "int", description: "The size of the key, if the role's key_type is any.", default: 0 },
} as const;

export const issuePaths: readonly PathDefinition[] = withIssuerPattern("issue/:role").map((pattern) =>
  definePath({
    pattern,
    task: pattern === "issue/:role" ? { title: "Issue a certificate", names: "roles" } : undefined,
    effect: {
      class: "certificate",
      sameAs: "issue/:role",
      names: ({ storage }, fields) => signerNames(storage, pattern, fields),
    },
    returnsSecrets: ["private_key"],
    form: { common: ["common_name", "alt_names", "ttl"] },
    emptyIsAbsent: true,
    fields: FIELDS,
    operations: {
      update: {
        summary: "Generate a key and a certificate.",
        preparesOnDemand: true,
        prepare: ({ storage }, _request, fields) =>
          prepareKey(specOf(ROLES.require(storage, fields.get("role")), fields)),
        async handler(context, request, fields) {
          const role = ROLES.require(context.storage, fields.get("role"));
          const options = replyOptionsOf(fields, role);
          const order = orderOf(context, request, fields, role);
          const spec = specOf(role, fields);
          const { subject, validity, extensions } = leafTemplate(context, order, spec.type);
          await NEXT_STAGE;
          const key = newKey(context, spec);
          if (key === undefined) return NEEDS_PREPARE;
          await NEXT_STAGE;
          const issued = signTemplate(context, order.issuer, { subject, validity, extensions, spki: key.spki }, role);
          await NEXT_STAGE;
          if (!role.no_store) storeCertificate(context.storage, issued);
          await NEXT_STAGE;
          const isIgnored = role.key_type !== "any" && (fields.has("key_type") || fields.has("key_bits"));
          const warnings = isIgnored ? ["key_type and key_bits are ignored, because the role sets them."] : [];
          return withWarnings(issuedReply(context, issued, { key, ...options }), warnings);
        },
      },
    },
    synopsis: "Issues a certificate with a new key.",
    description: "The private key is returned once and not stored. With sign/, the key stays with the client.",
  }),
);

function specOf(role: Role, fields: Fields<typeof FIELDS>): KeySpec {
  if (role.key_type !== "any") return keySpecOf(role.key_type, role.key_bits);
  const type = fields.get("key_type");
  if (type === undefined) throw refused("the role leaves the type of key open, so the request needs key_type");
  return keySpecOf(type, fields.get("key_bits"));
}
