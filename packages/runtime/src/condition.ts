/**
 * A condition is a fault, or a doubt, that lasts and that an operator can remedy. The part that knows of it declares its kind,
 * and exports it from a file that ends in `-conditions.ts`, where the manual and the drills find it.
 */
import type { Clock } from "./clock.ts";

export interface ConditionKind {
  /** The name in snake case. It is a label of the metric, and clients without a token see it. */
  readonly name: string;
  /** A critical condition makes requests fail or puts data at risk now. A warning can wait for working hours. */
  readonly severity: "critical" | "warning";
  /** A node keeps its own conditions in memory. Those of the cluster follow from rows, or from what all members find. */
  readonly scope: "node" | "cluster";
  /** One sentence that says what is wrong, and names no subject. */
  readonly summary: string;
  /** Whole sentences, with commands in backticks. `SUBJECT` stands for the first subject, quoted for a shell. */
  readonly remedy: string;
  /** Clients without a token see the subjects too. It is for a fault that keeps the node from checking tokens. */
  readonly isPublic?: true;
  /** The folder of the API that has the subjects of a node's condition. A client sees only those that it may read there. */
  readonly subjectsIn?: string;
  /** It is about other members or about all of them, so the reports of several nodes make one condition. */
  readonly isAboutPeers?: true;
  /** A kind of the cluster that may have thousands of subjects. An acceptance stores a short hash of each name and code. */
  readonly hasManySubjects?: true;
  /** The names of kinds whose remedies would mislead. They are hidden while this condition is open. */
  readonly supersedes?: readonly string[];
}

/** One subject of a condition. No text may hold a secret. */
export interface ConditionSubject {
  /** The member, device, path or schedule that is affected. It is empty if the kind concerns the whole node or cluster. */
  readonly name: string;
  /** The reason, such as the last error. */
  readonly detail?: string | undefined;
  /** The code of that error or reason, if a program acts on it. */
  readonly code?: string | undefined;
  /** The start, in milliseconds since 1970, if it is known. */
  readonly sinceMs?: number | undefined;
  /** The number of objects that the subject stands for, such as the leases of a mount (default 1). */
  readonly count?: number;
}

/** The state of one kind, as plain data that can be posted to another thread. */
export interface ConditionState {
  readonly kind: ConditionKind;
  readonly subjects: readonly ConditionSubject[];
  /** Says why the check has no result. */
  readonly doubt?: string | undefined;
  /** The other member that has reported the state. */
  readonly member?: string;
  /** Set if an operator has accepted these subjects. */
  readonly acceptance?: { readonly reason: string; readonly untilMs: number } | undefined;
}

export const NOT_CHECKED = "the first check has not run yet";

export function defineCondition(kind: ConditionKind): ConditionKind {
  return kind;
}

/**
 * The condition of one kind in one thread; `Metrics.condition` creates it. It is unknown until the first `raise`, `clear` or
 * `set`, so only a thread that runs the check creates it. The node reports the subjects of all threads together.
 */
export class NodeCondition {
  readonly #kind: ConditionKind;
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #subjects = new Map<string, ConditionSubject>();
  #doubt: string | undefined = NOT_CHECKED;

  constructor(kind: ConditionKind, clock: Pick<Clock, "wallMs">) {
    this.#kind = kind;
    this.#clock = clock;
  }

  /** Adds a subject. One that is raised already gets the new detail, and keeps its start. */
  raise(subject: ConditionSubject = { name: "" }): void {
    this.#doubt = undefined;
    const sinceMs = subject.sinceMs ?? this.#subjects.get(subject.name)?.sinceMs ?? this.#clock.wallMs();
    this.#subjects.set(subject.name, { ...subject, sinceMs });
  }

  /** Records that the check has found nothing wrong with a subject. */
  clear(name = ""): void {
    this.#doubt = undefined;
    this.#subjects.delete(name);
  }

  /** Records the result of a check of all subjects: raises these, and clears the others. */
  set(subjects: readonly ConditionSubject[]): void {
    this.#doubt = undefined;
    for (const name of this.#subjects.keys()) if (!subjects.some((each) => each.name === name)) this.clear(name);
    for (const subject of subjects) this.raise(subject);
  }

  /** Records that the check could not run. The raised subjects stay. */
  doubt(reason: string): void {
    this.#doubt = reason;
  }

  state(): ConditionState {
    return { kind: this.#kind, subjects: [...this.#subjects.values()], doubt: this.#doubt };
  }
}
