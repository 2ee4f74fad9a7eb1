/** The data types of the SSH protocol (RFC 4251 §5). */
import { isUtf8 } from "node:buffer";
import { ByteReader, ByteWriter, concatBytes, fromUtf8, utf8 } from "@strongroom/runtime";

export function u32(value: number): Uint8Array {
  return new ByteWriter(4).u32(value).view();
}

/** A length and the bytes. */
export function string(value: string | Uint8Array): Uint8Array {
  const bytes = typeof value === "string" ? utf8(value) : value;
  return concatBytes([u32(bytes.length), bytes]);
}

/** A number that is not negative, from its bytes in big-endian order. */
export function mpint(value: Uint8Array): Uint8Array {
  const first = value.findIndex((byte) => byte !== 0);
  if (first < 0) return u32(0);
  const digits = value.subarray(first);
  return string((digits[0] as number) >= 0x80 ? concatBytes([Uint8Array.of(0), digits]) : digits);
}

/** Thrown for a name that is no text. */
export class WireError extends Error {}

export class WireReader extends ByteReader {
  text(): string {
    const bytes = this.bytes();
    if (!isUtf8(bytes)) throw new WireError("a name in it is not text");
    return fromUtf8(bytes);
  }

  /** The digits of a number without leading zeros. */
  mpint(): Uint8Array {
    const bytes = this.bytes();
    const first = bytes.findIndex((byte) => byte !== 0);
    return first < 0 ? bytes.subarray(bytes.length) : bytes.subarray(first);
  }
}
