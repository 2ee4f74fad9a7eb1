/** `destroy/<path>`: removes the data of versions permanently. */
import { definePath, type PathDefinition, withWarnings } from "@strongroom/logical";
import { changeVersions } from "./change-versions.ts";
import { describedVersions } from "./described-versions.ts";
import { destroyInTrash } from "./generations.ts";
import { KvRows } from "./kv-rows.ts";
import { versionWarnings } from "./references/followers.ts";
import { PATH_FIELD, secretKey } from "./secret-key.ts";
import { namedVersions, VERSIONS_FIELD } from "./version-fields.ts";

export const pathDestroy: PathDefinition = definePath({
  pattern: "destroy/*path",
  effect: { class: "deletion", sameAs: "data/*path", as: "delete" },
  withoutTrash: "Its purpose is to erase versions.",
  fields: { path: PATH_FIELD, versions: VERSIONS_FIELD },
  comparison: describedVersions("Destroy"),
  operations: {
    update: {
      summary: "Destroy the data of versions for good.",
      async handler(context, _request, fields) {
        const key = secretKey(fields);
        const numbers = namedVersions(fields.get("versions"), "no version number provided");
        const rows = KvRows.of(context);
        if (rows.metadata(key) === undefined) destroyInTrash(context.storage, key, numbers);
        const destroyed = changeVersions(context, { operation: "destroy", key, numbers }, (version) =>
          version.destroyed ? undefined : { ...version, destroyed: true },
        );
        for (const number of destroyed) rows.deleteData(key, number);
        return withWarnings({ kind: "empty" }, await versionWarnings(context, key, destroyed));
      },
    },
  },
  synopsis: "Erases the values of versions for good.",
  description:
    "The version's number and times stay in the metadata, marked as destroyed. If the secret lies in the trash, it returns without these versions.",
});
