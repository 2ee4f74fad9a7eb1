/** `sys/audit-status`: the state of this node's audit devices. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";

export function auditStatusPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "audit-status",
    access: "policy",
    run: "effect",
    operations: {
      read: {
        summary: "Show the audit devices of this node.",
        handler: async () => {
          const statuses = dependencies.auditDevices.statuses();
          const devices = statuses.map(({ path: at, type, error, lagBytes, delivered }) => [
            at,
            { type, error, lag_bytes: lagBytes, delivered },
          ]);
          return { kind: "data", data: { devices: Object.fromEntries(devices) } };
        },
      },
    },
    synopsis: "The audit devices of this node.",
    description:
      "`error` is empty while a device accepts records, `lag_bytes` is the size of the records that the device has not " +
      "received yet, `delivered` counts the records since the node was unsealed.",
  });
}
