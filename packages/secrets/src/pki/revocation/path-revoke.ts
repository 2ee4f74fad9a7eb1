/** `revoke`, `revoke-with-key` and `issuer/:issuer_ref/revoke`. */
import type { KeyObject } from "node:crypto";
import {
  definePath,
  type Fields,
  invalid,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  refused,
  withWarnings,
} from "@strongroom/logical";
import {
  isPrivateKeyOf,
  parseCertificate,
  parseSerial,
  privateKeyOf,
  requireSerial,
  withColons,
} from "@strongroom/x509";
import { readCertificate } from "../certificates/certificate-row.ts";
import { ISSUERS, namedIssuer } from "../issuers/directory.ts";
import { allIssuers, canSign, ISSUER_REF, markRevoked, requireIssuer } from "../issuers/issuer-row.ts";
import { issuerReply } from "../issuers/path-issuer.ts";
import { certificateOfField, privateKeyOfField } from "../x509/parse.ts";
import { republish } from "./crl-state.ts";
import { requireRevocable } from "./rehearsal.ts";
import { recordRevocation, revocationTimes } from "./revocation-row.ts";
import { revoke, revokeCertificate } from "./revoke.ts";

const FIELDS = {
  serial_number: {
    type: "string",
    meaning: canonicalSerial,
    description: "The serial number of a stored certificate, with colons or hyphens.",
  },
  certificate: { type: "string", size: "large", description: "The certificate in PEM, in place of serial_number." },
} as const;

const pathRevoke = definePath({
  pattern: "revoke",
  effect: "revocation",
  emptyIsAbsent: true,
  fields: FIELDS,
  operations: {
    update: { summary: "Revoke a certificate.", handler: (context, _request, fields) => revokeNamed(context, fields) },
  },
  synopsis: "Revokes a certificate.",
  description: "Revoking it again returns the time of the first revocation.",
});

const pathRevokeWithKey = definePath({
  pattern: "revoke-with-key",
  effect: { class: "revocation", sameAs: "revoke" },
  emptyIsAbsent: true,
  fields: {
    ...FIELDS,
    private_key: {
      type: "string",
      secret: true,
      size: "medium",
      description: "The certificate's private key in PEM.",
      default: "",
    },
  },
  operations: {
    update: {
      summary: "Revoke a certificate by presenting its private key.",
      handler(context, _request, fields) {
        return revokeNamed(context, fields, privateKeyOf(privateKeyOfField(fields.get("private_key"))));
      },
    },
  },
  synopsis: "Revokes a certificate whose key the client has.",
  description: "A policy can grant this path widely, because clients can revoke only their own certificates.",
});

const pathRevokeIssuer = definePath({
  pattern: "issuer/:issuer_ref/revoke",
  effect: { class: "revocation", also: "issuer/:issuer_ref", names: namedIssuer },
  fields: { issuer_ref: ISSUER_REF },
  operations: {
    update: {
      summary: "Revoke an issuer.",
      handler(context, _request, fields) {
        const { storage, presentMs } = context;
        const issuer = requireIssuer(storage, fields.get("issuer_ref"));
        const { id, signedBy, revokedMs = Math.floor(presentMs()) } = issuer;
        if (issuer.revokedMs === undefined) requireRevocable(context, issuer.serial);
        markRevoked(storage, issuer, revokedMs);
        if (signedBy !== "") {
          recordRevocation(context, { ...issuer, authority: signedBy });
          republish(context, signedBy);
        }
        const warnings: string[] = [];
        if (!allIssuers(storage).some((parent) => parent.authority === signedBy && canSign(parent, "crl-signing"))) {
          warnings.push("This mount does not sign the parent's CRL. Revoke the certificate at the parent CA too.");
        }
        if (ISSUERS.read(storage).defaultId === id)
          warnings.push("The default issuer is revoked. Choose another in config/issuers.");
        return withWarnings(issuerReply(storage, id), warnings);
      },
    },
  },
  synopsis: "Revokes an issuer.",
  description: "It stops issuing for good, and is added to the CRL of its parent in this mount.",
});

export const revokePaths: readonly PathDefinition[] = [pathRevoke, pathRevokeWithKey, pathRevokeIssuer];

async function revokeNamed(
  context: RequestContext,
  fields: Fields<typeof FIELDS>,
  proof?: KeyObject,
): Promise<LogicalResponse> {
  const serial = fields.get("serial_number");
  if (fields.has("certificate") === (serial !== undefined)) throw invalid("give either serial_number or certificate");
  const stored = serial === undefined ? undefined : readCertificate(context.storage, requireSerial(serial));
  if (serial !== undefined && stored === undefined) throw refused(`certificate with serial ${serial} not found.`);
  const der = stored?.der ?? certificateOfField(fields.get("certificate"));
  if (proof !== undefined && !isPrivateKeyOf(proof, (await parseCertificate(der)).key.spki)) {
    throw invalid("provided private key does not match certificate's public key");
  }
  const revocation = stored === undefined ? await revokeCertificate(context, der) : revoke(context, stored);
  if (revocation === undefined)
    return { kind: "empty", warnings: ["certificate already expired; refusing to add to CRL"] };
  return { kind: "data", data: { ...revocationTimes(revocation.revokedMs), state: "revoked" } };
}

/** The form in which parameter rules compare a serial number. */
export function canonicalSerial(text: string): string {
  const serial = parseSerial(text);
  return serial === undefined ? text : withColons(serial);
}
