/**
 * The mounts of all namespaces in one state, divided as they are stored. A change replaces only the parts that it affects,
 * and each part indexes itself when it is first searched, so nothing walks all mounts.
 */
import { ownerId } from "../common/namespace.ts";
import { EMPTY_MOUNT_TABLE, type MountEntry, type MountTableState } from "./mount-entry.ts";

const LISTS = ["mounts", "closing", "trashed", "tuned"] as const;

type List = (typeof LISTS)[number];

export class MountPart {
  readonly state: MountTableState;
  readonly #byNamespace: Partial<Record<List, ReadonlyMap<string, readonly MountEntry[]>>> = {};
  readonly #byUuid: Partial<Record<List, ReadonlyMap<string, MountEntry>>> = {};

  constructor(state: MountTableState) {
    this.state = state;
  }

  of(namespaceId: string, list: List): readonly MountEntry[] {
    this.#byNamespace[list] ??= Map.groupBy(this.state[list], ownerId);
    return this.#byNamespace[list].get(namespaceId) ?? EMPTY_MOUNT_TABLE[list];
  }

  find(uuid: string, list: List): MountEntry | undefined {
    this.#byUuid[list] ??= new Map(this.state[list].map((entry) => [entry.uuid, entry]));
    return this.#byUuid[list].get(uuid);
  }
}

export class MountParts {
  readonly parts: readonly MountPart[];

  constructor(parts: readonly MountPart[]) {
    this.parts = parts;
  }

  get closing(): readonly MountEntry[] {
    return this.parts.flatMap(({ state }) => state.closing);
  }

  /** The entries of one namespace. */
  of(namespaceId: string): MountTableState {
    return stateOf((list) => this.parts.flatMap((part) => part.of(namespaceId, list)));
  }

  enabled(uuid: string): MountEntry | undefined {
    return this.#partOf(uuid)?.find(uuid, "mounts");
  }

  trashed(uuid: string): MountEntry | undefined {
    return this.#partOf(uuid)?.find(uuid, "trashed");
  }

  /** An enabled or closing mount. */
  find(uuid: string): MountEntry | undefined {
    return this.enabled(uuid) ?? this.#partOf(uuid)?.find(uuid, "closing");
  }

  /** The table without the entries of `removed`, and with those of `added`. Other parts stay the same objects. */
  with({ removed, added }: MountChange): MountParts {
    const changed = new Set(entriesOf(removed, added).map(({ uuid }) => this.#indexOf(uuid)));
    return new MountParts(
      this.parts.map((part, index) => {
        if (!changed.has(index)) return part;
        const state = stateOf((list) => [
          ...without(part.state[list], removed[list]),
          ...added[list].filter(({ uuid }) => this.#indexOf(uuid) === index),
        ]);
        return new MountPart(state);
      }),
    );
  }

  #partOf(uuid: string): MountPart | undefined {
    return this.parts[this.#indexOf(uuid)];
  }

  #indexOf(uuid: string): number {
    return Number.parseInt(uuid.slice(0, 2), 16) % this.parts.length;
  }
}

export interface MountChange {
  readonly removed: MountTableState;
  readonly added: MountTableState;
}

/** Entries are compared by identity. */
export function changeBetween(before: MountTableState, after: MountTableState): MountChange {
  const only = (a: MountTableState, b: MountTableState): MountTableState =>
    stateOf((list) => without(a[list], b[list]));
  return { removed: only(before, after), added: only(after, before) };
}

export function entriesOf(...states: readonly MountTableState[]): readonly MountEntry[] {
  return states.flatMap((state) => LISTS.flatMap((list) => state[list]));
}

function stateOf(entries: (list: List) => readonly MountEntry[]): MountTableState {
  return {
    mounts: entries("mounts"),
    closing: entries("closing"),
    trashed: entries("trashed"),
    tuned: entries("tuned"),
  };
}

function without(entries: readonly MountEntry[], others: readonly MountEntry[]): readonly MountEntry[] {
  const excluded = new Set(others);
  return entries.filter((entry) => !excluded.has(entry));
}
