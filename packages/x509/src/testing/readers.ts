/** Reads what `X509Certificate` does not show. The structures are walked by position, without the package's readers of documents. */
import { X509Certificate } from "node:crypto";
import { type DerElement, elementsOf, toHex } from "@strongroom/runtime";
import { DER_TAG, EXPLICIT } from "../asn1.ts";
import { children, identifierOf, integerOf, memberOf, membersOf, required, timeOf } from "../der-values.ts";
import { withColons } from "../serial.ts";
import { encodeExtension } from "./notation.ts";

export interface CrlContents {
  readonly number: number;
  /** NaN unless it is a delta CRL. */
  readonly base: number;
  readonly nextUpdateMs: number;
  /** Sorted, with colons. */
  readonly serials: string[];
}

export interface OcspStatus {
  readonly status: string;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number | undefined;
}

/** Returns the contents of the one block in a PEM text. */
export function derOf(pem: string): Buffer {
  return Buffer.from(pem.replaceAll(/-----[A-Z0-9 ]+-----/g, ""), "base64");
}

/** Returns those of the extensions, in OpenSSL's notation, that a certificate, a request or a CRL in PEM lacks. */
export function lackedExtensions(pem: string, extensions: readonly string[]): string[] {
  return extensions.filter((text) => !derOf(pem).includes(Buffer.from(encodeExtension(text))));
}

/** Returns the identifiers of a certificate's extensions, without the two key identifiers. */
export function extensionIds(pem: string): string[] {
  const ids = [...extensionsAtEnd(memberOf(new X509Certificate(pem).raw, 0)).keys()];
  return ids.filter((id) => id !== "2.5.29.14" && id !== "2.5.29.35").sort();
}

export function crlContents(pem: string): CrlContents {
  const body = memberOf(derOf(pem), 0);
  const [nextUpdate, list] = children(body).slice(4);
  const numberIn = (id: string): number => {
    const value = extensionsAtEnd(body).get(id);
    return value === undefined ? Number.NaN : Number(integerOf(elementsOf(value)?.[0]));
  };
  const serials = (list?.tag === DER_TAG.sequence ? children(list) : []).map((entry) =>
    withColons(toHex(required(children(entry)[0]).contents).replace(/^00/, "")),
  );
  const [number, base] = [numberIn("2.5.29.20"), numberIn("2.5.29.27")];
  return { number, base, nextUpdateMs: timeOf(nextUpdate), serials: serials.sort() };
}

/** Returns the signed part of an OCSP response, and its answers. */
export function ocspContents(response: Uint8Array): { readonly signed: Uint8Array; readonly statuses: OcspStatus[] } {
  const signed = required(children(children(memberOf(response, 1))[0])[1]).contents;
  const statuses = children(children(membersOf(signed)[0])[2]).map((single) => {
    const [, status, thisUpdate, nextUpdate] = children(single);
    return {
      status: required(["good", "revoked", "unknown"][required(status).tag & 0x1f]),
      thisUpdateMs: timeOf(thisUpdate),
      nextUpdateMs: nextUpdate && timeOf(children(nextUpdate)[0]),
    };
  });
  return { signed, statuses };
}

function extensionsAtEnd(body: DerElement): Map<string, Uint8Array> {
  const last = required(children(body).at(-1));
  const list = last.tag < EXPLICIT ? [] : children(children(last)[0]).map(children);
  return new Map(list.map((parts) => [identifierOf(parts[0]), required(parts.at(-1)).contents]));
}
