/** DER (ITU-T X.690) as far as certificates and requests need it: elements to write, and to take apart. */
import { fromHex } from "@strongroom/runtime";

export const DER_TAG = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  objectIdentifier: 0x06,
  enumerated: 0x0a,
  utf8String: 0x0c,
  printableString: 0x13,
  ia5String: 0x16,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
  /** Tags whose meaning depends on where they are. */
  seed: 0x80,
  authorityKey: 0x80,
  attributes: 0xa0,
  certificateVersion: 0xa0,
  extensions: 0xa3,
} as const;

/** Tag, definite length in its shortest form, contents. */
export function element(tag: number, ...contents: readonly Uint8Array[]): Uint8Array {
  return elementIn((length) => new Uint8Array(length), tag, contents);
}

/** As `element`, in memory from `allocate`. */
export function elementIn(
  allocate: (length: number) => Uint8Array,
  tag: number,
  contents: readonly Uint8Array[],
): Uint8Array {
  let length = 0;
  for (const part of contents) length += part.length;
  const digits = length < 0x80 ? 0 : 4 - (Math.clz32(length) >> 3);
  const bytes = allocate(2 + digits + length);
  bytes[0] = tag;
  bytes[1] = digits === 0 ? length : 0x80 | digits;
  let at = 2;
  for (let digit = digits - 1; digit >= 0; digit--) bytes[at++] = length >>> (8 * digit);
  for (const part of contents) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

/** From the bytes in hexadecimal. */
export function objectIdentifier(identifier: string): Uint8Array {
  return element(DER_TAG.objectIdentifier, fromHex(identifier));
}

/** The SEQUENCE of an algorithm, from the bytes of its object identifier in hexadecimal. */
export function algorithmIdentifier(identifier: string, ...parameters: readonly Uint8Array[]): Uint8Array {
  return element(DER_TAG.sequence, objectIdentifier(identifier), ...parameters);
}

export interface DerElement {
  readonly tag: number;
  readonly contents: Uint8Array;
  /** With tag and length. */
  readonly bytes: Uint8Array;
}

/** The elements that follow each other in `bytes`; `undefined` if these are no DER. */
export function elementsOf(bytes: Uint8Array): readonly DerElement[] | undefined {
  const elements: DerElement[] = [];
  for (let at = 0; at < bytes.length; ) {
    const tag = bytes[at] as number;
    const first = bytes[at + 1];
    if (first === undefined || first === 0x80 || first > 0x84) return undefined;
    const digits = first < 0x80 ? 0 : first - 0x80;
    let length = digits === 0 ? first : 0;
    for (let i = 0; i < digits; i++) length = length * 256 + (bytes[at + 2 + i] ?? 0);
    const start = at + 2 + digits;
    if (start + length > bytes.length) return undefined;
    elements.push({
      tag,
      contents: bytes.subarray(start, start + length),
      bytes: bytes.subarray(at, start + length),
    });
    at = start + length;
  }
  return elements;
}
