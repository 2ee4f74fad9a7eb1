/** The limits of a plugin's answers, and the checks that their parts share. */
import { JsonError, type JsonLimits, type JsonNode, parseJson } from "@strongroom/json";
import { STORED_JSON_LIMITS } from "@strongroom/logical";
import { MIB, utf8 } from "@strongroom/runtime";

/** A list may have any length that fits. */
const DATA_LIMITS: JsonLimits = { ...STORED_JSON_LIMITS, maxBytes: 32 * MIB };

/** A lease or a token is one row, which holds at most two such texts, escaped once more. */
const MAX_STORED_BYTES = 128 * 1024;

/** The message completes "the plugin's answer is invalid: ". It quotes nothing of the answer, which may hold secrets. */
export class InvalidAnswer extends Error {}

export function check(condition: boolean, problem: string): asserts condition {
  if (!condition) throw new InvalidAnswer(problem);
}

/** Returns the object in `text`, or undefined for Go's absent map. */
export function objectIn(text: string, what: string): JsonNode | undefined {
  if (text === "" || text === "null") return undefined;
  try {
    const object = parseJson(utf8(text), DATA_LIMITS).object();
    check(object !== undefined, `${what} is not a JSON object`);
    return object;
  } catch (error) {
    if (error instanceof JsonError) throw new InvalidAnswer(`${what} is not valid JSON, or is too large or too deep`);
    throw error;
  }
}

/** Returns the text of an object that is stored with a lease or a token. */
export function storedObject(text: string, what: string): string {
  check(Buffer.byteLength(text) <= MAX_STORED_BYTES, `${what} has more than ${MAX_STORED_BYTES} bytes`);
  return objectIn(text, what) === undefined ? "{}" : text;
}
