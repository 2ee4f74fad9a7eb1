/** The calls that the measurements of backups share. */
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

export async function call(cluster: LocalCluster, path: string, body?: object): Promise<Record<string, unknown>> {
  const request =
    body === undefined ? { method: "GET" as const } : { method: "PUT" as const, body: JSON.stringify(body) };
  const { status, text, json } = await cluster.request(0, { ...request, path });
  if (status >= 300) throw new Error(`${path}: ${status} ${text}`);
  return json?.data ?? {};
}
