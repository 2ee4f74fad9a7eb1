/** The extensions of RFC 5280 §4.2 and §5.2. A function returns undefined if its extension would be empty. */
import { DER_TAG } from "../../common/der.ts";
import { type AltNames, generalNames, NAME_TAG, textName } from "./alt-names.ts";
import { ABSENT, explicit, implicit, integer, octets, oid, sequence, sequenceOf, TRUE, tagged } from "./asn1.ts";
import { isEmptySubject } from "./subject.ts";

export interface Extension {
  readonly id: string;
  readonly critical: boolean;
  /** DER. */
  readonly value: Uint8Array;
}

/** Of two extensions with the same identifier, the first is used. */
export type ExtensionList = readonly (Extension | undefined)[];

export const EXTENSION = {
  subjectKeyId: "2.5.29.14",
  keyUsage: "2.5.29.15",
  altNames: "2.5.29.17",
  basicConstraints: "2.5.29.19",
  crlNumber: "2.5.29.20",
  deltaCrlIndicator: "2.5.29.27",
  nameConstraints: "2.5.29.30",
  crlDistributionPoints: "2.5.29.31",
  policies: "2.5.29.32",
  authorityKeyId: "2.5.29.35",
  extendedKeyUsage: "2.5.29.37",
  freshestCrl: "2.5.29.46",
  authorityAccess: "1.3.6.1.5.5.7.1.1",
} as const;

export function encodeExtensions(extensions: ExtensionList): Uint8Array {
  const encoded = new Map<string, Uint8Array>();
  for (const extension of extensions) {
    if (extension === undefined || encoded.has(extension.id)) continue;
    const { id, critical, value } = extension;
    encoded.set(id, sequence(oid(id), critical ? TRUE : ABSENT, octets(value)));
  }
  return encoded.size === 0 ? ABSENT : sequenceOf([...encoded.values()]);
}

/** An extension whose value is a sequence of `items`. */
export function listExtension(id: string, items: readonly Uint8Array[], critical = false): Extension | undefined {
  return items.length === 0 ? undefined : { id, critical, value: sequenceOf(items) };
}

export function keyUsage(mask: number): Extension | undefined {
  if (mask === 0) return undefined;
  const length = 32 - Math.clz32(mask);
  let reversed = 0;
  for (let bit = 0; bit < length; bit++) reversed |= ((mask >> bit) & 1) << (15 - bit);
  // DER drops trailing zero bits, and counts the unused bits in the first byte.
  const contents =
    length > 8 ? Uint8Array.of(16 - length, reversed >> 8, reversed) : Uint8Array.of(8 - length, reversed >> 8);
  return { id: EXTENSION.keyUsage, critical: true, value: tagged(DER_TAG.bitString, contents) };
}

export const NOT_A_CA: Extension = { id: EXTENSION.basicConstraints, critical: true, value: sequence() };

/** A negative `maxPathLength` means no limit. */
export function caConstraints(maxPathLength: number): Extension {
  return { ...NOT_A_CA, value: sequence(TRUE, maxPathLength < 0 ? ABSENT : integer(maxPathLength)) };
}

export function subjectKeyId(keyId: Uint8Array): Extension {
  return { id: EXTENSION.subjectKeyId, critical: false, value: octets(keyId) };
}

export function authorityKeyId(keyId: Uint8Array): Extension {
  return { id: EXTENSION.authorityKeyId, critical: false, value: sequence(implicit(0, keyId)) };
}

/** Critical if the subject is empty (RFC 5280 §4.2.1.6). */
export function altNames(names: AltNames, subject: Uint8Array): Extension | undefined {
  return listExtension(EXTENSION.altNames, generalNames(names), isEmptySubject(subject));
}

export function authorityAccess(urls: {
  readonly ocsp: readonly string[];
  readonly issuers: readonly string[];
}): Extension | undefined {
  return listExtension(EXTENSION.authorityAccess, [
    ...urls.ocsp.map((url) => sequence(oid("1.3.6.1.5.5.7.48.1"), textName(NAME_TAG.uri, url))),
    ...urls.issuers.map((url) => sequence(oid("1.3.6.1.5.5.7.48.2"), textName(NAME_TAG.uri, url))),
  ]);
}

/** For `crlDistributionPoints` and `freshestCrl`. */
export function distributionPoints(id: string, urls: readonly string[]): Extension | undefined {
  return listExtension(
    id,
    urls.map((url) => sequence(explicit(0, explicit(0, textName(NAME_TAG.uri, url))))),
  );
}
