/** The server that runs on a data directory, and the limits that the system gives it. Known on Linux only. */
import { readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { orUndefined } from "@strongroom/runtime";
import { type Finding, finding } from "./finding.ts";

const OPEN_FILES_MIN = 16_384;

/**
 * The process that holds LevelDB's lock in the directory; undefined if there is none, or if the system does not tell.
 * Only looks: taking the lock could keep a server from starting.
 */
export function serverPid(directory: string): number | undefined {
  try {
    const locks = readFileSync("/proc/locks", "utf8");
    for (const name of readdirSync(directory).filter((entry) => /^state-\d+-\d+$/.test(entry))) {
      const { ino } = statSync(join(directory, name, "LOCK"), { throwIfNoEntry: false }) ?? {};
      const pid = [...locks.matchAll(/WRITE (\d+) [0-9a-f]+:[0-9a-f]+:(\d+) /g)].find(
        (lock) => lock[2] === String(ino),
      )?.[1];
      if (pid !== undefined) return Number(pid);
    }
  } catch {
    // No such file system, or no right to read it.
  }
  return undefined;
}

/** Returns the server that was started with one of these configuration files. One that waits has no table to lock. */
export function waitingServerPid(configFiles: readonly string[]): number | undefined {
  const wanted = new Set(configFiles.map((file) => resolve(file)));
  const isServer = (pid: string): boolean => {
    const words = read(`/proc/${pid}/cmdline`)?.split("\0") ?? [];
    // The launcher adds this flag, which a wrapper such as sudo lacks.
    if (!words.includes("--disable-sigusr1") || !words.includes("server")) return false;
    try {
      const directory = readlinkSync(`/proc/${pid}/cwd`);
      return words.some((word) => wanted.has(resolve(directory, word.replace(/^--?config=/, ""))));
    } catch {
      // Another user's server, or one that has just ended, must not end the search.
      return false;
    }
  };
  try {
    const pid = readdirSync("/proc").find((name) => /^\d+$/.test(name) && isServer(name));
    return pid === undefined ? undefined : Number(pid);
  } catch {
    // No such file system, or no right to read it.
    return undefined;
  }
}

/**
 * Examines the limits of the server's process. Without a server it examines the calling process, whose limits a server
 * would inherit.
 */
export function processFindings(pid: number | undefined): readonly Finding[] {
  const [limits, status] = ["limits", "status"].map((name) => read(`/proc/${pid ?? "self"}/${name}`));
  if (limits === undefined || status === undefined)
    return [finding("limits", "skipped", "this system does not show the limits of processes")];
  const whose = pid === undefined ? "A server started from this shell" : `The server (pid ${pid})`;
  const files = /^Max open files\s+(\S+)/m.exec(limits)?.[1] ?? "";
  const hasFiles = files === "unlimited" || Number(files) >= OPEN_FILES_MIN;
  const swappedKb = Number(/^VmSwap:\s+(\d+)/m.exec(status)?.[1] ?? 0);
  return [
    hasFiles
      ? finding("open-files", "ok", `${whose} may open ${files} files`)
      : finding(
          "open-files",
          "warning",
          `${whose} may open only ${files} files, so it refuses connections early`,
          `LimitNOFILE=65536 in the systemd unit, or: ulimit -n 65536`,
        ),
    coreDumpFinding(pid, limits, whose),
    swapFinding(pid, swappedKb),
  ];
}

function coreDumpFinding(pid: number | undefined, limits: string, whose: string): Finding {
  if (/^Max core file size\s+0\s/m.test(limits)) return finding("core-dumps", "ok", `${whose} writes no core dumps`);
  if (pid !== undefined && Number.parseInt(read(`/proc/${pid}/coredump_filter`) ?? "", 16) === 0)
    return finding("core-dumps", "ok", `${whose} keeps its memory out of core dumps`);
  const advice = "LimitCORE=0 in the systemd unit, or: ulimit -c 0";
  return finding("core-dumps", "warning", `${whose} may write a core dump, which can contain keys`, advice);
}

function swapFinding(pid: number | undefined, swappedKb: number): Finding {
  const devices = (read("/proc/swaps") ?? "").trim().split("\n").slice(1);
  if (devices.length === 0) return finding("swap", "ok", "The machine has no swap");
  const message =
    pid !== undefined && swappedKb > 0
      ? `${swappedKb} kB of the server are in the swap, perhaps with keys`
      : "The machine has swap, in which keys may end up";
  return finding("swap", "warning", message, "MemorySwapMax=0 in the systemd unit, an encrypted swap, or: swapoff -a");
}

function read(path: string): string | undefined {
  return orUndefined(() => readFileSync(path, "utf8"));
}
