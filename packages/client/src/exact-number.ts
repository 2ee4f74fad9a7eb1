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
  /** Lets `JSON.stringify` write the digits as a number. */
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

/** Returns a value that `JSON.stringify` writes as `text`. TypeScript does not declare `JSON.rawJSON`. */
export function rawJson(text: string): object {
  return (JSON as JSON & { rawJSON(text: string): object }).rawJSON(text);
}

function toJSON(this: ExactNumber): unknown {
  return rawJson(this.text);
}
