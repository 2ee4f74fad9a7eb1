/** Searches the rows for the conditions of the cluster. The endpoints declare the sources. */
import type { ConditionSource, ConditionSurvey, SystemBackend } from "@strongroom/core/endpoint";
import { asError, type ConditionKind, type ConditionState, type ConditionSubject } from "@strongroom/runtime";

export type Place = Omit<ConditionSurvey, "add" | "doubt">;

export function sourcesOf(systems: readonly SystemBackend[]): readonly ConditionSource[] {
  return systems.flatMap((system) => system.backend.paths.flatMap((path) => system.declaration(path).conditions ?? []));
}

/** Returns a state for each kind of the sources. A source that throws leaves its kinds unknown. */
export async function surveyRows(
  sources: readonly ConditionSource[],
  place: Place,
): Promise<readonly ConditionState[]> {
  const states = new Map<ConditionKind, { kind: ConditionKind; subjects: ConditionSubject[]; doubt?: string }>();
  const stateOf = (kind: ConditionKind) => states.getOrInsertComputed(kind, () => ({ kind, subjects: [] }));
  const survey: ConditionSurvey = {
    ...place,
    add: (kind, subject) => void stateOf(kind).subjects.push(subject),
    doubt(kind, reason) {
      stateOf(kind).doubt ??= reason;
    },
  };
  for (const source of sources) {
    for (const kind of source.kinds) stateOf(kind);
    try {
      await source.search?.(survey);
    } catch (error) {
      for (const kind of source.kinds) survey.doubt(kind, `the search has failed: ${asError(error).message}`);
    }
  }
  return [...states.values()];
}
