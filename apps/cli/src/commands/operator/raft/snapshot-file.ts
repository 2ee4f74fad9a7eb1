/** Snapshots as files on the operator's machine. */

import { constants, createReadStream, createWriteStream } from "node:fs";
import { open, rename, rm } from "node:fs/promises";
import { resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { inspectSnapshot, readStoppedNode } from "@strongroom/cluster";
import { createPrivateFile, keepNewFilesPrivate, requireLinux } from "@strongroom/os";
import { type WriteTarget, writeTarget } from "@strongroom/os/files";
import { asError, StrongroomError, toHex, toUuid } from "@strongroom/runtime";
import { decodeSealRecord, SealRecordError } from "@strongroom/seal";
import { LocalError } from "../../../errors.ts";

export interface SnapshotSource {
  /** Names the snapshot in messages. */
  readonly name: string;
  readonly open: () => AsyncIterable<Uint8Array>;
}

export type Inspected = Awaited<ReturnType<typeof inspectSnapshot>>;

/**
 * Saves a snapshot to a file, a pipe or a device; `toStdout` writes to standard output. A file is written under another
 * name, verified against the snapshot's checksums, and then renamed, so an existing file stays intact if anything
 * fails. A pipe receives the data as it arrives, and an error reports a damaged snapshot afterwards. Throws
 * `LocalError` for errors of the file system.
 */
export async function saveSnapshot(
  stream: AsyncIterable<Uint8Array>,
  target: WriteTarget,
  toStdout: (bytes: Uint8Array) => Promise<void>,
): Promise<Inspected> {
  if (target.kind === "file") return saveFile(stream, target.path);
  try {
    if (target.kind === "stdout") return await inspectSnapshot(passedOn(stream, toStdout));
    await using handle = await open(target.path, constants.O_WRONLY);
    return await inspectSnapshot(passedOn(stream, (bytes) => handle.writeFile(bytes)));
  } catch (error) {
    throw error instanceof StrongroomError ? error : unwritable(target.path, error);
  }
}

/** Resolves where a snapshot is saved. Throws `LocalError` if the file cannot be written. */
export function snapshotTarget(file: string): WriteTarget {
  try {
    return writeTarget(file);
  } catch (cause) {
    throw unwritable(file, cause);
  }
}

async function saveFile(stream: AsyncIterable<Uint8Array>, file: string): Promise<Inspected> {
  const part = `${file}.part`;
  let descriptor: number;
  try {
    descriptor = createPrivateFile(part);
  } catch (cause) {
    throw unwritable(part, cause);
  }
  try {
    await pipeline(stream, createWriteStream(part, { fd: descriptor, flush: true }));
    const inspected = await inspectSnapshot(createReadStream(part));
    await rename(part, file);
    return inspected;
  } catch (error) {
    await rm(part, { force: true });
    throw error instanceof StrongroomError ? error : unwritable(part, error);
  }
}

async function* passedOn(
  stream: AsyncIterable<Uint8Array>,
  write: (bytes: Uint8Array) => Promise<void>,
): AsyncIterable<Uint8Array> {
  for await (const bytes of stream) {
    await write(bytes);
    yield bytes;
  }
}

/**
 * Saves the state of a stopped node through `take`. This needs a copy of the state, which is created beside the target
 * file, or beside the node's directory if the target is not a file.
 */
export async function saveStoppedNode(
  directory: string,
  target: WriteTarget,
  take: (stream: AsyncIterable<Uint8Array>) => Promise<Inspected>,
): Promise<Inspected> {
  requireLinux("A snapshot of a data directory");
  keepNewFilesPrivate();
  const beside = target.kind === "file" ? target.path : resolve(directory);
  return readStoppedNode({ directory, workDirectory: `${beside}.work` }, take);
}

export function fileSource(file: string): SnapshotSource {
  return { name: file, open: () => createReadStream(file) };
}

/**
 * Reads and checks a snapshot file. Throws `LocalError` if it is unreadable, `SnapshotDamagedError` if it is damaged,
 * and `SnapshotRefusedError` if this version cannot use it.
 */
export async function readSnapshot({ name, open }: SnapshotSource): Promise<Inspected> {
  try {
    return await inspectSnapshot(open());
  } catch (error) {
    throw unreadable(name, error);
  }
}

/** Explains an error of the file system, and returns any other unchanged. */
export function unreadable(file: string, cause: unknown): Error {
  if (cause instanceof StrongroomError) return cause;
  return new LocalError(`Cannot read ${file}: ${asError(cause).message}`, { cause });
}

/** Metadata of a snapshot, for tables and JSON. */
export function snapshotFacts({
  header,
  trailer,
  sealRecord,
}: Inspected): Readonly<Record<string, string | number | boolean>> {
  const { metadata, logTimeMs, clusterId, nodeId, digest } = header;
  return {
    cluster_id: toUuid(clusterId),
    node_id: String(nodeId),
    index: metadata.index,
    term: metadata.term,
    voters: metadata.confState.voters.length,
    log_time: new Date(logTimeMs).toISOString(),
    rows: trailer.rows,
    bytes: trailer.contentBytes,
    sha256: toHex(trailer.contentHash),
    digest: toHex(digest),
    signed: trailer.mac.length > 0,
    ...(sealRecord && sealFacts(sealRecord)),
  };
}

/** Describes the keys that open the snapshot. A record that this version cannot read does not spoil a backup. */
export function sealFacts(sealRecord: Uint8Array): Readonly<Record<string, string | number>> {
  try {
    const record = decodeSealRecord(sealRecord);
    const shares = { shares: record.shares, threshold: record.threshold, shares_generation: record.generation };
    if (record.type === "shamir") return { seal_type: "shamir", ...shares };
    const { sealedKeys, sharesOpen } = record;
    const types = [...sealedKeys.map(({ type }) => type), ...(sharesOpen ? ["shamir"] : [])];
    const keys = sealedKeys.map(({ name, keyId }) => (sealedKeys.length > 1 ? `${name}: ${keyId}` : keyId));
    return { seal_type: types.join(", "), seal_key: keys.join(", "), ...shares };
  } catch (error) {
    if (error instanceof SealRecordError) return { seal_type: "unknown" };
    throw error;
  }
}

function unwritable(file: string, cause: unknown): LocalError {
  const { message } = asError(cause);
  const next = message.includes("EEXIST") ? " Is another save in progress? If not, remove that file." : "";
  return new LocalError(`Cannot save to ${file}: ${message}.${next}`, { cause });
}
