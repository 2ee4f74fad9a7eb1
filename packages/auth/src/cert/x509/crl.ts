/** A certificate revocation list (RFC 5280 §5.1). */
import type { DerElement } from "@strongroom/runtime";
import { refused } from "../../common/refused.ts";
import { children, comparableName, integerOf, parseDer, pemBlocks, required, TAG, timeOf } from "./der-values.ts";

export interface Crl {
  readonly issuerName: string;
  readonly issuedMs: number;
  /** Decimal. */
  readonly serials: readonly string[];
}

/** RFC 5280 allows 20. */
const MAX_SERIAL_BYTES = 64;

/** Reads DER, its base64, or one PEM block. Does not verify `signed`. Throws `LogicalError`. */
export function parseCrl(bytes: Uint8Array): { readonly crl: Crl; readonly signed: DerElement } {
  const text = Buffer.from(bytes).toString("latin1");
  const [der = Buffer.from(text, "base64"), ...more] =
    bytes[0] === TAG.sequence ? [bytes] : pemBlocks(text, "X509 CRL");
  if (more.length > 0) throw refused("there are several CRLs: store each under a name of its own");
  try {
    const signed = parseDer(der);
    const [, issuer, thisUpdate, ...rest] = children(children(signed)[0]).filter(({ tag }) => tag !== TAG.integer);
    const serials = rest
      .filter(({ tag }) => tag === TAG.sequence)
      .flatMap(children)
      .map(serialOf);
    return { crl: { issuerName: comparableName(issuer), issuedMs: timeOf(thisUpdate), serials }, signed };
  } catch {
    throw refused("failed to parse CRL: expected PEM or DER");
  }
}

function serialOf(entry: DerElement): string {
  const serial = required(children(entry)[0]);
  if (serial.contents.length > MAX_SERIAL_BYTES) throw new RangeError("a serial number is too long");
  return String(integerOf(serial));
}
