/** The data directory: whether a server can use it, how much room it has, and how fast its disk syncs. */
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  fdatasyncSync,
  lstatSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
  writeSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { refuseQuarantined, refuseUnfinishedRestore } from "@strongroom/cluster/node";
import { asError, orUndefined } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { diskLevel, spareBytes } from "@strongroom/storage";
import type { ServerConfig } from "../config/index.ts";
import { auditSettings } from "../settings/audit-settings.ts";
import { dataOwner } from "../settings/data-owner.ts";
import { describeDisk } from "../wiring/disk-usage.ts";
import { type Finding, finding } from "./finding.ts";

const SYNCS = 15;
const SLOW_SYNC_MS = 20;

export async function directoryFindings(config: ServerConfig): Promise<readonly Finding[]> {
  const { path: directory, minFreeBytes } = config.storage;
  const audit = auditSettings(config);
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
    access.status === "failure" ? finding("node-state", "skipped", "the data cannot be used") : stateFinding(directory),
    spaceFinding(directory, minFreeBytes, await describeDisk({ dataDirectory: directory, audit })),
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
      uid === 0
        ? `give it to the server's user, unless that is root: sudo chown -R strongroom ${directory}`
        : "run this command with sudo, or as the server's user",
    );
  const user = owner || dataOwner(directory);
  const foreign = user === 0 ? [] : foreignFiles(directory, user);
  if (foreign.length > 0)
    return finding(
      "data-directory",
      "failure",
      `User ${user} cannot open ${foreign.length} files of other users, such as ${foreign.slice(0, 3).join(", ")}`,
      `stop the server, and run: sudo chown -R ${user} ${directory}`,
    );
  if ((mode & 0o077) !== 0)
    return finding("data-directory", "warning", `Other users can read ${directory}`, `chmod 700 ${directory}`);
  return finding("data-directory", "ok", `${directory} is writable and private`);
}

/** Kubernetes shares a volume through its group, so files that their group can write do not count. */
function foreignFiles(folder: string, user: number): readonly string[] {
  // A running server may just have removed the folder.
  const names = orUndefined(() => readdirSync(folder).filter((name) => name !== "lost+found")) ?? [];
  return names.flatMap((name) => {
    const path = join(folder, name);
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats !== undefined && stats.uid !== user && (stats.mode & 0o020) === 0) return [path];
    return stats?.isDirectory() ? foreignFiles(path, user) : [];
  });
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

function spaceFinding(directory: string, minFreeBytes: number, text: string): Finding {
  const level = diskLevel(directory, minFreeBytes);
  const advice = `free space on the file system of ${directory}, or enlarge it`;
  if (level.freeBytes < level.lowBytes)
    return finding("disk-space", "failure", `Only ${text}: writes are refused`, advice);
  if (spareBytes(level, "copies") < 0)
    return finding("disk-space", "warning", `Only ${text}: writes are refused soon`, advice);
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
