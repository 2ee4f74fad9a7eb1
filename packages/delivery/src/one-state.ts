/**
 * Proves that the KV values of a render have all been current at one moment. Each source reads for itself, so a render may
 * see half of a change of several secrets. `sys/batch-read` reads them again, on one state.
 */
import { type ConsumerName, isInvalidToken, type JsonObject, replyOf } from "@strongroom/client/http";
import { parseExactly } from "@strongroom/json/exact";
import type { Version } from "./issuer.ts";
import type { Wanted } from "./mounts.ts";
import { dataOf, request } from "./responses.ts";
import type { Dependent, Source } from "./source.ts";
import type { Surroundings } from "./surroundings.ts";

export type State = ReadonlyMap<Source, Version>;

interface Result {
  readonly data?: JsonObject | null;
  readonly error?: JsonObject;
}

/** The most that `sys/batch-read` takes. */
const BATCH_READS = 1000;
/** Vault and OpenBao do not know the path or deny it. A token with limited uses gets 400. */
const NO_BATCH = [400, 403, 404, 405, 413];

/** True for the newest version of a KV secret, and for the list of a KV folder. */
export function isPartOfState(wanted: Wanted): boolean {
  const { kvVersion, watched, request: asked } = wanted;
  if (watched === undefined) return false;
  return isList(wanted) || (kvVersion !== undefined && watched.complete && Object.keys(asked.query ?? {}).length === 0);
}

export class OneState {
  readonly #around: Surroundings;
  readonly #reader: Dependent;
  #proven: State = new Map();

  constructor(around: Surroundings, reader: Dependent) {
    this.#around = around;
    this.#reader = reader;
  }

  /** The last state that was read. */
  get proven(): State {
    return this.#proven;
  }

  /** True if the versions need a proof. One that has been made stays valid, so an unchanged render needs no cluster. */
  isOpen(seen: State): boolean {
    return seen.size > 1 && differing(seen, this.#proven).length > 0;
  }

  /** Reads the sources again, and returns those that have another version than in `seen`. Throws `CallError`. */
  async prove(seen: State): Promise<readonly Source[]> {
    const sources = [...seen.keys()];
    const dependents = [this.#reader, ...sources.flatMap((source) => [...source.dependents])];
    const consumer = this.#around.reports.nameOfRead(dependents);
    const reads = new Map(sources.map((source) => [source, source.beginRead()]));
    const state = new Map(seen);
    const take = (source: Source, data: JsonObject | undefined): void => {
      // A deleted version still has metadata.
      const isDeleted = source.wanted.kvVersion === 2 && data?.["data"] == null;
      const version = reads.get(source)?.(isDeleted ? undefined : data);
      if (version !== undefined) state.set(source, version);
    };
    // The sources that the first batch does not return belong to its state if they are the same before and after it.
    const around = new Set(sources.slice(BATCH_READS));
    for (let start = 0; start < sources.length; start += BATCH_READS) {
      const results = await this.#batch(sources.slice(start, start + BATCH_READS), consumer);
      for (const [source, result] of results) {
        const isAnswered = result !== undefined && result.error === undefined;
        if (isAnswered) take(source, result.data ?? undefined);
        else around.add(source);
        // A source that fails says so by itself, and holds up no other.
        if (!isAnswered) await this.#single(source, consumer).then((data) => take(source, data), noop);
      }
    }
    const changed = differing(seen, state);
    this.#proven = changed.some((source) => around.has(source)) ? new Map() : state;
    return changed;
  }

  /** Returns nothing if the server or the token has no batches. A server of 0.7.0 has no result for a list. */
  async #batch(
    sources: readonly Source[],
    consumer: ConsumerName | undefined,
  ): Promise<readonly (readonly [Source, Result | undefined])[]> {
    const { session, note } = this.#around;
    const { lists = [], secrets = [] } = Object.groupBy(sources, ({ wanted }) =>
      isList(wanted) ? "lists" : "secrets",
    );
    const data = {
      paths: secrets.map(({ path }) => path),
      ...(lists.length > 0 && { lists: lists.map(({ path }) => path) }),
    };
    if (session.hasLimitedUses) return [];
    try {
      const { text } = await session.call({ method: "POST", path: "sys/batch-read", data, consumer });
      const answer = (parseExactly(text) as { data?: Partial<Record<"results" | "lists", Result[]>> }).data;
      note("read", "sys/batch-read");
      return [
        ...secrets.map((source, i) => [source, answer?.results?.[i]] as const),
        ...lists.map((source, i) => [source, answer?.lists?.[i]] as const),
      ];
    } catch (error) {
      if (NO_BATCH.includes(replyOf(error)?.status ?? 0) && !isInvalidToken(error)) return [];
      throw error;
    }
  }

  async #single({ wanted }: Source, consumer: ConsumerName | undefined): Promise<JsonObject | undefined> {
    return dataOf((await request(this.#around, wanted, consumer)).secret);
  }
}

function isList({ request: asked }: Wanted): boolean {
  return asked.query?.["list"] !== undefined;
}

function differing(seen: State, state: State): readonly Source[] {
  return [...seen.keys()].filter((source) => seen.get(source) !== state.get(source));
}

function noop(): void {}
