/** Collects the conditions of the members and of the cluster, for each kind of client. */
import { UPKEEP } from "@strongroom/core/budgets";
import { isBehindSeal, lockedBy, ROOT_NAMESPACE, readLocally } from "@strongroom/core/common";
import type { ConditionSource, CoreServices, SystemBackend } from "@strongroom/core/endpoint";
import { OPERATOR } from "@strongroom/core/expiring";
import type { ClusterSummary } from "@strongroom/core/node";
import {
  type ConditionReport,
  type ConditionState,
  conditionReport,
  countOf,
  type MetricsSnapshot,
  orUndefined,
  statesIn,
} from "@strongroom/runtime";
import { Transaction } from "@strongroom/storage";
import { type Acceptance, readAcceptances, withAcceptances } from "./acceptances.ts";
import { type Place, sourcesOf, surveyRows } from "./cluster-survey.ts";
import { askMembers, type MemberReport, type OwnReport, statesOf } from "./member-reports.ts";
import { NO_LEADER, NodeSurvey, REMOVED } from "./node-conditions.ts";
import { Rested } from "./rested.ts";

type Services = Pick<CoreServices, "budgets" | "dependencies" | "namespaces">;

/** A large cluster is searched less often for the metrics, and clients without a token cannot keep the threads busy. */
const REST_FACTOR = { rows: 100, threads: 10 } as const;
/** A scrape waits this long for the search, and then takes the last result. */
const PATIENCE_MS = 2_000;
/** A lock keeps clients out, but ends no fault. */
const COUNTER = { ...OPERATOR, passesLocks: true } as const;

const UNSEEN = {
  thread: "A thread of the node has not reported its conditions.",
  rows: "The node could not read the settings that some of its checks need.",
  noToken: "The conditions of the cluster need a token.",
  unchecked: "The conditions of the cluster are not shown, because the node cannot check tokens.",
  closed: "Some namespaces are sealed or locked, so their conditions may be missing.",
  noGrant:
    'The token lacks "read" on sys/conditions, so it sees no conditions of other members, and the cluster\'s only for objects that it may read.',
} as const;

export class ConditionList {
  readonly #services: Services;
  readonly #systems: () => readonly SystemBackend[];
  readonly #node: NodeSurvey;
  #declared: readonly ConditionSource[] | undefined;
  readonly #counts: Rested<readonly ConditionState[]>;
  readonly #threads: Rested<readonly MetricsSnapshot[]>;
  readonly #ask: ((nodeId: number) => Promise<OwnReport | undefined>) | undefined;

  constructor(services: Services, systems: () => readonly SystemBackend[]) {
    this.#services = services;
    this.#systems = systems;
    this.#node = new NodeSurvey(services.dependencies);
    const { clock, allMetrics, process } = services.dependencies;
    this.#ask = process.survey?.("conditions", () => this.#ownReport());
    this.#threads = new Rested(clock, REST_FACTOR.threads, allMetrics);
    this.#counts = new Rested(clock, REST_FACTOR.rows, async () => {
      const states = await this.#surveyLocally(this.#sources.filter((source) => !isPublic(source)));
      return withAcceptances(states, this.#accepted()).map(withoutSubjects);
    });
  }

  /** Returns the list for a client whose token was not checked. */
  async forAnyone({ hasToken }: { readonly hasToken: boolean }): Promise<ConditionReport> {
    const snapshots = await this.threads();
    const unseen = [...missedThreads(snapshots), hasToken ? UNSEEN.unchecked : UNSEEN.noToken];
    return conditionReport({
      states: (await this.publicStates(snapshots)).map(withoutReason),
      showsSubjects: false,
      unseen,
    });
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
    const isRoot = place.namespace.id === ROOT_NAMESPACE.id;
    // An acceptance has the names of the root namespace, and does not speak for a tenant.
    const accepted = isRoot ? this.#accepted() : [];
    const search = async (sources: readonly ConditionSource[]) =>
      withAcceptances(await surveyRows(sources, place), accepted);
    const states = [...(await (isOperator ? withAllCounts(namespaced, place, accepted) : search(namespaced)))];
    if (isRoot) {
      const own = await this.#own(await this.#services.dependencies.allMetrics());
      const peers = own.view?.members.filter(({ nodeId }) => nodeId !== own.view?.nodeId) ?? [];
      const [reports, ofRows] = await Promise.all([
        isOperator && this.#ask ? askMembers(peers, this.#ask) : [],
        search(this.#sources.filter((source) => !source.namespaced && (isOperator || isPublic(source)))),
      ]);
      const found = [...withAcceptances(own.states, accepted, own.view?.nodeId), ...ofRows];
      states.push(
        ...(isOperator ? found : found.map(withoutSubjects)),
        ...reports.flatMap((each) => statesOf(each, accepted)),
      );
      const partial = reports.filter(({ isComplete }) => !isComplete);
      unseen.push(
        ...own.unseen,
        ...partial.map(({ name }) => `The member ${name} has not reported all its conditions.`),
      );
    }
    const readable = (state: ConditionState): ConditionState => {
      const { subjectsIn } = state.kind;
      return subjectsIn ? withOnly(state, (name) => place.viewer.may("read", subjectsIn + name)) : state;
    };
    return conditionReport({ states: states.map(isOperator ? readable : withoutReason), showsSubjects: true, unseen });
  }

  /** Returns the states of each member, and those of the cluster as a member without a name. No acceptance is applied. */
  async everything(): Promise<readonly MemberReport[]> {
    const { members } = await this.#services.dependencies.cluster.status();
    const reports = await askMembers(members, this.#ask ?? (() => this.#ownReport()));
    return [...reports, { nodeId: 0, name: "", states: await this.#surveyLocally(this.#sources) }];
  }

  /** Returns the metrics of all threads, for a client whose token was not checked. */
  threads(): Promise<readonly MetricsSnapshot[]> {
    return this.#threads.get();
  }

  /** Returns the states that need neither a leader nor keys. */
  async publicStates(snapshots: readonly MetricsSnapshot[]): Promise<readonly ConditionState[]> {
    const { states, view } = await this.#own(snapshots);
    const all = [...states, ...(await this.#surveyLocally(this.#sources.filter(isPublic)))];
    return withAcceptances(all, this.#accepted(), view?.nodeId);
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

  async #own(snapshots: readonly MetricsSnapshot[]): Promise<{
    readonly states: readonly ConditionState[];
    readonly view: ClusterSummary | undefined;
    readonly unseen: readonly string[];
  }> {
    const { states, view } = await this.#node.look();
    const ofRows = this.#read((tx) =>
      this.#sources.map((source) => Promise.resolve(source.ofNode?.(tx, snapshots) ?? [])),
    );
    const unseen = [...missedThreads(snapshots), ...(ofRows ? [] : [UNSEEN.rows])];
    // A thread's state of a cluster's kind is only this member's finding. The kind's source combines those of all members.
    const ofThreads = statesIn(snapshots).filter(({ kind }) => kind.scope === "node");
    return { states: [...states, ...ofThreads, ...(await Promise.all(ofRows ?? [])).flat()], view, unseen };
  }

  async #ownReport(): Promise<OwnReport> {
    const { states, unseen } = await this.#own(await this.#services.dependencies.allMetrics());
    return {
      states: states.filter(({ subjects, doubt }) => subjects.length > 0 || doubt),
      isComplete: unseen.length === 0,
    };
  }

  #accepted(): readonly Acceptance[] {
    const { barrier, store } = this.#services.dependencies;
    return this.#read((tx) => readAcceptances(tx, barrier, store.logTimeMs())) ?? [];
  }

  /** Returns undefined on a node that is sealed or has damaged rows, which must still list its conditions. */
  #read<T>(read: (tx: Transaction) => T): T | undefined {
    const { barrier, store } = this.#services.dependencies;
    return orUndefined(() => (barrier.sealed ? undefined : readLocally(store, read)));
  }

  async #count(): Promise<readonly ConditionState[]> {
    const counted = await this.#counts.within(this.#services.dependencies.timers, PATIENCE_MS);
    const kinds = this.#sources.flatMap((source) => (isPublic(source) ? [] : source.kinds));
    return counted ?? kinds.map((kind) => ({ kind, subjects: [], doubt: "the first search has not ended yet" }));
  }

  async #surveyLocally(sources: readonly ConditionSource[]): Promise<readonly ConditionState[]> {
    const { dependencies, budgets } = this.#services;
    const { store } = dependencies;
    const snapshot = store.localSnapshot();
    const tx = new Transaction(snapshot, { readOnly: true, pacer: budgets.pacer(UPKEEP, {}) });
    try {
      return await surveyRows(sources, { tx, namespace: ROOT_NAMESPACE, nowMs: store.logTimeMs(), viewer: COUNTER });
    } finally {
      await tx.end();
      snapshot.release();
    }
  }
}

/** Searches for the viewer's subjects, and adds the number of the others. */
async function withAllCounts(
  sources: readonly ConditionSource[],
  place: Place,
  accepted: readonly Acceptance[],
): Promise<readonly ConditionState[]> {
  const all = withAcceptances(await surveyRows(sources, { ...place, viewer: COUNTER }), accepted);
  if (all.every(({ subjects }) => subjects.length === 0)) return all;
  const visible = await surveyRows(sources, place);
  return all.map((state) => {
    const names = new Set(visible.find(({ kind }) => kind === state.kind)?.subjects.map(({ name }) => name));
    return withOnly(state, (name) => names.has(name));
  });
}

/** Replaces the subjects that are not visible by their number. */
function withOnly(state: ConditionState, isVisible: (name: string) => boolean): ConditionState {
  const subjects = state.subjects.filter(({ name }) => isVisible(name));
  const count = countOf(state.subjects) - countOf(subjects);
  const hidden = { name: "", count, detail: `${count} that the token may not read` };
  return { ...state, subjects: count > 0 ? [...subjects, hidden] : subjects };
}

/** Keeps the count and the start, unless the kind is public. */
function withoutSubjects(state: ConditionState): ConditionState {
  const { kind, subjects, doubt } = state;
  if (kind.isPublic) return state;
  const counted = { name: "", count: countOf(subjects), sinceMs: subjects[0]?.sinceMs };
  return { ...state, subjects: subjects.length === 0 ? [] : [counted], doubt: doubt && "the check has no result" };
}

function withoutReason(state: ConditionState): ConditionState {
  return state.acceptance ? { ...state, acceptance: { untilMs: state.acceptance.untilMs, reason: "" } } : state;
}

function isPublic({ kinds }: ConditionSource): boolean {
  return kinds.every((kind) => kind.isPublic);
}

function missedThreads(snapshots: readonly MetricsSnapshot[]): readonly string[] {
  return snapshots.some(({ isMissing }) => isMissing) ? [UNSEEN.thread] : [];
}
