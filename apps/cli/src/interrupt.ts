/** Lets a command remove its unfinished files when a signal ends it. */
import { orUndefined } from "@strongroom/runtime";
import { isIgnored } from "./ignored-signals.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Until the result is disposed of, a signal runs `cleanUp`, and then ends the process as it would have. */
export function onInterrupt(cleanUp: () => void): Disposable {
  const signals = SIGNALS.filter((signal) => !isIgnored(signal));
  const dispose = (): void => {
    for (const signal of signals) process.off(signal, handle);
  };
  const handle = (signal: NodeJS.Signals): void => {
    orUndefined(cleanUp);
    dispose();
    // The last of several handlers finds the default action in force again.
    if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
  };
  for (const signal of signals) process.on(signal, handle);
  return { [Symbol.dispose]: dispose };
}
