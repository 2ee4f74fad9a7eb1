/** `sys/audit-status`: the state of this node's audit records and devices. */
import { coveredSinceMs, EVERY_REQUEST } from "@strongroom/audit";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { untilAborted } from "@strongroom/runtime";
import { absentRecords, answeringMembers } from "../access/absent-records.ts";

type Services = Pick<CoreServices, "dependencies" | "namespaceKeys">;

const DAY_MS = 86_400_000;
/** An operator asks for the status also while a store or the leader is away. */
const ARCHIVE_WAIT_MS = 2000;

export function auditStatusPath(services: Services): SystemPath {
  const { dependencies } = services;
  const daysSince = (ms: number): number =>
    Math.floor((10 * Math.max(0, dependencies.clock.wallMs() - ms)) / DAY_MS) / 10;
  return defineSystemPath({
    pattern: "audit-status",
    access: "policy",
    run: "effect",
    fields: {
      archive: { type: "bool", description: "Also ask the stores of the backup schedules.", default: false },
    },
    operations: {
      read: {
        summary: "Show the audit devices of this node, and the age of its records.",
        handler: async (_context, fields) => {
          const statuses = dependencies.auditDevices.statuses();
          const devices = statuses.map(({ path: at, type, error, lagBytes, delivered }) => [
            at,
            { type, error, lag_bytes: lagBytes, delivered },
          ]);
          const sinceMs = coveredSinceMs(dependencies.auditDisk);
          const records = sinceMs !== undefined && {
            records_since: new Date(sinceMs).toISOString(),
            records_days: daysSince(sinceMs),
          };
          const archivedMs = fields.get("archive") ? await archivedSinceMs(services) : undefined;
          const archive = archivedMs !== undefined && {
            archive_since: new Date(archivedMs).toISOString(),
            archive_days: daysSince(archivedMs),
          };
          return { kind: "data", data: { devices: Object.fromEntries(devices), ...records, ...archive } };
        },
      },
    },
    synopsis: "The audit devices of this node.",
    description:
      "`error` is empty while a device accepts records, `lag_bytes` is the size of the records that the device has not " +
      "received yet, `delivered` counts the records since the node was unsealed. The node has all its records since " +
      "`records_since`, which is `records_days` ago, except perhaps those of refusals. With `archive`, `archive_since` " +
      "and `archive_days` give the oldest archived record of a node that has left, or of the cluster before a restore. " +
      "Searches find those records too.",
  });
}

/** Returns the time of the oldest record that a search takes from the archive, or undefined if none is known in time. */
async function archivedSinceMs(services: Services): Promise<number | undefined> {
  const late = new AbortController();
  const cancel = services.dependencies.store.timers.after(ARCHIVE_WAIT_MS, () => late.abort());
  try {
    const timesMs = await untilAborted(archivedStartsMs(services), late.signal).catch(() => []);
    return timesMs.length === 0 ? undefined : Math.min(...timesMs);
  } finally {
    cancel();
  }
}

/** Returns the start of each series that a search reads. */
async function archivedStartsMs(services: Services): Promise<readonly number[]> {
  const { nodes } = await absentRecords(services, await answeringMembers(services), EVERY_REQUEST);
  return nodes
    .flatMap(({ series }) => series)
    .flatMap(({ mark, oldestMs }) => {
      const pieces = mark.segments.flatMap((segment) => segment.pieces).filter(({ lastMs }) => lastMs >= oldestMs);
      const firstMs = pieces.reduce((ms, piece) => Math.min(ms, piece.firstMs), Number.POSITIVE_INFINITY);
      return pieces.length === 0 ? [] : Math.max(oldestMs, firstMs);
    });
}
