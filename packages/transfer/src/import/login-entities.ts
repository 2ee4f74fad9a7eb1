/**
 * The entities that logins have created at the destination during a trial. They are no change of an operator, so the import
 * merges each into the source's entity with the same alias. Its tokens and its second factors follow.
 */
import type { PacedApi } from "../paced-api.ts";
import { type Item, put, strings } from "./kind.ts";
import type { ImportRecord } from "./record.ts";
import { ENTITIES, ENTITY_ALIASES } from "./system-kinds.ts";

/** The fields with which an operator makes use of an entity. */
const REFERENCES = ["member_entity_ids", "identity_entity_ids", "entity_ids"];

export class LoginEntities {
  readonly #items: Map<string, Item>;
  readonly #byId = new Map<unknown, Item>();

  /** `items`: the objects of the destination. */
  constructor(items: Map<string, Item>, record: ImportRecord) {
    this.#items = items;
    const all = [...items.values()];
    const imported = record.sourcePaths();
    const used = new Set(all.flatMap(({ body }) => REFERENCES.flatMap((field) => strings(body[field]))));
    for (const item of all) {
      const isPlain = item.kind === ENTITIES && item.body["made_by_login"] === true;
      if (isPlain && !imported.has(item.path) && !used.has(item.id ?? "")) this.#byId.set(item.id, item);
    }
  }

  /** The entity that only a login has made, if `item` is that entity or its alias. */
  of(item: Item): Item | undefined {
    return this.#byId.get(item.kind === ENTITY_ALIASES ? item.body["canonical_id"] : item.id);
  }

  /** Merges the entity of `alias` into the one with the ID `toId`, if only a login has made it. */
  async adopt(target: PacedApi, alias: Item, toId: unknown): Promise<void> {
    const entity = this.of(alias);
    if (entity === undefined || entity.id === toId) return;
    await put(target, `${entity.mount}entity/merge`, { from_entity_ids: [entity.id], to_entity_id: toId });
    this.#byId.delete(entity.id);
    this.#items.delete(entity.path);
  }
}
