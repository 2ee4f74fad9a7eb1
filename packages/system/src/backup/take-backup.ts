/** `sys/storage/raft/snapshot-auto/take/:name`: makes a schedule's next backup due now. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { formatTimestamp, refused } from "@strongroom/logical";

export function takeBackupPath({ schedules }: Pick<CoreServices, "schedules">): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/snapshot-auto/take/:name",
    effect: {
      class: "session",
      sharesRows: "it moves the time of the schedule's next run, and changes none of its settings",
    },
    access: "sudo",
    fields: { name: { type: "string", description: "The schedule's name.", default: "" } },
    operations: {
      update: {
        summary: "Take a schedule's next backup now.",
        handler({ transaction: tx, nowMs }, fields) {
          const name = fields.get("name");
          const schedule = schedules.get(tx, name);
          if (schedule === undefined) throw refused(`unknown backup schedule: ${name}`);
          const dueMs = Math.floor(nowMs);
          schedules.put(tx, name, { ...schedule, dueMs });
          return { kind: "data", data: { next_snapshot_start: formatTimestamp(dueMs) } };
        },
      },
    },
    synopsis: "Take a backup now.",
    description:
      "The leader begins at once, unless it is taking one already. The schedule's status shows the outcome. " +
      "The backup counts towards retain, and the next one follows after a whole interval.",
  });
}
