/**
 * Restores the backup that the configuration names, on the first node of a cluster that does not exist. The other
 * nodes then join it. Loaded only if a restore is configured.
 */
import { createReadStream } from "node:fs";
import { basename, dirname, join } from "node:path";
import { type BackupStore, BucketStore, FolderStore, readArchive, resolveMoment } from "@strongroom/backup";
import { abandonRestore, beginRestore, holdsData, REPLAY_WORK } from "@strongroom/cluster";
import { asError, StrongroomError } from "@strongroom/runtime";
import { decodeSealRecord } from "@strongroom/seal";
import { locationOf } from "../config/bucket-config.ts";
import type { RestoreConfig } from "../config/index.ts";
import { buildDataDirectory, requireSignature } from "../offline/restore.ts";
import { OFFLINE_READER } from "../replay/archive-reader.ts";
import { unaccountedText, unusedAfterFile, unusedAfterMoment, unusedText } from "../replay/restore-notes.ts";
import { openRestorePoint, type RestorableState } from "../replay/restore-point.ts";
import { openKeyServices } from "../seal/configured-key-services.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { initialisedPeer } from "./initialised-peer.ts";
import type { RetryJoinParts } from "./retry-join.ts";

class RestoreError extends StrongroomError {
  readonly code = "bad_restore_directory";
}

interface Located {
  readonly url: string;
  /** Replays the archived log, if there is one. */
  readonly prepare: () => Promise<RestorableState & AsyncDisposable>;
}

const PROGRESS_EVERY_MS = 10_000;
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
  const { url, prepare } = await locate(config, join(dataDirectory, REPLAY_WORK), parts);
  logger.info("restoring a backup", { backup: url });
  abandonRestore(dataDirectory);
  beginRestore(dataDirectory, { replacesEmptyNode: true });
  try {
    await using state = await prepare();
    const { header, clusterId } = await buildDataDirectory(dataDirectory, state.open(), {
      replay: state.replay,
      moment: state.moment,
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
      archiveEnd: state.replay !== undefined && state.moment?.isNewest === true,
      clusterId,
    });
    const { moment } = state;
    const unused = moment && (await unusedAfterMoment(moment, state));
    if (unused !== undefined) logger.warn(unusedText(unused));
    if (moment !== undefined) logger.warn(unaccountedText(moment, parts.clock.wallMs()));
  } catch (cause) {
    abandonRestore(dataDirectory);
    throw new RestoreError(`Cannot restore ${url}: ${asError(cause).message}`, { cause });
  }
}

async function locate(
  { source, backup, filePrefix, timeline, untilMs }: RestoreConfig,
  workDirectory: string,
  { logger, clock }: RetryJoinParts,
): Promise<Located> {
  const warnOfLog = async (store: BackupStore, name: string): Promise<void> => {
    const unused = await unusedAfterFile(store, name);
    if (unused !== undefined) logger.warn(unusedText(unused));
  };
  if ("file" in source) {
    await warnOfLog(new FolderStore(dirname(source.file)), basename(source.file));
    return fileAt(source.file, () => readLazily(source.file));
  }
  const store: BackupStore =
    "folder" in source ? new FolderStore(source.folder) : new BucketStore(await locationOf(source));
  if (backup !== undefined) {
    await warnOfLog(store, backup);
    return fileAt(store.url(backup), () => store.read(backup, NEVER));
  }
  const url = store.url(filePrefix);
  const explain = (cause: unknown): never => {
    throw new RestoreError(`Cannot restore from ${url}: ${asError(cause).message}`, { cause });
  };
  const archive = await readArchive(store, OFFLINE_READER, NEVER, filePrefix).catch(explain);
  if (archive.timelines.length + archive.unreadable.length === 0)
    throw new RestoreError(`There is no scheduled backup at ${url}. Check the restore block.`);
  const moment = await resolveMoment(archive, { timeline, untilMs, nowMs: clock.wallMs() }, NEVER).catch(explain);
  logger.info("chose a timeline", { timeline: moment.timeline.id, role: moment.timeline.role });
  for (const other of moment.passedOver) logger.warn("passed over files in the store", { files: other });
  let [segments, loggedMs] = [0, clock.monotonicMs()];
  const onSegment = (logTimeMs: number): void => {
    segments++;
    if (clock.monotonicMs() - loggedMs < PROGRESS_EVERY_MS) return;
    loggedMs = clock.monotonicMs();
    const reached = new Date(logTimeMs).toISOString();
    logger.info("replaying the archived log", { reached, segments, of: moment.log?.segments ?? 0 });
  };
  return { url: store.url(moment.backup), prepare: () => openRestorePoint(moment, () => workDirectory, { onSegment }) };
}

function fileAt(url: string, open: RestorableState["open"]): Located {
  return { url, prepare: async () => ({ open, [Symbol.asyncDispose]: async () => {} }) };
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
