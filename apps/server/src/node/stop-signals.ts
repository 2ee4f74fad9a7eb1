/**
 * Lets a signal stop a node that is still waiting to start. The first process of a container ignores a signal that has no
 * handler. All that a node waits for survives a crash, so it exits at once.
 */
const STOP_SIGNALS = ["SIGINT", "SIGTERM"] as const;

/** Leaves a signal alone that has a handler, as in a running node. */
export function exitOnStopSignals(): void {
  for (const signal of STOP_SIGNALS) if (process.listenerCount(signal) === 0) process.on(signal, exit);
}

export function releaseStopSignals(): void {
  for (const signal of STOP_SIGNALS) process.off(signal, exit);
}

function exit(): void {
  process.exit(0);
}
