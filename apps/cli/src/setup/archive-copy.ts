/**
 * A restored cluster reads its past, above all the old nodes' audit records, in the stores of its schedules. So a folder that is
 * restored from another place, such as a disk that was rescued, is copied into the schedule's own.
 */
import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  realpathSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { asError, orUndefined } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import { Steps } from "../output/steps.ts";
import type { ScheduleFolder } from "./join-line.ts";
import type { Owner } from "./layout.ts";
import type { Machine } from "./machine.ts";

const PART_BYTES = 1024 * 1024;

/** A failure is only reported, since the cluster serves without its past. */
export async function adoptArchive(
  { terminal, service }: Pick<Machine, "terminal" | "service">,
  source: string,
  schedules: readonly ScheduleFolder[],
): Promise<void> {
  const target = schedules.find(({ hasLog }) => hasLog)?.folder;
  const isSource = ({ folder }: ScheduleFolder): boolean =>
    orUndefined(() => realpathSync(folder) === realpathSync(source)) === true;
  if (target === undefined || schedules.some(isSource)) return;
  try {
    await new Steps(terminal).run(`Copy the archive to ${target}`, () => copyArchive(source, target, service.owner()));
  } catch (error) {
    terminal.error(
      `WARNING! The archive was not copied: ${asError(error).message}. The cluster lacks the old audit records until you copy the folders audit-* from ${source} to ${target}, or point a schedule at ${source}.\n`,
    );
  }
}

/** Adds the files of the schedules that `target` lacks, as `owner`. Replaces none, and can be repeated after an interruption. */
export async function copyArchive(source: string, target: string, owner: Owner | undefined): Promise<void> {
  const missing = (await archiveFiles(source, [])).filter((file) => !existsSync(join(target, file)));
  const bytes = missing.reduce((sum, file) => sum + statSync(join(source, file)).size, 0);
  const { bavail, bsize } = statfsSync(target);
  // The node's data may be on the same disk.
  if (bytes > (bavail * bsize) / 2) throw new LocalError(`its ${bytes} bytes would take over half of the free space`);
  const buffer = Buffer.allocUnsafe(PART_BYTES);
  for (const file of missing) {
    const from = openSync(join(source, file), "r");
    try {
      asUser(owner, () => writeWhole(from, join(target, file), buffer));
    } finally {
      closeSync(from);
    }
    await nextTurn();
  }
}

async function archiveFiles(root: string, path: readonly string[]): Promise<readonly string[]> {
  const { isSharedFile, isSharedPath } = await import("@strongroom/server/backups");
  const found: (readonly string[])[] = [];
  for (const entry of readdirSync(join(root, ...path), { withFileTypes: true })) {
    const below = [...path, entry.name];
    if (entry.isFile() && isSharedFile({ root, path }, entry.name)) found.push([join(...below)]);
    else if (entry.isDirectory() && isSharedPath(below)) found.push(await archiveFiles(root, below));
  }
  return found.flat();
}

/** The running server must not see a part of the file. */
function writeWhole(from: number, path: string, buffer: Buffer): void {
  const part = join(dirname(path), `.${basename(path)}.part`);
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  rmSync(part, { force: true });
  const to = openSync(part, "wx", 0o600);
  try {
    for (let bytes = readSync(from, buffer); bytes > 0; bytes = readSync(from, buffer))
      writeFileSync(to, buffer.subarray(0, bytes));
    fsyncSync(to);
    renameSync(part, path);
  } finally {
    closeSync(to);
    rmSync(part, { force: true });
  }
}

/** The folder belongs to the server's user, who must not choose the files that root writes. */
function asUser(owner: Owner | undefined, work: () => void): void {
  const [uid = 0, gid = 0] = [process.geteuid?.(), process.getegid?.()];
  try {
    if (owner !== undefined) {
      process.setegid?.(owner.gid);
      process.seteuid?.(owner.uid);
    }
    work();
  } finally {
    if (owner !== undefined) {
      process.seteuid?.(uid);
      process.setegid?.(gid);
    }
  }
}
