/**
 * The `initialize "NAME"` blocks of a configuration: requests with which a new cluster sets itself up, as in OpenBao.
 * An object with `eval_source` stands for a value from the environment, a file, or an earlier request or response.
 */
import type { HclNode } from "@strongroom/hcl";
import { type Block, ConfigError, ObjectReader } from "@strongroom/hcl/config";

export type InitialValue = string | number | boolean | readonly InitialValue[] | InitialObject;
export interface InitialObject {
  readonly [key: string]: InitialValue;
}

export interface InitialRequest {
  /** Names of the `initialize` and of the `request` block. */
  readonly block: string;
  readonly name: string;
  readonly operation: (typeof OPERATIONS)[number];
  readonly path: InitialValue;
  /** Default: the root token. */
  readonly token?: InitialValue;
  readonly data?: InitialValue;
  readonly allowFailure: boolean;
}

const OPERATIONS = ["create", "read", "update", "delete", "list", "patch"] as const;
const NAME = /^[A-Za-z_][A-Za-z0-9_-]*$/;
const TYPES: ReadonlySet<string> = new Set([
  "string",
  "int",
  "float64",
  "bool",
  "[]string",
  "map",
  "interface{}",
  "any",
]);
/** By source: the keys that it needs, and those that it may have. */
const SOURCES: Readonly<Record<string, readonly [needed: readonly string[], optional: readonly string[]]>> = {
  env: [["env_var"], ["require_present"]],
  file: [["path"], []],
  request: [["initialize_name", "request_name", "field_selector"], []],
  response: [["initialize_name", "response_name", "field_selector"], []],
};

/** Reads the requests of the `initialize` blocks in their order. Throws `ConfigError` for a mistake. */
export function readInitialRequests(reader: ObjectReader, warnings: string[]): readonly InitialRequest[] {
  const blocks = reader.blocks("initialize");
  requireNames("initialize", blocks);
  return blocks.flatMap(({ label, body }) => {
    const inner = new ObjectReader(body, `initialize ${JSON.stringify(label)}`, warnings);
    const requests = inner.blocks("request");
    inner.finish();
    requireNames("request", requests);
    return requests.flatMap((request) => readRequest(label, request, warnings));
  });
}

function requireNames(key: string, blocks: readonly Block[]): void {
  const names = new Set<string>();
  for (const { label, at } of blocks) {
    if (!NAME.test(label))
      throw new ConfigError(`the name of ${key} ${JSON.stringify(label)} may have letters, digits, - and _ only`, at);
    if (names.has(label)) throw new ConfigError(`there are two blocks ${key} ${JSON.stringify(label)}`, at);
    names.add(label);
  }
}

/** Empty if `when` is false. */
function readRequest(block: string, { label: name, body, at }: Block, warnings: string[]): readonly InitialRequest[] {
  const reader = new ObjectReader(body, `request ${JSON.stringify(name)}`, warnings);
  const operation = reader.choice("operation", OPERATIONS);
  const [path, token, data] = (["path", "token", "data"] as const).map((key) => {
    const node = reader.node(key);
    return node === undefined ? undefined : jsonOf(node);
  });
  const allowFailure = reader.boolean("allow_failure") ?? false;
  const isRun = reader.boolean("when") ?? true;
  reader.refuse({ headers: "initial requests have no headers" });
  reader.finish();
  if (operation === undefined || path === undefined)
    throw new ConfigError(`request ${JSON.stringify(name)} needs an operation and a path`, at);
  const request = { block, name, operation, path, allowFailure };
  const optional = { ...(token === undefined ? {} : { token }), ...(data === undefined ? {} : { data }) };
  return isRun ? [{ ...request, ...optional }] : [];
}

function jsonOf(node: HclNode): InitialValue {
  if (node.kind === "list") return node.items.map(jsonOf);
  if (node.kind !== "object") return node.value;
  const value: InitialObject = Object.fromEntries(node.entries.map((entry) => [entry.key, jsonOf(entry.value)]));
  if (value["eval_source"] === undefined) return value;
  const wrong = problemOf(value);
  if (wrong !== undefined) throw new ConfigError(wrong, node.at);
  return value;
}

function problemOf({ eval_source: name, eval_type: type, ...rest }: InitialObject): string | undefined {
  const source = typeof name === "string" && Object.hasOwn(SOURCES, name) ? SOURCES[name] : undefined;
  if (source === undefined) return `eval_source must be one of ${Object.keys(SOURCES).join(", ")}`;
  if (typeof type !== "string" || !TYPES.has(type)) return `eval_type must be one of ${[...TYPES].join(", ")}`;
  const [needed, optional] = source;
  const missing = needed.find((key) => rest[key] === undefined);
  if (missing !== undefined) return `eval_source ${JSON.stringify(name)} needs ${missing}`;
  const unknown = Object.keys(rest).find((key) => !needed.includes(key) && !optional.includes(key));
  return unknown === undefined
    ? undefined
    : `eval_source ${JSON.stringify(name)} has no key ${JSON.stringify(unknown)}`;
}
