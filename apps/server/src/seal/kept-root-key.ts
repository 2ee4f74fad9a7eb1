/** Unseals a node that has restarted its threads to replace its table, with the root key that it had before. */
import type { Barrier } from "@strongroom/barrier";
import { asError, type Logger, sleep, type Timers } from "@strongroom/runtime";

export interface KeptRootKeyParts {
  readonly barrier: Pick<Barrier, "sealed">;
  /** Proves the state and unseals the node. */
  readonly open: (rootKey: Uint8Array) => Promise<void>;
  readonly signal: AbortSignal;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The proof may need a member that has not connected again yet. */
const ATTEMPTS = 30;
const PAUSE_MS = 1_000;

/** Wipes `rootKey`. Never rejects: the node then stays sealed, as after any start. */
export async function unsealAgain(rootKey: Uint8Array, parts: KeptRootKeyParts): Promise<void> {
  const { barrier, open, signal, timers, logger } = parts;
  for (let attempt = 1; attempt <= ATTEMPTS && barrier.sealed && !signal.aborted; attempt++) {
    try {
      await open(rootKey);
    } catch (error) {
      if (attempt === ATTEMPTS) logger.warn("this node stays sealed", { error: asError(error) });
      else await sleep(timers, PAUSE_MS);
    }
  }
  rootKey.fill(0);
}
