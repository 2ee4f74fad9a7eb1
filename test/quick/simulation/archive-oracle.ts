/**
 * Judges what a restore gives. It knows what the clusters have done and what the clocks showed, and uses none of the
 * archive's code.
 */
import type { SceneClock } from "./archive-clock.ts";
import type { History } from "./archive-history.ts";
import type { Refused, Request, Restored } from "./archive-restore.ts";
import type { SceneStore } from "./archive-store.ts";
import { violated } from "./violation.ts";

/** Instants that a healthy store must restore. */
interface Debt {
  readonly history: History;
  readonly fromMs: number;
  readonly toMs: number;
}

/** A timeline that has served the clients, or does. */
interface Reign {
  readonly timeline: string;
  readonly history: History;
}

/** The clocks are read once a second and may differ by two, so times this close to a setting may be refused. */
const SETTING_MS = 3_000;

export class Oracle {
  /** True while nothing says that an old cluster has run beside its successor. */
  isUndisputed = true;
  readonly #clock: SceneClock;
  readonly #store: SceneStore;
  /** The oldest comes first. */
  readonly #reigns: Reign[] = [];
  /** These three are by timeline. */
  readonly #debts = new Map<string, Debt[]>();
  readonly #keptFromMs = new Map<string, number>();
  readonly #branches = new Map<string, { readonly parent: string; readonly instantMs: number }>();

  constructor(clock: SceneClock, store: SceneStore) {
    this.#clock = clock;
    this.#store = store;
  }

  /** The timelines that have written to the store. */
  get timelines(): string[] {
    return [...new Set([...this.#store.authors.values()].map(({ record }) => record.id))];
  }

  debtsOf(timeline: string): readonly Debt[] {
    return this.#debts.get(timeline) ?? [];
  }

  /** The cluster is the first, or was released, or has taken the place of another's disks. */
  noteServing(history: History, timeline: string): void {
    this.#reigns.push({ timeline, history });
  }

  noteDivergence(history: History, timeline: string): void {
    const at = this.#reigns.findLastIndex((reign) => reign.history === history);
    if (at >= 0) this.#reigns.splice(at + 1, 0, { timeline, history });
  }

  noteRestore(timeline: string, { moment }: Restored): void {
    const instantMs = Math.min(...this.#clock.instantsOf(moment.atMs), this.#clock.nowMs);
    this.#branches.set(timeline, { parent: moment.timeline.id, instantMs });
  }

  /** The window is in log time, which leaps with the clocks. */
  noteRetention(timeline: string, windowMs: number): void {
    const { nowMs, leapsMs } = this.#clock;
    this.#keptFromMs.set(timeline, nowMs - Math.max(0, windowMs - leapsMs));
  }

  owe(timeline: string, debt: Debt): void {
    this.#debts.getOrInsert(timeline, []).push(debt);
  }

  /** Returns the history that had this state at that time. */
  checkState(request: Request, restored: Restored): History {
    const { index, moment } = restored;
    const timeline = request.timeline ?? moment.timeline.id;
    const { slackMs } = this.#clock;
    const histories = this.#authorsOf(timeline).filter((history) => history.has(restored));
    if (histories.length === 0) violated("history", `the timeline ${timeline} never had this state at ${index}`);
    const instantsMs = this.#clock.instantsOf(request.untilMs ?? moment.atMs);
    const hadItAt = (history: History, instantMs: number): boolean =>
      instantMs <= history.endMs + slackMs &&
      index >= history.acknowledgedBefore(instantMs - slackMs) &&
      (request.untilMs === undefined || index < history.begunAfter(instantMs + slackMs));
    const found = histories.find((history) => instantsMs.some((instantMs) => hadItAt(history, instantMs)));
    if (found !== undefined) return found;
    const bounds = histories.flatMap((history) =>
      instantsMs.map(
        (atMs) =>
          `at ${atMs} from ${history.acknowledgedBefore(atMs)} to below ${history.begunAfter(atMs)}, until ${history.endMs}`,
      ),
    );
    return violated("moment", `the index is ${index}, but the history had: ${bounds.join("; ") || "no such time"}`);
  }

  /** A store shows that a timeline has served as long as one file from that time is whole. */
  checkChoice({ moment }: Restored, isWhole: (path: string) => boolean): void {
    const { id } = moment.timeline;
    const at = this.#reigns.findLastIndex(({ timeline }) => timeline === id);
    if (at < 0) violated("choice", `the default is ${id}, which has never served`);
    const later = new Set(this.#reigns.slice(at + 1).map(({ timeline }) => timeline));
    for (const [path, { record }] of this.#store.authors) {
      if (later.has(record.id) && record.role !== "copy" && isWhole(path))
        violated("choice", `the default is ${id}, although ${path} shows that ${record.id} has replaced it`);
    }
  }

  /** Judges an answer of a store that has lost nothing. Returns true if it was owed. */
  checkProgress(request: Request, outcome: Restored | Refused): boolean {
    const timeline = request.timeline ?? (this.isUndisputed ? this.#reigns.at(-1)?.timeline : undefined);
    const last = timeline === undefined ? undefined : this.debtsOf(timeline).at(-1);
    if (timeline === undefined || last === undefined) return false;
    if (request.untilMs !== undefined) {
      const [instantMs, another] = this.#clock.instantsOf(request.untilMs, SETTING_MS);
      const isPlain = another === undefined && this.#clock.instantsOf(request.untilMs, -SETTING_MS).length === 1;
      if (instantMs === undefined || (this.#clock.wasSet && !isPlain) || !this.#owes(timeline, instantMs)) return false;
    } else if (outcome.kind === "restored" && outcome.index < last.history.acknowledgedBefore(last.toMs)) {
      violated("progress", `the newest moment, at ${outcome.index}, lacks writes from before ${last.toMs}`);
    } else if (outcome.kind === "refused" && outcome.error.reason === "gap") {
      // The log may have got a gap since then, which no backup has ended yet.
      return false;
    }
    if (outcome.kind === "refused") violated("progress", `a healthy store is refused: ${outcome.error.message}`);
    return true;
  }

  #owes(timeline: string, instantMs: number): boolean {
    const branch = this.#branches.get(timeline);
    if (branch !== undefined && instantMs < branch.instantMs - this.#clock.slackMs)
      return this.#owes(branch.parent, instantMs);
    if (instantMs < (this.#keptFromMs.get(timeline) ?? 0)) return false;
    return this.debtsOf(timeline).some(({ fromMs, toMs }) => fromMs <= instantMs && instantMs <= toMs);
  }

  /** There are several if a disk was set back to a state that the store had not passed. */
  #authorsOf(timeline: string): History[] {
    const authors = [...this.#store.authors.values()].filter(({ record }) => record.id === timeline);
    return [...new Set(authors.map(({ history }) => history))];
  }
}
