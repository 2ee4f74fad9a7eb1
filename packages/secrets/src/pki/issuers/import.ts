/** Adds keys and issuers to a mount and links them, in whatever order they arrive. */
import { createHash, type KeyObject } from "node:crypto";
import { invalid, type LogicalStorage, type RequestContext } from "@strongroom/logical";
import { importedId } from "@strongroom/logical/bridge";
import { equalBytes, toHex, toUuid } from "@strongroom/runtime";
import {
  checkStrength,
  isIssuedBy,
  isPrivateKeyOf,
  KEY_USAGE,
  type ParsedCertificate,
  partsOf,
  publicKeyOf,
} from "@strongroom/x509";
import { republish } from "../revocation/crl-state.ts";
import { recordRevocation, revocationOf } from "../revocation/revocation-row.ts";
import { ISSUERS, KEYS } from "./directory.ts";
import {
  allIssuers,
  DEFAULT_SETTINGS,
  type Issuer,
  type IssuerRow,
  readIssuer,
  USAGES,
  type Usage,
  writeIssuer,
} from "./issuer-row.ts";
import { findKeyId, writeKey } from "./key-row.ts";

export interface Imported {
  readonly id: string;
  /** The mount already had it, and it keeps its name. */
  readonly existed: boolean;
}

/** The first key becomes the default. Throws `LogicalError`. */
export async function importKey(
  { storage, entropy }: RequestContext,
  key: KeyObject,
  name = "",
  givenId?: string,
): Promise<Imported> {
  const publicKey = publicKeyOf(key);
  checkStrength(publicKey);
  if (!isPrivateKeyOf(key, publicKey.spki)) throw invalid("the private key does not match its own public key");
  const known = await findKeyId(storage, publicKey.spki);
  if (known !== undefined) return { id: known, existed: true };
  const id = importedId(givenId, (each) => KEYS.find(storage, each) !== undefined) ?? toUuid(entropy.bytes(16));
  KEYS.put(storage, { id, name });
  writeKey(storage, id, key);
  if (KEYS.read(storage).defaultId === "") KEYS.change(storage, { defaultId: id });
  const [issuer] = linkKey(storage, id, publicKey.spki);
  if (issuer !== undefined && ISSUERS.read(storage).defaultId === "") ISSUERS.change(storage, { defaultId: issuer.id });
  return { id, existed: false };
}

/** Gives a key to the issuers with its public key, and returns them. */
export function linkKey(storage: LogicalStorage, keyId: string, spki: Uint8Array): readonly Issuer[] {
  const issuers = allIssuers(storage).filter(({ parts }) => equalBytes(parts.spki, spki));
  for (const issuer of issuers) writeIssuer(storage, { ...issuer, keyId });
  return issuers;
}

/** Records the authority that has signed an issuer, and an earlier revocation of the issuer in that authority's CRL. */
export function linkIssuer(storage: LogicalStorage, issuer: Issuer, authority: string): void {
  writeIssuer(storage, { ...issuer, signedBy: authority });
  const { revokedMs } = issuer;
  if (revokedMs !== undefined)
    recordRevocation({ storage, nowMs: revokedMs, presentMs: () => revokedMs }, { ...issuer, authority });
}

/** The first issuer with a key becomes the default. Throws `LogicalError`. */
export async function importIssuer(
  context: RequestContext,
  certificate: ParsedCertificate,
  {
    id = toUuid(context.entropy.bytes(16)),
    name = "",
    algorithm = "",
  }: { id?: string; name?: string; algorithm?: string } = {},
): Promise<Imported> {
  const { storage } = context;
  const { der, serial, keyUsage = KEY_USAGE.crlSign } = certificate;
  if (!certificate.isCa) throw invalid("refusing to import a certificate that is not marked for CA use");
  const others = allIssuers(storage);
  const known = others.find((other) => equalBytes(other.der, der));
  if (known !== undefined) return { id: known.id, existed: true };
  const parts = partsOf(der);
  const authority = createHash("sha256").update(parts.subject).update(parts.spki).digest("hex").slice(0, 32);
  const signedBy = [{ parts, authority }, ...others].find((ca) => isIssuedBy(der, ca.parts))?.authority ?? "";
  const revocation = revocationOf(storage, { serial, authority: signedBy });
  const row = {
    id,
    certificate: Buffer.from(der).toString("base64"),
    keyId: (await findKeyId(storage, parts.spki)) ?? "",
    authority,
    signedBy,
    serial,
    keyIdentifier: toHex(certificate.keyIdentifier),
    notAfterMs: certificate.notAfterMs,
    maxPathLength: certificate.maxPathLength,
    maySignCrls: (keyUsage & KEY_USAGE.crlSign) !== 0,
    ...(revocation && { revokedMs: revocation.revokedMs }),
  };
  ISSUERS.put(storage, { id, name });
  writeIssuer(storage, {
    ...row,
    settings: { ...DEFAULT_SETTINGS, usage: possibleUsages(row), revocation_signature_algorithm: algorithm },
  });
  for (const child of others.filter((other) => other.signedBy === "" && isIssuedBy(other.der, parts)))
    linkIssuer(storage, child, authority);
  if (row.keyId !== "" && ISSUERS.read(storage).defaultId === "") ISSUERS.change(storage, { defaultId: id });
  republish(context, authority);
  return { id, existed: false };
}

/** The usages that the certificate and its revocation status allow. */
export function possibleUsages({ maySignCrls, revokedMs }: Pick<IssuerRow, "maySignCrls" | "revokedMs">): Usage[] {
  return USAGES.filter(
    (usage) =>
      (usage !== "crl-signing" || maySignCrls) && (usage !== "issuing-certificates" || revokedMs === undefined),
  );
}

/** Applies `default_follows_latest_issuer` to the new issuers of one request. Returns warnings. */
export function followLatest({ storage }: RequestContext, ids: readonly string[]): string[] {
  if (!ISSUERS.read(storage).followsLatest) return [];
  const [latest, another] = ids.filter((id) => readIssuer(storage, id).keyId !== "");
  if (another !== undefined)
    return ["The default issuer is unchanged, because several issuers with keys were imported."];
  if (latest !== undefined) ISSUERS.change(storage, { defaultId: latest });
  return [];
}
