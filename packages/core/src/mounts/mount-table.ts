/** The mounts of one state as requests see them. Nothing is prepared for a namespace or a mount before it is used. */
import type { Scope } from "@strongroom/barrier";
import type { Backend, MountInfo } from "@strongroom/logical";
import { ownedBy } from "../common/namespace.ts";
import {
  builtInMount,
  CUBBYHOLE_MOUNT,
  type MountEntry,
  type MountTableState,
  SYSTEM_MOUNT,
  tokenMountOf,
} from "./mount-entry.ts";
import type { MountParts } from "./mount-parts.ts";

/** A mount with its table entry and the settings for its requests. */
export interface MountView {
  readonly entry: MountEntry;
  readonly info: MountInfo;
}

/** A mount that can serve requests. */
export interface Mount extends MountView {
  readonly backend: Backend;
  readonly scope: Scope;
}

/** The mounts of one namespace in one state, prepared for routing. */
export interface MountTable {
  readonly namespaceId: string;
  readonly state: MountTableState;
  readonly byPath: MountIndex;
  /** Includes closing mounts, whose leases must still be revoked. */
  readonly byUuid: MountIndex;
  /** UUIDs of the active mounts, without closing ones. */
  readonly uuids: ReadonlySet<string>;
  /** Core's own system mount with its settings. */
  readonly system: MountView;
  readonly token: MountView;
}

interface MountBuilder {
  mountOf(entry: MountEntry): Mount | undefined;
  infoOf(entry: MountEntry): MountInfo;
}

/** The mounts of all namespaces in one state. */
export class ClusterMounts {
  readonly entries: MountParts;
  readonly #builder: MountBuilder;
  readonly #tables = new Map<string, MountTable>();

  constructor(entries: MountParts, builder: MountBuilder) {
    this.entries = entries;
    this.#builder = builder;
  }

  of(namespaceId: string): MountTable {
    return this.#tables.getOrInsertComputed(namespaceId, () => this.#tableOf(namespaceId));
  }

  /** The enabled mount of any namespace that has this UUID. */
  enabled(uuid: string): Mount | undefined {
    const entry = this.entries.enabled(uuid);
    return entry && this.#builder.mountOf(entry);
  }

  /** The mount of any namespace that has this UUID and lies in the trash. It serves no request. */
  trashed(uuid: string): Mount | undefined {
    const entry = this.entries.trashed(uuid);
    return entry && this.#builder.mountOf(entry);
  }

  #tableOf(id: string): MountTable {
    const builder = this.#builder;
    const state = this.entries.of(id);
    const active = [CUBBYHOLE_MOUNT, ...state.mounts];
    const view = (entry: MountEntry): MountView => ({ entry, info: builder.infoOf(entry) });
    return {
      namespaceId: id,
      state,
      byPath: new MountIndex(active, "path", builder),
      byUuid: new MountIndex([...active, ...state.closing], "uuid", builder),
      uuids: new Set(state.mounts.map(({ uuid }) => uuid)),
      system: view(builtInMount(state, SYSTEM_MOUNT)),
      token: view(builtInMount(state, tokenMountOf(ownedBy({ id })))),
    };
  }
}

/** Finds mounts by a member of their entries. Leaves out those whose engine this version lacks. */
class MountIndex {
  readonly #entries: ReadonlyMap<string, MountEntry>;
  readonly #builder: MountBuilder;

  constructor(entries: readonly MountEntry[], by: "path" | "uuid", builder: MountBuilder) {
    this.#entries = new Map(entries.map((entry) => [entry[by], entry]));
    this.#builder = builder;
  }

  get(key: string): Mount | undefined {
    const entry = this.#entries.get(key);
    return entry && this.#builder.mountOf(entry);
  }

  /** Builds all of them. */
  values(): readonly Mount[] {
    return [...this.#entries.values()].flatMap((entry) => this.#builder.mountOf(entry) ?? []);
  }
}
