/**
 * Declared fields: what a path accepts from its captures, its body or its query. Validation, help and OpenAPI come from
 * these declarations. Fields are converted once and strictly: Vault's types, but "" never becomes 0 and 0x10 is
 * refused.
 */

import type { JsonNode } from "@strongroom/json";
import type { PemKind } from "@strongroom/x509/pem";

/** The field types and their values in a handler. */
export interface FieldTypes {
  readonly string: string;
  /** A safe integer: a JSON integer or its decimal string. */
  readonly int: number;
  /** true, false, 0, 1, or one of these in a string. */
  readonly bool: boolean;
  /** Whole seconds, zero or more: a number of seconds, or a Go duration with `d` for days ("1h30m", "50d"). */
  readonly duration: number;
  /** A duration like `duration` that may be negative. */
  readonly "signed-duration": number;
  /** "a,b" or ["a","b"]. Blanks around commas are dropped. */
  readonly "comma-string-slice": readonly string[];
  /** "a,b" is one string, ["a","b"] are two. "" is the empty list. */
  readonly "string-slice": readonly string[];
  /** "1,2", [1,2] or ["1"]. */
  readonly "comma-int-slice": readonly number[];
  /** {"k":"v"}, [{"k":"v"}], ["k=v"] or "k=v,k2=v2". */
  readonly "kv-pairs": ReadonlyMap<string, string>;
  /** A JSON object, not copied, or a list of objects, which are merged. */
  readonly object: JsonNode;
  /** Any JSON, not copied. Not available in a query. */
  readonly json: JsonNode;
}

export type FieldType = keyof FieldTypes;

/**
 * How long a field's text may be, or each text in a list, a map or a JSON value. `small`: 4 KiB, for names, URLs and
 * keywords. `medium`: 64 KiB, for tokens, single keys and filters. `large`: 1 MiB, for PEM, SQL and other documents.
 * `body`: as long as the request, for a payload that is read in linear time or has a limit of its own.
 */
export type FieldSize = "small" | "medium" | "large" | "body";

export interface FieldSchema {
  readonly type: FieldType;
  /** The default is `small`. */
  readonly size?: FieldSize;
  /** For a text in PEM, the kinds of block that it may have. Any other block, or a damaged one, is refused. */
  readonly pem?: readonly PemKind[];
  /** The value is the CA of an outgoing connection. Its route applies a `CaRule`, which `test/quick/routes/cas.test.ts` tries. */
  readonly isCa?: true;
  readonly description: string;
  /**
   * The value is a secret, or a function returns the public part of each text in it. Approvers see only what is public,
   * and the console masks the rest and keeps it out of commands. `false`, with the reason in a comment, is for a public field
   * that looks secret to `test/quick/routes/secrets.test.ts`.
   */
  readonly secret?: boolean | PublicPart;
  /**
   * For a secret of an object: the member of a read that has a value if the object has this secret, or false if the object
   * needs none. By default every object has it, so an import asks for it again.
   */
  readonly shownBy?: string | false;
  /** True if the value only takes access away, and false if it has no effect on access. By default it may do both. */
  readonly restricts?: boolean;
  /** For a new field that the previous release would ignore: below this cluster version it must be empty or its default. */
  readonly clusterVersion?: number;
  /** For a check-and-set: true if the object, as its read returns it, has left the given state. A held write then ends. */
  readonly isOvertaken?: (given: JsonNode, stored: JsonNode, operation: string) => boolean;
  /** The value of `get` if the field is absent. */
  readonly default?: string | number | boolean;
  /** The values that help and forms offer. The handler checks the value, and may accept further spellings. */
  readonly choices?: readonly (string | number)[];
  /** The value, or each item, is the ID or the accessor of such an object. Forms offer these by name. */
  readonly refersTo?: "entity" | "group" | "login-mount";
  /** Other names of the same setting. A policy's rule for one name applies to all. */
  readonly aliases?: readonly string[];
  /** The handler derives these fields from the value. A rule that restricts one of them refuses this field, unless it names it. */
  readonly derives?: readonly string[];
  /** What the handler makes of the text, or of each text in a list. Policies compare the result. */
  readonly meaning?: Meaning;
  /** The `meaning` holds only for some objects or settings, so rules deny by it, but do not allow by it. */
  readonly meaningVaries?: true;
  /** The list holds names of policies, or patterns of them. They are compared in canonical form, and an impossible one causes a warning. */
  readonly namesPolicies?: true | "patterns";
  /** The handler converts these members of an object, or of each object in a list. Any other member causes a warning. */
  readonly members?: FieldSchemas;
  /** The value is a list of objects, each of which takes the place of the request's other fields. */
  readonly isBatch?: true;
  /**
   * Vault has the field for a feature that Strongroom lacks. The description then says why it has no effect, or what to use
   * instead. `noEffect` and `unsupported` declare such fields; one that its handler stores sets only this.
   */
  readonly lacking?: "no-effect" | "refused";
  /** Set by `noEffect`: a value causes a warning, and input of the wrong type is ignored. */
  readonly lenient?: true;
  /** Set by `readBack`. */
  readonly readBack?: true;
}

/** Returns what may be shown of a text, or undefined for nothing, which is also the answer in doubt. It accepts any text. */
export type PublicPart = (text: string, place: TextPlace) => string | undefined;

export interface TextPlace {
  /** The names that lead to the text, if the field's value is a map. */
  readonly keys: readonly string[];
  /** Returns the text of another field: the request's, or else the stored one. */
  readonly field: (name: string) => string | undefined;
}

/**
 * `loose-name`: as a directory compares names. `folder`: a path whose outer slashes do not count. `seconds`: a duration, 0 if empty. `time`: a timestamp. `address`: an IP
 * address. `document`: JSON, or a text that holds it. A function accepts any text, and keeps a `*` at either end.
 */
export type Meaning =
  | "trimmed"
  | "lower-case"
  | "upper-case"
  | "trimmed-lower-case"
  | "loose-name"
  | "comma-separated"
  | "folder"
  | "seconds"
  | "time"
  | "address"
  | "document"
  | ((text: string) => FieldElement | readonly FieldElement[]);

/** A scalar's value, or a part of a list or a map. */
export type FieldElement = string | number | boolean;

export type FieldSchemas = Readonly<Record<string, FieldSchema>>;

/** The type of `Fields.get` for a schema: never `undefined` if it has a default. */
type FieldValue<S extends FieldSchema> = S extends { readonly default: string | number | boolean }
  ? FieldTypes[S["type"]]
  : FieldTypes[S["type"]] | undefined;

/**
 * The converted fields of one request. In a write, a JSON `null` for a list or a map is the empty one. Any other `null`
 * counts as absent, except for `isNull`.
 */
export class Fields<S extends FieldSchemas = FieldSchemas> {
  readonly schemas: S;
  readonly #values: ReadonlyMap<string, FieldTypes[FieldType]>;
  readonly #nulls: ReadonlySet<string>;

  constructor(schemas: S, values: ReadonlyMap<string, FieldTypes[FieldType]>, nulls: ReadonlySet<string>) {
    this.schemas = schemas;
    this.#values = values;
    this.#nulls = nulls;
  }

  /** The given value, else the schema's default, else `undefined`. */
  get<K extends keyof S & string>(name: K): FieldValue<S[K]> {
    return (this.#values.get(name) ?? this.schemas[name]?.default) as FieldValue<S[K]>;
  }

  has(name: keyof S & string): boolean {
    return this.#values.has(name);
  }

  /** True if the body gives `null`: in a merge patch, a request to remove the member. */
  isNull(name: keyof S & string): boolean {
    return this.#nulls.has(name);
  }

  /**
   * Chooses between two names of one setting, such as `token_policies` and the older `policies`. A value wins over
   * `null`, which clients send for the name that they do not use. Otherwise `name` wins if the request has it.
   */
  nameUsed<K extends keyof S & string>(name: K, older: K): K {
    const rank = (each: K): number => (this.has(each) ? (this.isNull(each) ? 1 : 2) : 0);
    return rank(older) > rank(name) ? older : name;
  }
}
