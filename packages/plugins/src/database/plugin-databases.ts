/** The processes of the database plugins in one worker. The connections of a mount share one, if their plugin allows that. */
import type { DatabasePlugins, PluginDatabaseConnection, PluginTarget } from "@strongroom/logical";
import type { PluginRuntime } from "../process/plugin-runtime.ts";
import { DatabaseInstance, type SlotPool } from "./database-instance.ts";
import { ProcessSlot } from "./process-slot.ts";

export class PluginDatabases implements DatabasePlugins, SlotPool {
  readonly #runtime: PluginRuntime;
  /** All slots that take uses, with the UUIDs of their mounts. */
  readonly #mounts = new Map<ProcessSlot, string>();
  /** The slots that no connection has claimed, by mount, name and version. */
  readonly #shared = new Map<string, ProcessSlot>();

  constructor(runtime: PluginRuntime) {
    this.#runtime = runtime;
    runtime.closing.addEventListener("abort", () => {
      for (const slot of this.#mounts.keys()) slot.retire();
    });
  }

  connect(target: PluginTarget): PluginDatabaseConnection {
    return new DatabaseInstance(target, this);
  }

  release(mountUuid: string): void {
    for (const [slot, owner] of this.#mounts) if (owner === mountUuid) slot.retire();
  }

  sharedSlot(target: PluginTarget): ProcessSlot {
    const known = this.#shared.get(keyOf(target));
    if (known?.plugin.revision === target.plugin.revision) return known;
    known?.retire();
    const slot: ProcessSlot = new ProcessSlot(target.plugin, this.#runtime, () => {
      this.#mounts.delete(slot);
      this.claim(target, slot);
    });
    this.#mounts.set(slot, target.mountUuid);
    this.#shared.set(keyOf(target), slot);
    if (this.#runtime.closing.aborted) slot.retire();
    return slot;
  }

  claim(target: PluginTarget, slot: ProcessSlot): boolean {
    return this.#shared.get(keyOf(target)) === slot && this.#shared.delete(keyOf(target));
  }
}

function keyOf({ mountUuid, plugin }: PluginTarget): string {
  return JSON.stringify([mountUuid, plugin.name, plugin.version]);
}
