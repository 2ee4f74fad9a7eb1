/**
 * The data directory that a snapshot is restored into. It must not contain a node. During the restore a marker file
 * keeps a server from starting with the incomplete data. Another restore into such a directory starts over.
 */
import { existsSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { StrongroomError } from "@strongroom/runtime";
import { makePrivateDirectory, syncDirectory } from "@strongroom/storage";
import { writeFileDurably } from "../disk/durable-file.ts";
import { KEY_FILE, NodeIdentity } from "../identity/identity.ts";
import { wasNeverInitialised } from "../replica/recovered.ts";
import { whileNodeStands } from "../state/node-lock.ts";
import { NodeWalDisk } from "../wal/node-wal-disk.ts";
import { recoverWal } from "../wal/recovery.ts";
import { hasUnfinishedSwap } from "./directory-swap.ts";
import { hasSnapshotState } from "./snapshot-state.ts";

/** The directory cannot be used for a restore; the message says why, and what to do. */
class RestoreDirectoryError extends StrongroomError {
  readonly code = "bad_restore_directory";
}

const MARKER = "restoring";
/** The folder in which a restore replays the archived log. It is no part of a node, and the next replay removes it. */
export const REPLAY_WORK = "replaying";
/** Files that may exist before there is a node: in a container the directory is also the home of the user. */
const HARMLESS: ReadonlySet<string> = new Set([
  ".cache",
  ".vault-token",
  "https.crt",
  "https.key",
  "https-ca.crt",
  "https-ca.key",
  "https-ca.founding.key",
  "lost+found",
  `${MARKER}.tmp`,
  REPLAY_WORK,
]);

/** A server notes the names of its certificates as soon as it starts. */
function isHarmless(name: string): boolean {
  return HARMLESS.has(name) || name.startsWith("name-held-");
}
const MADE_BY_RESTORE = /^(?:state-\d+-\d+(?:\.building)?|wal|identity\.key(?:\.tmp)?)$/;
const IDENTITY = /^identity\.(?:json|key)$/;
const CERTIFICATE = /^https(?:-ca)?(?:\.founding)?\.(?:crt|key)$/;
const STATE = /^(?:state-\d+-\d+(?:\.building)?|wal)$/;

/**
 * False if a server would start a new cluster with the directory, or has only waited in it for its initialisation.
 * Throws `DirectoryInUseError` while such a server runs.
 */
export async function holdsData(directory: string): Promise<boolean> {
  if (hasUnfinishedSwap(directory)) return true;
  if (!existsSync(directory) || existsSync(join(directory, MARKER))) return false;
  // Opening a missing identity would create one.
  if (existsSync(join(directory, KEY_FILE)) && NodeIdentity.open(directory).membership !== undefined) return true;
  if (!existsSync(join(directory, "wal"))) return readdirSync(directory).some((name) => STATE.test(name));
  const log = await readLog(directory);
  if (log.status !== "empty") return log.status === "damaged" || !wasNeverInitialised(log);
  return readdirSync(directory).some((name) => name !== "wal" && STATE.test(name));
}

/** False if the node has never stored an entry or a snapshot. Throws `DirectoryInUseError` while its server runs. */
export async function holdsEntries(directory: string): Promise<boolean> {
  if (hasSnapshotState(directory)) return true;
  if (!existsSync(join(directory, "wal"))) return false;
  const log = await readLog(directory);
  return log.status === "ok" ? log.base.index + log.entries.length > 0 : log.status === "damaged";
}

function readLog(directory: string): Promise<ReturnType<typeof recoverWal>> {
  return whileNodeStands(directory, () => recoverWal(new NodeWalDisk(join(directory, "wal"))), { optional: true });
}

/**
 * Durable on return. If the directory may contain a node, throws `RestoreDirectoryError` and changes nothing.
 * `replacesEmptyNode` is for a caller that has asked `holdsData`: only log and table are removed, and other files stay.
 */
export function beginRestore(
  directory: string,
  { replacesEmptyNode = false }: { readonly replacesEmptyNode?: boolean } = {},
): void {
  makePrivateDirectory(directory);
  const found = requireRestorable(directory, { replacesEmptyNode });
  writeFileDurably(join(directory, MARKER), "A snapshot is being restored here.\n");
  for (const name of found) if (name !== MARKER) rmSync(join(directory, name), { recursive: true, force: true });
  syncDirectory(directory);
}

/** Throws like `beginRestore`, and changes nothing. Returns the names that a restore would replace. */
export function requireRestorable(
  directory: string,
  { replacesEmptyNode = false }: { readonly replacesEmptyNode?: boolean } = {},
): readonly string[] {
  if (!existsSync(directory)) return [];
  const found = readdirSync(directory).filter((name) => (replacesEmptyNode ? STATE.test(name) : !isHarmless(name)));
  const again = replacesEmptyNode || found.includes(MARKER);
  const foreign = found.filter((name) => !again || (name !== MARKER && !MADE_BY_RESTORE.test(name)));
  if (foreign.length > 0) {
    throw new RestoreDirectoryError(
      `${directory} is not empty (it contains ${foreign.slice(0, 5).join(", ")}), and a restore never overwrites data: move the directory away, or name another one.`,
    );
  }
  return found;
}

/** Removes what an unfinished restore has written, if there is one. `replacesEmptyNode` is as in `beginRestore`. */
export function abandonRestore(
  directory: string,
  { replacesEmptyNode = true }: { readonly replacesEmptyNode?: boolean } = {},
): void {
  rmSync(join(directory, REPLAY_WORK), { recursive: true, force: true });
  if (!existsSync(join(directory, MARKER))) return;
  beginRestore(directory, { replacesEmptyNode });
  endRestore(directory);
}

/**
 * Removes a stopped node that the caller knows to hold nothing, so that the next start begins anew. Its audit records are
 * moved aside, and other files stay. `hasOwnCertificate`: it has generated the certificate of its listeners. No server starts until this has run to its end.
 */
export function discardNode(
  directory: string,
  { nowMs, hasOwnCertificate }: { readonly nowMs: number; readonly hasOwnCertificate: boolean },
): void {
  beginRestore(directory, { replacesEmptyNode: true });
  // An identity without its key could not be opened, so the key goes last.
  for (const name of readdirSync(directory).sort())
    if (IDENTITY.test(name) || (hasOwnCertificate && CERTIFICATE.test(name))) rmSync(join(directory, name));
  if (existsSync(join(directory, "audit")))
    renameSync(join(directory, "audit"), join(directory, `audit-discarded-${Math.floor(nowMs)}`));
  endRestore(directory);
}

/** Allows a server to start with the directory. Durable on return. */
export function endRestore(directory: string): void {
  rmSync(join(directory, MARKER));
  syncDirectory(directory);
}

/** Guards the start of a node. Throws `RestoreDirectoryError` if a restore into this directory was not completed. */
export function refuseUnfinishedRestore(directory: string): void {
  if (hasUnfinishedSwap(directory)) {
    throw new RestoreDirectoryError(
      `A recovery in ${directory} was not completed. Run \`strongroom operator raft recover -in-place ${directory}\`, which completes it.`,
    );
  }
  if (!existsSync(join(directory, MARKER))) return;
  throw new RestoreDirectoryError(
    `A restore into ${directory} was not completed. Run \`strongroom operator raft snapshot restore\` again, which starts over, or empty the directory.`,
  );
}
