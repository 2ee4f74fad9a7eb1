/**
 * Keeps a node from founding a cluster beside the backups of another. After the loss of all disks, the store is the only
 * evidence that there was one, and an empty cluster would look healthy.
 */
import { type BackupStore, BucketStore, FolderStore, listBackups } from "@strongroom/backup";
import { InitRefusedError } from "@strongroom/core";
import { ObjectReader, parseConfigSource } from "@strongroom/hcl/config";
import { asError } from "@strongroom/runtime";
import { locationOf, readBucket } from "../config/bucket-config.ts";
import type { InitialRequest } from "../config/index.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { evaluate, textOf, type ValueWorld } from "./initial-value.ts";

type Settings = Pick<NodeSettings, "backups" | "beginAnewMs" | "initialRequests" | "kubernetesNamespace">;

/** A store that the new cluster would write to. */
interface Planned {
  readonly store: BackupStore;
  /** Clusters that share a folder tell their backups apart by this. */
  readonly filePrefix: string;
}

const SCHEDULE_PATH = /^\/*sys\/storage\/raft\/snapshot-auto\/config\//;
const LISTING_MS = 20_000;

/** Throws `InitRefusedError` if a store that the configuration schedules has backups, or cannot show that it has none. */
export async function refuseEarlierBackups(settings: Settings, environment: ValueWorld["environment"]): Promise<void> {
  const newest = await newestBackup(settings, environment).catch((cause: unknown) => {
    const reason = asError(cause).message;
    throw new InitRefusedError(
      `no cluster is created before the store shows that it has no earlier backups: ${reason}`,
    );
  });
  // The setting names one backup, so it does not cover those that the new cluster writes.
  if (newest === undefined || newest.timeMs === settings.beginAnewMs) return;
  const time = new Date(newest.timeMs).toISOString();
  const [restore, anew] =
    settings.kubernetesNamespace === undefined
      ? ["a restore block", `begin_anew = "${time}"`]
      : ["the value server.restore", `server.backups.beginAnew=${time} and delete pod 0`];
  throw new InitRefusedError(
    `${newest.url} has the backups of an earlier cluster, so no new one is created. Restore them with ${restore}. ` +
      `For an empty cluster, choose another folder, or set ${anew}`,
  );
}

async function newestBackup(
  { backups, initialRequests = [] }: Settings,
  environment: ValueWorld["environment"],
): Promise<{ readonly url: string; readonly timeMs: number } | undefined> {
  const planned = initialRequests.flatMap((request) => scheduledBy(request, environment) ?? []);
  if (backups !== undefined) planned.push({ store: new BucketStore(await locationOf(backups)), filePrefix: "" });
  const signal = AbortSignal.timeout(LISTING_MS);
  const found = await Promise.all(
    planned.map(async ({ store, filePrefix }) => {
      const [newest] = await listBackups(store, filePrefix, signal);
      return newest === undefined ? [] : [{ url: store.url(""), timeMs: newest.timeMs }];
    }),
  );
  return found.flat().sort((a, b) => b.timeMs - a.timeMs)[0];
}

/** Undefined for other requests, and for one that depends on the new cluster's answers or names no store. */
function scheduledBy({ path, data }: InitialRequest, environment: ValueWorld["environment"]): Planned | undefined {
  const world = { environment, requests: new Map(), responses: new Map() };
  const fail = (message: string): never => {
    throw new Error(message);
  };
  try {
    if (data === undefined || !SCHEDULE_PATH.test(textOf(evaluate(path, world)))) return undefined;
    const fields = new ObjectReader(parseConfigSource(JSON.stringify(evaluate(data, world))), "the schedule", []);
    const folder = fields.string("path_prefix") ?? fail("it names no folder");
    const isLocal = fields.string("storage_type") === "local";
    const store = isLocal ? new FolderStore(folder) : new BucketStore(readBucket(fields, folder, fail).bucket);
    return { store, filePrefix: fields.string("file_prefix") ?? "" };
  } catch {
    return undefined;
  }
}
