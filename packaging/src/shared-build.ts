/** Replaces the files of a site while servers read them, once even if several processes want to. */
import {
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { uptime } from "node:os";
import { dirname, join, relative } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const PAGE = "index.html";
const POLL_MS = 200;
/** After this time the id in a lock probably belongs to another process. */
const LOCK_LIFETIME_SECONDS = 600;

/**
 * Calls `build` with a new folder, and moves its files to `directory`. Does nothing if another process has done so since
 * the call. Rejects with the error of `build`, and then changes nothing.
 */
export async function buildOnce(directory: string, build: (staging: string) => Promise<unknown>): Promise<void> {
  const pageId = (): number | undefined => statSync(join(directory, PAGE), { throwIfNoEntry: false })?.ino;
  const found = pageId();
  const lock = `${directory}.lock`;
  const staging = `${directory}.${process.pid}`;
  while (!tryLock(lock, directory)) await sleep(POLL_MS);
  const clean = (): void => {
    for (const path of [staging, lock]) rmSync(path, { recursive: true, force: true });
  };
  process.once("exit", clean);
  try {
    if (pageId() !== found) return;
    const started = new Date();
    await build(staging);
    // A source that changed during the build is then newer than the page.
    utimesSync(join(staging, PAGE), started, started);
    publish(staging, directory);
  } finally {
    process.off("exit", clean);
    clean();
  }
}

/**
 * The lock has the id of its process and the uptime of the machine. A hard link gets its name and its contents in one step, and
 * unlike a symbolic one needs no privilege on Windows.
 */
function tryLock(lock: string, directory: string): boolean {
  const own = `${lock}.${process.pid}`;
  try {
    writeFileSync(own, `${process.pid} ${uptime()}`);
    linkSync(own, lock);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  } finally {
    rmSync(own, { force: true });
  }
  const [pid = 0, since = 0] = ownerOf(lock);
  if (pid === 0 || (isRunning(pid) && Math.abs(uptime() - since) < LOCK_LIFETIME_SECONDS)) return false;
  for (const path of [`${directory}.${pid}`, lock]) rmSync(path, { recursive: true, force: true });
  return false;
}

/** Returns nothing if the lock was just released. */
function ownerOf(lock: string): readonly number[] {
  try {
    return readFileSync(lock, "utf8").split(" ").map(Number);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

/** Renaming the page switches to the new build in one step. The files of both builds exist at that moment. */
function publish(staging: string, directory: string): void {
  const names = filesIn(staging);
  const old = filesIn(directory).filter((name) => !names.includes(name));
  for (const name of [...names.filter((each) => each !== PAGE), PAGE]) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    renameSync(join(staging, name), join(directory, name));
  }
  for (const name of old) rmSync(join(directory, name), { force: true });
}

function filesIn(folder: string): readonly string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)));
}
