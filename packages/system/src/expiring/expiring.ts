/** `sys/expiring`: the secrets, rotations, certificates and tokens that need attention, as far as the token may see them. */

import { type CoreServices, defineSystemPath, type SystemBackend, type SystemPath } from "@strongroom/core/endpoint";
import type { Entry } from "@strongroom/core/expiring";
import { formatTimestamp, withWarnings } from "@strongroom/logical";
import { viewerOf } from "../access/viewer.ts";
import { findRestore } from "../common/restore-row.ts";
import { mayHideDueSecrets } from "../common/task-list.ts";
import { expiringConditions } from "./expiring-conditions.ts";

const DEFAULT_WITHIN_S = 720 * 3600;
const MOST_ITEMS = 10_000;
const RESTORED =
  "Secrets that were marked as due may be missing since a restore. An operator must finish its tasks: strongroom operator raft hold status";

export function expiringPath(
  services: Pick<CoreServices, "expiring" | "mounts" | "namespaceKeys" | "namespaces" | "policies">,
  systems: () => readonly SystemBackend[],
): SystemPath {
  return defineSystemPath({
    pattern: "expiring",
    access: "authenticated",
    fields: { within: { type: "duration", description: "How far to look ahead (default: 720h)." } },
    conditions: expiringConditions(services.expiring),
    operations: {
      read: {
        summary: "List what has failed, is due, or expires soon.",
        async handler({ transaction: tx, token, namespace, nowMs }, fields) {
          const viewer = viewerOf(services, systems(), tx, token);
          const untilMs = nowMs + (fields.get("within") ?? DEFAULT_WITHIN_S) * 1000;
          const entries: Entry[] = [];
          const warnings: string[] = [];
          const [add, warn] = [(entry: Entry) => entries.push(entry), (text: string) => warnings.push(text)];
          for (const source of services.expiring)
            await source.search({ tx, namespace, nowMs, untilMs, viewer, add, warn });
          const restore = findRestore(services, tx);
          if (restore && mayHideDueSecrets(restore.list)) warn(RESTORED);
          if (entries.length > MOST_ITEMS) warn(`Only the first ${MOST_ITEMS} of ${entries.length} items are shown.`);
          const items = entries
            .sort(byTime)
            .slice(0, MOST_ITEMS)
            .map(({ kind, name, timeMs, detail }) => ({
              detail,
              kind,
              name,
              time: timeMs === undefined ? null : formatTimestamp(timeMs),
            }));
          return withWarnings({ kind: "data", data: { items } }, warnings);
        },
      },
    },
    synopsis: "Due secrets, failed rotations, CAs, listener certificates and long-lived tokens.",
    description:
      "The list covers the namespace and those below it, earliest first. Any token may ask; it sees an item only if its " +
      "policies let it read that object.",
  });
}

function byTime(a: Entry, b: Entry): number {
  const [first, second] = [a.timeMs ?? Number.MAX_SAFE_INTEGER, b.timeMs ?? Number.MAX_SAFE_INTEGER];
  return first - second || (a.name < b.name ? -1 : 1);
}
