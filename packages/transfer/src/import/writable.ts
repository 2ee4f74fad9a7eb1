/** The fields that the destination accepts for each kind of object, from its OpenAPI description. */
import { isVaultDefault } from "@strongroom/catalogue";
import type { PacedApi } from "../paced-api.ts";
import type { Body, Kind } from "./kind.ts";
import { isSet } from "./settings.ts";

/** Fields that servers add to every response. */
const COMPUTED = /^(?:name|id|type|namespace_id|namespace_path|creation_time|last_update_time)$/;

export class Writable {
  readonly #api: PacedApi;
  readonly #fields = new Map<Kind, Readonly<Record<string, Body>>>();

  constructor(api: PacedApi) {
    this.#api = api;
  }

  /**
   * Splits settings into those that `path` takes, and the names of the others that have a value besides Vault's default.
   * Without a `path`, the destination is not asked, and the others may be only those that the kind declares as refused.
   */
  async split(
    kind: Kind,
    path: string | undefined,
    settings: Body,
  ): Promise<{ body: Body; unknown: readonly string[] }> {
    const fields = this.#fields.get(kind) ?? (path === undefined ? undefined : await this.#read(path));
    if (fields !== undefined) this.#fields.set(kind, fields);
    const body: Record<string, unknown> = {};
    const unknown: string[] = [];
    for (const [name, value] of Object.entries(settings)) {
      const lacking = kind.lacking?.[name];
      const type = fields?.[name]?.["type"];
      if (lacking?.lacking === "refused" || (fields !== undefined && fields[name] === undefined)) {
        if (isSet(value) && !COMPUTED.test(name) && !(lacking && isVaultDefault(lacking, value))) unknown.push(name);
      } else if (fields === undefined || (value !== null && value !== undefined)) body[name] = value;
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
