import { readFileSync, writeFileSync } from "node:fs";
import { LocalCluster } from "@strongroom/cli";
import { STRONGROOM } from "./guarantees/server-process.ts";

/** At the default pace, the heartbeats of idle clusters take a fifth of two busy cores. */
export const CALM_PACE = { heartbeat_interval: "250ms", election_timeout: "1s" } as const;

/** Writes the files of a cluster whose nodes run the command under test, and starts nothing. */
export function createCluster(options: Parameters<typeof LocalCluster.create>[0]): Promise<LocalCluster> {
  return LocalCluster.create({ launcher: STRONGROOM, ...options });
}

/** Changes keys of a node's storage, and others of its configuration. */
export function configure(cluster: LocalCluster, index: number, storage: object, others: object = {}): void {
  const file = cluster.nodes[index]?.configFile ?? "";
  const config = JSON.parse(readFileSync(file, "utf8")) as { readonly storage: { readonly raft: object } };
  writeFileSync(
    file,
    JSON.stringify({ ...config, ...others, storage: { raft: { ...config.storage.raft, ...storage } } }),
  );
}
