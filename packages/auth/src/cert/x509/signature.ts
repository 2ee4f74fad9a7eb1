/** The signature of a certificate, a CRL or an OCSP response. MD5 and SHA-1 are refused, because they have collisions. */
import { constants, type KeyObject, verify } from "node:crypto";
import type { DerElement } from "@strongroom/runtime";
import { bitsOf, children, identifierOf, required, tagged } from "./der-values.ts";

const RSA_PSS = "1.2.840.113549.1.1.10";
/** RSA, ECDSA, the hashes in the parameters of RSA-PSS, and EdDSA, which takes none. */
const HASHES: ReadonlyMap<string, string | null> = new Map<string, string | null>([
  ...["sha256", "sha384", "sha512"].flatMap(
    (hash, i) =>
      [
        [`1.2.840.113549.1.1.${11 + i}`, hash],
        [`1.2.840.10045.4.3.${2 + i}`, hash],
        [`2.16.840.1.101.3.4.2.${1 + i}`, hash],
      ] as const,
  ),
  ["1.3.101.112", null],
  ["1.3.101.113", null],
]);

/** `signed` is a sequence of contents, algorithm and signature. */
export function isSignedBy(signed: DerElement, key: KeyObject): boolean {
  try {
    const [contents, algorithm, signature] = children(signed);
    const [identifier, parameters] = children(algorithm);
    const isPss = identifierOf(identifier) === RSA_PSS;
    const hash = HASHES.get(identifierOf(isPss ? children(tagged(children(parameters), 0))[0] : identifier));
    const verifier = isPss ? { key, padding: constants.RSA_PKCS1_PSS_PADDING } : key;
    return hash !== undefined && verify(hash, required(contents).bytes, verifier, bitsOf(signature));
  } catch {
    return false;
  }
}
