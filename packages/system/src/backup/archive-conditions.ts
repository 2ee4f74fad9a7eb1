import { archiveOf, behindSinceMs } from "@strongroom/core/backup";
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import type { ConditionSource, CoreServices } from "@strongroom/core/endpoint";
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

const STATUS = "sys/storage/raft/snapshot-auto/status";

export const ARCHIVE_BEHIND: ConditionKind = defineCondition({
  name: "archive_behind",
  severity: "warning",
  scope: "cluster",
  summary: "The archived log is more than ten seconds behind, so a restore would lose the writes since then.",
  remedy: `Repair the store, or correct the schedule. The leader then catches up, or takes a new backup. \`strongroom read ${STATUS}/SUBJECT\` shows how far a restore reaches.`,
});

export const ARCHIVE_DAMAGED: ConditionKind = defineCondition({
  name: "archive_damaged",
  severity: "warning",
  scope: "cluster",
  summary: "The leader cannot read a part of the archive back, so some moments of the window cannot be restored.",
  remedy:
    `Put the file back, or repair the store. \`strongroom read ${STATUS}/SUBJECT\` shows what still restores. ` +
    "The leader takes a new backup, and the condition ends when the damage has left the window.",
});

export function archiveConditions({ schedules }: Pick<CoreServices, "schedules">): ConditionSource {
  return {
    kinds: [ARCHIVE_BEHIND, ARCHIVE_DAMAGED],
    // A token that may read a schedule's status sees its conditions too.
    namespaced: true,
    async search({ tx, namespace, viewer, add }) {
      if (namespace.id !== ROOT_NAMESPACE.id) return;
      for (const name of schedules.names(tx)) {
        await tx.pacer.step();
        const schedule = schedules.get(tx, name);
        const archive = schedule && archiveOf(schedule, schedules.ownerOf(tx, name));
        if (archive === undefined || !viewer.may("read", `${STATUS}/${name}`)) continue;
        if (archive.readBack?.damage !== undefined) add(ARCHIVE_DAMAGED, { name, ...archive.readBack.damage });
        const sinceMs = behindSinceMs(archive);
        if (sinceMs === undefined) continue;
        const detail =
          archive.behind === undefined
            ? "the archive has a gap, and waits for a new backup"
            : archive.behind.error || "the store is slow, or does not answer";
        add(ARCHIVE_BEHIND, { name, detail, sinceMs });
      }
    },
  };
}
