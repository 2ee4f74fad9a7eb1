import type { ConditionState } from "./condition.ts";
import { countOf, mergeStates } from "./condition-report.ts";
import { MetricsRegistry, type MetricsSnapshot } from "./metrics.ts";

/** Returns the metrics of a node's conditions. A kind whose check has no result gets no count, not even 0. */
export function conditionMetrics(states: readonly ConditionState[]): MetricsSnapshot {
  const metrics = new MetricsRegistry();
  const accepted = new Map<string, number>();
  for (const state of mergeStates(states)) {
    const { name: kind, severity, scope } = state.kind;
    if (state.acceptance !== undefined) {
      const count = (accepted.get(kind) ?? 0) + countOf(state.subjects);
      accepted.set(kind, count);
      metrics
        .gauge("strongroom_condition_accepted", "Subjects of a condition that an operator has accepted.", { kind })
        .set(count);
      continue;
    }
    if (state.doubt !== undefined)
      metrics
        .gauge("strongroom_condition_unknown", "1 while the check for a condition has no result.", { kind })
        .set(1);
    if (state.doubt !== undefined && state.subjects.length === 0) continue;
    metrics
      .gauge("strongroom_condition", "Subjects of a condition; 0 while it is not open.", { kind, severity, scope })
      .set(countOf(state.subjects));
  }
  return metrics.snapshot();
}
