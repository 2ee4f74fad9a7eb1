/** `undelete/<path>`: restores deleted versions whose data still exists. */
import { definePath, type PathDefinition } from "@strongroom/logical";
import { changeVersions } from "./change-versions.ts";
import { describedVersions } from "./described-versions.ts";
import { KvRows } from "./kv-rows.ts";
import { deletionTimeMs } from "./retention.ts";
import { PATH_FIELD, secretKey } from "./secret-key.ts";
import { namedVersions, VERSIONS_FIELD } from "./version-fields.ts";

export const pathUndelete: PathDefinition = definePath({
  pattern: "undelete/*path",
  effect: { class: "secret", also: "data/*path" },
  fields: { path: PATH_FIELD, versions: VERSIONS_FIELD },
  comparison: describedVersions("Undelete"),
  operations: {
    update: {
      summary: "Undelete versions that were not destroyed.",
      handler(context, _request, fields) {
        const key = secretKey(fields);
        const numbers = namedVersions(fields.get("versions"), "No version number provided");
        const rows = KvRows.of(context);
        const config = rows.config();
        changeVersions(context, { operation: "undelete", key, numbers }, (version, metadata) =>
          version.destroyed ? undefined : { ...version, deletedMs: deletionTimeMs(config, metadata, context.nowMs) },
        );
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Makes deleted versions readable again.",
  description: "Where versions delete themselves after a time, that time begins again now.",
});
