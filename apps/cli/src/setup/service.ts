/** The two ways to run a node's server: as a unit of systemd, or as a process that outlives this command. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, lstatSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { asError, orUndefined } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import { waitFor } from "../wait.ts";
import { type Layout, type Owner, writePublicFile } from "./layout.ts";
import { packagedFile } from "./node-config.ts";
import { LAUNCHER, NodeProcess } from "./node-process.ts";
import { HIDDEN, lastingCommand, mendedUnit, quoted } from "./unit.ts";

export interface Service {
  /** The plan shows this text. */
  readonly title: string;
  /** Says how the operator controls the server. */
  readonly advice: string;
  /** Throws `LocalError` if the server could not run, or not write to these folders. Changes nothing. */
  check(folders: readonly string[]): void;
  /** Returns the server's user, and creates a missing one that suits `folders`. Undefined for the user of this command. */
  owner(folders?: readonly string[]): Owner | undefined;
  /** Makes the next start run this command's release. Returns a line for the operator, or "" if nothing has changed. */
  mend(): string;
  /** Lets the server write to the folders. Returns true if a running server must be restarted for that. */
  install(folders: readonly string[]): boolean;
  start(): void;
  /** Returns the process that this service has started, from its first moment until it ends. */
  pid(): number | undefined;
  stop(pid: number): Promise<void>;
  /** Throws `LocalError` if the server that this run has started has ended. */
  assertRunning(): void;
  lastLogLines(): string;
}

const UNIT = "strongroom.service";
const UNIT_FILE = `/etc/systemd/system/${UNIT}`;
const USER = "strongroom";
const SYSTEM_UID_MAX = 999;
const STOP_TIMEOUT_MS = 60_000;

export function serviceFor(layout: Layout, calledAs: string | undefined): Service {
  // See sd_booted(3).
  return layout.isSystem && existsSync("/run/systemd/system")
    ? new SystemdService(calledAs)
    : new ProcessService(layout);
}

class SystemdService implements Service {
  readonly title = `the systemd unit ${UNIT}`;
  readonly advice = "systemd runs the server, also after a reboot. Its log: journalctl -u strongroom";
  readonly #calledAs: string | undefined;

  constructor(calledAs: string | undefined) {
    this.#calledAs = calledAs;
  }

  check(folders: readonly string[]): void {
    const hidden = folders.find((folder) => HIDDEN.test(folder));
    if (hidden !== undefined)
      throw new LocalError(`The systemd unit hides ${hidden} from the server. Choose another folder.`);
    const file = hiddenProgram();
    if (file !== undefined && !hasUnit())
      throw new LocalError(
        `The systemd unit would hide ${file} from the server. Install Strongroom below /opt, or give -dir.`,
      );
  }

  owner(folders: readonly string[] = []): Owner {
    const find = (): Owner => ({ uid: Number(program("id", "-u", USER)), gid: Number(program("id", "-g", USER)) });
    try {
      return find();
    } catch {
      const account = ["--home-dir", "/var/lib/strongroom", "--no-create-home", "--shell", "/usr/sbin/nologin"];
      const uid = sharedUid(folders);
      if (uid !== undefined) account.push(`--uid=${uid}`);
      program("useradd", "--system", "--user-group", ...account, USER);
      return find();
    }
  }

  mend(): string {
    // A link is an operator's: it masks the unit, or names another file.
    if (!lstatSync(UNIT_FILE, { throwIfNoEntry: false })?.isFile() || hiddenProgram() !== undefined) return "";
    const command = lastingCommand(this.#calledAs);
    const unit = readFileSync(UNIT_FILE, "utf8");
    const mended = mendedUnit(unit, command);
    if (mended !== unit) writePublicFile(UNIT_FILE, mended);
    // An interrupted run may have written the file.
    if (mended !== unit || property("NeedDaemonReload") === "yes") program("systemctl", "daemon-reload");
    return mended === unit ? "" : `Updated ${UNIT_FILE}: from its next start on, the server is ${command}.\n`;
  }

  install(folders: readonly string[]): boolean {
    if (hasUnit()) this.mend();
    else {
      const unit = packagedFile(UNIT);
      if (unit === undefined) throw new LocalError(`This installation lacks packaging/debian/${UNIT}.`);
      writePublicFile(UNIT_FILE, mendedUnit(unit, lastingCommand(this.#calledAs)));
    }
    const dropIn = `${UNIT_FILE}.d/setup.conf`;
    const before = existsSync(dropIn) ? readFileSync(dropIn, "utf8") : "[Service]\n";
    const missing = folders
      .map((folder) => `ReadWritePaths=${quoted(`-${folder}`)}\n`)
      .filter((line) => !before.includes(line));
    if (missing.length > 0) writePublicFile(dropIn, `${before.trimEnd()}\n${missing.join("")}`);
    program("systemctl", "daemon-reload");
    program("systemctl", "enable", UNIT);
    return missing.length > 0;
  }

  start(): void {
    // This ends the restarts of an earlier failure.
    program("systemctl", "stop", UNIT);
    if (property("ActiveState") === "failed") program("systemctl", "reset-failed", UNIT);
    // A node that joins reports that it is ready only after it was admitted.
    program("systemctl", "start", "--no-block", UNIT);
  }

  pid(): number | undefined {
    return Number(property("MainPID")) || undefined;
  }

  async stop(): Promise<void> {
    program("systemctl", "stop", UNIT);
  }

  assertRunning(): void {
    if (!["failed", "auto-restart"].includes(property("SubState"))) return;
    throw new LocalError(`The server has ended. The end of its log:\n${this.lastLogLines()}`);
  }

  lastLogLines(): string {
    try {
      return program("journalctl", `--unit=${UNIT}`, "--lines=10", "--output=cat", "--no-pager");
    } catch (error) {
      return asError(error).message;
    }
  }
}

class ProcessService implements Service {
  readonly title = "a process that this command starts";
  readonly advice: string;
  readonly #layout: Layout;
  readonly #pidFile: string;
  readonly #logFile: string;
  #process: NodeProcess | undefined;

  constructor(layout: Layout) {
    this.#layout = layout;
    this.#pidFile = join(layout.logs, "server.pid");
    this.#logFile = join(layout.logs, "server.log");
    this.advice = `The server runs in the background, and logs to ${this.#logFile}. To stop it: kill $(cat ${this.#pidFile})\nNothing restarts it after a failure or a reboot: run this command again then.`;
  }

  check(): void {}

  /** The Debian package has given the data directory to the server's user. */
  owner(): Owner | undefined {
    const stats = statSync(this.#layout.data, { throwIfNoEntry: false });
    return process.getuid?.() === 0 && stats !== undefined && stats.uid !== 0
      ? { uid: stats.uid, gid: stats.gid }
      : undefined;
  }

  mend(): string {
    return "";
  }

  install(): boolean {
    return false;
  }

  start(): void {
    const plan = { id: "The server", logFile: this.#logFile, configFile: this.#layout.config };
    this.#process = NodeProcess.start(plan, { background: { owner: this.owner() } });
    // The folder may belong to the server's user, who must not choose the file that root writes.
    rmSync(this.#pidFile, { force: true });
    writeFileSync(this.#pidFile, `${this.#process.pid}\n`, { flag: "wx" });
  }

  /** After a reboot, another program may have the number in the file. */
  pid(): number | undefined {
    return orUndefined(() => {
      const pid = Number(readFileSync(this.#pidFile, "utf8"));
      const words = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
      const config = words.find((word) => word.startsWith("-config="))?.slice("-config=".length);
      return config !== undefined && realpathSync(config) === realpathSync(this.#layout.config) ? pid : undefined;
    });
  }

  async stop(pid: number): Promise<void> {
    this.#process = undefined;
    process.kill(pid, "SIGTERM");
    await waitFor("the server to stop", STOP_TIMEOUT_MS, () => (isAlive(pid) ? undefined : true));
  }

  assertRunning(): void {
    this.#process?.assertRunning();
  }

  lastLogLines(): string {
    return this.#process?.lastLines() ?? "";
  }
}

/** A zombie process stays in the list, but has released its locks and ports. */
function isAlive(pid: number): boolean {
  const status = orUndefined(() => readFileSync(`/proc/${pid}/status`, "utf8"));
  return status !== undefined && (!/^State:\tZ/m.test(status) || !/^Threads:\t1$/m.test(status));
}

function hiddenProgram(): string | undefined {
  return [LAUNCHER, process.execPath].find((path) => HIDDEN.test(path));
}

function hasUnit(): boolean {
  return property("LoadState") !== "not-found";
}

function property(name: string): string {
  return program("systemctl", "show", `--property=${name}`, "--value", UNIT);
}

/** Returns the number of a system user that this machine lacks, if one owns a folder: other nodes write there under it. */
function sharedUid(folders: readonly string[]): number | undefined {
  return folders
    .map((folder) => statSync(folder, { throwIfNoEntry: false })?.uid ?? 0)
    .find((uid) => uid > 0 && uid <= SYSTEM_UID_MAX && spawnSync("getent", ["passwd", String(uid)]).status === 2);
}

function program(name: string, ...args: readonly string[]): string {
  try {
    return execFileSync(name, args, { encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] }).trim();
  } catch (cause) {
    throw new LocalError(asError(cause).message.trim(), { cause });
  }
}
