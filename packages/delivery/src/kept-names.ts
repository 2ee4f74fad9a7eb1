/** The names that the target of a subscription holds. One that vanishes keeps its last value, and is reported. */
import type { HeldSecret } from "@strongroom/client/http";
import { keepVanished, type Supplied, type Vanished } from "@strongroom/variables";
import { valuesOf } from "./folder.ts";
import type { Secret } from "./types.ts";

/** The secret that a value has come from, in the version that had it. */
export interface Supplier {
  readonly path: string;
  readonly report?: HeldSecret | undefined;
}

export type Named<Value = unknown> = Supplied<Value, Supplier>;

/**
 * Returns `fresh`, and the names that the last delivery had in the set `id` and that have vanished. `initial` stands for that
 * delivery if the target has got its values elsewhere, as from a cache.
 */
export type Keep = <Entry extends Named>(
  id: string,
  fresh: ReadonlyMap<string, Entry>,
  initial?: ReadonlyMap<string, Entry>,
) => ReadonlyMap<string, Entry>;

interface Removals {
  readonly appliesRemovals?: boolean | undefined;
  hasFailedTurn?(): boolean;
}

/** The sets of names of one render. */
export class KeptNames {
  readonly #sets = new Map<string, ReadonlyMap<string, Named>>();
  /** Those of the last delivery. Undefined if removals apply at once. */
  readonly #held: ReadonlyMap<string, ReadonlyMap<string, Named>> | undefined;
  /** True if no further name is kept. Those that are kept already stay. */
  readonly #isUndone: boolean;

  constructor(delivered: KeptNames | undefined, consumer: Removals) {
    if (consumer.appliesRemovals !== true) this.#held = delivered === undefined ? new Map() : delivered.#sets;
    this.#isUndone = consumer.hasFailedTurn?.() === true;
  }

  readonly keep: Keep = (id, fresh, initial) => {
    if (this.#held === undefined) return fresh;
    // A consumer uses an ID for one type of entry.
    const held = (this.#held.get(id) as typeof fresh | undefined) ?? initial;
    const staying = new Map([...(held ?? [])].filter(([, { isKept }]) => isKept === true || !this.#isUndone));
    const names = keepVanished(staying, fresh);
    this.#sets.set(id, names);
    return names;
  };

  /** Takes over the sets that the render has not reached, because a part of it has failed. */
  carryOver(): void {
    for (const [id, names] of this.#held ?? []) this.#sets.getOrInsert(id, names);
  }

  /** Has each name of a secret once, by a key that is the same in each render. */
  get vanished(): ReadonlyMap<string, Vanished> {
    return new Map(this.#kept().map(([name, { path }]) => [JSON.stringify([name, path]), { name, path }]));
  }

  /** The versions that the kept values have come from. */
  get reports(): readonly HeldSecret[] {
    return this.#kept().flatMap(([, { report }]) => (report === undefined ? [] : { ...report, kept: true }));
  }

  #kept(): (readonly [string, Supplier])[] {
    const all = [...this.#sets.values()].flatMap((names) => [...names]);
    return all.filter(([, { isKept }]) => isKept).map(([name, { secret }]) => [name, secret]);
  }
}

/** Returns the keys that a KV secret has lost, with their last values. It is for a consumer that passes on all of its keys. */
export function keptKeysOf(keep: Keep, path: string, secret: Secret): readonly (readonly [string, unknown])[] {
  const supplier = { path, report: secret.report };
  const fresh = Object.entries(valuesOf(secret) ?? {}).map(([key, value]): [string, Named] => [
    key,
    { value, secret: supplier },
  ]);
  const keys = [...keep(`keys of ${path}`, new Map(fresh))];
  return keys.filter(([, { isKept }]) => isKept).map(([key, { value }]) => [key, value]);
}
