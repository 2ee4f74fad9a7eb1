/** The fields that the destination accepts for each kind of object, from its OpenAPI description. */
import type { PacedApi } from "../paced-api.ts";
import type { Body, Kind } from "./kind.ts";
import { isSet } from "./settings.ts";

/** Fields that servers add to every response. */
const COMPUTED = /^(?:name|id|type|namespace_id|namespace_path|creation_time|last_update_time)$/;
/** The names of fields that may take access away. An object does not arrive without such a field. */
const RESTRICTING =
  /bound|allow|den[iy]|requir|exclude|constraint|max|limit|cidr|mfa|verif|valid|strict|disable|uses|polic|audience|ttl/;
/** Limits of Vault on its own work, which have a value by default. */
const HARMLESS = /retries|backoff|max_crl_entries/;

export function mayRestrict(field: string): boolean {
  return RESTRICTING.test(field) && !HARMLESS.test(field);
}

export class Writable {
  readonly #api: PacedApi;
  readonly #fields = new Map<Kind, Readonly<Record<string, Body>>>();

  constructor(api: PacedApi) {
    this.#api = api;
  }

  /** Splits settings into those that `path` accepts, and the names of the others that have a value. */
  async split(kind: Kind, path: string, settings: Body): Promise<{ body: Body; unknown: readonly string[] }> {
    const fields = this.#fields.get(kind) ?? (await this.#read(path));
    if (fields === undefined) return { body: settings, unknown: [] };
    this.#fields.set(kind, fields);
    const body: Record<string, unknown> = {};
    const unknown: string[] = [];
    for (const [name, value] of Object.entries(settings)) {
      const type = fields[name]?.["type"];
      if (fields[name] === undefined) {
        if (isSet(value) && !COMPUTED.test(name)) unknown.push(name);
      } else if (value !== null && value !== undefined) body[name] = value;
      // An omitted field would keep its value, or take a default.
      else if (type === "array" || type === "object") body[name] = type === "array" ? [] : {};
    }
    return { body, unknown };
  }

  async #read(path: string): Promise<Readonly<Record<string, Body>> | undefined> {
    const { json } = await this.#api.call({ method: "GET", path, query: { help: "1" } }, [400, 403, 404]);
    const operations = Object.values(at(json, "openapi", "paths") ?? {}).map((item) => at(item, "post"));
    const schemas = operations.map((post) =>
      at(post, "requestBody", "content", "application/json", "schema", "properties"),
    );
    return schemas.find((fields) => fields !== undefined) as Readonly<Record<string, Body>> | undefined;
  }
}

function at(value: unknown, ...names: readonly string[]): Body | undefined {
  return names.reduce((parent, name) => parent?.[name] as Body | undefined, value as Body | undefined);
}
