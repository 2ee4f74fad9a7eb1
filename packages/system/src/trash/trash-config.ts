/** `sys/trash/config`: how long the cluster keeps what is deleted. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalidField, refused } from "@strongroom/logical";

const MAX_RETENTION_DAYS = 365;

export function trashConfigPath({ trash }: Pick<CoreServices, "trash">): SystemPath {
  return defineSystemPath({
    pattern: "trash/config",
    object: { noun: "trash settings" },
    access: "sudo",
    fields: {
      retention: {
        type: "duration",
        description: `The time until a deleted object is purged, at most ${MAX_RETENTION_DAYS}d (default 7d). With 0, deletions are final.`,
      },
    },
    operations: {
      read: {
        summary: "Show how long the trash keeps deletions.",
        handler: ({ transaction }) => ({ kind: "data", data: { retention: trash.retentionSeconds(transaction) } }),
      },
      update: {
        summary: "Set how long the trash keeps later deletions.",
        handler({ transaction }, fields) {
          const seconds = fields.get("retention");
          if (seconds === undefined || seconds < 0 || seconds > MAX_RETENTION_DAYS * 86_400)
            throw invalidField(`retention is required: a time between 0 and ${MAX_RETENTION_DAYS}d`);
          if (!trash.isAvailable(transaction)) throw refused("the trash needs all members upgraded", "older_cluster");
          trash.setRetention(transaction, seconds);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "The settings of the trash, for all namespaces.",
    description: "An entry keeps the time that it got when its object was deleted.",
  });
}
