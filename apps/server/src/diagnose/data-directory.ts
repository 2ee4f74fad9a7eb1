/** The data directory: whether a server can use it, how much room it has, and how fast its disk syncs. */
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  fdatasyncSync,
  openSync,
  rmSync,
  statfsSync,
  statSync,
  writeSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { DiskWatch, refuseQuarantined, refuseUnfinishedRestore } from "@strongroom/cluster/node";
import { asError } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { type Finding, finding } from "./finding.ts";

const SYNCS = 15;
const SLOW_SYNC_MS = 20;
const MIB = 1024 * 1024;

export function directoryFindings(directory: string, minFreeBytes: number): readonly Finding[] {
  if (!existsSync(directory)) {
    const parent = dirname(directory);
    const canCreate = existsSync(parent) && isWritable(parent);
    return [
      canCreate
        ? finding("data-directory", "ok", `${directory} does not exist yet: the first start creates it`)
        : finding(
            "data-directory",
            "failure",
            `${directory} does not exist and cannot be created`,
            `sudo install -d -m 700 -o strongroom ${directory}`,
          ),
    ];
  }
  const access = accessFinding(directory);
  return [
    access,
    stateFinding(directory),
    spaceFinding(directory, minFreeBytes),
    access.status === "failure"
      ? finding("disk-sync", "skipped", "the data directory is not writable")
      : syncFinding(directory),
  ];
}

function accessFinding(directory: string): Finding {
  const { mode, uid } = statSync(directory);
  const owner = process.getuid?.();
  if (!isWritable(directory))
    return finding(
      "data-directory",
      "failure",
      `${directory} belongs to user ${uid} and is not writable for user ${owner}`,
      `run this as the server's user, or: sudo chown -R ${owner} ${directory}`,
    );
  if ((mode & 0o077) !== 0)
    return finding("data-directory", "warning", `Other users can read ${directory}`, `chmod 700 ${directory}`);
  return finding("data-directory", "ok", `${directory} is writable and private`);
}

function stateFinding(directory: string): Finding {
  for (const refuse of [refuseQuarantined, refuseUnfinishedRestore]) {
    try {
      refuse(directory);
    } catch (error) {
      return finding(
        "node-state",
        "failure",
        asError(error).message,
        'see "Replace a node" in docs/guides/operate/repair.md',
      );
    }
  }
  return finding("node-state", "ok", "No earlier fault keeps a server from starting on the data");
}

function spaceFinding(directory: string, lowBytes: number): Finding {
  const { bavail, blocks, bsize } = statfsSync(directory);
  const [freeBytes, totalBytes] = [bavail * bsize, blocks * bsize];
  const isLow = (bytes: number): boolean =>
    new DiskWatch({ lowBytes, reserveBytes: 0 }).judge({ freeBytes: bytes, totalBytes, reservedBytes: 0 }).isLow;
  const text = `${Math.floor(freeBytes / MIB)} MiB are free`;
  const advice = `free space on the file system of ${directory}, or enlarge it`;
  if (isLow(freeBytes)) return finding("disk-space", "failure", `Only ${text}: writes are refused`, advice);
  if (isLow(freeBytes / 2)) return finding("disk-space", "warning", `Only ${text}: writes are refused soon`, advice);
  return finding("disk-space", "ok", text);
}

/** Each write of a client waits for a sync. */
function syncFinding(directory: string): Finding {
  const path = join(directory, `diagnose-${process.pid}.tmp`);
  const file = openSync(path, "w", 0o600);
  try {
    const times = Array.from({ length: SYNCS }, (_, i) => {
      const beganMs = nodeClock.monotonicMs();
      writeSync(file, Buffer.alloc(512), 0, 512, 512 * i);
      fdatasyncSync(file);
      return nodeClock.monotonicMs() - beganMs;
    });
    const medianMs = times.toSorted((a, b) => a - b)[Math.floor(SYNCS / 2)] ?? 0;
    const text = `The disk syncs a write in ${medianMs.toFixed(1)} ms`;
    return medianMs > SLOW_SYNC_MS
      ? finding(
          "disk-sync",
          "warning",
          `${text}, and every write waits for that on a majority of the nodes`,
          "use a faster disk, such as a local SSD",
        )
      : finding("disk-sync", "ok", text);
  } catch (error) {
    return finding(
      "disk-sync",
      "failure",
      `A file in ${directory} cannot be written: ${asError(error).message}`,
      "check the disk and its free space",
    );
  } finally {
    closeSync(file);
    rmSync(path, { force: true });
  }
}

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
