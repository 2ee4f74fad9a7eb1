/** A user's machine on which the steps of the pages run: this one, or Windows under Wine. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";

export interface Laptop {
  /** The end of the archive's name, such as `windows-x64`. */
  readonly system: string;
  /** The language of the pages' blocks that its user types. */
  readonly language: "sh" | "powershell";
  /** The home folder, in which scripts run. */
  readonly home: string;
  readonly environment: NodeJS.ProcessEnv;
  /** Returns the program and the arguments that run a script, and fail if its last command does. */
  shell(script: string): readonly [string, ...string[]];
  /** Takes over the PATH with which the installation has ended. */
  keepPath(path: string): void;
}

export interface Ending {
  readonly code: number | null;
  /** Standard output and standard error, with line feeds. */
  readonly output: string;
}

/** A script that runs. Disposing of it ends all its processes. */
export class Script implements AsyncDisposable {
  readonly ended: Promise<Ending>;
  readonly #child: ChildProcess;
  readonly #chunks: Buffer[] = [];

  constructor(laptop: Laptop, script: string, input = "") {
    const [program, ...args] = laptop.shell(script);
    const detached = process.platform !== "win32";
    const child = spawn(program, args, { cwd: laptop.home, env: laptop.environment, detached });
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => this.#chunks.push(chunk));
    child.stdin.on("error", () => undefined).end(input);
    this.ended = once(child, "close").then(() => ({ code: child.exitCode, output: this.output }));
    this.#child = child;
  }

  get output(): string {
    return Buffer.concat(this.#chunks).toString().replaceAll("\r\n", "\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { pid, exitCode, signalCode } = this.#child;
    if (pid === undefined || exitCode !== null || signalCode !== null) return;
    if (process.platform === "win32") spawnSync("taskkill", ["/pid", String(pid), "/t", "/f"]);
    else process.kill(-pid, "SIGTERM");
    await this.ended;
  }
}

/** Runs a script to its end, and returns what it printed. Throws if it fails. */
export async function type(laptop: Laptop, script: string, input = ""): Promise<string> {
  const { code, output } = await new Script(laptop, script, input).ended;
  if (code !== 0) throw new Error(`This ended with ${code}:\n${script}\n\n${output}`);
  return output;
}
