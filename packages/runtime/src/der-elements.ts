/** Writes and reads elements of DER (ITU-T X.690). The reader also accepts the padded lengths of LDAP. */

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
