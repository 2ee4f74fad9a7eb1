/**
 * Reads the whole state of a stopped node, for the case that too few nodes are left to serve. Its table is a prefix of
 * its log, so the log's entries are applied to a copy. Entries that the node does not know to be committed are applied
 * too: acknowledged writes are among them, and no other node is left that could commit anything else. The node's
 * directory stays unchanged, except for the recovery of the log that any start performs.
 */
import { cpSync, existsSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { asError, fromHex, StrongroomError } from "@strongroom/runtime";
import { LevelTable, type Table } from "@strongroom/storage";
import { KEY_FILE, NodeIdentity } from "../identity/identity.ts";
import { refuseQuarantined } from "../replica/quarantine.ts";
import { logStart } from "../replica/recovered.ts";
import { SnapshotSource } from "../snapshot/source.ts";
import { INITIAL_GENERATION } from "../state/generation-store.ts";
import { DirectoryInUseError, whileNodeStands } from "../state/node-lock.ts";
import { NodeWalDisk } from "../wal/node-wal-disk.ts";
import { recoverWal } from "../wal/recovery.ts";
import type { WalContents } from "../wal/types.ts";
import { OfflineState } from "./offline-state.ts";
import { refuseUnfinishedRestore } from "./restore-directory.ts";

/** The directory's state cannot be read; the message says why. */
class StoppedNodeError extends StrongroomError {
  readonly code = "bad_data_directory";
}

const WAL = "wal";
const LOCK = "LOCK";

/**
 * Passes the snapshot, which is unsigned, to `consume`. `workDirectory` is created, filled with a copy of the state,
 * and removed. Throws `StoppedNodeError`, also if the node is running; the errors of the node's own start; and disk
 * errors.
 */
export async function readStoppedNode<T>(
  { directory, workDirectory }: { readonly directory: string; readonly workDirectory: string },
  consume: (stream: AsyncIterable<Uint8Array>) => Promise<T>,
): Promise<T> {
  if (!existsSync(join(directory, WAL))) throw new StoppedNodeError(`${directory} contains no node data.`);
  refuseQuarantined(directory);
  refuseUnfinishedRestore(directory);
  try {
    return await whileNodeStands(directory, () => readState({ directory, workDirectory }, consume));
  } catch (error) {
    if (!(error instanceof DirectoryInUseError)) throw error;
    throw new StoppedNodeError(
      `A server is running on ${directory}. Save the snapshot through it (without -data-dir), or stop it first.`,
      { cause: error },
    );
  }
}

async function readState<T>(
  { directory, workDirectory }: { readonly directory: string; readonly workDirectory: string },
  consume: (stream: AsyncIterable<Uint8Array>) => Promise<T>,
): Promise<T> {
  try {
    const wal = readLog(directory);
    const generation = wal.installed?.generation ?? INITIAL_GENERATION;
    copyTable(join(directory, generation), workDirectory);
    const table = await LevelTable.open(workDirectory, { discardLog: true });
    try {
      await applyLog(table, wal);
      const source = { clusterId: clusterOf(directory), nodeId: wal.identity.nodeId };
      return await consume(new SnapshotSource(table.snapshot(), source).stream());
    } finally {
      await table.close();
    }
  } finally {
    rmSync(workDirectory, { recursive: true, force: true });
  }
}

/** 16 bytes; empty for a node without a cluster certificate. */
function clusterOf(directory: string): Uint8Array {
  // Opening a missing identity would create one.
  if (!existsSync(join(directory, KEY_FILE))) return new Uint8Array(0);
  return fromHex((NodeIdentity.open(directory).membership?.clusterId ?? "").replaceAll("-", ""));
}

function readLog(directory: string): WalContents {
  const recovered = recoverWal(new NodeWalDisk(join(directory, WAL)));
  switch (recovered.status) {
    case "ok":
      return recovered;
    case "empty":
      throw new StoppedNodeError(`${directory} contains no node data: its log is empty.`);
    case "damaged":
      throw new StoppedNodeError(
        `The log in ${directory} is damaged: ${recovered.reason}. Its contents cannot be recovered; use another node's directory, or a backup.`,
      );
  }
}

/** Copies everything except LevelDB's own log, which is not used, and its lock. */
function copyTable(source: string, target: string): void {
  try {
    cpSync(source, target, {
      recursive: true,
      errorOnExist: true,
      force: false,
      filter: (path) => path === source || (basename(path) !== LOCK && !path.endsWith(".log")),
    });
  } catch (cause) {
    const { message } = asError(cause);
    throw new StoppedNodeError(`The state could not be copied from ${source} to ${target}: ${message}`, { cause });
  }
}

async function applyLog(table: Table, wal: WalContents): Promise<void> {
  const state = new OfflineState(table, wal.identity.nodeId);
  logStart(wal, state.machine);
  await state.apply(wal.entries.slice(state.machine.appliedIndex - wal.base.index));
  await state.written();
}
