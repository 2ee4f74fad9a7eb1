/** The backends of one worker. A mount gets its backend when it is first used, and keeps it while other mounts change. */
import { type BackendFactory, LogicalError, type MountInfo } from "@strongroom/logical";
import { scopeOf } from "../common/system-scope.ts";
import { CUBBYHOLE_MOUNT, type MountEntry } from "./mount-entry.ts";
import { entriesOf, MountParts } from "./mount-parts.ts";
import type { Mount } from "./mount-table.ts";

export interface RunningMountsParts {
  readonly factoryOf: (entry: MountEntry) => BackendFactory | undefined;
  readonly infoOf: (entry: MountEntry) => MountInfo;
}

export class RunningMounts {
  readonly #parts: RunningMountsParts;
  /** The keys are the UUIDs of the mounts. */
  readonly #running = new Map<string, Mount>();
  #table = new MountParts([]);
  #tableIndex = 0;

  constructor(parts: RunningMountsParts) {
    this.#parts = parts;
  }

  infoOf(entry: MountEntry): MountInfo {
    return this.#parts.infoOf(entry);
  }

  /** Undefined for a type or an option that this version does not know: only this mount is then unavailable. */
  mountOf(entry: MountEntry): Mount | undefined {
    const known = this.#running.get(entry.uuid);
    if (known?.entry === entry) return known;
    const info = this.infoOf(entry);
    const mount =
      known !== undefined && sameBackend(known.entry, entry) ? { ...known, entry, info } : this.#create(entry, info);
    // The entry may be from an old snapshot, or not committed yet.
    if (mount !== undefined && this.#isCurrent(entry)) this.#running.set(entry.uuid, mount);
    return mount;
  }

  /** Returns a `mountOf` for a walk over all mounts, which keeps none. Mounts of one kind that have no backend yet share one. */
  borrower(): (entry: MountEntry) => Mount | undefined {
    const shared = new Map<string, Mount | undefined>();
    return (entry) => {
      if (this.#running.has(entry.uuid)) return this.mountOf(entry);
      const info = this.infoOf(entry);
      const kind = JSON.stringify([entry.path.startsWith("auth/"), entry.type, entry.options, entry.plugin]);
      const backend = shared.getOrInsertComputed(kind, () => this.#create(entry, info))?.backend;
      return backend && { entry, info, backend, scope: scopeOf(entry) };
    };
  }

  /** Releases the backends of the mounts that `table`, the committed one at this log index, has disabled or changed. */
  follow(table: MountParts, index: number): void {
    if (index < this.#tableIndex) return;
    const replaced = this.#table.parts.filter((part, at) => part !== table.parts[at]);
    this.#table = table;
    this.#tableIndex = index;
    for (const { uuid } of entriesOf(...replaced.map(({ state }) => state))) {
      const mount = this.#running.get(uuid);
      // A disabled mount is still in the table, but keeps no connection and no process of a plugin.
      if (mount === undefined || (this.#isCurrent(mount.entry) && table.enabled(uuid) !== undefined)) continue;
      this.#running.delete(uuid);
      mount.backend.release?.();
    }
  }

  release(selects: (entry: MountEntry) => boolean): void {
    for (const { entry, backend } of this.#running.values()) if (selects(entry)) backend.release?.();
  }

  #isCurrent(entry: MountEntry): boolean {
    const current = entry === CUBBYHOLE_MOUNT ? entry : this.#table.find(entry.uuid);
    return current !== undefined && sameBackend(current, entry);
  }

  #create(entry: MountEntry, info: MountInfo): Mount | undefined {
    try {
      const backend = this.#parts.factoryOf(entry)?.create(info);
      return backend && { entry, info, backend, scope: scopeOf(entry) };
    } catch (error) {
      if (error instanceof LogicalError) return undefined;
      throw error;
    }
  }
}

/** A backend is created from these fields only; all other settings are passed to it with each request. */
function sameBackend(a: MountEntry, b: MountEntry): boolean {
  const settingsOf = ({ options, plugin }: MountEntry): string => JSON.stringify([options, plugin]);
  return a === b || (a.type === b.type && settingsOf(a) === settingsOf(b));
}
