/** The configuration and the surroundings of a node in a test. */
import { freePort } from "@strongroom/network/testing";
import type { Clock, Entropy, Logger, Timers } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { parseServerConfig } from "../config/server-config.ts";
import { type NodeSettings, resolveSettings } from "../settings/settings.ts";

export const NODE_WORLD: { readonly clock: Clock; readonly timers: Timers; readonly entropy: Entropy } = {
  clock: nodeClock,
  timers: nodeTimers,
  entropy: nodeEntropy,
};

interface Additions {
  /** Further keys of the block `storage`. */
  readonly storage?: string;
  /** Further keys and blocks of the file. */
  readonly more?: string;
  readonly port?: number;
}

/** Returns the configuration of a node that listens on free ports, without TLS. It has the name of its directory. */
export async function configText(
  directory: string,
  { storage = "", more = "", port }: Additions = {},
): Promise<string> {
  const first = await freePort();
  const [api, cluster, grpc] = [port ?? first, first + 1, first + 2];
  return `
    api_addr     = "http://127.0.0.1:${api}"
    cluster_addr = "https://127.0.0.1:${cluster}"
    storage "raft" {
      path    = "${directory}"
      node_id = "${directory.split("/").at(-1)}"
      ${storage}
    }
    listener "tcp" {
      address         = "127.0.0.1:${api}"
      cluster_address = "127.0.0.1:${cluster}"
      tls_disable     = true
    }
    grpc_listener "tcp" {
      address     = "127.0.0.1:${grpc}"
      tls_disable = true
    }
    ${more}`;
}

export function settingsOf(text: string, joinToken?: string): NodeSettings {
  const settings = resolveSettings(parseServerConfig(text), { joinToken, logLevel: undefined }, NODE_WORLD);
  return { ...settings, workers: 1, ui: false, disk: { lowBytes: 0, reserveBytes: 0 } };
}

export function loggingTo(messages: string[]): Logger {
  const add = (message: string): void => void messages.push(message);
  const logger: Logger = { debug: add, info: add, warn: add, error: add, child: () => logger };
  return logger;
}
