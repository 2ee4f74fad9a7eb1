/** DER (ITU-T X.690) as far as certificates and requests need it: elements to write, and to take apart. */
import { element, fromHex } from "@strongroom/runtime";

export const DER_TAG = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  objectIdentifier: 0x06,
  enumerated: 0x0a,
  utf8String: 0x0c,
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

/** From the bytes in hexadecimal. */
export function objectIdentifier(identifier: string): Uint8Array {
  return element(DER_TAG.objectIdentifier, fromHex(identifier));
}

/** The SEQUENCE of an algorithm, from the bytes of its object identifier in hexadecimal. */
export function algorithmIdentifier(identifier: string, ...parameters: readonly Uint8Array[]): Uint8Array {
  return element(DER_TAG.sequence, objectIdentifier(identifier), ...parameters);
}

export { type DerElement, element, elementIn, elementsOf } from "@strongroom/runtime";
