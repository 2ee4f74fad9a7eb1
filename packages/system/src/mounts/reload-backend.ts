/** `sys/plugins/reload/backend`: Vault's clients call it after changing a setting that Vault reads only at a start. */

import { randomUuid } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid, refused } from "@strongroom/logical";
import { mountPathOf } from "../common/mount-change.ts";
import { mountEntries } from "./mount.ts";

export function reloadBackendPath({ mounts }: Pick<CoreServices, "mounts">): SystemPath {
  return defineSystemPath({
    pattern: "plugins/reload/backend",
    effect: "session",
    access: "policy",
    fields: {
      plugin: { type: "string", description: "The type of the mounts to reload, such as transit.", default: "" },
      mounts: { type: "comma-string-slice", description: "The paths of the mounts to reload." },
      scope: { type: "string", description: 'Either "global" or empty.', default: "" },
    },
    operations: {
      update: {
        summary: "Confirm that the mounts use their current settings.",
        handler: ({ transaction, entropy }, fields) => {
          const plugin = fields.get("plugin");
          const paths = (fields.get("mounts") ?? []).map((path) => mountPathOf("secret", path));
          if (!["", "global"].includes(fields.get("scope"))) throw invalid('scope must be unset or "global"');
          if (plugin === "" && paths.length === 0) throw invalid("plugin or mounts must be provided");
          if (plugin !== "" && paths.length > 0) throw invalid("plugin and mounts cannot be set at the same time");
          const entries = (["secret", "auth"] as const).flatMap((kind) => mountEntries(mounts, transaction, kind));
          const mounted = new Set(entries.map(({ path }) => path));
          const missing = paths.find((path) => !mounted.has(path));
          if (missing !== undefined) {
            throw refused(`cannot fetch mount entry on "${missing}"`);
          }
          return { kind: "data", data: { reload_id: randomUuid(entropy) } };
        },
      },
    },
    synopsis: "Reload engines, for compatibility with Vault's clients.",
    description: "Engines are built in and apply each setting at once, so a reload changes nothing.",
  });
}
