/**
 * Runs the list of migrations on the leader. Each namespace has a lane, so one that is large or fails delays no other.
 * No step acts outside the cluster, so the hold of a restored cluster does not stop them.
 */
import { type BackgroundTask, Lanes, type LeaderStore } from "@strongroom/core/background";
import { accountIn } from "@strongroom/core/budgets";
import { isOpen, type Namespace, ownedBy } from "@strongroom/core/common";
import { asError, type ConditionSubject } from "@strongroom/runtime";
import { clusterVersionOf, type Invalidation, KEY_KIND, type Transaction, UnavailableError } from "@strongroom/storage";
import { lastStepAt, type Migration, type MigrationServices } from "./migration.ts";
import { MIGRATION_FAILING } from "./migration-conditions.ts";
import { type Progress, ProgressRows } from "./progress-rows.ts";

const PASS_MS = 5_000;
const LONGEST_PAUSE_MS = 60_000;
const FAILURES_BEFORE_CONDITION = 3;

/** The work that one leader has found. */
interface Survey {
  readonly raftTerm: number;
  readonly tree: object;
  /** The step that all namespaces must reach. */
  readonly goal: number;
  readonly behind: Set<Namespace>;
}

interface Failure extends ConditionSubject {
  readonly failures: number;
  readonly retryAtMs: number;
}

export class MigrationRunner implements BackgroundTask {
  readonly name = "migrations";
  readonly everyMs: number = PASS_MS;
  readonly #services: MigrationServices;
  readonly #steps: readonly Migration[];
  readonly #rows: ProgressRows;
  /** The last failure of each namespace, by its ID. */
  readonly #failures = new Map<string, Failure>();
  #survey: Survey | undefined;
  /** When the whole list was found finished. A restored snapshot ends the term, and a restored namespace changes the tree. */
  #finished: Pick<Survey, "raftTerm" | "tree"> | undefined;

  constructor(services: MigrationServices, steps: readonly Migration[]) {
    this.#services = services;
    this.#steps = steps;
    this.#rows = new ProgressRows(services.dependencies.barrier);
  }

  readonly wakesOn = (event: Invalidation): boolean =>
    event.type === "all" || event.keys.some((key) => key[0] === KEY_KIND.cluster);

  async run(store: LeaderStore): Promise<void> {
    const { timers, logger } = this.#services.dependencies;
    const tree = this.#services.namespaces.latest;
    if (this.#finished?.raftTerm === store.raftTerm && this.#finished.tree === tree) return;
    const { step, goal } = await store.readLocally((tx) => ({ step: this.#rows.everywhere(tx), goal: this.#goal(tx) }));
    if (step >= this.#steps.length) this.#finished = { raftTerm: store.raftTerm, tree };
    if (step >= goal) return this.standBy();
    const lanes = new Lanes<() => Promise<void>>(store, timers, async ([migrate]) => migrate?.());
    await lanes.run(async () => {
      const survey = await this.#currentSurvey(store);
      for (const namespace of survey.behind) {
        const { id } = namespace;
        const isDue = (this.#failures.get(id)?.retryAtMs ?? 0) <= store.monotonicMs();
        if (!isDue || !this.#isOpen(namespace)) continue;
        lanes.offer({ name: id, tenant: id, width: 1, batchSize: 1 }, id, () =>
          this.#attempt(store, survey, namespace),
        );
      }
      this.#report();
      return "end";
    });
    const survey = this.#survey;
    if (survey?.raftTerm !== store.raftTerm || survey.behind.size > 0) return;
    // A namespace that was created after the survey has the formats of this step from its start.
    await store.write((tx) => this.#rows.putEverywhere(tx, survey.goal));
    logger.info("all namespaces are migrated", { step: survey.goal });
  }

  standBy(): void {
    this.#survey = undefined;
    this.#failures.clear();
    this.#report();
  }

  #goal(tx: Transaction): number {
    return lastStepAt(this.#steps, clusterVersionOf(tx));
  }

  #isOpen(namespace: Namespace): boolean {
    return isOpen(namespace) && this.#services.namespaceKeys.isOpen(namespace);
  }

  /** Reads the rows of all namespaces only after a failover, an upgrade, or a change of a namespace. */
  async #currentSurvey(store: LeaderStore): Promise<Survey> {
    const { namespaces, dependencies } = this.#services;
    const { raftTerm } = store;
    const known = this.#survey;
    const look = (tx: Transaction) => ({ tree: namespaces.tree(tx, "read"), goal: this.#goal(tx) });
    const local = await store.readLocally(look);
    if (known?.raftTerm === raftTerm && known.goal === local.goal && known.tree === local.tree) return known;
    const survey = await store.read(async (tx) => {
      const { tree, goal } = look(tx);
      return { raftTerm, tree, goal, behind: new Set((await this.#rows.behind(tx, tree, goal)).keys()) };
    });
    const open = new Set([...survey.behind].filter(isOpen).map(({ id }) => id));
    for (const id of this.#failures.keys()) if (!open.has(id)) this.#failures.delete(id);
    if (known?.goal !== survey.goal && open.size > 0)
      dependencies.logger.info("migrating the stored data", { step: survey.goal, namespaces: survey.behind.size });
    this.#survey = survey;
    return survey;
  }

  /** Runs the steps that a namespace lacks. An error pauses only this namespace. */
  async #attempt(leader: LeaderStore, { goal, behind }: Survey, namespace: Namespace): Promise<void> {
    const { budgets, dependencies } = this.#services;
    const pacer = budgets.pacer(accountIn(namespace, this.name), { signal: leader.signal });
    const store = leader.in(namespace).pacedBy(() => pacer);
    const fields = { namespace: namespace.path };
    let current = this.name;
    try {
      const start = await store.read((tx) => this.#rows.of(tx, namespace));
      for (const [step, migration] of [...this.#steps.entries()].slice(start.step, goal)) {
        current = migration.name;
        const commands = await this.#runStep(store, namespace, migration, step === start.step ? start : { step });
        if (commands > 0) dependencies.logger.info("migrated a namespace", { ...fields, step: current, commands });
        // Steps without work share the last command, so a namespace with nothing old costs one.
        if (commands > 0 || step + 1 === goal)
          await store.write((tx) => this.#record(tx, namespace, { step: step + 1 }));
      }
      behind.delete(namespace);
      this.#failures.delete(namespace.id);
    } catch (thrown) {
      if (!store.isCurrent()) throw thrown;
      const error = asError(thrown);
      const failures = (this.#failures.get(namespace.id)?.failures ?? 0) + 1;
      this.#failures.set(namespace.id, {
        name: namespace.path || "root",
        detail: `${current}: ${error.message}`,
        failures,
        retryAtMs: store.monotonicMs() + Math.min(LONGEST_PAUSE_MS, PASS_MS * 2 ** (failures - 1)),
      });
      dependencies.logger.warn("a migration failed; retrying", { ...fields, step: current, failures, error });
    }
  }

  /** Returns the number of commands that the step has committed. */
  async #runStep(store: LeaderStore, namespace: Namespace, migration: Migration, from: Progress): Promise<number> {
    let commands = 0;
    await migration.run({
      services: this.#services,
      namespace,
      store,
      cursor: from.cursor,
      commit: async (body, cursor) => {
        const { result, isDirty } = await store.write(async (tx) => {
          const result = await body(tx);
          // A step that passes over its finished work must not spend a command on it.
          if (tx.dirty || cursor !== undefined) this.#record(tx, namespace, { step: from.step, cursor });
          return { result, isDirty: tx.dirty };
        });
        if (isDirty) commands++;
        return result;
      },
    });
    return commands;
  }

  /** The guard keeps the command out of a namespace that closes meanwhile. */
  #record(tx: Transaction, namespace: Namespace, progress: Progress): void {
    const { namespaces } = this.#services;
    const current = namespaces.tree(tx, "read").ownerOf(ownedBy(namespace));
    if (current === undefined || !isOpen(current))
      throw new UnavailableError("the namespace was sealed, locked or deleted");
    namespaces.guard(tx, current);
    this.#rows.put(tx, namespace, progress);
  }

  #report(): void {
    const { metrics, clock } = this.#services.dependencies;
    const lasting = [...this.#failures.values()].filter(({ failures }) => failures >= FAILURES_BEFORE_CONDITION);
    metrics.condition(MIGRATION_FAILING, clock).set(lasting.map(({ name, detail }) => ({ name, detail })));
  }
}
