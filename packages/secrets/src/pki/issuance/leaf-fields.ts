/** The fields that `issue`, `sign` and `sign-verbatim` share. */

import {
  type FieldSchema,
  type Fields,
  type LogicalRequest,
  noEffect,
  type ObjectName,
  type RequestContext,
  type RowReader,
} from "@strongroom/logical";
import { ISSUERS } from "../issuers/directory.ts";
import { requireIssuer } from "../issuers/issuer-row.ts";
import { ROLES, type Role } from "../roles/role-row.ts";
import { withGiven } from "../settings.ts";
import type { LeafOrder } from "./leaf.ts";
import { FORMAT_FIELDS, outputOf, type ReplyOptions } from "./output.ts";
import { type CertificateRequest, EMPTY_REQUEST, REQUEST_FIELDS } from "./request.ts";

const OWN_FIELDS = {
  role: { type: "string", description: "The name of the role.", default: "" },
  issuer_ref: {
    type: "string",
    description: "The issuer's id or name. Only the path can override a role's issuer.",
    default: "default",
  },
  remove_roots_from_chain: { type: "bool", description: "Omit self-signed roots from ca_chain.", default: false },
} as const;

export const LEAF_FIELDS: typeof OWN_FIELDS &
  typeof REQUEST_FIELDS &
  typeof FORMAT_FIELDS & { cert_metadata: FieldSchema } = {
  ...OWN_FIELDS,
  ...REQUEST_FIELDS,
  ...FORMAT_FIELDS,
  cert_metadata: { ...noEffect("string", "Certificates have no metadata."), size: "large" },
};

type Given = Fields<typeof LEAF_FIELDS>;

/** A pattern, and the same below an issuer. */
export function withIssuerPattern(pattern: string): string[] {
  return [pattern, `issuer/:issuer_ref/${pattern}`];
}

/** Returns every reference to the issuer that would sign, for gates. `pattern` is one of `withIssuerPattern`. */
export function signerNames(
  storage: RowReader,
  pattern: string,
  fields: Fields<typeof LEAF_FIELDS>,
): readonly ObjectName[] {
  const role = pattern.startsWith("issuer/") ? undefined : ROLES.read(storage, fields.get("role"));
  return ISSUERS.names(storage, role?.issuer_ref ?? fields.get("issuer_ref"));
}

/** Collects what a request orders. Throws `LogicalError` if the issuer does not exist. */
export function orderOf(
  { storage }: RequestContext,
  { path }: LogicalRequest,
  fields: Given,
  role: Role,
): LeafOrder & { readonly request: CertificateRequest } {
  // Policies see the path, so an `issuer_ref` in the body must not override the role's.
  const issuer = requireIssuer(storage, path.startsWith("issuer/") ? fields.get("issuer_ref") : role.issuer_ref);
  return { role, issuer, request: withGiven(EMPTY_REQUEST, fields) };
}

/** Returns the options of the response. Throws `LogicalError` for an unknown format. */
export function replyOptionsOf(fields: Given, role: Pick<Role, "generate_lease">): ReplyOptions {
  return { output: outputOf(fields), removesRoots: fields.get("remove_roots_from_chain"), leased: role.generate_lease };
}
