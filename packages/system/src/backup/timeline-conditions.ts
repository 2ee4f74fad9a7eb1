import { ROOT_NAMESPACE } from "@strongroom/core/common";
import type { ConditionSource, CoreServices } from "@strongroom/core/endpoint";
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

const DAY_MS = 86_400_000;

export const RIVAL_CLUSTER: ConditionKind = defineCondition({
  name: "rival_cluster",
  severity: "critical",
  scope: "cluster",
  summary: "Another cluster with the same history serves and archives too, so clients may get outdated secrets.",
  remedy:
    "Decide which cluster stays, keep clients away from the other, and stop its nodes. Their audit records show the writes that " +
    "it has taken meanwhile. The condition ends two minutes after its last mark, or one interval after its last backup.",
});

export const TIMELINE_DIVERGED: ConditionKind = defineCondition({
  name: "timeline_diverged",
  severity: "critical",
  scope: "cluster",
  summary:
    "The archived log has writes that this cluster lacks: its disk was set back, or a copy of the disk has run. It archives under a new timeline now.",
  remedy:
    "Stop any copy. Access that was withdrawn by the missing writes works again. To get them back, restore the backups with `-timeline=SUBJECT`, or load that timeline and recover its secrets. The condition ends after a day.",
});

export function timelineConditions({
  schedules,
  dependencies,
}: Pick<CoreServices, "dependencies" | "schedules">): ConditionSource {
  return {
    kinds: [TIMELINE_DIVERGED],
    search({ tx, namespace, add }) {
      if (namespace.id !== ROOT_NAMESPACE.id) return;
      const { id, parent, sinceMs } = schedules.timeline(tx);
      if (parent?.cause !== "divergence" || dependencies.store.presentMs() > sinceMs + DAY_MS) return;
      add(TIMELINE_DIVERGED, { name: parent.id, detail: `the new timeline is ${id}`, sinceMs });
    },
  };
}
