/** The data types of the SSH protocol (RFC 4251 §5). */
import { isUtf8 } from "node:buffer";
import { concatBytes, fromUtf8, utf8 } from "@strongroom/runtime";

export function u32(value: number): Uint8Array {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setUint32(0, value);
  return bytes;
}

export function u64(value: bigint): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, value);
  return bytes;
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

/** Thrown for bytes that end too early. */
export class WireError extends Error {}

export class WireReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  raw(length: number): Uint8Array {
    if (length > this.remaining) throw new WireError("it ends too early");
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  u32(): number {
    const bytes = this.raw(4);
    return new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
  }

  string(): Uint8Array {
    return this.raw(this.u32());
  }

  text(): string {
    const bytes = this.string();
    if (!isUtf8(bytes)) throw new WireError("a name in it is not text");
    return fromUtf8(bytes);
  }

  /** The digits of a number without leading zeros. */
  mpint(): Uint8Array {
    const bytes = this.string();
    const first = bytes.findIndex((byte) => byte !== 0);
    return first < 0 ? bytes.subarray(bytes.length) : bytes.subarray(first);
  }
}
