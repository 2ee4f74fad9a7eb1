/** What a worker needs for the mounts of plugins. `apps/server` provides it. */
import type { PluginBackends, RegisteredPlugin } from "@strongroom/logical";

export interface PluginLinks {
  /** Present in the one worker of a node that runs the instances while the node leads. */
  readonly host?: PluginHosting | undefined;
  /** Calls that worker of the node that leads now. Rejects with the code `unserved` only if no worker has got the call. */
  callLeader(payload: Uint8Array, timeoutMs: number): Promise<Uint8Array>;
}

export interface PluginHosting {
  /** Loads the code that starts programs, at its first call. */
  backends(): Promise<Pick<PluginBackends<RegisteredPlugin>, "start">>;
  /** Sets the handler of `callLeader`. Only members of the cluster can reach it, but they may be sealed. */
  serve(handler: (payload: Uint8Array) => Promise<Uint8Array>): void;
}
