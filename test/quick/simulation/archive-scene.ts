/**
 * Whole replicas on virtual time share one store of backups, through a seeded sequence of events. In between, copies of the
 * store are asked for random moments.
 */
import { asError, DAY_MS, toUuid } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";
import { SceneClock } from "./archive-clock.ts";
import { EVENTS, type EventName, PLAIN_EVENTS, TIMELINE_EVENTS } from "./archive-events.ts";
import type { History } from "./archive-history.ts";
import { Oracle } from "./archive-oracle.ts";
import { Probe } from "./archive-probe.ts";
import { between, pick } from "./archive-random.ts";
import { Site, type World } from "./archive-site.ts";
import { SceneStore } from "./archive-store.ts";
import { Tally } from "./tally.ts";

export const CLUSTER_ID: Uint8Array = new Uint8Array(16).fill(7);

export interface Script {
  readonly voters: number;
  readonly events: readonly EventName[];
  readonly windowMs: number;
  readonly backupEveryMs: number;
}

const SMALL_TAIL = { maxBytes: 8 * 1024, maxEntries: 24 } as const;
const TICK_MS = 50;
const EVENTS_IN_A_SCENE = 7;
const QUESTIONS = { healthy: 8, damaged: 3, damagedCopies: 2 } as const;

/** Each plain event once, in a cluster that keeps all its files. */
export function plainScript(random: SeededRandom): Script {
  const left = Object.keys(PLAIN_EVENTS) as EventName[];
  const events: EventName[] = [];
  while (left.length > 0) events.push(...left.splice(random.below(left.length), 1));
  return { voters: 3, events, windowMs: DAY_MS, backupEveryMs: DAY_MS };
}

/** Draws from a part of the events, because faults that are always present hide each other. */
export function randomScript(random: SeededRandom): Script {
  const some = (events: object, percent: number) => Object.keys(events).filter(() => random.chance(percent));
  const kinds = ["restore", ...some(TIMELINE_EVENTS, 45), ...some(PLAIN_EVENTS, 25)] as EventName[];
  return {
    voters: pick(random, [1, 3, 3]),
    events: Array.from({ length: EVENTS_IN_A_SCENE }, () => pick(random, kinds)),
    windowMs: random.chance(50) ? DAY_MS : between(random, 5_000, 20_000),
    backupEveryMs: between(random, 4_000, 20_000),
  };
}

export class ArchiveScene {
  readonly world: World;
  /** The cluster that the clients use. */
  serving: Site;
  /** The clusters that a restore has replaced. */
  readonly replaced: Site[] = [];
  /** The paths of the files that the store has lost or cut. */
  readonly rotten: string[] = [];
  readonly #seed: number;
  readonly #script: Script;
  readonly #sites: Site[] = [];
  readonly #played: string[] = [];

  constructor(seed: number, scriptOf: (random: SeededRandom) => Script, tally: Tally = new Tally()) {
    const [random, clock] = [new SeededRandom(seed), new SceneClock()];
    const store = new SceneStore(clock, random);
    const nodeOptions = { tickMs: TICK_MS, ...(seed % 3 === 0 && { tailLimits: SMALL_TAIL }) };
    this.#seed = seed;
    this.#script = scriptOf(random);
    const { windowMs, backupEveryMs } = this.#script;
    const oracle = new Oracle(clock, store);
    this.world = { clock, random, store, oracle, tally, errors: [], nodeOptions, windowMs, backupEveryMs };
    this.serving = this.addSite();
  }

  /** Ends once the archive has every write. Throws at the first violation, with the seed and the events until then. */
  async play(): Promise<void> {
    try {
      await this.world.clock.run(this.#play());
    } catch (thrown) {
      const cause = this.world.errors[0] ?? thrown;
      throw new Error(`seed ${this.#seed}: ${asError(cause).message}\nafter ${this.#played.join(", ")}`, { cause });
    }
  }

  addSite(history?: History): Site {
    const site = new Site(this.world, history);
    this.#sites.push(site);
    return site;
  }

  async probe(): Promise<Probe> {
    for (const site of this.#sites) await site.observe();
    return new Probe(this.world, this.rotten);
  }

  /** Asks the store as it is, and damaged copies of it. */
  async examine(): Promise<void> {
    const probe = await this.probe();
    const claims = this.#sites.flatMap(({ leaders }) => leaders.flatMap(({ claim }) => claim ?? []));
    for (const { timeline, finding, beganMs } of claims) {
      // A leader needs up to a day to see that a file has rotted, and one round to see that the clocks were set.
      if (probe.isHealthy && !this.world.clock.wasSetAround(beganMs)) await probe.checkClaim(timeline, finding);
    }
    await probe.ask({});
    for (let left = QUESTIONS.healthy; left > 0; left--) await probe.ask(probe.draw());
    for (let copies = QUESTIONS.damagedCopies; copies > 0; copies--) {
      const damaged = await this.probe();
      await damaged.damageAndReadBack();
      await damaged.ask({});
      for (let left = QUESTIONS.damaged; left > 0; left--) await damaged.ask(damaged.draw());
    }
  }

  async #play(): Promise<void> {
    const { random, clock, oracle, tally, errors } = this.world;
    await this.serving.initialize(this.#script.voters, CLUSTER_ID);
    oracle.noteServing(this.serving.history, toUuid(CLUSTER_ID));
    await this.serving.settle();
    for (const name of this.#script.events) {
      await this.serving.work(3);
      if (random.chance(30)) await this.serving.settle();
      this.#played.push(`${name} at ${clock.nowMs}`);
      tally.fault(name);
      await EVENTS[name](this);
      // Nobody can tell what clocks that were once wrong have shown while no leader watched them.
      if (clock.wasSet) this.serving.uncover();
      if (random.chance(30)) await this.examine();
      if (errors.length > 0) throw errors[0];
    }
    // The archive ends with several segments that follow each other.
    await this.serving.settle();
    await this.serving.work(6);
    await this.serving.settle();
    await this.examine();
    await this.serving.stop();
    if (errors.length > 0) throw errors[0];
  }
}
