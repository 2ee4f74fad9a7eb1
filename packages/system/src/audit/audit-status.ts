/** `sys/audit-status`: the state of this node's audit records and devices. */
import { coveredSinceMs } from "@strongroom/audit";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";

const DAY_MS = 86_400_000;

export function auditStatusPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "audit-status",
    access: "policy",
    run: "effect",
    operations: {
      read: {
        summary: "Show the audit devices of this node, and the age of its records.",
        handler: async () => {
          const statuses = dependencies.auditDevices.statuses();
          const devices = statuses.map(({ path: at, type, error, lagBytes, delivered }) => [
            at,
            { type, error, lag_bytes: lagBytes, delivered },
          ]);
          const sinceMs = coveredSinceMs(dependencies.auditDisk);
          const records = sinceMs !== undefined && {
            records_since: new Date(sinceMs).toISOString(),
            records_days: Math.floor((10 * Math.max(0, dependencies.clock.wallMs() - sinceMs)) / DAY_MS) / 10,
          };
          return { kind: "data", data: { devices: Object.fromEntries(devices), ...records } };
        },
      },
    },
    synopsis: "The audit devices of this node.",
    description:
      "`error` is empty while a device accepts records, `lag_bytes` is the size of the records that the device has not " +
      "received yet, `delivered` counts the records since the node was unsealed. The node has all its records since " +
      "`records_since`, which is `records_days` ago, except perhaps those of refusals.",
  });
}
