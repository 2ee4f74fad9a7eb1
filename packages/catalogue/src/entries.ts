/** The entries of the catalogue. Each member is that of the same name in the backend's declaration. */
import type {
  Backend,
  EffectClass,
  FieldSchema,
  ObjectKind,
  Operation,
  PathDefinition,
  StaticEffect,
} from "@strongroom/logical";

export type Catalogue = readonly BackendEntry[];

export interface BackendEntry extends Pick<Backend, "aliasShownAs" | "title" | "users"> {
  /** `system` is for the mounts that every namespace has. */
  readonly category: "auth" | "secret" | "system";
  /** The type of the mounts. A system mount has its path instead, such as `sys/`. */
  readonly type: string;
  /** Other names for the type. */
  readonly aliases?: readonly string[];
  /** The options of the mounts that have these routes, for a type whose routes depend on them. */
  readonly options?: Readonly<Record<string, string>>;
  /** The auth method counts failed logins. */
  readonly locksOut?: true;
  /** The engine announces the changes of the secrets below this path. */
  readonly watchedPrefix?: string;
  readonly routes: readonly RouteEntry[];
}

export interface RouteEntry
  extends Pick<PathDefinition, "leased" | "openSettings" | "rewrite" | "rotatedAt" | "task" | "withoutTrash"> {
  readonly pattern: string;
  readonly operations: readonly Operation[];
  readonly object?: ObjectKind;
  /** The handler asks the client's policies about the other paths that it touches. */
  readonly asksPolicies?: true;
  /** The trash keeps what the route deletes, apart from the cases in `except`. Other deleting routes have `withoutTrash`. */
  readonly trash?: { readonly except?: string };
  /** The effect of each operation. One that changes nothing and shares no gate has no entry. */
  readonly effects?: Readonly<Partial<Record<Operation, StaticEffect & { readonly class: EffectClass }>>>;
  /**
   * The fields that declare something of `FieldEntry`. A route without `object` has only the lacking ones. A lacking member of
   * an object has a dotted name, such as `config.plugin_version`.
   */
  readonly fields?: Readonly<Record<string, FieldEntry>>;
  /** The rest is set only beside `object`. These are the fields that a new object needs. */
  readonly required?: readonly string[];
  /** Only the root namespace has the route. */
  readonly rootOnly?: true;
  /** It has the field `imported_from`. */
  readonly takesImports?: true;
  /** It has the field `paused`. */
  readonly pauses?: true;
}

export interface FieldEntry extends Pick<FieldSchema, "isCa" | "lacking" | "namesPolicies" | "restricts" | "shownBy"> {
  /** Vault's default of a lacking field, unless that is empty. */
  readonly default?: string | number | boolean;
  /** The whole value is a secret. */
  readonly secret?: true;
  /** The secret is a document, such as a key in PEM, and not just any text. */
  readonly isParsed?: true;
}
