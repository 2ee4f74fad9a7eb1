/** Settings that are stored and shown under the names of their fields, so that the declaration is their only list. */
import {
  type FieldSchema,
  type FieldSchemas,
  type Fields,
  type Internal,
  type InternalValue,
  JsonNode,
} from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";

interface StoredTypes {
  readonly string: string;
  readonly int: number;
  readonly bool: boolean;
  readonly duration: number;
  readonly "signed-duration": number;
  readonly "comma-string-slice": readonly string[];
  readonly "kv-pairs": Readonly<Record<string, string>>;
  readonly object: Internal;
  readonly json: InternalValue;
}

type Schemas = Readonly<Record<string, FieldSchema & { readonly type: keyof StoredTypes }>>;

export type StoredFields<S extends Schemas> = { readonly [K in keyof S]: StoredTypes[S[K]["type"]] };

const EMPTY: StoredTypes = {
  string: "",
  int: 0,
  bool: false,
  duration: 0,
  "signed-duration": 0,
  "comma-string-slice": [],
  "kv-pairs": {},
  object: {},
  json: null,
};

/** For each of `schemas`: the request's value, else the one in `before`, else its default. `null` restores the default. */
export function storedFields<S extends Schemas, All extends FieldSchemas & S>(
  schemas: S,
  fields: Fields<All>,
  before?: StoredFields<S>,
): StoredFields<S> {
  const entries = Object.entries(schemas).map(([name, schema]) => {
    const kept = fields.isNull(name) ? undefined : before?.[name];
    return [name, fields.has(name) ? plain(fields.get(name)) : (kept ?? schema.default ?? EMPTY[schema.type])];
  });
  return Object.fromEntries(entries) as StoredFields<S>;
}

function plain(value: unknown): unknown {
  if (value instanceof JsonNode) return JSON.parse(fromUtf8(value.bytes()));
  return value instanceof Map ? Object.fromEntries(value) : value;
}
