/** Reads a protobuf message by the numbers of its fields. An absent field has the zero value of its type. */
import { RowError } from "./errors.ts";

export const VARINT_BYTES_MAX = 10;
/** The seconds of 0001-01-01, which Go stores for no time, and of the last second that RFC 3339 can write. */
const [NO_TIME, LAST_TIME] = [-62_135_596_800, 253_402_300_799];
const NOTHING = Buffer.alloc(0);

/** Each method throws `RowError` if its field has another type. */
export class Message {
  readonly #fields = new Map<number, (bigint | Buffer)[]>();

  /** The fields are views of `bytes`. Throws `RowError` if they are no message. */
  constructor(bytes: Buffer) {
    for (let at = 0; at < bytes.length; ) {
      const tag = varintAt(bytes, at);
      const [number, type] = [Number(tag.value >> 3n), Number(tag.value & 7n)];
      if (number === 0 || ![0, 1, 2, 5].includes(type)) throw new RowError("it is no protobuf message");
      const head = type === 0 || type === 2 ? varintAt(bytes, tag.end) : { value: type === 1 ? 8n : 4n, end: tag.end };
      at = head.end + (type === 0 ? 0 : Number(head.value));
      if (at > bytes.length) throw new RowError("its protobuf message ends early");
      this.#fields.getOrInsert(number, []).push(type === 0 ? head.value : bytes.subarray(head.end, at));
    }
  }

  has(number: number): boolean {
    return this.#fields.has(number);
  }

  /** Reads a signed integer or an enumeration. */
  integer(number: number): number {
    const value = this.#fields.get(number)?.at(-1) ?? 0n;
    const integer = typeof value === "bigint" ? Number(BigInt.asIntN(64, value)) : Number.NaN;
    if (!Number.isSafeInteger(integer)) throw new RowError(`its field ${number} is no integer`);
    return integer;
  }

  flag(number: number): boolean {
    return this.integer(number) !== 0;
  }

  bytes(number: number): Buffer {
    return this.#repeated(number).at(-1) ?? NOTHING;
  }

  text(number: number): string {
    return this.bytes(number).toString();
  }

  texts(number: number): string[] {
    return this.#repeated(number).map((bytes) => bytes.toString());
  }

  message(number: number): Message {
    return new Message(this.bytes(number));
  }

  /** Reads a repeated message, or a map. An entry of a map has its key in field 1 and its value in field 2. */
  messages(number: number): Message[] {
    return this.#repeated(number).map((bytes) => new Message(bytes));
  }

  /** Reads a map from texts to texts. */
  textMap(number: number): Record<string, string> {
    return Object.fromEntries(this.messages(number).map((entry) => [entry.text(1), entry.text(2)]));
  }

  /** Reads a timestamp as RFC 3339 in UTC, with all its digits, as Vault's API shows it. Returns "" for no time. */
  time(number: number): string {
    const time = this.message(number);
    const [seconds, nanoseconds] = [time.integer(1), time.integer(2)];
    if (!this.has(number) || seconds === NO_TIME) return "";
    if (seconds < NO_TIME || seconds > LAST_TIME || nanoseconds < 0 || nanoseconds >= 1e9) {
      throw new RowError(`its field ${number} is no time`);
    }
    const fraction = (nanoseconds / 1e9)
      .toFixed(9)
      .slice(1)
      .replace(/\.?0{0,9}$/, "");
    return `${new Date(seconds * 1000).toISOString().slice(0, 19)}${fraction}Z`;
  }

  #repeated(number: number): Buffer[] {
    return (this.#fields.get(number) ?? []).map((value) => {
      if (typeof value === "bigint") throw new RowError(`its field ${number} is a number`);
      return value;
    });
  }
}

/** Reads the varint that begins at `start`. Throws `RowError`. */
export function varintAt(bytes: Buffer, start: number): { readonly value: bigint; readonly end: number } {
  let value = 0n;
  for (const [index, byte] of bytes.subarray(start, start + VARINT_BYTES_MAX).entries()) {
    value |= BigInt(byte & 0x7f) << BigInt(7 * index);
    if (byte < 0x80) return { value, end: start + index + 1 };
  }
  throw new RowError("a number in its protobuf message has no end");
}
