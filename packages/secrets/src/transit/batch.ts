/** One request for many items, or for one: the items, and the response with a result for each. */

import {
  type FieldSchemas,
  type Fields,
  IgnoredInput,
  invalid,
  invalidField,
  type JsonNode,
  type JsonValue,
  LogicalError,
  type LogicalResponse,
  type Pacer,
  parseInteger,
  withWarnings,
} from "@strongroom/logical";
import { ownMember } from "@strongroom/runtime";

/** The strings that an item may have. Each operation uses some of them. */
const TEXTS = [
  "plaintext",
  "ciphertext",
  "input",
  "signature",
  "hmac",
  "context",
  "associated_data",
  "nonce",
  "padding_scheme",
  "encrypt_padding_scheme",
  "decrypt_padding_scheme",
  "reference",
] as const;

const BINDINGS = ["context", "associated_data"] as const;

type TextName = (typeof TEXTS)[number];

/** One item, or the request itself if it is no batch. Absent members are undefined. */
export type Item = { -readonly [K in TextName]?: string } & { key_version?: number };

export interface Items {
  readonly items: readonly Item[];
  readonly isBatch: boolean;
  /** About what is ignored in a batch. */
  readonly warnings?: readonly string[];
  /** A field that binds a ciphertext, if the request has it beside a batch in which an item lacks it. */
  readonly unbound?: (typeof BINDINGS)[number] | undefined;
}

export const BATCH_INPUT = {
  type: "json",
  isBatch: true,
  size: "body",
  description: "A list of items to process in one request. With it, the fields of single items are ignored.",
} as const;

export const PARTIAL_FAILURE = {
  type: "int",
  description: "The HTTP status of a batch in which some items failed and some did not (default 400).",
} as const;

const TEXT_NAMES: ReadonlySet<string> = new Set(TEXTS);
/** Some clients must send one of these even with a batch. */
const SUBJECTS: ReadonlySet<string> = new Set(["plaintext", "ciphertext", "input", "signature", "hmac"]);

/**
 * Returns the items of a batch, or the request as its only item. Throws `LogicalError` for a batch that is no list of
 * objects, or empty. `names` are the fields that each item sets for itself.
 */
export function itemsOf<S extends FieldSchemas>(fields: Fields<S>, names: readonly (keyof S & string)[]): Items {
  const batch = fields.get("batch_input") as JsonNode | undefined;
  if (batch === undefined) return { items: [singleItem(fields, names)], isBatch: false };
  if (batch.kind !== "array") throw invalid("batch_input must be a list of objects");
  const ignored = new IgnoredInput();
  const ignore = (key: string, value: JsonNode) =>
    ignored.member(ownMember(fields.schemas, key), `batch_input.${key}`, value);
  const texts = new Set(["reference", ...names.filter((name) => TEXT_NAMES.has(name))]);
  const items = batch.elements().map((node, index) => itemOf(node, index, texts, ignore));
  if (items.length === 0) throw invalid("missing batch input to process");
  const misplaced = names
    .filter((name) => !SUBJECTS.has(name) && Boolean(fields.get(name)))
    .map((name) => `${name} has no effect beside batch_input: set it in each item.`);
  const unbound = BINDINGS.find((name) => Boolean(fields.get(name)) && items.some((item) => !item[name]));
  return { items, isBatch: true, unbound, warnings: [...ignored.warnings(), ...misplaced] };
}

export function singleItem<S extends FieldSchemas>(fields: Fields<S>, names: readonly (keyof S & string)[]): Item {
  const item: Record<string, unknown> = {};
  for (const name of names) {
    const value = fields.get(name);
    if (value !== undefined) item[name] = value;
  }
  return item as Item;
}

function itemOf(
  node: JsonNode,
  index: number,
  texts: ReadonlySet<string>,
  ignore: (key: string, value: JsonNode) => void,
): Item {
  if (!node.isObject()) throw invalid(`batch_input[${index}] must be an object`);
  const item: Item = {};
  for (const { key, value } of node.members()) {
    if (value.isNull()) continue;
    if (texts.has(key)) {
      const text = value.asString();
      if (text === undefined) throw invalid(`batch_input[${index}].${key} must be a string`);
      item[key as TextName] = text;
    } else if (key === "key_version") {
      const version = value.asInteger() ?? parseInteger(value.asString());
      if (version === undefined) throw invalid(`batch_input[${index}].key_version must be an integer`);
      item.key_version = version;
    } else ignore(key, value);
  }
  return item;
}

export interface BatchOptions {
  readonly pacer: Pacer;
  /** Members of a result that failed, before the error. */
  readonly failed?: Readonly<Record<string, JsonValue>>;
  /** The status if an item failed: 200, or 400 unless `partialStatus` replaces it. */
  readonly failureStatus: 200 | 400;
  /** The status if some items failed and some did not. */
  readonly partialStatus?: number | undefined;
}

/** The least work of an item, for the pacer. */
const STEPS_OF_AN_ITEM = 50;

type Result = Readonly<Record<string, JsonValue>>;

/**
 * Runs `process` for each item. In a batch, an item that is refused gets the error as its result; alone, the error is
 * thrown. Other requests run between the slices of a long batch.
 */
export function answerItems(
  { items, isBatch, warnings = [] }: Items,
  options: BatchOptions,
  process: (item: Item) => Result,
): LogicalResponse | Promise<LogicalResponse> {
  if (!isBatch) return { kind: "data", data: process(items[0] as Item) };
  return answerBatch(items, options, process).then((response) => withWarnings(response, warnings));
}

async function answerBatch(
  items: Items["items"],
  { pacer, failed, failureStatus, partialStatus = failureStatus }: BatchOptions,
  process: (item: Item) => Result,
): Promise<LogicalResponse> {
  if (partialStatus < 200 || partialStatus > 599) {
    throw invalidField("partial_failure_response_code must be an HTTP status from 200 to 599");
  }
  const results: Result[] = [];
  let failures = 0;
  for (const item of items) {
    const { reference = "" } = item;
    try {
      results.push({ ...process(item), reference });
    } catch (error) {
      if (!(error instanceof LogicalError)) throw error;
      failures++;
      results.push({ ...failed, error: error.message, reference });
    }
    const turn = pacer.step(STEPS_OF_AN_ITEM);
    if (turn !== undefined) await turn;
  }
  const status = failures < items.length ? partialStatus : failureStatus;
  return { kind: "data", status: failures === 0 ? 200 : status, data: { batch_results: results } };
}
