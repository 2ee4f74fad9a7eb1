/**
 * The load: a few clients for each node, each doing one operation at a time on a few shared secrets and recording the
 * response. Values are unique. Writes without a response are sometimes sent again to another node with the same
 * Idempotency-Key; those that still have no response count as unknown.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@strongroom/runtime/testing";
import type { Operation } from "../../quick/linearizability/history.ts";
import type { RegisterInput, RegisterOutput } from "../../quick/linearizability/versioned-register.ts";
import type { Answer, Call } from "./api.ts";
import type { ChaosCluster } from "./cluster.ts";
import type { NodePlace } from "./node-process.ts";

export interface KeyedInput {
  readonly key: string;
  readonly operation: RegisterInput;
}

interface Behavior {
  readonly keys: Keys;
  readonly readPercent: number;
  /** The share of writes with check-and-set. */
  readonly casPercent: number;
  readonly pauseMs: (random: SeededRandom) => number;
}

/** Holds the secret that `BUSY_CLIENTS` of each node write at the same moment. */
export const BUSY_FOLDER = "busy/";
const BUSY_CLIENTS = 6;
const LIVE_KEYS = 8;
/** Then a new key replaces it: short histories are checked fast. */
const OPERATIONS_A_KEY = 300;
const PAUSE_MS = 20;
const BURST_EVERY_MS = 500;
const REFUSED_PAUSE_MS = 150;
const AGAIN_FOR_MS = 8_000;

export class Load {
  readonly history: Operation<KeyedInput, RegisterOutput>[] = [];
  /** Values whose writes were refused as not written. */
  readonly refused = new Set<string>();
  /** When each write was acknowledged. */
  readonly acknowledgedAtMs: number[] = [];
  reads = 0;
  mismatches = 0;
  unknown = 0;
  /** The number of writes that were sent again to another node and answered there. */
  repeated = 0;
  readonly #cluster: ChaosCluster;
  #stopped = false;
  readonly #running: readonly Promise<void>[];

  /** Starts at once. */
  constructor(cluster: ChaosCluster, seed: number) {
    this.#cluster = cluster;
    const usual: Behavior = {
      keys: new Keys("", LIVE_KEYS),
      readPercent: 40,
      casPercent: 55,
      pauseMs: (random) => random.below(2 * PAUSE_MS),
    };
    // Bursts fill the queues with little load. Concurrent reads and mismatches are few: they multiply the checker's work.
    const busy: Behavior = {
      keys: new Keys(BUSY_FOLDER, 1),
      readPercent: 5,
      casPercent: 10,
      pauseMs: () => BURST_EVERY_MS - (performance.now() % BURST_EVERY_MS),
    };
    // The others soon wait for a write when their node is cut off, which is when a lease could return old data.
    const readers = cluster.hasReadLeases ? [{ ...usual, readPercent: 100 }] : [];
    const clients = [usual, usual, ...readers, ...Array.from({ length: BUSY_CLIENTS }, () => busy)];
    this.#running = cluster.places.flatMap((place) =>
      clients.map((behavior, n) =>
        this.#client(
          place,
          { ...behavior, name: `${place.place}.${n}` },
          new SeededRandom(seed + 100 * place.place + n),
        ),
      ),
    );
  }

  get acknowledged(): number {
    return this.acknowledgedAtMs.length;
  }

  /** Resolves when every running operation has ended. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#running);
  }

  /** The longest time without an acknowledged write that ended or continued after `sinceMs`. */
  longestGapMs(sinceMs: number): number {
    const from = this.acknowledgedAtMs.findLastIndex((atMs) => atMs < sinceMs);
    const times = [...this.acknowledgedAtMs.slice(Math.max(0, from)), performance.now()];
    return times.reduce((longest, atMs, i) => Math.max(longest, atMs - (times[i - 1] ?? atMs)), 0);
  }

  async #client(
    place: NodePlace,
    { name, keys, readPercent, casPercent, pauseMs }: Behavior & { readonly name: string },
    random: SeededRandom,
  ): Promise<void> {
    /** The last version of each key that this client knows. */
    const versions = new Map<string, number>();
    const casOf = (key: string) => (random.chance(casPercent) ? (versions.get(key) ?? 0) : undefined);
    for (let n = 0; !this.#stopped; n++) {
      const key = keys.take(random);
      const record = (input: RegisterInput, output: RegisterOutput | undefined, callAt: number): void => {
        const returnAt = output === undefined ? Number.POSITIVE_INFINITY : performance.now();
        this.history.push({ client: name, input: { key, operation: input }, output, callAt, returnAt });
        if (output !== undefined && output.type !== "mismatch") versions.set(key, output.version);
      };
      const callAt = performance.now();
      if (random.chance(readPercent)) {
        const output = readOutput(await this.#cluster.call(place, { method: "GET", path: `secret/data/${key}` }));
        if (output !== undefined) {
          this.reads++;
          record({ type: "read" }, output, callAt);
        }
      } else {
        const cas = casOf(key);
        const value = `${name}-${n}`;
        const output = await this.#write(place, { key, value, cas }, random);
        if (output === "refused") {
          this.refused.add(value);
          await sleep(REFUSED_PAUSE_MS);
        } else {
          if (output === undefined) this.unknown++;
          else if (output.type === "mismatch") {
            this.mismatches++;
            versions.delete(key);
          } else this.acknowledgedAtMs.push(performance.now());
          record({ type: "write", value, cas }, output, callAt);
          if (output?.type === "mismatch") await this.#learn(place, key, versions);
        }
      }
      await sleep(pauseMs(random));
    }
  }

  /** Reads the current version after a mismatch, so that the next write can succeed. Not part of the history. */
  async #learn(place: NodePlace, key: string, versions: Map<string, number>): Promise<void> {
    const output = readOutput(await this.#cluster.call(place, { method: "GET", path: `secret/data/${key}` }));
    if (output?.type === "read") versions.set(key, output.version);
  }

  async #write(
    place: NodePlace,
    { key, value, cas }: { readonly key: string; readonly value: string; readonly cas: number | undefined },
    random: SeededRandom,
  ): Promise<RegisterOutput | "refused" | undefined> {
    const body = { data: { value }, ...(cas === undefined ? {} : { options: { cas } }) };
    const call: Call = { method: "PUT", path: `secret/data/${key}`, body };
    if (random.chance(50)) return writeOutput(await this.#cluster.call(place, call));
    const idempotencyKey = uuidV7();
    const untilMs = performance.now() + AGAIN_FOR_MS;
    const { places } = this.#cluster;
    for (let attempt = 0; ; attempt++) {
      const next = places[(place.place + attempt) % places.length] ?? place;
      const output = writeOutput(await this.#cluster.call(next, { ...call, idempotencyKey }));
      if (attempt === 0 && output !== undefined) return output;
      if (output !== undefined && output !== "refused" && output.type === "written") {
        this.repeated++;
        return output;
      }
      // This refusal does not decide the outcome of what was sent before.
      if (output === undefined || output === "refused") {
        if (performance.now() > untilMs) return undefined;
        await sleep(100);
      } else return undefined;
    }
  }
}

/** The keys that some clients share. */
class Keys {
  readonly #folder: string;
  /** The number of operations in each slot. */
  readonly #operations: number[];

  constructor(folder: string, slots: number) {
    this.#folder = folder;
    this.#operations = Array.from({ length: slots }, () => 0);
  }

  take(random: SeededRandom): string {
    const slot = random.below(this.#operations.length);
    const before = this.#operations[slot] ?? 0;
    this.#operations[slot] = before + 1;
    return `${this.#folder}key-${slot}-${Math.floor(before / OPERATIONS_A_KEY)}`;
  }
}

/** Undefined if the response does not reveal the value. */
export function readOutput({ status, json }: Answer): RegisterOutput | undefined {
  if (status === 404) return { type: "read", version: 0, value: undefined };
  if (status !== 200) return undefined;
  const { data, metadata } = (json.data ?? {}) as {
    readonly data?: { readonly value?: string };
    readonly metadata?: { readonly version?: number };
  };
  return { type: "read", version: metadata?.version ?? 0, value: data?.value };
}

function writeOutput({ status, json, text, refused }: Answer): RegisterOutput | "refused" | undefined {
  if (status === 200) return { type: "written", version: Number(json.data?.["version"]) };
  if (status === 400 && text.includes("check-and-set parameter did not match")) return { type: "mismatch" };
  if (refused) return "refused";
  return status === 503 && /not_committed|unavailable|Vault is sealed/.test(text) ? "refused" : undefined;
}

/** RFC 9562 §5.7. */
function uuidV7(): string {
  const time = Date.now().toString(16).padStart(12, "0");
  return `${time.slice(0, 8)}-${time.slice(8)}-7${randomUUID().slice(15)}`;
}
