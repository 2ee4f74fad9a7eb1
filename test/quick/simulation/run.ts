/**
 * Runs one seed and returns its verdict, for the command line, the suite and the mutants. Even seeds run a Raft group,
 * odd ones complete replicas.
 */
import { Choices } from "./choices.ts";
import { RaftSimulation } from "./raft-simulation.ts";
import { ReplicaSimulation } from "./replica-simulation.ts";
import type { ReplicaSwarm } from "./replica-swarm.ts";
import { shrink } from "./shrink.ts";
import type { Tally } from "./tally.ts";
import type { Transcript } from "./transcript.ts";
import { lawOf } from "./violation.ts";
import type { VirtualTime } from "./virtual-time.ts";

export interface RunOptions {
  /** The number of events with faults. Recovery comes after that. */
  readonly events: number;
  /** At the end only a majority recovers, and must continue without the others. */
  readonly liveness?: boolean;
  /** The replicas' disks report syncs without doing them, to test the simulator. */
  readonly lyingDisks?: boolean;
  /** Replaces drawn parameters of the replicas, so that a short run reaches what a test is about. */
  readonly swarm?: Partial<ReplicaSwarm>;
}

export interface SimulationOptions extends RunOptions {
  readonly choices: Choices;
  /** Records a readable transcript. */
  readonly transcribed: boolean;
}

export type World = "group" | "replicas";

export interface RunResult {
  readonly seed: number;
  readonly world: World;
  readonly events: number;
  /** The violated invariant, or the product's error. */
  readonly violation?: string;
  /** Equal for all violations of one invariant. */
  readonly law?: string;
  readonly marks: ReadonlyMap<string, number>;
  readonly faults: ReadonlyMap<string, number>;
  /** The time until recovery, in the world's own units: ticks for a group, milliseconds for replicas. */
  readonly calm: number;
}

/** A violation with its explanation. */
export interface Failure {
  readonly violation: string;
  /** The choices that lead to it. All later ones are zero. */
  readonly choices: readonly number[];
  readonly transcript: readonly string[];
}

interface Simulation {
  readonly tally: Tally;
  readonly time: VirtualTime;
  readonly transcript: Transcript | undefined;
  readonly calm: number;
  run(): void;
}

interface Outcome {
  readonly simulation: Simulation;
  readonly error?: unknown;
}

const SHRINKING_RUNS = 1_500;
/** Events of a group are much smaller. */
const GROUP_FACTOR = 2;
const LENGTHS = [20_000, 5_000, 20_000, 10_000, 40_000];

export function worldOf(seed: number): World {
  return seed % 2 === 0 ? "group" : "replicas";
}

/** The default number of events with faults for a seed. */
export function lengthOf(seed: number): number {
  const length = LENGTHS[(seed >> 1) % LENGTHS.length] as number;
  return worldOf(seed) === "group" ? GROUP_FACTOR * length : length;
}

/** Never throws: any error of the product is a violation. */
export function runSeed(seed: number, options: RunOptions): RunResult {
  const world = worldOf(seed);
  const { simulation, error } = simulate(world, Choices.seeded(seed), options, false);
  const { time, tally, calm } = simulation;
  const result: RunResult = { seed, world, events: time.events, marks: tally.marks, faults: tally.faults, calm };
  return error === undefined ? result : { ...result, violation: messageOf(error), law: lawOf(error) };
}

/** Shrinks the violation of a seed and describes how it happens. Deterministic. */
export function explainSeed(seed: number, options: RunOptions, maxRuns: number = SHRINKING_RUNS): Failure {
  const world = worldOf(seed);
  const recorded: number[] = [];
  const first = simulate(world, Choices.seeded(seed, recorded), options, false);
  const law = lawOf(first.error);
  // The first choice is the duration of the faults. A shorter one makes a shorter story.
  const lasting = Math.min(options.events, first.simulation.time.events);
  const play = ([events = 0, ...choices]: readonly number[], transcribed: boolean): Outcome =>
    simulate(world, Choices.given(choices), { ...options, events }, transcribed);
  const fails = (candidate: readonly number[]): boolean => {
    const { error } = play(candidate, false);
    return error !== undefined && lawOf(error) === law;
  };
  const [events = 0, ...choices] = shrink([lasting, ...recorded], fails, maxRuns);
  const { simulation, error } = play([events, ...choices], true);
  return { violation: messageOf(error), choices, transcript: simulation.transcript?.lines ?? [] };
}

function simulate(world: World, choices: Choices, options: RunOptions, transcribed: boolean): Outcome {
  const complete: SimulationOptions = { ...options, choices, transcribed };
  const simulation: Simulation = world === "group" ? new RaftSimulation(complete) : new ReplicaSimulation(complete);
  try {
    simulation.run();
    return { simulation };
  } catch (error) {
    return { simulation, error };
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
