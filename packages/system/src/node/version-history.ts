/** `sys/version-history`: the versions that have led the cluster. */

import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { readVersionHistory } from "@strongroom/core/node";
import { formatTimestamp, type LogicalResponse } from "@strongroom/logical";

export function versionHistoryPath({ dependencies: { barrier } }: Pick<CoreServices, "dependencies">): SystemPath {
  const history = (context: SystemContext): LogicalResponse => {
    const installed = readVersionHistory(context.transaction, barrier);
    const info = installed.map(({ version, installedMs, buildDate }, i) => [
      version,
      {
        build_date: buildDate,
        previous_version: installed[i - 1]?.version ?? null,
        timestamp_installed: formatTimestamp(installedMs),
      },
    ]);
    const keys = installed.map(({ version }) => version);
    return { kind: "data", data: { key_info: Object.fromEntries(info), keys } };
  };
  return defineSystemPath({
    pattern: "version-history",
    access: "policy",
    operations: {
      list: { summary: "List the versions, oldest first.", handler: history },
      read: { summary: "List the versions, oldest first.", handler: history },
    },
    synopsis: "The versions that have led the cluster.",
    description:
      "A version is listed when an unsealed node of that version first became leader. Followers do not count, " +
      "and a version that returns after a downgrade keeps its first time.",
  });
}
