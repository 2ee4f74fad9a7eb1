/** Shares a program's process among its mounts, unless the program can serve only one. */

import type { PluginEntry } from "@strongroom/logical";
import type { PluginProcess } from "../process/plugin-process.ts";
import type { PluginRuntime } from "../process/plugin-runtime.ts";
import { PluginSupervisor } from "../process/supervisor.ts";

/** One mount's use of a process. */
export interface ProcessShare {
  /** Returns the running process, or starts it. Throws `PluginError`, also in the pause after a failure. */
  current(signal: AbortSignal): Promise<PluginProcess>;
  /** The process ends with its last share. Idempotent. */
  release(): Promise<void>;
}

interface Shared {
  readonly supervisor: PluginSupervisor<PluginProcess>;
  /** The mounts that use the process, in the order of their arrival. */
  readonly users: Set<symbol>;
}

export class ProcessPool {
  readonly #runtime: PluginRuntime;
  readonly #shared = new Map<string, Shared>();

  constructor(runtime: PluginRuntime) {
    this.#runtime = runtime;
  }

  share(program: PluginEntry): ProcessShare {
    const key = JSON.stringify(program);
    const user = Symbol();
    let used = this.#shared.getOrInsertComputed(key, () => this.#supervised(program));
    used.users.add(user);
    const leave = async (): Promise<void> => {
      const { users, supervisor } = used;
      if (!users.delete(user) || users.size > 0) return;
      if (this.#shared.get(key) === used) this.#shared.delete(key);
      await supervisor.stop();
    };
    return {
      release: leave,
      current: async (signal) => {
        const process = await used.supervisor.current(signal);
        const [first] = used.users;
        if (process.isMultiplexed || first === user) return process;
        used.users.delete(user);
        used = this.#supervised(program);
        used.users.add(user);
        return used.supervisor.current(signal);
      },
    };
  }

  #supervised(program: PluginEntry): Shared {
    const supervisor = new PluginSupervisor(program, this.#runtime, (process) => Promise.resolve(process));
    return { supervisor, users: new Set() };
  }
}
