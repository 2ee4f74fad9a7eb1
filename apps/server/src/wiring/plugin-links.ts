/** Connects a worker's core to the instances of plugins, which run in the first worker of the leader. */
import { type ClusterClient, ClusterRequestError } from "@strongroom/cluster";
import type { PluginLinks } from "@strongroom/core";
import type { NodePlugins } from "./node-plugins.ts";

const METHOD = "plugins.call";

interface PluginLinksParts {
  readonly cluster: Pick<ClusterClient, "call" | "serve">;
  readonly store: { readonly leaderId: number };
  readonly plugins: NodePlugins;
  /** The index of this worker. */
  readonly index: number;
}

export function pluginLinks({ cluster, store, plugins, index }: PluginLinksParts): PluginLinks {
  const host: PluginLinks["host"] = {
    backends: () => plugins.backends(),
    serve: (handler) => cluster.serve(METHOD, handler),
  };
  return {
    host: index === 0 ? host : undefined,
    async callLeader(payload, timeoutMs) {
      if (store.leaderId === 0) throw new ClusterRequestError("unserved", "there is no leader at the moment");
      try {
        return await cluster.call(store.leaderId, METHOD, payload, {
          timeoutMs: Math.ceil(timeoutMs),
          isFrequent: true,
        });
      } catch (error) {
        // The leader's first worker has not started yet.
        const isUnserved = error instanceof ClusterRequestError && error.code === "unknown_method";
        throw isUnserved ? new ClusterRequestError("unserved", error.message) : error;
      }
    },
  };
}
