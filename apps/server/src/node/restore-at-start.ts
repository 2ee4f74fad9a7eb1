/**
 * Restores the backup that the configuration names, on the first node of a cluster that does not exist. The other
 * nodes then join it. Loaded only if a restore is configured.
 */
import { createReadStream } from "node:fs";
import { type BackupStore, BucketStore, FolderStore } from "@strongroom/backup";
import { abandonRestore, beginRestore, holdsData } from "@strongroom/cluster";
import { asError, type Logger, StrongroomError } from "@strongroom/runtime";
import { decodeSealRecord } from "@strongroom/seal";
import type { RestoreConfig } from "../config/index.ts";
import { buildDataDirectory, requireSignature } from "../offline/restore.ts";
import { describeSeries, newestOfOneHistory, surveyBackups } from "../offline/stored-backups.ts";
import { openKeyServices } from "../seal/configured-key-services.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { initialisedPeer } from "./initialised-peer.ts";
import type { RetryJoinParts } from "./retry-join.ts";

class RestoreError extends StrongroomError {
  readonly code = "bad_restore_directory";
}

const NEVER: AbortSignal = new AbortController().signal;

/** Throws if the backup cannot be restored; the node must then not start a cluster without it. */
export async function restoreAtStart(
  config: RestoreConfig,
  settings: NodeSettings,
  parts: RetryJoinParts,
): Promise<void> {
  const { dataDirectory } = settings;
  const { logger } = parts;
  if (await holdsData(dataDirectory)) {
    logger.info("not restoring: this node has data; the restore block can be removed");
    return;
  }
  const peer = await initialisedPeer(settings);
  if (peer !== undefined) {
    abandonRestore(dataDirectory);
    logger.warn("not restoring: the cluster exists, so this node joins it", { peer });
    return;
  }
  const { url, open } = await locate(config, logger);
  logger.info("restoring a backup", { backup: url });
  beginRestore(dataDirectory, { replacesEmptyNode: true });
  try {
    const { header, clusterId, held } = await buildDataDirectory(dataDirectory, open(), {
      hold: config.hold,
      approve: async ({ trailer, sealRecord }) => {
        if (!config.acceptUnsigned) requireSignature(trailer, "accept_unsigned = true");
        await requireKey(sealRecord, settings, parts);
        // A large restore takes minutes.
        const late = await initialisedPeer(settings);
        if (late !== undefined)
          throw new RestoreError(`${late} is initialised by now. Start this node again to join it.`);
      },
    });
    logger.warn("restored a backup as a new cluster", {
      taken: new Date(header.logTimeMs).toISOString(),
      clusterId,
      held,
    });
  } catch (cause) {
    abandonRestore(dataDirectory);
    throw new RestoreError(`Cannot restore ${url}: ${asError(cause).message}`, { cause });
  }
}

async function locate(
  { source, backup, filePrefix }: RestoreConfig,
  logger: Logger,
): Promise<{ readonly url: string; readonly open: () => AsyncIterable<Uint8Array> }> {
  if ("file" in source) return { url: source.file, open: () => readLazily(source.file) };
  const store: BackupStore = "folder" in source ? new FolderStore(source.folder) : new BucketStore(source.bucket);
  const newest = async (): Promise<string> => {
    const url = store.url(filePrefix);
    const all = await surveyBackups(store, filePrefix).catch((cause: unknown) => {
      throw new RestoreError(`Cannot restore from ${url}: ${asError(cause).message}`, { cause });
    });
    if (all.length === 0) throw new RestoreError(`There is no scheduled backup at ${url}. Check the restore block.`);
    for (const series of all) logger.info("found backups", { series: describeSeries(series) });
    return newestOfOneHistory(all, url, "Name one of them as backup in the restore block.");
  };
  const name = backup ?? (await newest());
  return { url: store.url(name), open: () => store.read(name, NEVER) };
}

/** A stream that is opened before anything listens would throw its error out of the process. */
async function* readLazily(file: string): AsyncGenerator<Uint8Array> {
  yield* createReadStream(file);
}

/** A backup that this node could never unseal must not occupy its directory. */
async function requireKey(sealRecord: Uint8Array, { seal }: NodeSettings, parts: RetryJoinParts): Promise<void> {
  const record = decodeSealRecord(sealRecord);
  if (record.type !== "auto" || record.sharesOpen) return;
  const keyServices = openKeyServices(seal, parts);
  try {
    const { unsealKey, rootKey } = await keyServices.open(record);
    unsealKey.wipe();
    rootKey.wipe();
  } catch (cause) {
    const keys = record.sealedKeys.map(({ type, keyId }) => `${JSON.stringify(keyId)} of seal "${type}"`).join(" or ");
    throw new RestoreError(`It needs the key ${keys}: ${asError(cause).message}`, { cause });
  } finally {
    await keyServices.close();
  }
}
