/** `sign-intermediate`: a CA certificate for a CSR. */

import {
  definePath,
  type Fields,
  invalid,
  type LogicalRequest,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { fromHex } from "@strongroom/runtime";
import { isEmptySubject, parseCsr, plainHex, uselessConstraints } from "@strongroom/x509";
import { certify } from "../issuance/certify.ts";
import { issuedReply, outputOf } from "../issuance/output.ts";
import { CSR_FIELD } from "../issuance/request.ts";
import { validityOf, withinIssuer } from "../issuance/validity.ts";
import { UNLIMITED_ROLE } from "../roles/role-row.ts";
import { csrOfField } from "../x509/parse.ts";
import { CA_FIELDS, caExtensions, caNames, caRequestOf } from "./ca-template.ts";
import { namedIssuer } from "./directory.ts";
import { ISSUER_REF, type Issuer, requireIssuer } from "./issuer-row.ts";

const FIELDS = {
  ...CA_FIELDS,
  issuer_ref: ISSUER_REF,
  csr: CSR_FIELD,
  use_csr_values: { type: "bool", description: "Copy the subject and the extensions of the CSR.", default: false },
  skid: { type: "string", description: "The subject key identifier in hexadecimal; by default the hash of the key." },
  enforce_leaf_not_after_behavior: {
    type: "bool",
    description: "Refuse a certificate that would outlive an issuer with the behavior err, and do not truncate it.",
    default: false,
  },
} as const;

export const signIntermediatePaths: readonly PathDefinition[] = ["root", "issuer/:issuer_ref"].map((prefix) =>
  definePath({
    pattern: `${prefix}/sign-intermediate`,
    effect: { class: "certificate", sameAs: "root/sign-intermediate", names: namedIssuer },
    form: { required: ["csr"], common: ["common_name", "ttl", "format"] },
    emptyIsAbsent: true,
    fields: FIELDS,
    operations: { update: { summary: "Sign the CSR of an intermediate CA.", handler: signIntermediate } },
    synopsis: "Signs an intermediate CA.",
    description: "No role applies: the new CA can issue any name that its name constraints permit.",
  }),
);

async function signIntermediate(
  context: RequestContext,
  _request: LogicalRequest,
  fields: Fields<typeof FIELDS>,
): Promise<LogicalResponse> {
  const csr = await parseCsr(csrOfField(fields.get("csr")));
  const issuer = requireIssuer(context.storage, fields.get("issuer_ref"));
  const given = caRequestOf(fields);
  const request = {
    ...given,
    common_name: given.common_name || csr.commonName,
    max_path_length: pathLengthBelow(issuer, given.max_path_length),
  };
  const copied = fields.get("use_csr_values") ? csr : undefined;
  const { subject, extensions } = copied ?? caNames(request);
  if (isEmptySubject(subject)) throw invalid("the common_name field is required");
  const wanted = validityOf(context, { ...UNLIMITED_ROLE, not_before_duration: request.not_before_duration }, request);
  const template = {
    subject,
    spki: csr.key.spki,
    validity: withinIssuer(context, wanted, { issuer, truncates: !fields.get("enforce_leaf_not_after_behavior") }),
    keyIdentifier: keyIdentifierOf(fields.get("skid")),
    extensions: [...caExtensions(request, copied?.keyUsage), ...extensions],
  };
  const issued = certify(context, issuer, template, request);
  const warnings = [...issued.warnings, ...uselessConstraints(request, "permitted")];
  return issuedReply(context, { ...issued, warnings }, { output: outputOf(fields), isCa: true });
}

function pathLengthBelow({ maxPathLength }: Issuer, wanted: number): number {
  if (maxPathLength < 0) return wanted;
  if (maxPathLength === 0) throw refused("the issuer may sign no other CA: its max_path_length is 0");
  return wanted < 0 ? maxPathLength - 1 : Math.min(wanted, maxPathLength - 1);
}

function keyIdentifierOf(skid: string | undefined): Uint8Array | undefined {
  if (skid === undefined) return undefined;
  if (!/^(?:[0-9a-f]{2}){1,64}$/.test(plainHex(skid))) throw invalid("skid must consist of hexadecimal bytes");
  return fromHex(plainHex(skid));
}
