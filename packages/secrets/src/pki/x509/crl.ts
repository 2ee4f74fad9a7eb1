/** Certificate revocation lists (RFC 5280 §5). Entries stay encoded, so that a list is assembled by copying bytes. */
import { DER_TAG } from "../../common/der.ts";
import { ABSENT, explicit, integer, memberOf, membersOf, sequence, sequenceOf, time } from "./asn1.ts";
import type { CaSigner } from "./certificate.ts";
import { authorityKeyId, EXTENSION, type ExtensionList, encodeExtensions } from "./extensions.ts";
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

export function crlEntry(serial: string, revokedMs: number, extensions: ExtensionList = []): Uint8Array {
  return sequence(integer(serial), time(revokedMs), encodeExtensions(extensions));
}

export function writeCrl(template: CrlTemplate, ca: CaSigner): Promise<Uint8Array> {
  const { number, baseNumber, entries } = template;
  const extensions = encodeExtensions([
    authorityKeyId(ca.keyIdentifier),
    { id: EXTENSION.crlNumber, critical: false, value: integer(number) },
    baseNumber === undefined
      ? undefined
      : { id: EXTENSION.deltaCrlIndicator, critical: true, value: integer(baseNumber) },
    ...template.extensions,
  ]);
  const body = sequence(
    integer(1),
    ca.algorithm.identifier,
    ca.subject,
    time(template.thisUpdateMs),
    time(template.nextUpdateMs),
    entries.some(({ length }) => length > 0) ? sequenceOf(entries) : ABSENT,
    explicit(0, extensions),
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
