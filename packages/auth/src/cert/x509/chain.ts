/**
 * Finds a valid path from a client's certificate to a trusted one (RFC 5280 §6.1). TLS cannot do this, because what is
 * trusted depends on the mount and role that the request names after the handshake.
 */
import { type Certificate, EXTENSION } from "./certificate.ts";
import { integerOf, TAG } from "./der-values.ts";
import { permitsNames } from "./name-constraints.ts";

/** The client's certificate first. */
export type Chain = readonly [Certificate, ...Certificate[]];

/** TLS client authentication, and any purpose. */
const PURPOSES = ["1.3.6.1.5.5.7.3.2", "2.5.29.37.0"];
const UNDERSTOOD: readonly string[] = Object.values(EXTENSION);

/** A trusted certificate that is no CA admits only itself, byte for byte (CVE-2024-2048). */
export function findChain(
  [leaf, ...intermediates]: Chain,
  trusted: readonly Certificate[],
  nowMs: number,
): Chain | undefined {
  if (!isUsable(leaf, nowMs)) return undefined;
  if (trusted.some(({ x509 }) => x509.raw.equals(leaf.x509.raw))) return [leaf];
  // Each certificate extends one chain at most, so cross-signed ones cannot make the search explode.
  const unused = new Set([...trusted, ...intermediates]);
  const chains: Chain[] = [[leaf]];
  for (const chain of chains) {
    for (const issuer of unused) {
      if (!mayExtend(chain, issuer) || !isUsable(issuer, nowMs)) continue;
      if (trusted.includes(issuer)) return [...chain, issuer];
      unused.delete(issuer);
      chains.push([...chain, issuer]);
    }
  }
  return undefined;
}

function isUsable(certificate: Certificate, nowMs: number): boolean {
  const isForClients =
    certificate.extension(EXTENSION.extendedKeyUsage) === undefined ||
    PURPOSES.some((purpose) => certificate.hasPurpose(purpose));
  return (
    isForClients &&
    certificate.isValidAt(nowMs) &&
    certificate.criticalExtensions.every((id) => UNDERSTOOD.includes(id))
  );
}

function mayExtend(chain: Chain, issuer: Certificate): boolean {
  if (chain.at(-1)?.isIssuedBy(issuer) !== true) return false;
  const pathLength = issuer.extensionMembers(EXTENSION.basicConstraints).find(({ tag }) => tag === TAG.integer);
  if (pathLength !== undefined && chain.length - 1 > integerOf(pathLength)) return false;
  return chain.every((certificate) => permitsNames(issuer, certificate));
}
