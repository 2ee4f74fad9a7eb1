/** Runs the secrets engines and logins of plugins for the core. */
import type { PluginBackends, PluginEntry } from "@strongroom/logical";
import { LogicalError } from "@strongroom/runtime";
import type { PluginRuntime } from "../process/plugin-runtime.ts";
import { Instance } from "./instance.ts";
import { ProcessPool } from "./process-pool.ts";

/** Mounts share a process only if their programs are equal in every member. */
export function pluginBackends(runtime: PluginRuntime): PluginBackends<PluginEntry> {
  const pool = new ProcessPool(runtime);
  const instances = new Set<Instance>();
  let isClosed = false;
  return {
    async start(program, mount) {
      if (isClosed) throw new LogicalError("external_error", "this node no longer runs plugins");
      const instance = new Instance(program.name, pool.share(program), mount, runtime);
      instances.add(instance);
      await instance.start(() => instances.delete(instance));
      return instance;
    },
    async close() {
      isClosed = true;
      await Promise.all([...instances].map((instance) => instance.end()));
    },
  };
}
