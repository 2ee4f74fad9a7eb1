/** The conditions of the cluster follow from rows. An endpoint that shows or mends such rows declares their source. */
import type { ConditionKind, ConditionState, ConditionSubject, MetricsSnapshot } from "@strongroom/runtime";
import type { Survey } from "../expiring/entry.ts";

/** A search of this node's copy of the rows. It only reads. */
export interface ConditionSurvey extends Pick<Survey, "tx" | "namespace" | "nowMs" | "viewer"> {
  /** Adds a subject. All subjects of a kind make one condition with a count. */
  readonly add: (kind: ConditionKind, subject: ConditionSubject) => void;
  /** Reports that the search could not look at everything. */
  readonly doubt: (kind: ConditionKind, reason: string) => void;
}

export interface ConditionSource {
  readonly kinds: readonly ConditionKind[];
  /**
   * Set if tenants may see the subjects. The search must then add only those that `pathTo` finds from the survey's namespace
   * and that its viewer may read. Other sources are searched only in the root namespace, for operators and for the metric.
   */
  readonly namespaced?: true;
  /** Runs for each list and each scrape, so it must read few rows while nothing is wrong. If it throws, its kinds are unknown. */
  search?(survey: ConditionSurvey): void | Promise<void>;
  /**
   * Compares an unsealed node's own state with what the rows ask of it, and returns states of the scope `node`. The transaction ends
   * when it returns, so it reads all rows before it waits.
   */
  ofNode?(
    tx: Survey["tx"],
    threads: readonly MetricsSnapshot[],
  ): readonly ConditionState[] | Promise<readonly ConditionState[]>;
}
