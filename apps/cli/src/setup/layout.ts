/** The folders of a node on its machine, and the record of its set-up. */
import { hash } from "node:crypto";
import { once } from "node:events";
import { accessSync, chmodSync, chownSync, constants, existsSync, mkdirSync, readFileSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { dirname, join, resolve } from "node:path";
import { writeFileDurably } from "@strongroom/cluster/node";
import { PLUGIN_DIRECTORY } from "@strongroom/os";
import { LocalError } from "../errors.ts";
import { SETUP_PHASES, type SetupPhase } from "./plan.ts";

export interface Layout {
  /** True for the places of the Debian package and the container image. */
  readonly isSystem: boolean;
  readonly config: string;
  readonly data: string;
  readonly logs: string;
  readonly backups: string;
  readonly plugins: string;
}

/** The user of the server. */
export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** `rejoining` is `joining` on a machine that has had a cluster before. */
export type MachinePhase = SetupPhase | "joining" | "rejoining" | "restoring";
const PHASES: readonly MachinePhase[] = [...SETUP_PHASES, "joining", "rejoining", "restoring"];

const SYSTEM: Layout = {
  isSystem: true,
  config: "/etc/strongroom",
  data: "/var/lib/strongroom",
  logs: "/var/log/strongroom",
  backups: "/var/backups/strongroom",
  plugins: PLUGIN_DIRECTORY,
};

/** Throws `LocalError` if this user cannot write the configuration. */
export function layoutOf(directory: string | undefined): Layout {
  const layout = directory === undefined ? SYSTEM : layoutBelow(directory);
  let folder = layout.config;
  while (!existsSync(folder)) folder = dirname(folder);
  try {
    accessSync(folder, constants.R_OK | constants.W_OK);
  } catch (cause) {
    const advice = "Run this command with sudo, or name a folder of your own for all files with -dir.";
    throw new LocalError(`This user cannot write to ${layout.config}. ${advice}`, { cause });
  }
  return layout;
}

function layoutBelow(directory: string): Layout {
  const at = (name: string): string => resolve(directory, name);
  return {
    isSystem: false,
    config: at("config"),
    data: at("data"),
    logs: at("log"),
    backups: at("backups"),
    plugins: at("plugins"),
  };
}

/**
 * Runs `work` unless another set-up runs with these folders, which could discard this one's cluster. The lock is an abstract
 * socket, so it ends with its process. Throws `LocalError`.
 */
export async function alone<T>({ config }: Layout, work: () => Promise<T>): Promise<T> {
  const lock = createServer((socket) => socket.destroy());
  await once(lock.listen(`\0strongroom-setup-${hash("sha256", config)}`), "listening").catch((cause: unknown) => {
    throw new LocalError("Another set-up is running on this machine. Finish or stop it first.", { cause });
  });
  try {
    return await work();
  } finally {
    lock.close();
  }
}

/** The record lies beside the configuration, so that it outlives the data. */
export function phaseFile({ config }: Layout): string {
  return join(config, "setup-phase");
}

/** Throws `LocalError` if the record cannot be understood. */
export function readPhase(layout: Layout): MachinePhase | undefined {
  const file = phaseFile(layout);
  if (!existsSync(file)) return undefined;
  const text = readFileSync(file, "utf8").trim();
  const phase = PHASES.find((each) => each === text);
  if (phase !== undefined) return phase;
  throw new LocalError(`${file} is damaged. If this machine has had a cluster, write the word "finished" into it.`);
}

/** True if custodians hold shares for data that this machine has had. */
export function hasHadCluster(phase: MachinePhase | undefined): boolean {
  return phase === "handed-over" || phase === "finished" || phase === "rejoining" || phase === "restoring";
}

export function writePhase(layout: Layout, phase: MachinePhase): void {
  writeFileDurably(phaseFile(layout), `${phase}\n`);
}

/** Creates a private folder for the server. Throws `LocalError` if it exists, and the server could not write to it. */
export function provideFolder(folder: string, owner: Owner | undefined): void {
  if (!existsSync(folder)) {
    providePublicFolder(dirname(folder));
    mkdirSync(folder, { mode: 0o700 });
    if (owner !== undefined) chownSync(folder, owner.uid, owner.gid);
  }
  if (!isWritable(folder, owner)) {
    const advice = owner === undefined ? "" : ` ${ownerAdvice(folder, owner)}`;
    throw new LocalError(`${folder} is no folder to which the server can write.${advice}`);
  }
}

/** Another owner may be the server of another machine, which a `chown` would lock out. */
function ownerAdvice(folder: string, owner: Owner): string {
  const { uid, mode } = statSync(folder);
  if (uid === 0 && (mode & 0o020) === 0) return `Run: chown ${owner.uid}:${owner.gid} ${folder}`;
  return `It belongs to user ${uid}, and the server is user ${owner.uid}. Change its owner only if no other node uses it. Otherwise the server needs the same number on all machines: see "A shared folder" in docs/guides/operate/production.md.`;
}

/** Writes a file that all users can read. */
export function writePublicFile(path: string, text: string): void {
  providePublicFolder(dirname(path));
  writeFileDurably(path, text);
  chmodSync(path, 0o644);
}

/** Creates the folder from which the server runs plugins. A node works without it, as it must below a read-only /usr. */
export function providePluginFolder({ plugins }: Layout): void {
  try {
    providePublicFolder(plugins);
  } catch (error) {
    if (!["EACCES", "EROFS"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}

/** The server's user must pass through the new folders, whatever the operator's umask. */
function providePublicFolder(folder: string): void {
  if (existsSync(folder)) return;
  providePublicFolder(dirname(folder));
  mkdirSync(folder);
  chmodSync(folder, 0o755);
}

function isWritable(folder: string, owner: Owner | undefined): boolean {
  const stats = statSync(folder);
  if (!stats.isDirectory()) return false;
  if (owner !== undefined) {
    const bit = stats.uid === owner.uid ? 0o200 : stats.gid === owner.gid ? 0o020 : 0o002;
    return (stats.mode & bit) !== 0;
  }
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
