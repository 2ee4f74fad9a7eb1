/** What a mount remembers of a deleted issuer whose key it had, so that certificate logins still meet its revocations. */
import { X509Certificate } from "node:crypto";
import { type LogicalStorage, NamedRows, type RowReader } from "@strongroom/logical";
import { type CertificateParts, partsOf } from "@strongroom/x509";
import { ISSUERS } from "./directory.ts";
import { type Issuer, readIssuer } from "./issuer-row.ts";

type Former = Pick<Issuer, "authority" | "certificate">;

/** A foreign certificate may have an identifier of any length. */
const isName = (hex: string): boolean => hex !== "" && hex.length <= 128;

const KIND = { noun: "issuer", format: 1, cached: true, isName } as const;
/** The deleted issuers, by key identifier. */
const SIGNERS = new NamedRows<Former>({ ...KIND, folder: "former-signers/" });
/** The issuers that were revoked themselves, by serial number. */
const REVOKED = new NamedRows<Former>({ ...KIND, folder: "former-revoked/" });

export function deleteIssuer(storage: LogicalStorage, id: string): void {
  const { authority, certificate, keyId, keyIdentifier, revokedMs, serial } = readIssuer(storage, id);
  ISSUERS.delete(storage, id);
  if (keyId === "") return;
  if (isName(keyIdentifier)) SIGNERS.write(storage, keyIdentifier, { authority, certificate });
  if (revokedMs !== undefined && isName(serial)) REVOKED.write(storage, serial, { authority, certificate });
}

export function formerSigners(
  storage: RowReader,
  keyIdentifier: string,
): readonly { readonly authority: string; readonly parts: CertificateParts }[] {
  const row = SIGNERS.read(storage, keyIdentifier);
  return row === undefined ? [] : [{ authority: row.authority, parts: partsOf(derOf(row)) }];
}

/** Returns the certificate of a deleted issuer that was revoked and has this serial number. */
export function formerRevoked(storage: RowReader, serial: string): readonly Uint8Array[] {
  const row = REVOKED.read(storage, serial);
  return row === undefined ? [] : [derOf(row)];
}

export async function allFormerSigners(
  storage: LogicalStorage,
): Promise<readonly (Former & Pick<Issuer, "keyIdentifier">)[]> {
  return (await SIGNERS.all(storage)).map(([keyIdentifier, row]) => ({ ...row, keyIdentifier }));
}

export async function allFormerRevoked(
  storage: LogicalStorage,
): Promise<readonly (Former & Pick<Issuer, "serial" | "notAfterMs">)[]> {
  const rows = await REVOKED.all(storage);
  return rows.map(([serial, row]) => ({
    ...row,
    serial,
    notAfterMs: new X509Certificate(derOf(row)).validToDate.getTime(),
  }));
}

function derOf({ certificate }: Former): Uint8Array {
  return Buffer.from(certificate, "base64");
}
