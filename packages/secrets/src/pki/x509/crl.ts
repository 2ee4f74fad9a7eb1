/** Certificate revocation lists (RFC 5280 §5). Entries stay encoded, so that a list is assembled by copying bytes. */

import { concatBytes } from "@strongroom/runtime";
import { DER_TAG } from "../../common/der.ts";
import { integer, memberOf, membersOf, sequence, time } from "./asn1.ts";
import type { CaSigner } from "./certificate.ts";
import { authorityKeyId, EXTENSION, type ExtensionList, encodeEach, encodeExtensions } from "./extensions.ts";
import { build } from "./library.ts";
import { serialOf } from "./serial.ts";
import { signedInPool } from "./signature.ts";

export const CRL_LABEL = "X509 CRL";

export interface CrlTemplate {
  readonly number: number;
  /** For a delta CRL, the number of the complete one. */
  readonly baseNumber: number | undefined;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number;
  /** Each item contains any number of encoded entries. */
  readonly entries: readonly Uint8Array[];
  readonly extensions: ExtensionList;
}

export interface CrlEntry {
  readonly serial: string;
  /** YYYYMMDDHHMMSSZ, which sorts by time. */
  readonly revoked: string;
  readonly der: Uint8Array;
}

/** Without extensions it needs no library: a lease can end in a thread that has not loaded it. */
export function crlEntry(serial: string, revokedMs: number, extensions: ExtensionList = []): Uint8Array {
  return sequence(integer(serial), time(revokedMs), encodeExtensions(extensions));
}

export function writeCrl(template: CrlTemplate, ca: CaSigner): Promise<Uint8Array> {
  const { number, baseNumber } = template;
  const entries = concatBytes(template.entries);
  const extensions = encodeEach([
    authorityKeyId(ca.keyIdentifier),
    { id: EXTENSION.crlNumber, critical: false, value: build((x509) => new x509.CRLNumber(number)) },
    baseNumber === undefined
      ? undefined
      : { id: EXTENSION.deltaCrlIndicator, critical: true, value: build((x509) => new x509.BaseCRLNumber(baseNumber)) },
    ...template.extensions,
  ]);
  const body = build(
    (x509) =>
      new x509.TBSCertList({
        version: x509.Version.v2,
        signature: x509.encoded(ca.algorithm.identifier),
        issuer: x509.encoded(ca.subject),
        thisUpdate: x509.encoded(time(template.thisUpdateMs)),
        nextUpdate: x509.encoded(time(template.nextUpdateMs)),
        ...(entries.length > 0 && { revokedCertificates: [x509.encoded(entries)] }),
        crlExtensions: x509.allEncoded(extensions),
      }),
  );
  return signedInPool(body, ca);
}

/** Throws `LogicalError`. */
export function crlEntriesOf(crl: Uint8Array): CrlEntry[] {
  // The entries are the third sequence, after the algorithm and the issuer.
  const list = membersOf(memberOf(crl, 0).bytes).filter(({ tag }) => tag === DER_TAG.sequence)[2];
  return (list === undefined ? [] : membersOf(list.bytes)).map(({ bytes }) => {
    const { tag, contents } = memberOf(bytes, 1);
    const digits = Buffer.from(contents).toString("latin1");
    const revoked = tag === DER_TAG.utcTime ? `${digits < "50" ? 20 : 19}${digits}` : digits;
    return { serial: serialOf(memberOf(bytes, 0).contents), revoked, der: bytes };
  });
}
