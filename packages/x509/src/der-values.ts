/** Reads the values of DER elements (ITU-T X.690). Each function throws `X509Error` for a missing or malformed element. */
import { type DerElement, elementsOf } from "@strongroom/runtime";
import { ABSENT, DER_TAG, EXPLICIT } from "./asn1.ts";
import { invalid } from "./errors.ts";
import type { Extension } from "./extensions.ts";

const TIME = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(?:\.\d+)?Z$/;
/** UTF8String, NumericString, PrintableString, IA5String, VisibleString. */
const UTF8_TAGS: readonly number[] = [0x0c, 0x12, 0x13, 0x16, 0x1a];
const TELETEX_STRING = 0x14;
const BMP_STRING = 0x1e;
const CONSTRUCTED = 0x20;
const MAX_IDENTIFIER_BYTES = 128;
const MAX_NAME_BYTES = 65_536;
const MAX_EXTENSIONS = 4096;

export function required<T>(value: T | undefined): T {
  if (value === undefined) throw invalid("the data is not valid DER");
  return value;
}

export function tagged(element: DerElement | undefined, tag: number): DerElement {
  return required(element?.tag === tag ? element : undefined);
}

/** The members of the one constructed element in `der`, as views of it. */
export function membersOf(der: Uint8Array | undefined): readonly DerElement[] {
  return children(elementsOf(der ?? ABSENT, 1)?.[0]);
}

export function memberOf(der: Uint8Array | undefined, index: number): DerElement {
  return required(membersOf(der)[index]);
}

export function children(element: DerElement | undefined): readonly DerElement[] {
  const { tag, contents } = required(element);
  return required((tag & CONSTRUCTED) === 0 ? undefined : elementsOf(contents));
}

/** The element inside the explicit tag `[number]` among `elements`; undefined if the tag is absent. */
export function explicitMember(elements: readonly DerElement[], number: number): DerElement | undefined {
  const found = elements.find(({ tag }) => tag === EXPLICIT + number);
  return found && required(children(found)[0]);
}

/** The extensions inside the explicit tag `[number]` among `elements`. */
export function extensionsIn(elements: readonly DerElement[], number: number): readonly Extension[] {
  const list = explicitMember(elements, number);
  return list === undefined ? [] : extensionsOf(list);
}

export function extensionsOf(list: DerElement): readonly Extension[] {
  return required(elementsOf(list.contents, MAX_EXTENSIONS)).map((extension) => {
    const parts = children(tagged(extension, DER_TAG.sequence));
    const critical = parts.length > 2 && tagged(parts[1], DER_TAG.boolean).contents.some((byte) => byte !== 0);
    const { contents: value } = tagged(parts.length > 3 ? undefined : parts.at(-1), DER_TAG.octetString);
    return { id: identifierOf(tagged(parts[0], DER_TAG.objectIdentifier)), critical, value };
  });
}

/** An INTEGER, read as unsigned. */
export function integerOf(element: DerElement | undefined): bigint {
  return BigInt(`0x0${Buffer.from(required(element).contents).toString("hex")}`);
}

/** An OBJECT IDENTIFIER with dots. */
export function identifierOf(element: DerElement | undefined): string {
  const { contents } = required(element);
  const arcs: bigint[] = [];
  let arc = 0n;
  for (const byte of required(contents.length <= MAX_IDENTIFIER_BYTES ? contents : undefined)) {
    arc = (arc << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    arcs.push(arc);
    arc = 0n;
  }
  const first = required(arcs.shift());
  const root = first < 80n ? first / 40n : 2n;
  return [root, first - root * 40n, ...arcs].join(".");
}

/** Milliseconds since 1970. A year of two digits lies between 1950 and 2049 (RFC 5280 §4.1.2.5.1). */
export function timeOf(element: DerElement | undefined): number {
  const { tag, contents } = required(element);
  const text = Buffer.from(contents).toString("latin1");
  const full = tag === DER_TAG.utcTime ? `${text < "50" ? 20 : 19}${text}` : text;
  const timeMs = TIME.test(full) ? Date.parse(full.replace(TIME, "$1-$2-$3T$4:$5:$6Z")) : Number.NaN;
  return required(Number.isNaN(timeMs) ? undefined : timeMs);
}

/** Undefined for an element that is no string. */
export function textOf({ tag, contents }: DerElement): string | undefined {
  const bytes = Buffer.from(contents);
  if (tag === BMP_STRING) return bytes.length % 2 === 0 ? bytes.swap16().toString("utf16le") : undefined;
  if (tag === TELETEX_STRING) return bytes.toString("latin1");
  return UTF8_TAGS.includes(tag) ? bytes.toString() : undefined;
}

/** The attributes of a distinguished name, in order. */
export function attributesOf(name: DerElement | undefined): readonly (readonly [type: string, text: string])[] {
  return children(required(name).contents.length <= MAX_NAME_BYTES ? name : undefined).flatMap(attributesIn);
}

/** The attributes of one relative name. */
export function attributesIn(relative: DerElement): readonly (readonly [type: string, text: string])[] {
  return children(relative)
    .map(children)
    .map(([type, value]) => [identifierOf(type), textOf(required(value)) ?? ""]);
}

/** The same text for two encodings of a distinguished name (RFC 5280 §7.1). It is stored, so it must not change. */
export function comparableName(name: DerElement | undefined): string {
  return attributesOf(name)
    .map(([type, text]) => `${type}=${text.trim().replace(/\s+/g, " ").toLowerCase()}`)
    .sort()
    .join(",");
}
