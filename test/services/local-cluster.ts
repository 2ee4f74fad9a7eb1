import { LocalCluster } from "@strongroom/cli";
import { STRONGROOM } from "./guarantees/server-process.ts";

/** Writes the files of a cluster whose nodes run the command under test, and starts nothing. */
export function createCluster(options: Parameters<typeof LocalCluster.create>[0]): Promise<LocalCluster> {
  return LocalCluster.create({ launcher: STRONGROOM, ...options });
}
