/** Runs one of the long-running commands in the test's process, until the test ends. */
import { setFlagsFromString } from "node:v8";
import { freePort } from "@strongroom/network/testing";
import { SinkLogger } from "@strongroom/runtime";
import { onTestFinished } from "vitest";
import type { ProgramOptions } from "../cluster/program.ts";

interface RunningProgram {
  /** `LEVEL MESSAGE` of each line, and the message of its error. */
  readonly log: readonly string[];
  /** Returns the status and the text of an answer of the health listener. */
  health(path: string): Promise<string>;
  /** Does what SIGTERM does, and resolves when the program has ended. */
  stop(): Promise<void>;
}

/** Resolves when the program has logged the message `started`, and rejects if it fails before that. */
export async function startInProcess(
  run: (options: ProgramOptions) => Promise<void>,
  started = "listening",
): Promise<RunningProgram> {
  const log: string[] = [];
  const hasStarted = Promise.withResolvers<void>();
  let onSignal: ((signal: "SIGTERM") => void) | undefined;
  const logger = new SinkLogger((level, message, { error }) => {
    log.push(`${level} ${message}${error instanceof Error ? `: ${error.message}` : ""}`);
    // The program has just added its listener. A real signal would also reach those of the test runner.
    onSignal ??= process.listeners("SIGTERM").at(-1);
    if (message === started) hasStarted.resolve();
  }, {});
  const healthAddress = `127.0.0.1:${await freePort()}`;
  const ended = run({ logger, healthAddress });
  // The program has set this flag for the whole process.
  setFlagsFromString(process.execArgv.find((flag) => flag.startsWith("--heap-growing")) ?? "--heap-growing-percent=0");
  await Promise.race([hasStarted.promise, ended]);
  const stop = (): Promise<void> => {
    onSignal?.("SIGTERM");
    return ended;
  };
  onTestFinished(() => stop().catch(() => {}));
  const health = async (path: string): Promise<string> => {
    const response = await fetch(`http://${healthAddress}${path}`);
    return `${response.status} ${await response.text()}`;
  };
  return { log, health, stop };
}
