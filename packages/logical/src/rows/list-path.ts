/** The endpoint that lists the names in one storage folder. */
import { definePath, type PathDefinition } from "../backend.ts";
import type { Fields } from "../field.ts";
import { listResponse } from "../response.ts";
import type { ListOptions } from "../storage.ts";

export const PAGE_FIELDS = {
  after: { type: "string", description: "List only the entries after this one.", default: "" },
  limit: { type: "int", description: "The maximum number of entries; 0 for all.", default: 0 },
} as const;

export interface ListStyle {
  /** The endpoint takes `PAGE_FIELDS`. */
  readonly paged?: true;
  /** Another pattern of the same list. */
  readonly sameAs?: string;
  /** Percent-encodes a name in the way that the rows are named. The list shows the names decoded. */
  readonly encode?: (name: string) => string;
}

export function pageOf(fields: Fields<typeof PAGE_FIELDS>): Required<ListOptions> {
  const limit = fields.get("limit");
  return { after: fields.get("after"), limit: limit > 0 ? limit : Number.POSITIVE_INFINITY };
}

/** `folder` ends in a slash. `what` is a plural for the help, such as "roles". */
export function listPath(
  list: { readonly pattern: string; readonly folder: string; readonly what: string } & ListStyle,
): PathDefinition {
  const { pattern, folder, what, paged, encode, sameAs } = list;
  return definePath({
    pattern,
    ...(sameAs && { effect: { sameAs } }),
    fields: (paged ? PAGE_FIELDS : {}) as typeof PAGE_FIELDS,
    operations: {
      list: {
        summary: `List the names of the ${what}.`,
        handler: async ({ storage }, _request, fields) => {
          const page = paged && pageOf(fields);
          const names = await storage.list(folder, page && { ...page, after: encode?.(page.after) ?? page.after });
          return listResponse(encode === undefined ? names : names.map(decodeURIComponent));
        },
      },
    },
    synopsis: `Lists the ${what}.`,
    description: `The list contains the names of the ${what} in ascending order.`,
  });
}
