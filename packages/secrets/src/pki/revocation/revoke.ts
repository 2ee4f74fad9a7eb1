/** Revokes certificates: stored ones, those that a client presents, and those of leases. */
import {
  type HeldLease,
  type ImportedLeaseHooks,
  type LogicalStorage,
  type RowReader,
  refused,
  type Times,
} from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";
import { isIssuedBy, parseCertificate, parseSerial } from "@strongroom/x509";
import {
  type CertificateFacts,
  readCertificate,
  type StoredCertificate,
  storeCertificate,
} from "../certificates/certificate-row.ts";
import { CRL_CONFIG } from "../config/crl.ts";
import { allIssuers } from "../issuers/issuer-row.ts";
import type { WriteContext } from "../settings.ts";
import { requireRevocable } from "./rehearsal.ts";
import { type Revocation, readRevocation, recordRevocation, revocationOf } from "./revocation-row.ts";

/** Undefined if the certificate has expired and needs no revocation. Throws `LogicalError` for an issuer. */
export function revoke(context: WriteContext, certificate: StoredCertificate): Revocation | undefined {
  const { storage, presentMs } = context;
  const { serial, authority, notAfterMs } = certificate;
  const earlier = revocationOf(storage, certificate);
  if (earlier !== undefined) return earlier;
  const issuer = allIssuers(storage).find((one) => one.serial === serial && one.signedBy === authority);
  if (issuer !== undefined)
    throw refused(`adding issuer (id: ${issuer.id}) to its own CRL is not allowed; use issuer/${issuer.id}/revoke`);
  if (notAfterMs < presentMs() && !CRL_CONFIG.read(storage).allow_expired_cert_revocation) return undefined;
  requireRevocable(context, serial);
  const revocation = recordRevocation(context, certificate);
  if (readCertificate(storage, serial) === undefined) storeCertificate(storage, certificate);
  return revocation;
}

/**
 * Works like `revoke`, for a certificate that need not be stored. Throws `LogicalError` unless an issuer of the mount
 * signed it.
 */
export async function revokeCertificate(context: WriteContext, der: Uint8Array): Promise<Revocation | undefined> {
  return revoke(context, await identify(context.storage, der));
}

/** A lease that ends before its certificate revokes it. Never throws, because it shares a command with other leases. */
export function revokeLeased(storage: LogicalStorage, { internal }: HeldLease, times: Times): void {
  const facts = internal as CertificateFacts;
  if (times.presentMs() < facts.notAfterMs && readRevocation(storage, facts.serial) === undefined)
    recordRevocation({ ...times, storage }, facts);
}

export const MOVED_CERTIFICATES: ImportedLeaseHooks = {
  add({ storage }, { data }) {
    const serial = parseSerial(data.required("serial_number"));
    const certificate = serial === undefined ? undefined : readCertificate(storage, serial);
    if (certificate === undefined) throw refused("its certificate is not here");
    return { serial: certificate.serial, authority: certificate.authority, notAfterMs: certificate.notAfterMs };
  },
};

/** Finds the authority of a certificate. Throws `LogicalError` unless an issuer of the mount signed it. */
export async function identify(storage: RowReader, der: Uint8Array): Promise<StoredCertificate> {
  const { serial, notAfterMs } = await parseCertificate(der);
  const stored = readCertificate(storage, serial);
  if (stored !== undefined) {
    if (equalBytes(stored.der, der)) return stored;
    throw refused("a different certificate with this serial number is stored");
  }
  const issuer = allIssuers(storage).find(({ parts }) => isIssuedBy(der, parts));
  if (issuer === undefined) throw refused("no issuer of this mount has signed the certificate", "unknown_issuer");
  return { serial, notAfterMs, der, authority: issuer.authority };
}
