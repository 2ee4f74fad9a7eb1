/**
 * Reads a certificate request (RFC 2986) directly from DER, because the library's generic parser costs more than the signature.
 * The tests keep that parser as the model. Each function throws `X509Error`.
 */
import { type DerElement, elementsOf, toHex } from "@strongroom/runtime";
import type { AltNames, OtherName } from "./alt-names.ts";
import { DER_TAG, EXPLICIT, IMPLICIT } from "./asn1.ts";
import { distinctExtensions, EXTENSION_REQUEST } from "./certificate.ts";
import { children, extensionsOf, identifierOf, required, tagged, textOf } from "./der-values.ts";
import { invalid } from "./errors.ts";
import { EXTENSION, type Extension } from "./extensions.ts";
import { checkStrength, type PublicKey, publicObjectOf, specOf } from "./key-pair.ts";
import { isSignedBy } from "./signature.ts";
import { ATTRIBUTES, type Subject } from "./subject.ts";
import { networkText } from "./verify/typed-names.ts";

export interface ParsedCsr {
  /** Name in DER. */
  readonly subject: Uint8Array;
  readonly attributes: ReadonlyMap<keyof Subject, readonly string[]>;
  /** The last one of the subject; empty if there is none. */
  readonly commonName: string;
  /** The alternative names, without names of other types, and without other names that are not text. */
  readonly altNames: AltNames;
  readonly key: PublicKey;
  readonly extensions: readonly Extension[];
  /** A mask of `KEY_USAGE`; undefined without the extension. */
  readonly keyUsage: number | undefined;
}

/** The tags of a GeneralName (RFC 5280 §4.2.1.6). */
const NAME_TAG = {
  other: EXPLICIT,
  email: IMPLICIT + 1,
  dns: IMPLICIT + 2,
  uri: IMPLICIT + 6,
  ip: IMPLICIT + 7,
} as const;
/** Also those of X.400 addresses, directory names, EDI parties and registered identifiers, which are left out. */
const NAME_TAGS: ReadonlySet<number> = new Set([
  ...Object.values(NAME_TAG),
  EXPLICIT + 3,
  EXPLICIT + 4,
  EXPLICIT + 5,
  IMPLICIT + 8,
]);
/** PrintableString and IA5String, which some clients fill with Latin-1. */
const BYTE_STRINGS: readonly number[] = [0x13, 0x16];
const UNIVERSAL_STRING = 0x1c;
const MAX_CODE_POINT = 0x10ffff;
const MAX_USAGE_BITS = 16;

/** Verifies the signature too. */
export function readCsr(der: Uint8Array): ParsedCsr {
  const [body] = membersWith(sole(der), DER_TAG.sequence);
  const [version, name, keyInfo, attributes, surplus] = membersWith(body, DER_TAG.sequence);
  tagged(surplus === undefined ? version : undefined, DER_TAG.integer);
  const [subject, spki] = [required(name).bytes, required(keyInfo).bytes];
  const publicKey = publicObjectOf(spki);
  const key = { ...specOf(publicKey), spki };
  checkStrength(key);
  if (!isSignedBy(der, publicKey, { allowsSha1: true })) throw invalid("request signature invalid");
  return { ...contentsOf(subject, attributes === undefined ? [] : requestedIn(attributes)), subject, key };
}

/** Returns what the subject, a Name in DER, and the extensions of a request or a certificate say. */
export function contentsOf(subject: Uint8Array, extensions: readonly Extension[]): Omit<ParsedCsr, "subject" | "key"> {
  distinctExtensions(extensions);
  const pairs = membersWith(sole(subject), DER_TAG.sequence)
    .flatMap((relative) => membersWith(relative, DER_TAG.set))
    .map(pairOf);
  const attributes = new Map(
    ATTRIBUTES.map(({ field, id }) => [
      field,
      pairs.filter(({ type }) => type === id).map(({ value }) => attributeText(value)),
    ]),
  );
  const [names, usage] = [EXTENSION.altNames, EXTENSION.keyUsage].map((id) =>
    extensions.find((each) => each.id === id),
  );
  return {
    attributes,
    commonName: attributes.get("common_name")?.at(-1) ?? "",
    altNames: altNamesOf(names === undefined ? [] : membersWith(sole(names.value), DER_TAG.sequence)),
    extensions,
    keyUsage: usage && usageOf(sole(usage.value)),
  };
}

function requestedIn(attributes: DerElement): readonly Extension[] {
  const request = membersWith(attributes, EXPLICIT)
    .map(pairOf)
    .find(({ type }) => type === EXTENSION_REQUEST);
  const [list] = request === undefined ? [] : membersWith(request.value, DER_TAG.set);
  return list === undefined ? [] : extensionsOf(tagged(list, DER_TAG.sequence));
}

function altNamesOf(names: readonly DerElement[]): AltNames {
  if (!names.every(({ tag }) => NAME_TAGS.has(tag))) throw invalid("an alternative name has an unknown type");
  const of = (wanted: number): DerElement[] => names.filter(({ tag }) => tag === wanted);
  return {
    dns: of(NAME_TAG.dns).map(latin1Of),
    emails: of(NAME_TAG.email).map(latin1Of),
    ips: of(NAME_TAG.ip).map(addressOf),
    uris: of(NAME_TAG.uri).map(latin1Of),
    others: of(NAME_TAG.other).flatMap(otherNameOf),
  };
}

function addressOf({ contents }: DerElement): string {
  // Other lengths must not look like an address.
  return [4, 8, 16, 32].includes(contents.length) ? networkText(contents) : `0x${toHex(contents)}`;
}

/** Returns nothing for a name that is not text. */
function otherNameOf(name: DerElement): readonly OtherName[] {
  const [type, wrapper] = children(name);
  const oid = identifierOf(tagged(type, DER_TAG.objectIdentifier));
  const value = required(membersWith(wrapper, EXPLICIT)[0]);
  return value.tag === DER_TAG.utf8String ? [{ oid, value: attributeText(value) }] : [];
}

/** The first bit of the string is the lowest of the mask. */
function usageOf(element: DerElement): number {
  const { contents } = tagged(element, DER_TAG.bitString);
  const bits = Math.min(MAX_USAGE_BITS, 8 * (contents.length - 1) - required(contents[0]));
  let mask = 0;
  for (let bit = 0; bit < bits; bit++) if ((contents[1 + (bit >> 3)] ?? 0) & (0x80 >> (bit & 7))) mask |= 1 << bit;
  return mask;
}

/** A value that is no string is shown in hexadecimal. */
function attributeText(value: DerElement): string {
  if (BYTE_STRINGS.includes(value.tag)) return latin1Of(value);
  if (value.tag !== UNIVERSAL_STRING) return textOf(value) ?? toHex(value.bytes);
  const bytes = Buffer.from(required(value.contents.length % 4 === 0 ? value.contents : undefined));
  const points = Array.from({ length: bytes.length / 4 }, (_, i) => bytes.readUInt32BE(4 * i));
  return points.map((point) => String.fromCodePoint(required(point <= MAX_CODE_POINT ? point : undefined))).join("");
}

function latin1Of({ contents }: DerElement): string {
  return Buffer.from(contents).toString("latin1");
}

/** Reads a SEQUENCE of an identifier and one value. */
function pairOf(element: DerElement): { readonly type: string; readonly value: DerElement } {
  const [type, value, surplus] = membersWith(element, DER_TAG.sequence);
  return {
    type: identifierOf(tagged(type, DER_TAG.objectIdentifier)),
    value: required(surplus === undefined ? value : undefined),
  };
}

function sole(der: Uint8Array): DerElement {
  return required(elementsOf(der, 1)?.[0]);
}

function membersWith(element: DerElement | undefined, tag: number): readonly DerElement[] {
  return children(tagged(element, tag));
}
