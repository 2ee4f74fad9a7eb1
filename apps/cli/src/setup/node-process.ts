/** One server process: starts it with its output in a file, watches it, and stops it. It signals only its own child. */

import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, constants, existsSync, openSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { LocalError } from "../errors.ts";
import type { Owner } from "./layout.ts";

interface ProcessPlan {
  /** Names the server in messages. */
  readonly id: string;
  readonly configFile: string;
  readonly logFile: string;
}

interface StartOptions {
  readonly joinToken?: string | undefined;
  readonly launcher?: string | undefined;
  /** The server outlives this process, and writes no core dump. */
  readonly background?: { readonly owner: Owner | undefined };
}

/** The file that starts this installation's command. */
export const LAUNCHER: string = fileURLToPath(new URL("../../bin/strongroom.js", import.meta.url));
const LOG_LINES_SHOWN = 5;
const SHELL = "/bin/sh";
const WITHOUT_CORE = [SHELL, "-c", 'ulimit -c 0 && exec "$@"', SHELL] as const;

export class NodeProcess {
  readonly #plan: ProcessPlan;
  readonly #child: ChildProcess;
  readonly exited: Promise<void>;
  #running = true;

  private constructor(plan: ProcessPlan, child: ChildProcess) {
    this.#plan = plan;
    this.#child = child;
    this.exited = new Promise((resolve) => {
      const ended = (): void => {
        this.#running = false;
        resolve();
      };
      child.once("exit", ended);
      child.once("error", ended);
    });
  }

  /**
   * The launcher replaces itself with the server (`execve`), so the pid is the server's. The join token is passed in
   * the environment, because the process list shows arguments.
   */
  static start(plan: ProcessPlan, { joinToken, launcher = LAUNCHER, background }: StartOptions): NodeProcess {
    const log = openSync(
      plan.logFile,
      constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | constants.O_NOFOLLOW,
      0o600,
    );
    try {
      const server = [process.execPath, launcher, "server", `-config=${plan.configFile}`] as const;
      const [command, ...args] = background && existsSync(SHELL) ? ([...WITHOUT_CORE, ...server] as const) : server;
      const child = spawn(command, args, {
        env: { ...cleanEnvironment(), ...(joinToken === undefined ? {} : { STRONGROOM_JOIN_TOKEN: joinToken }) },
        stdio: ["ignore", log, log],
        ...(background && { detached: true, ...background.owner }),
      });
      if (background) child.unref();
      return new NodeProcess(plan, child);
    } finally {
      closeSync(log);
    }
  }

  /** Undefined after the process has exited. */
  get pid(): number | undefined {
    return this.#running ? this.#child.pid : undefined;
  }

  /** Sends `signal`; `exited` resolves when the process has exited. */
  signal(signal: NodeJS.Signals): void {
    if (this.#running) this.#child.kill(signal);
  }

  /** Throws if the process has exited, with the last lines of its log. */
  assertRunning(): void {
    if (this.#running) return;
    const { exitCode, signalCode } = this.#child;
    const end = signalCode === null ? `with exit code ${exitCode}` : `by ${signalCode}`;
    throw new LocalError(`${this.#plan.id} ended ${end}. The end of ${this.#plan.logFile}:\n${this.lastLines()}`);
  }

  lastLines(): string {
    const lines = readFileSync(this.#plan.logFile, "utf8").trimEnd().split("\n");
    return lines
      .slice(-LOG_LINES_SHOWN)
      .map((line) => `  ${line}`)
      .join("\n");
  }
}

/** Removes variables that are meant for other servers. */
function cleanEnvironment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(VAULT|STRONGROOM|BAO)_/.test(name)));
}
