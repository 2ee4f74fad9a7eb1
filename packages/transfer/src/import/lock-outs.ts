/** The entities that were offboarded or disabled at the destination, and neither by an import nor in the rehearsal of a move. No import lets their clients in. */
import type { ImportRun } from "./import-run.ts";
import type { Item } from "./kind.ts";
import type { Provenance } from "./provenance.ts";
import { ENTITIES, ENTITY_ALIASES } from "./system-kinds.ts";

export class LockOuts {
  readonly #entityIds = new Set<unknown>();
  /** The same IDs, by the logins of these entities. */
  readonly #byLogin = new Map<string, string>();

  constructor({ to, record }: Pick<ImportRun, "record" | "to">, provenance: Provenance) {
    const [items, sourcePaths] = [[...to.items.values()], record.sourcePaths()];
    for (const entity of items.filter(({ kind, body }) => kind === ENTITIES && body["disabled"])) {
      const path = sourcePaths.get(entity.path) ?? "";
      if (entity.body["offboarded"] || !(record.isRehearsed(path) || provenance.isAsImported(entity, path)))
        this.#entityIds.add(entity.id);
    }
    for (const alias of items.filter((item) => item.kind === ENTITY_ALIASES && this.includes(item)))
      this.#byLogin.set(loginOf(alias.body["mount_accessor"], alias), String(alias.body["canonical_id"]));
  }

  /** True for such an entity, and for its aliases. Without them, its client could log in again. */
  includes({ kind, id, body }: Item): boolean {
    return body["offboarded"] === true || this.#entityIds.has(kind === ENTITY_ALIASES ? body["canonical_id"] : id);
  }

  /** Returns the ID of such an entity, if the name of `alias` leads to one at the mount with this accessor. */
  entityOf(accessor: string | undefined, alias: Item): string | undefined {
    return alias.kind === ENTITY_ALIASES ? this.#byLogin.get(loginOf(accessor, alias)) : undefined;
  }
}

/** Some auth methods ignore the case of names. */
function loginOf(accessor: unknown, alias: Item): string {
  return `${String(accessor)} ${String(alias.body["name"]).toLowerCase()}`;
}
