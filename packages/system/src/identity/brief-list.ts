/** The brief lists of entities and groups, which a client searches and pages by the names under which it knows them. */
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { type Fields, invalidField, type LogicalResponse, refused } from "@strongroom/logical";
import { LIST_FIELDS } from "./identity-fields.ts";

type BriefFields = typeof LIST_FIELDS & {
  readonly brief: { readonly type: "bool"; readonly description: string; readonly default: boolean };
  readonly search: { readonly type: "string"; readonly description: string; readonly default: string };
  readonly ids: { readonly type: "comma-string-slice"; readonly description: string };
};

/** Entities or groups. */
export interface BriefSource<T> {
  readonly plural: string;
  readonly get: (id: string) => T | undefined;
  readonly pages: () => AsyncIterable<readonly T[]>;
  /** Returns the names that a search looks at. */
  readonly namesOf: (item: T) => readonly string[];
  /** Returns the name by which the list is sorted. */
  readonly shownNameOf: (item: T) => string;
  /** Returns the `key_info` of an item. */
  readonly describe: (item: T) => JsonMembers;
  /** Returns the rest of the `key_info`, which is too costly for items that are not on the page. */
  readonly details?: (id: string) => Promise<JsonMembers>;
}

interface Match {
  readonly id: string;
  /** The key by which the list is sorted. */
  readonly order: string;
  readonly described: JsonMembers;
  readonly bytes: number;
}

/** All matches are in memory before a page is cut from them. */
const MATCHES_MAX = 100_000;
/** The memory of a match besides its names. */
const MATCH_BYTES = 256;

export const ENTITY_LIST_FIELDS: BriefFields = briefFields({
  plural: "entities",
  brief:
    "Sort by name, and describe each entity only by its name, its login names, and whether it is disabled or its AppRole has ended.",
  searched: "names and login names",
});

export const GROUP_LIST_FIELDS: BriefFields = briefFields({
  plural: "groups",
  brief: "Sort by name.",
  searched: "names and aliases",
});

export function isBrief(fields: Fields<BriefFields>): boolean {
  return fields.get("brief") || fields.get("search") !== "" || fields.has("ids");
}

/**
 * Reads all items for each page, unless `ids` names them. An item that the policy hides is left out first, so that
 * neither `after` nor a limit tells anything about it. Throws `LogicalError`, and `BudgetError` if the client has no
 * memory for the matches.
 */
export async function briefList<T extends { readonly id: string }>(
  { budgets }: Pick<CoreServices, "budgets">,
  context: SystemContext,
  fields: Fields<BriefFields>,
  source: BriefSource<T>,
): Promise<LogicalResponse> {
  const { pacer, showsKey } = context;
  const matchOf = matcher(source, fields.get("search"));
  const ids = fields.get("ids");
  const pages = ids ? [[...new Set(ids)].flatMap((id) => source.get(id) ?? [])] : source.pages();
  const memory = budgets.memoryOf(context);
  const matches: Match[] = [];
  try {
    for await (const page of pages) {
      const found = page.flatMap((item) => (showsKey?.(item.id) === false ? [] : (matchOf(item) ?? [])));
      if (matches.push(...found) > MATCHES_MAX) {
        throw refused(`"brief" lists at most ${MATCHES_MAX} ${source.plural}: narrow the list with "search"`);
      }
      memory.draw(found.reduce((sum, { bytes }) => sum + bytes, 0));
      await pacer.step();
    }
    matches.sort((a, b) => (a.order < b.order ? -1 : 1));
    const info = new Map<string, JsonMembers>();
    for (const { id, described } of pageOf(matches, fields.get("after"), fields.get("limit"))) {
      info.set(id, { ...described, ...(await source.details?.(id)) });
      await pacer.step();
    }
    if (info.size === 0) return { kind: "not-found" };
    return { kind: "data", data: { key_info: info, keys: [...info.keys()], total: matches.length } };
  } finally {
    memory.release();
  }
}

function briefFields({ plural, brief, searched }: Record<"plural" | "brief" | "searched", string>): BriefFields {
  return {
    ...LIST_FIELDS,
    brief: {
      type: "bool",
      description: `${brief} The response has the total, unless a policy filters the list.`,
      default: false,
    },
    search: {
      type: "string",
      description: `List briefly the ${plural} whose ${searched} contain each of these words. An equal name or ID comes first.`,
      default: "",
    },
    ids: { type: "comma-string-slice", description: `List briefly only the ${plural} with these IDs.` },
  };
}

/** An equal name comes first, then the names that begin with the text, then the others. */
function matcher<T extends { readonly id: string }>(
  source: BriefSource<T>,
  search: string,
): (item: T) => Match | undefined {
  const text = search.trim().toLowerCase();
  const words = [...new Set(text.split(" "))].filter(Boolean);
  return (item) => {
    const { id } = item;
    const names = source.namesOf(item).map((each) => each.toLowerCase());
    if (id !== text && !words.every((word) => names.some((each) => each.includes(word)))) return undefined;
    const shown = source.shownNameOf(item).toLowerCase();
    const rank = id === text || names.includes(text) ? 0 : shown.startsWith(text) ? 1 : 2;
    const order = `${rank}${shown}\0${id}`;
    const bytes = names.reduce((sum, { length }) => sum + length, MATCH_BYTES + order.length);
    return { id, order, described: source.describe(item), bytes };
  };
}

function pageOf(matches: readonly Match[], after: string, limit: number): Match[] {
  if (limit < 0) throw invalidField("limit cannot be negative");
  const start = after === "" ? 0 : matches.findIndex(({ id }) => id === after) + 1;
  if (after !== "" && start === 0) throw refused('"after" is not in the list: begin again with the first page');
  return matches.slice(start, limit === 0 ? undefined : start + limit);
}
