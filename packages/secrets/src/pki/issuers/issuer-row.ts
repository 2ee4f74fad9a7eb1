/** An issuer: a CA certificate with its settings. The row repeats what signing needs, so that issuing parses nothing. */
import {
  defaultSettings,
  JsonRow,
  type LogicalStorage,
  type RowReader,
  refused,
  type SettingsOf,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import {
  algorithmFor,
  algorithmNamed,
  type CaSigner,
  type CertificateParts,
  certificatePem,
  partsOf,
  type SignatureOptions,
} from "@strongroom/x509";
import { URL_FIELDS } from "../config/urls.ts";
import { ISSUERS } from "./directory.ts";
import { readKey } from "./key-row.ts";

export const USAGES = ["crl-signing", "issuing-certificates", "ocsp-signing", "read-only"] as const;
export type Usage = (typeof USAGES)[number];

export const ISSUER_REF = { type: "string", description: "The issuer's id or name.", default: "default" } as const;

export interface IssuerSettings extends SettingsOf<typeof URL_FIELDS> {
  readonly leaf_not_after_behavior: string;
  /** Ids, beginning with the issuer's own; empty if the chain is computed. */
  readonly manual_chain: readonly string[];
  readonly usage: readonly string[];
  readonly revocation_signature_algorithm: string;
  readonly enable_aia_url_templating: boolean;
}

export const DEFAULT_SETTINGS: IssuerSettings = {
  ...defaultSettings(URL_FIELDS),
  leaf_not_after_behavior: "err",
  manual_chain: [],
  usage: USAGES,
  revocation_signature_algorithm: "",
  enable_aia_url_templating: false,
};

export interface IssuerRow {
  readonly id: string;
  /** DER in base64. */
  readonly certificate: string;
  /** Empty if the mount does not have the private key. */
  readonly keyId: string;
  /** The hash of subject and public key. Issuers with the same authority, such as a reissued root, share a CRL. */
  readonly authority: string;
  /** The authority that signed the certificate; empty until the mount has an issuer of it. */
  readonly signedBy: string;
  readonly serial: string;
  /** In hexadecimal. */
  readonly keyIdentifier: string;
  readonly notAfterMs: number;
  /** -1 for no limit. */
  readonly maxPathLength: number;
  /** The certificate's key usage allows it. */
  readonly maySignCrls: boolean;
  readonly revokedMs?: number;
  readonly settings: IssuerSettings;
}

export interface Issuer extends IssuerRow {
  readonly der: Uint8Array;
  readonly pem: string;
  readonly parts: CertificateParts;
}

const ROW = new JsonRow<IssuerRow>("an issuer", { format: 1 });

export function readIssuer(storage: RowReader, id: string): Issuer {
  return present(storage.decoded(ISSUERS.rowPath(id), decode), "a listed issuer has a row");
}

/** `reference` is an id, a name or "default". Throws `LogicalError`. */
export function requireIssuer(storage: RowReader, reference: string): Issuer {
  return readIssuer(storage, ISSUERS.require(storage, reference).id);
}

export function findIssuer(storage: RowReader, reference: string): Issuer | undefined {
  const entry = ISSUERS.find(storage, reference);
  return entry && readIssuer(storage, entry.id);
}

/** Oldest first. */
export function allIssuers(storage: RowReader): Issuer[] {
  return ISSUERS.read(storage).entries.map(({ id }) => readIssuer(storage, id));
}

/** Works like `allIssuers`, also while the mount's rows are being erased. */
export function storedIssuers(storage: RowReader): Issuer[] {
  return ISSUERS.read(storage).entries.flatMap(({ id }) => storage.decoded(ISSUERS.rowPath(id), decode) ?? []);
}

/** Parses no certificate, and skips an issuer whose row the transaction has not written yet. */
export function allAuthorities(storage: RowReader): string[] {
  const rows = ISSUERS.read(storage).entries.flatMap(({ id }) => storage.get(ISSUERS.rowPath(id)) ?? []);
  return [...new Set(rows.map((row) => ROW.decode(row).authority))];
}

export function writeIssuer(storage: LogicalStorage, issuer: IssuerRow | Issuer): void {
  const row = { ...issuer, der: undefined, pem: undefined, parts: undefined };
  ROW.write(storage, ISSUERS.rowPath(issuer.id), row);
}

/** Stores the issuer as revoked, which ends its issuing. */
export function markRevoked(storage: LogicalStorage, issuer: Issuer, revokedMs: number): void {
  const usage = issuer.settings.usage.filter((name) => name !== "issuing-certificates");
  writeIssuer(storage, { ...issuer, revokedMs, settings: { ...issuer.settings, usage } });
}

export function isRoot({ authority, signedBy }: Issuer): boolean {
  return authority === signedBy;
}

/** The issuer and all issuers of the mount above it, nearest first. Cross-signed roots may form cycles. */
export function chainOf(storage: RowReader, issuer: Issuer): Issuer[] {
  const { manual_chain } = issuer.settings;
  if (manual_chain.length > 0) return manual_chain.flatMap((id) => findIssuer(storage, id) ?? []);
  const others = allIssuers(storage).filter(({ id, revokedMs }) => id !== issuer.id && revokedMs === undefined);
  const chain = new Set([issuer]);
  for (const { signedBy } of chain) {
    for (const other of others) if (other.authority === signedBy) chain.add(other);
  }
  return [...chain];
}

export function canSign({ keyId, settings }: Issuer, usage: Usage): boolean {
  return keyId !== "" && settings.usage.includes(usage);
}

/** Returns the signer of an issuer. Throws `LogicalError` if the issuer has no key or lacks the usage. */
export function signerOf(storage: RowReader, issuer: Issuer, usage: Usage, options?: SignatureOptions): CaSigner {
  if (!canSign(issuer, usage)) {
    const reason = issuer.keyId === "" ? "the mount does not have its private key" : `it lacks the usage ${usage}`;
    throw refused(`unable to use issuer ${issuer.id}: ${reason}`);
  }
  const key = readKey(storage, issuer.keyId);
  const named = usage === "issuing-certificates" ? "" : issuer.settings.revocation_signature_algorithm;
  return {
    key: key.privateKey,
    algorithm: named === "" ? algorithmFor(key, options) : algorithmNamed(named),
    subject: issuer.parts.subject,
    keyIdentifier: Buffer.from(issuer.keyIdentifier, "hex"),
  };
}

function decode(bytes: Uint8Array): Issuer {
  const row = ROW.decode(bytes);
  const der = Buffer.from(row.certificate, "base64");
  return { ...row, der, pem: certificatePem(der), parts: partsOf(der) };
}
