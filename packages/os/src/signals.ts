/** The signals that this process gets and sends. Windows has only Ctrl-C, Ctrl-Break and the closing of the console. */
import { constants } from "node:os";
import { orUndefined } from "@strongroom/runtime";
import { isIgnored } from "./ignored-signals.ts";
import { requireUnix, SYSTEM } from "./name.ts";

/** The signal that asks this process to end with all that it has started. Windows has no SIGTERM, so it is Ctrl-C there. */
export const ENDS_TREE: NodeJS.Signals = SYSTEM === "windows" ? "SIGINT" : "SIGTERM";

const INTERRUPTS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
const SIGNAL_EXIT = 128;

/** Calls `handle` in place of the signals' default actions, until the result is disposed of. Ctrl-Break counts as SIGINT. */
export function onSignals(signals: readonly NodeJS.Signals[], handle: (signal: NodeJS.Signals) => void): Disposable {
  const all = SYSTEM === "windows" && signals.includes("SIGINT") ? [...signals, "SIGBREAK" as const] : signals;
  const listener = (signal: NodeJS.Signals): void => handle(signal === "SIGBREAK" ? "SIGINT" : signal);
  for (const signal of all) process.on(signal, listener);
  return {
    [Symbol.dispose]() {
      for (const signal of all) process.off(signal, listener);
    },
  };
}

/** The clean-ups that a signal has started, and that have not ended. */
let cleanUpsRunning = 0;

/**
 * Until the result is disposed of, a signal runs `cleanUp`, and then ends the process as it would have.
 * A second signal does not wait for the clean-up.
 */
export function onInterrupt(cleanUp: () => void | Promise<void>): Disposable {
  const handler = onSignals(
    INTERRUPTS.filter((signal) => !isIgnored(signal)),
    (signal) => {
      cleanUpsRunning++;
      const pending = orUndefined(cleanUp);
      handler[Symbol.dispose]();
      // The last of several handlers finds the default action in force again.
      const end = (): void => {
        cleanUpsRunning--;
        if (cleanUpsRunning === 0 && process.listenerCount(signal) === 0) raise(signal);
      };
      if (pending === undefined) end();
      else pending.then(end, end);
    },
  );
  return handler;
}

/** Sends a signal to this process. On Windows it exits with the code that a shell reports for that. */
export function raise(signal: NodeJS.Signals): void {
  if (SYSTEM === "windows") process.exit(exitCodeOf(signal));
  process.kill(process.pid, signal);
}

/** Throws errors of the system, and `SystemError` on Windows, where Node would kill the process. */
export function sendSignal(id: number, signal: NodeJS.Signals): void {
  requireUnix(signal, "Use a command or a request.");
  process.kill(id, signal);
}

export function isSignal(name: string): name is NodeJS.Signals {
  return Object.hasOwn(constants.signals, name);
}

/** Returns the exit code that a shell reports for a program that has run. */
export function exitCodeOf(end: number | NodeJS.Signals): number {
  return typeof end === "number" ? end : SIGNAL_EXIT + constants.signals[end];
}
