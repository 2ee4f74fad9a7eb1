/** The endpoint that lists the rows of one folder, such as the roles. */
import { definePath, listResponse, type PathDefinition } from "@strongroom/logical";

/** `folder` ends in a slash. `what` is a plural, for the help. */
export function listPath({
  pattern,
  folder,
  what,
}: {
  readonly pattern: string;
  readonly folder: string;
  readonly what: string;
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
          const [after, limit] = [fields.get("after"), fields.get("limit")];
          return listResponse(
            await storage.list(folder, { ...(after !== "" && { after }), ...(limit > 0 && { limit }) }),
          );
        },
      },
    },
    synopsis: `List ${what}.`,
    description: "By name.",
  });
}
