/** The condition of a node that cannot run a registered plugin. */
import { listPlugins } from "@strongroom/core/common";
import type { ConditionSource, CoreServices } from "@strongroom/core/endpoint";
import { type ConditionKind, defineCondition } from "@strongroom/runtime";
import { labelOf } from "./plugin-name.ts";

export const PLUGIN_FILE_MISSING: ConditionKind = defineCondition({
  name: "plugin_file_missing",
  severity: "warning",
  scope: "node",
  summary: "The node lacks the program of a registered plugin, so requests that need it there fail.",
  remedy:
    "Copy the program from another member into this node's plugin_directory, with the mode 755. The node needs no restart. " +
    "Remove a version that nothing uses with `strongroom plugin deregister -version=VERSION TYPE NAME`.",
});

export function programConditions({
  dependencies,
  namespaceKeys,
}: Pick<CoreServices, "dependencies" | "namespaceKeys">): ConditionSource {
  return {
    kinds: [],
    ofNode(tx) {
      const checks = [...listPlugins(namespaceKeys, tx)].flatMap((plugin) =>
        plugin.versions.map(async (stored) => {
          const detail = await dependencies.process.faultOfProgram(stored);
          return detail === undefined ? [] : [{ name: labelOf(plugin, stored.version), detail }];
        }),
      );
      return Promise.all(checks).then((subjects) => [{ kind: PLUGIN_FILE_MISSING, subjects: subjects.flat() }]);
    },
  };
}
