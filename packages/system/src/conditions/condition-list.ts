/** Collects the conditions of this node and of the cluster, for each kind of client. */
import { UPKEEP } from "@strongroom/core/budgets";
import { isBehindSeal, lockedBy, ROOT_NAMESPACE } from "@strongroom/core/common";
import type { ConditionSource, CoreServices, SystemBackend } from "@strongroom/core/endpoint";
import { OPERATOR } from "@strongroom/core/expiring";
import {
  type ConditionReport,
  type ConditionState,
  conditionReport,
  countOf,
  type MetricsSnapshot,
  statesIn,
} from "@strongroom/runtime";
import { Transaction } from "@strongroom/storage";
import { type Place, sourcesOf, surveyRows } from "./cluster-survey.ts";
import { NO_LEADER, NodeSurvey, REMOVED } from "./node-conditions.ts";
import { Rested } from "./rested.ts";

type Services = Pick<CoreServices, "budgets" | "dependencies" | "namespaces">;

/** A large cluster is searched less often for the metrics, and clients without a token cannot keep the threads busy. */
const REST_FACTOR = { rows: 100, threads: 10 } as const;
/** A scrape waits this long for the search, and then takes the last result. */
const PATIENCE_MS = 2_000;

const UNSEEN = {
  thread: "A thread of the node has not reported its conditions.",
  noToken: "The conditions of the cluster need a token.",
  unchecked: "The conditions of the cluster are not shown, because the node cannot check tokens.",
  closed: "Some namespaces are sealed or locked, so their conditions may be missing.",
  noGrant:
    'The token lacks "read" on sys/conditions, so it sees the cluster\'s conditions only for objects that it may read.',
} as const;

export class ConditionList {
  readonly #services: Services;
  readonly #systems: () => readonly SystemBackend[];
  readonly #node: NodeSurvey;
  #declared: readonly ConditionSource[] | undefined;
  readonly #counts: Rested<readonly ConditionState[]>;
  readonly #threads: Rested<readonly MetricsSnapshot[]>;

  constructor(services: Services, systems: () => readonly SystemBackend[]) {
    this.#services = services;
    this.#systems = systems;
    this.#node = new NodeSurvey(services.dependencies);
    const { clock, allMetrics } = services.dependencies;
    this.#threads = new Rested(clock, REST_FACTOR.threads, allMetrics);
    this.#counts = new Rested(clock, REST_FACTOR.rows, async () =>
      (await this.#surveyLocally(this.#sources.filter((source) => !isPublic(source)))).map(withoutSubjects),
    );
  }

  /** Returns the list for a client whose token was not checked. */
  async forAnyone({ hasToken }: { readonly hasToken: boolean }): Promise<ConditionReport> {
    const snapshots = await this.threads();
    const unseen = [...missedThreads(snapshots), hasToken ? UNSEEN.unchecked : UNSEEN.noToken];
    return conditionReport({ states: await this.publicStates(snapshots), showsSubjects: false, unseen });
  }

  /**
   * Returns the list for a token. One that may read `sys/conditions` gets all counts of its namespace, but still only the
   * names of objects that it may read.
   */
  async forToken(place: Place): Promise<ConditionReport> {
    const isOperator = place.viewer.may("read", "sys/conditions");
    const unseen: string[] = isOperator ? [] : [UNSEEN.noGrant];
    const below = this.#services.namespaces.tree(place.tx, "read").descendants(place.namespace);
    const hasClosed = below.some((each) => !each.closing && (isBehindSeal(each) || lockedBy(each) !== undefined));
    if (isOperator && hasClosed) unseen.push(UNSEEN.closed);
    const namespaced = this.#sources.filter((source) => source.namespaced);
    const states = [...(await (isOperator ? withAllCounts : surveyRows)(namespaced, place))];
    if (place.namespace.id === ROOT_NAMESPACE.id) {
      const snapshots = await this.#services.dependencies.allMetrics();
      const others = this.#sources.filter((source) => !source.namespaced && (isOperator || isPublic(source)));
      const own = [...(await this.#nodeStates(snapshots)), ...(await surveyRows(others, place))];
      states.push(...(isOperator ? own : own.map(withoutSubjects)));
      unseen.push(...missedThreads(snapshots));
    }
    return conditionReport({ states, showsSubjects: true, unseen });
  }

  /** Returns the metrics of all threads, for a client whose token was not checked. */
  threads(): Promise<readonly MetricsSnapshot[]> {
    return this.#threads.get();
  }

  /** Returns the states that need neither a leader nor keys. */
  async publicStates(snapshots: readonly MetricsSnapshot[]): Promise<readonly ConditionState[]> {
    return [...(await this.#nodeStates(snapshots)), ...(await this.#surveyLocally(this.#sources.filter(isPublic)))];
  }

  /** Returns the states for the metrics. A node that cannot read the rows, or whose rows may be old, leaves them out. */
  async allStates(snapshots: readonly MetricsSnapshot[]): Promise<readonly ConditionState[]> {
    const own = await this.publicStates(snapshots);
    const isCutOff = own.some(({ kind, subjects }) => (kind === NO_LEADER || kind === REMOVED) && subjects.length > 0);
    return isCutOff || this.#services.dependencies.barrier.sealed ? own : [...own, ...(await this.#count())];
  }

  get #sources(): readonly ConditionSource[] {
    this.#declared ??= sourcesOf(this.#systems());
    return this.#declared;
  }

  async #nodeStates(snapshots: readonly MetricsSnapshot[]): Promise<readonly ConditionState[]> {
    return [...(await this.#node.states()), ...statesIn(snapshots)];
  }

  async #count(): Promise<readonly ConditionState[]> {
    const patience = Promise.withResolvers<undefined>();
    const cancel = this.#services.dependencies.timers.after(PATIENCE_MS, () => patience.resolve(undefined));
    const counted = (await Promise.race([this.#counts.get(), patience.promise]).finally(cancel)) ?? this.#counts.last;
    const kinds = this.#sources.flatMap((source) => (isPublic(source) ? [] : source.kinds));
    return counted ?? kinds.map((kind) => ({ kind, subjects: [], doubt: "the first search has not ended yet" }));
  }

  async #surveyLocally(sources: readonly ConditionSource[]): Promise<readonly ConditionState[]> {
    const { dependencies, budgets } = this.#services;
    const { store } = dependencies;
    const snapshot = store.localSnapshot();
    const tx = new Transaction(snapshot, { readOnly: true, pacer: budgets.pacer(UPKEEP, {}) });
    try {
      return await surveyRows(sources, { tx, namespace: ROOT_NAMESPACE, nowMs: store.logTimeMs(), viewer: OPERATOR });
    } finally {
      await tx.end();
      snapshot.release();
    }
  }
}

/** Searches for the viewer's subjects, and adds the number of the others. */
async function withAllCounts(sources: readonly ConditionSource[], place: Place): Promise<readonly ConditionState[]> {
  const all = await surveyRows(sources, { ...place, viewer: OPERATOR });
  if (all.every(({ subjects }) => subjects.length === 0)) return all;
  const visible = await surveyRows(sources, place);
  return all.map((state) => {
    const subjects = visible.find(({ kind }) => kind === state.kind)?.subjects ?? [];
    const count = countOf(state.subjects) - countOf(subjects);
    const hidden = { name: "", count, detail: `${count} that the token may not read` };
    return { ...state, subjects: count > 0 ? [...subjects, hidden] : subjects };
  });
}

/** Keeps the count and the start, unless the kind is public. */
function withoutSubjects(state: ConditionState): ConditionState {
  const { kind, subjects, doubt } = state;
  if (kind.isPublic) return state;
  const counted = { name: "", count: countOf(subjects), sinceMs: subjects[0]?.sinceMs };
  return { kind, subjects: subjects.length === 0 ? [] : [counted], doubt: doubt && "the check has no result" };
}

function isPublic({ kinds }: ConditionSource): boolean {
  return kinds.every((kind) => kind.isPublic);
}

function missedThreads(snapshots: readonly MetricsSnapshot[]): readonly string[] {
  return snapshots.some(({ isMissing }) => isMissing) ? [UNSEEN.thread] : [];
}
