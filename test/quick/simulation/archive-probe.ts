/** Asks copies of a scene's store for random moments, healthy and after damage, and has the oracle judge each answer. */
import { mergedSpans, parseBackupName, ReadBack, type ReadBackFinding } from "@strongroom/backup";
import { asError, DAY_MS } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { DAMAGES, DamagedStore, type DamageName, damage, damageable } from "./archive-damage.ts";
import { ownerOf, VERIFIERS } from "./archive-leader.ts";
import { between, pick } from "./archive-random.ts";
import { NEVER, type Refused, type Request, type Restored, restoreMoment } from "./archive-restore.ts";
import type { World } from "./archive-site.ts";
import type { Files } from "./archive-store.ts";
import { violated } from "./violation.ts";

type Question = Omit<Request, "nowMs">;

/** One copy of the store. No virtual time passes while it is asked. */
export class Probe {
  readonly #world: World;
  readonly #store: DamagedStore;
  /** The files as their authors have written them. */
  readonly #written: Files;
  readonly #damages: string[];

  /** `rotten` has the paths that the scene has damaged in the store itself. */
  constructor(world: World, rotten: readonly string[]) {
    this.#world = world;
    this.#written = new Map([...world.store.files].filter(([path]) => !rotten.includes(path)));
    this.#store = new DamagedStore(damageable(new Map(world.store.files)));
    this.#damages = rotten.map((path) => `has damaged ${path}`);
  }

  get isHealthy(): boolean {
    return this.#damages.length === 0;
  }

  /** Mostly a time around a write or inside an owed span. Sometimes any time, also of the future, or the newest moment. */
  draw(): Question {
    const { random, clock, oracle, store } = this.#world;
    const id = pick(random, oracle.timelines);
    const timeline = random.chance(25) ? undefined : id;
    if (random.chance(15)) return { timeline };
    const debts = oracle.debtsOf(id);
    if (debts.length > 0 && random.chance(35)) {
      const { fromMs, toMs } = pick(random, debts);
      return { timeline, untilMs: clock.wallAt(between(random, fromMs, toMs)) };
    }
    if (random.chance(25)) return { timeline, untilMs: clock.wallAt(random.below(clock.nowMs + 1_000)) };
    const { history } = pick(random, [...store.authors.values()]);
    const { acknowledgedMs } = pick(random, random.chance(50) ? history.writes.slice(-8) : history.writes);
    return { timeline, untilMs: clock.wallAt(acknowledgedMs + between(random, -2, 2)) };
  }

  /** Also follows the advice of a refusal. */
  async ask(question: Question): Promise<Restored | Refused> {
    const outcome = await this.#judged(question);
    if (outcome.kind === "restored" || outcome.error.lastGoodMs === undefined) return outcome;
    const untilMs = outcome.error.lastGoodMs;
    const advised = await this.#judged({ ...question, untilMs }, (next) => {
      // A refusal names the time that ends its own reason. Clocks that were set may give a second reason.
      if (next.kind === "refused" && this.isHealthy && !this.#world.clock.wasSet)
        violated("advice", `"${outcome.error.message}" leads to "${next.error.message}"`);
    });
    this.#world.tally.mark(`last good time ${advised.kind}`);
    return outcome;
  }

  /** Every time that `status` shows must restore. Tries the ends of each span, a random time, and the longest replays. */
  async checkClaim(timeline: string, { windows }: ReadBackFinding): Promise<void> {
    const { random, tally } = this.#world;
    const backups = [...this.#store.state.files.keys()].flatMap((path) => parseBackupName(path) ?? []);
    const beforeBackupsMs = backups.filter(({ owner }) => owner === ownerOf(timeline)).map(({ timeMs }) => timeMs - 1);
    for (const { fromMs, toMs } of mergedSpans(windows)) {
      const longestMs = beforeBackupsMs.filter((timeMs) => fromMs < timeMs && timeMs < toMs);
      for (const untilMs of [fromMs, between(random, fromMs, toMs), toMs, ...longestMs]) {
        await this.#judged({ timeline, untilMs }, (outcome) => {
          if (outcome.kind === "refused")
            violated("status", `${fromMs} to ${toMs} is called restorable, but: ${outcome.error.message}`);
        });
        tally.mark(`claim kept by a ${this.isHealthy ? "healthy" : "damaged"} store`);
      }
    }
  }

  /** Damages the copy, before or after a read-back has first seen it. A day later, that must claim only what is left. */
  async damageAndReadBack(): Promise<void> {
    const { random, oracle, tally } = this.#world;
    const [timeline, time] = [pick(random, oracle.timelines), new VirtualTime()];
    const readBack = new ReadBack({ ...VERIFIERS, store: this.#store, timers: time, clock: time });
    const round = () =>
      readBack.round({ timeline, owner: ownerOf(timeline), windowFromMs: 0, startIndex: undefined }, NEVER);
    const hasSeenIt = random.chance(50);
    if (hasSeenIt) await round();
    for (let left = between(random, 1, 3); left > 0; left--) {
      const name = pick(random, Object.keys(DAMAGES) as DamageName[]);
      this.#damages.push(`${name}: ${damage(this.#store.state, name, random)}`);
      tally.fault(`the store ${name}`);
    }
    // A round reads one old backup again.
    const backups = [...this.#store.state.files.keys()].filter((path) => path.endsWith(".snap")).length;
    for (let left = hasSeenIt ? backups + 2 : 0; left > 0; left--) {
      time.skip(DAY_MS);
      await round();
    }
    await this.checkClaim(timeline, await round());
  }

  async #judged(question: Question, check?: (outcome: Restored | Refused) => void): Promise<Restored | Refused> {
    const { clock, oracle, tally } = this.#world;
    // A time that the clocks have shown is not in the operator's future.
    const wasShown = question.untilMs !== undefined && clock.instantsOf(question.untilMs).length > 0;
    const request = { ...question, nowMs: Math.max(clock.time.wallMs(), wasShown ? (question.untilMs ?? 0) : 0) };
    try {
      const outcome = await restoreMoment(this.#store, request);
      if (outcome.kind === "restored") oracle.checkState(request, outcome);
      if (outcome.kind === "restored" && request.timeline === undefined) {
        oracle.checkChoice(outcome, (path) => this.#isWhole(path));
        tally.mark("default timeline");
      }
      if (this.isHealthy && oracle.checkProgress(request, outcome)) tally.mark("owed and restored");
      check?.(outcome);
      const result = outcome.kind === "restored" ? "restored" : `refused (${outcome.error.reason ?? "a file"})`;
      tally.mark(`${this.isHealthy ? "healthy" : "damaged"} store: ${result}`);
      return outcome;
    } catch (cause) {
      const store = this.isHealthy ? "is healthy" : this.#damages.join(", and ");
      throw new Error(`${asError(cause).message}\nasked ${JSON.stringify(request)}; the store ${store}`, { cause });
    }
  }

  #isWhole(path: string): boolean {
    const { files, refused } = this.#store.state;
    return files.has(path) && files.get(path) === this.#written.get(path) && !refused.has(path);
  }
}
