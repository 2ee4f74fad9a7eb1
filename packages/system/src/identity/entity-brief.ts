/** The brief list of entities, which a client searches and pages by the names under which it knows people. */
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { Entity } from "@strongroom/core/identity";
import { type FieldSchemas, type Fields, invalidField, type LogicalResponse, refused } from "@strongroom/logical";
import { type AuthMounts, authMountsOf, loginNamesOf, personOf } from "../clients/login-names.ts";
import { LIST_FIELDS } from "./identity-fields.ts";

export const ENTITY_LIST_FIELDS: typeof LIST_FIELDS & {
  readonly brief: { readonly type: "bool"; readonly description: string; readonly default: boolean };
  readonly search: { readonly type: "string"; readonly description: string; readonly default: string };
  readonly ids: { readonly type: "comma-string-slice"; readonly description: string };
} = {
  ...LIST_FIELDS,
  brief: {
    type: "bool",
    description:
      "Sort by name, and describe each entity only by its name, its login names and whether it is disabled. The response has the total, unless a policy filters the list.",
    default: false,
  },
  search: {
    type: "string",
    description:
      "List briefly the entities whose names and login names contain each of these words. An equal name or ID comes first.",
    default: "",
  },
  ids: { type: "comma-string-slice", description: "List briefly only the entities with these IDs." },
} satisfies FieldSchemas;

/** All matches are in memory before a page is cut from them. */
const MATCHES_MAX = 100_000;
/** The memory of a match besides its names. */
const MATCH_BYTES = 256;

interface Match {
  readonly id: string;
  readonly name: string;
  readonly logins: readonly string[];
  readonly disabled: boolean;
  /** The key by which the list is sorted. */
  readonly order: string;
}

/**
 * Reads all entities for each page, unless `ids` names them. An entity that the policy hides is left out first, so that
 * neither `after` nor a limit tells anything about it. Throws `LogicalError`, and `BudgetError` if the client has no
 * memory for the matches.
 */
export async function briefEntities(
  services: Pick<CoreServices, "budgets" | "identities" | "mounts">,
  context: SystemContext,
  fields: Fields<typeof ENTITY_LIST_FIELDS>,
): Promise<LogicalResponse> {
  const { transaction: tx, namespace, showsKey } = context;
  const { entities } = services.identities;
  const matchOf = matcher(authMountsOf({ services, tx }, namespace), fields.get("search"));
  const ids = fields.get("ids");
  const pages = ids ? [[...new Set(ids)].flatMap((id) => entities.get(tx, id) ?? [])] : entities.pages(tx);
  const { pacer } = context;
  const memory = services.budgets.memoryOf(context);
  const matches: Match[] = [];
  try {
    for await (const page of pages) {
      const found = page.flatMap((entity) => (showsKey?.(entity.id) === false ? [] : (matchOf(entity) ?? [])));
      if (matches.push(...found) > MATCHES_MAX) {
        throw refused(`"brief" lists at most ${MATCHES_MAX} entities: narrow the list with "search"`);
      }
      memory.draw(found.reduce((sum, match) => sum + bytesOf(match), 0));
      await pacer.step();
    }
    matches.sort((a, b) => (a.order < b.order ? -1 : 1));
    return pageOf(matches, fields.get("after"), fields.get("limit"));
  } finally {
    memory.release();
  }
}

/** An equal name comes first, then the names that begin with the text, then the others. */
function matcher(mounts: AuthMounts, search: string): (entity: Entity) => Match | undefined {
  const text = search.trim().toLowerCase();
  const words = [...new Set(text.split(" "))].filter(Boolean);
  return (entity) => {
    const { id, name, disabled } = entity;
    const logins = loginNamesOf(mounts, entity);
    const names = text === "" ? [] : [name, ...logins].map((each) => each.toLowerCase());
    if (id !== text && !words.every((word) => names.some((each) => each.includes(word)))) return undefined;
    const shown = personOf(mounts, entity).toLowerCase();
    const rank = id === text || names.includes(text) ? 0 : shown.startsWith(text) ? 1 : 2;
    return { id, name, logins, disabled, order: `${rank}${shown}\0${id}` };
  };
}

function bytesOf({ name, logins, order }: Match): number {
  return logins.reduce((sum, { length }) => sum + length, MATCH_BYTES + name.length + order.length);
}

function pageOf(matches: readonly Match[], after: string, limit: number): LogicalResponse {
  if (limit < 0) throw invalidField("limit cannot be negative");
  const start = after === "" ? 0 : matches.findIndex(({ id }) => id === after) + 1;
  if (after !== "" && start === 0) throw refused('"after" is not in the list: begin again with the first page');
  const page = matches.slice(start, limit === 0 ? undefined : start + limit);
  if (page.length === 0) return { kind: "not-found" };
  const info = new Map(
    page.map(({ id, name, logins, disabled }) => [id, { ...(disabled && { disabled }), logins, name }]),
  );
  return { kind: "data", data: { key_info: info, keys: [...info.keys()], total: matches.length } };
}
