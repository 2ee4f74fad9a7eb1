/** Plain objects whose members are the declared fields of a path, under the same names: roles, requests, `config/`. */
import {
  defaultSettings,
  definePath,
  type FieldSchemas,
  type Fields,
  JsonRow,
  type JsonValue,
  type PathDefinition,
  type RequestContext,
  type RowReader,
  readBack,
  type SettingsOf,
} from "@strongroom/logical";

/** The part of a request's context that effects and jobs can supply too. */
export type WriteContext = Pick<RequestContext, "storage" | "nowMs" | "presentMs" | "recordEnd" | "isRehearsal">;

/** `before` with the values that the request gives. A `null` in a patch restores the value of `defaults` (RFC 7396). */
export function withGiven<T extends object, S extends FieldSchemas>(
  before: T,
  fields: Fields<S>,
  defaults: T = before,
): T {
  const after = { ...before } as Record<string, unknown>;
  for (const name of Object.keys(defaults)) {
    if (fields.has(name)) after[name] = fields.get(name);
    else if (fields.isNull(name)) after[name] = defaults[name as keyof T];
  }
  return after as T;
}

export interface SettingsPath<S extends FieldSchemas> {
  /** Completes "Read …", such as "the CRL settings". */
  readonly noun: string;
  readonly description: string;
  /** Vault's further fields, which the row does not hold. */
  readonly lacking?: FieldSchemas;
  /** Runs before a change is stored, in its transaction. Throws `LogicalError` to refuse it. */
  onChange(after: SettingsOf<S>, context: RequestContext): Promise<void> | void;
  /** The settings as responses show them, if that differs from the stored ones. */
  shown?(settings: SettingsOf<S>): SettingsOf<S>;
}

/** The settings of a mount that are stored in one row, whose path is also that of their endpoint. */
export class SettingsRow<S extends FieldSchemas> {
  readonly path: string;
  readonly #row: JsonRow<SettingsOf<S>>;
  readonly #schemas: S;
  readonly #defaults: SettingsOf<S>;

  /** `listDefaults` has the defaults of lists, which a schema cannot declare. */
  constructor(path: string, schemas: S, listDefaults: Partial<SettingsOf<S>> = {}) {
    this.path = path;
    this.#schemas = schemas;
    this.#defaults = { ...defaultSettings(schemas), ...listDefaults };
    this.#row = new JsonRow<SettingsOf<S>>(`the row ${path}`, { format: 1, defaults: this.#defaults });
  }

  read(storage: RowReader): SettingsOf<S> {
    return this.#row.readCached(storage, this.path) ?? this.#defaults;
  }

  /** The endpoint. A write changes only the fields that it gives. */
  definePath(path: SettingsPath<S>): PathDefinition {
    const reply = (settings: SettingsOf<S>) =>
      ({ kind: "data", data: (path.shown?.(settings) ?? settings) as Record<string, JsonValue> }) as const;
    return definePath({
      pattern: this.path,
      object: { noun: path.noun.replace(/^the /, "") },
      effect: { sharesRows: "a change marks the CRLs for publication" },
      emptyIsAbsent: "duration",
      fields: { ...this.#schemas, ...readBack(path.lacking ?? {}) },
      operations: {
        read: { summary: `Read ${path.noun}.`, handler: ({ storage }) => reply(this.read(storage)) },
        update: {
          summary: `Change ${path.noun}.`,
          handler: async (context, _request, fields) => {
            const after = withGiven(this.read(context.storage), fields);
            await path.onChange(after, context);
            this.#row.write(context.storage, this.path, after);
            return reply(after);
          },
        },
      },
      synopsis: `Configures ${path.noun}.`,
      description: path.description,
    });
  }
}
