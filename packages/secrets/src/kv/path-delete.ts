/** `delete/<path>`: marks versions as deleted, so that reading them returns 404 until they are undeleted. */
import { definePath, type PathDefinition, withWarnings } from "@strongroom/logical";
import { deleteVersions } from "./change-versions.ts";
import { describedVersions } from "./described-versions.ts";
import { versionWarnings } from "./references/followers.ts";
import { PATH_FIELD, secretKey } from "./secret-key.ts";
import { namedVersions, VERSIONS_FIELD } from "./version-fields.ts";

export const pathDelete: PathDefinition = definePath({
  pattern: "delete/*path",
  effect: { class: "deletion", sameAs: "data/*path", as: "delete" },
  withoutTrash: "The versions stay with their secret, and undelete/ brings them back.",
  fields: { path: PATH_FIELD, versions: VERSIONS_FIELD },
  comparison: describedVersions("Delete"),
  operations: {
    update: {
      summary: "Delete versions; they can be undeleted.",
      async handler(context, _request, fields) {
        const key = secretKey(fields);
        const numbers = namedVersions(fields.get("versions"), "No version number provided");
        const deleted = deleteVersions(context, { operation: "delete", key, numbers });
        return withWarnings({ kind: "empty" }, await versionWarnings(context, key, deleted));
      },
    },
  },
  synopsis: "Hides versions of a secret from reads.",
  description: "The data stays and can be undeleted. What is deleted or destroyed already keeps its time.",
});
