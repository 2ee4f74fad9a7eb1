import { ClientOptionsError } from "./errors.ts";

const NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

/**
 * A number in JSON data whose value a double would change, such as 9007199254740993. Results have it in place of a
 * `number`, and each write keeps its digits. `structuredClone` refuses it.
 *
 * ```ts
 * const account = BigInt(String(secret.data["account"]));
 * await kv.put("billing/db", { account: new ExactNumber(String(account + 1n)) });
 * ```
 */
export class ExactNumber {
  /** The number as JSON has it. */
  readonly text: string;
  // As an own member it stays with a copy of the object, which would otherwise be written as `{"text":…}`.
  /** Lets `JSON.stringify` write the digits: as a number from Node 22 on, and as a string before. */
  readonly toJSON: () => unknown = toJSON;

  /** Throws `ClientOptionsError` unless `text` is a number of JSON. */
  constructor(text: string) {
    if (typeof text !== "string" || !NUMBER.test(text)) {
      throw new ClientOptionsError("an ExactNumber needs the text of a JSON number");
    }
    this.text = text;
  }

  /** Returns `text`. */
  toString(): string {
    return this.text;
  }

  /** Returns the nearest double, which arithmetic uses. */
  valueOf(): number {
    return Number(this.text);
  }
}

/** The text of an `ExactNumber` or of a copy of one. Undefined for any other value. */
export function exactText(value: unknown): string | undefined {
  const number = value as Partial<ExactNumber> | null | undefined;
  return number?.toJSON === toJSON ? number.text : undefined;
}

/** Node 20 has no `JSON.rawJSON`, and its first versions garble a text that has characters beyond Latin-1. */
export function stringifiesExactly(): boolean {
  return JSON.stringify(["€", rawJson("1")]) === '["€",1]';
}

function rawJson(text: string): object | undefined {
  return (JSON as { readonly rawJSON?: (text: string) => object }).rawJSON?.(text);
}

function toJSON(this: ExactNumber): unknown {
  return stringifiesExactly() ? rawJson(this.text) : this.text;
}
