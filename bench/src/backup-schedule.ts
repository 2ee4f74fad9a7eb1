/** The calls that the measurements of backups share. */
import { globSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { LocalCluster } from "@strongroom/cli";

export const AUTO = "sys/storage/raft/snapshot-auto";
export const STRONGROOM: string = fileURLToPath(new URL("../../bin/strongroom", import.meta.url));

/** Waits until the status of a schedule has a value for `field`. */
export async function statusWith(cluster: LocalCluster, name: string, field: string): Promise<Record<string, unknown>> {
  for (;;) {
    const status = await call(cluster, `${AUTO}/status/${name}`);
    if (status["last_snapshot_error"]) throw new Error(`the backup failed: ${JSON.stringify(status)}`);
    if (status[field]) return status;
    await sleep(200);
  }
}

/** Adds a schedule with a log, and waits until the log and the earlier audit records of all members are in its folder. */
export async function startArchive(cluster: LocalCluster, name: string, folder: string): Promise<void> {
  await call(cluster, `${AUTO}/config/${name}`, {
    storage_type: "local",
    path_prefix: folder,
    interval: "24h",
    log_window: "24h",
  });
  await statusWith(cluster, name, "restorable_from");
  const members = () => new Set(globSync("audit-*/*.mark", { cwd: folder }).map((path) => /\/(\d+)-/.exec(path)?.[1]));
  while (members().size < cluster.nodes.length) await sleep(200);
}

export async function call(cluster: LocalCluster, path: string, body?: object): Promise<Record<string, unknown>> {
  const request =
    body === undefined ? { method: "GET" as const } : { method: "PUT" as const, body: JSON.stringify(body) };
  const { status, text, json } = await cluster.request(0, { ...request, path });
  if (status >= 300) throw new Error(`${path}: ${status} ${text}`);
  return json?.data ?? {};
}
