/** Certificates under a role. They are built from checked values only: nothing of a CSR is copied but its key. */

import { refused } from "@strongroom/logical";
import {
  altNames,
  type ExtensionList,
  encodeSubject,
  extendedKeyUsage,
  KEY_USAGE,
  type KeySpec,
  type KeyType,
  keyUsage,
  leafConstraints,
  type ParsedCsr,
  purposesOf,
  usageMask,
} from "@strongroom/x509";
import type { Issuer } from "../issuers/issuer-row.ts";
import { checkAltNames, checkSubject, withIdentity } from "../roles/allowed-names.ts";
import { DEFAULT_ROLE, type Role } from "../roles/role-row.ts";
import { certificatePolicies } from "../x509/policies.ts";
import { certify, type Issued, type SigningContext, type Template } from "./certify.ts";
import {
  ANY_HOST,
  type CertificateRequest,
  checkSize,
  EMPTY_REQUEST,
  requestedNames,
  withCommonName,
} from "./request.ts";
import { validityOf, withinIssuer } from "./validity.ts";

export interface LeafOrder {
  readonly role: Role;
  readonly issuer: Issuer;
  readonly request?: CertificateRequest;
  readonly csr?: ParsedCsr;
  /** Shortens a certificate that would outlive an issuer with the behavior `err`. */
  readonly truncates?: boolean;
}

const DEFAULT_USAGE = usageMask(DEFAULT_ROLE.key_usage);

/** The part of the default usage that each type of key can have (RFC 3279 §2.3.1, RFC 8813 §3, RFC 8410 §5). */
const USAGE_OF: Readonly<Record<KeyType, number>> = {
  rsa: KEY_USAGE.digitalSignature | KEY_USAGE.keyEncipherment,
  ec: KEY_USAGE.digitalSignature | KEY_USAGE.keyAgreement,
  ed25519: KEY_USAGE.digitalSignature,
};

/** The cache of decoded rows keeps a role as one object until it changes. */
const extensionsByRole = new WeakMap<Role, Partial<Record<KeyType, ExtensionList>>>();

/** Issues a certificate for a CSR. Throws `LogicalError` if the role forbids the key, a name or the lifetime. */
export function signCsr(context: SigningContext, order: LeafOrder & { readonly csr: ParsedCsr }): Issued {
  const { role, issuer, csr } = order;
  checkKey(role, csr.key);
  return certify(context, issuer, { ...leafTemplate(context, order, csr.key.type), spki: csr.key.spki }, role);
}

/** Everything but the key. Throws `LogicalError` if the role forbids a name or the lifetime. */
export function leafTemplate(context: SigningContext, order: LeafOrder, keyType: KeyType): Omit<Template, "spki"> {
  const { csr, request = EMPTY_REQUEST } = order;
  const role = withIdentity(order.role, context);
  const csrSerial = role.serial_number_source === "json" ? undefined : csr?.attributes.get("serial_number")?.at(-1);
  const chosen = {
    common_name: (role.use_csr_common_name && csr?.commonName) || request.common_name,
    serial_number: request.serial_number || (csrSerial ?? ""),
    user_ids: request.user_ids,
  };
  let names = requestedNames(request);
  if (csr !== undefined && role.use_csr_sans) {
    const { dns, emails, ips, uris, others } = csr.altNames;
    checkSize([...dns, ...emails, ...ips, ...uris]);
    names = { dns, emails, ips, uris, others: others.length > 0 ? others : names.others };
  } else if (names.dns.includes(ANY_HOST))
    throw refused("alt_names cannot have * alone: add a domain, as in *.example.com");
  if (!request.exclude_cn_from_sans) names = withCommonName(names, chosen.common_name);
  checkSubject(role, chosen);
  checkAltNames(role, names);
  const subject = encodeSubject(chosen, role);
  const validity = withinIssuer(context, validityOf(context, role, request), order);
  return { subject, validity, extensions: [...roleExtensions(order.role, keyType), altNames(names, subject)] };
}

/** The extensions that do not depend on the request. Throws `LogicalError`. */
export function roleExtensions(role: Role, keyType: KeyType): ExtensionList {
  const known = extensionsByRole.getOrInsertComputed(role, () => ({}));
  known[keyType] ??= buildRoleExtensions(role, keyType);
  return known[keyType];
}

function buildRoleExtensions(role: Role, keyType: KeyType): ExtensionList {
  const usage = usageMask(role.key_usage);
  const purposes = [
    ...(role.server_flag ? ["ServerAuth"] : []),
    ...(role.client_flag ? ["ClientAuth"] : []),
    ...(role.code_signing_flag ? ["CodeSigning"] : []),
    ...(role.email_protection_flag ? ["EmailProtection"] : []),
    ...role.ext_key_usage,
  ];
  return [
    keyUsage(usage === DEFAULT_USAGE ? USAGE_OF[keyType] : usage),
    extendedKeyUsage(purposesOf(purposes, role.ext_key_usage_oids)),
    role.basic_constraints_valid_for_non_ca ? leafConstraints() : undefined,
    certificatePolicies(role.policy_identifiers),
  ];
}

function checkKey({ key_type, key_bits }: Role, { type, bits }: KeySpec): void {
  if (key_type === "any") return;
  if (type !== key_type) throw refused(`role requires keys of type ${key_type}`);
  if (bits < key_bits) throw refused(`role requires a minimum of a ${key_bits}-bit key, but CSR's key is ${bits} bits`);
}
