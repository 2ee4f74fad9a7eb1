/** Starts the servers that tests need: any program, or a real service by its script in `test/programs`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmod, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { until } from "@strongroom/runtime/testing";
import { freePort } from "./free-port.ts";

const SCRIPTS = resolve(import.meta.dirname, "../../../../test/programs");
/** The time that a service has to start, which is enough to install it on a busy machine. */
export const SERVICE_START_MS = 300_000;
const LOG_CHARACTERS = 4000;

/**
 * The variables that a test's child process needs from this one. A child with a home of its own would otherwise compile
 * the sources anew, which takes seconds.
 */
export const CHILD_ENVIRONMENT: NodeJS.ProcessEnv = {
  PATH: process.env["PATH"],
  NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"],
};

export interface RunningService {
  /** The port on 127.0.0.1. */
  readonly port: number;
  readonly folder: string;
  stop(): Promise<void>;
}

/** Runs `test/programs/SCRIPT.sh` in a new folder, and resolves when `probe` does. */
export async function startService(
  script: string,
  probe: (port: number) => Promise<unknown>,
  /** The files to put into the folder, by name. */
  files: Readonly<Record<string, string>> = {},
  /** The port to listen on, by default a free one. */
  wantedPort?: number,
): Promise<RunningService> {
  const folder = await mkdtemp(join(tmpdir(), `strongroom-${script}-`));
  const remove = (): Promise<void> => rm(folder, { recursive: true, force: true });
  try {
    // The service runs as a user of its own.
    await chmod(folder, 0o755);
    for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
    const port = wantedPort ?? (await freePort());
    const stop = await startProgram([join(SCRIPTS, `${script}.sh`), folder, String(port)], () => probe(port));
    return { port, folder, stop: () => stop().then(remove) };
  } catch (error) {
    await remove();
    throw error;
  }
}

/**
 * Starts a program, and repeats `probe` with the program's output so far until it does not throw. Returns the function
 * that stops the program, which ends with this process in any case.
 */
export async function startProgram(
  [command = "", ...args]: readonly string[],
  probe: (output: string) => unknown,
  env: NodeJS.ProcessEnv = process.env,
): Promise<() => Promise<void>> {
  const child = spawn(command, args, { stdio: ["ignore", "pipe", "pipe"], env });
  await once(child, "spawn");
  let output = "";
  let isStarting = true;
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (data: Buffer) => {
      if (isStarting) output += data.toString();
    });
  }
  const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null;
  const kill = (): void => void child.kill("SIGKILL");
  process.once("exit", kill);
  const stop = async (): Promise<void> => {
    if (!hasEnded()) {
      const ended = once(child, "exit");
      child.kill("SIGTERM");
      await ended;
    }
    process.off("exit", kill);
  };
  let failure: unknown;
  const explain = (): string => `${command}: ${String(failure)}\n${output.slice(-LOG_CHARACTERS)}`;
  const isReady = async (): Promise<boolean> => {
    if (hasEnded()) throw new Error(`the program ended: ${explain()}`);
    try {
      await probe(output);
      return true;
    } catch (error) {
      failure = error;
      return false;
    }
  };
  try {
    await until(isReady, { timeoutMs: SERVICE_START_MS, explain });
  } catch (error) {
    await stop();
    throw error;
  }
  isStarting = false;
  return stop;
}
