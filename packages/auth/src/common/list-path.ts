/** The endpoint that lists the rows of one folder, such as the roles. */
import { definePath, listResponse, type PathDefinition } from "@strongroom/logical";
import { segmentOf } from "./external-names.ts";

/** `folder` ends in a slash. `what` is a plural, for the help. `escaped`: the rows are named by `segmentOf`. */
export function listPath({
  pattern,
  folder,
  what,
  escaped,
}: {
  readonly pattern: string;
  readonly folder: string;
  readonly what: string;
  readonly escaped?: true;
}): PathDefinition {
  return definePath({
    pattern,
    fields: {
      after: { type: "string", description: "List only the names after this one.", default: "" },
      limit: { type: "int", description: "Maximum number of names (0: all).", default: 0 },
    },
    operations: {
      list: {
        summary: `List ${what}.`,
        handler: async ({ storage }, _request, fields) => {
          const after = escaped ? segmentOf(fields.get("after")) : fields.get("after");
          const limit = fields.get("limit");
          const rows = await storage.list(folder, { ...(after !== "" && { after }), ...(limit > 0 && { limit }) });
          return listResponse(escaped ? rows.map(decodeURIComponent) : rows);
        },
      },
    },
    synopsis: `List ${what}.`,
    description: "By name.",
  });
}
