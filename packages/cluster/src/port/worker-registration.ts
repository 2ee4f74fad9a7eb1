/**
 * Registers a worker as a proposer. The state machine rejects unknown proposers, so a worker's first write waits for
 * its registration. The registration is signed like every command, so it has to wait until the node is unsealed.
 */
import { UnavailableError, type Verdict, type WaitOptions } from "@strongroom/storage";
import { IncarnationFileError } from "../disk/incarnations.ts";
import { INCARNATION_REUSED } from "../state/registration.ts";
import type { Limit } from "./limited-wait.ts";

export interface WorkerRegistrationParts {
  /** Proposes the registration. Throws while the node is sealed. */
  readonly send: (timeoutMs: number) => void;
  readonly limit: Limit;
  /** Called when this worker can never write. */
  readonly onFatal: (error: Error) => void;
}

/** A registration is sent until it is applied, or for a month without a leader. */
const TIMEOUT_MS: number = 30 * 24 * 3_600_000;

export class WorkerRegistration {
  readonly #parts: WorkerRegistrationParts;
  #state: "none" | "asked" | "done" = "none";
  readonly #waiters: ((error: Error | undefined) => void)[] = [];
  #noLeader: Error | undefined;

  constructor(parts: WorkerRegistrationParts) {
    this.#parts = parts;
  }

  /** Undefined once the worker is registered. */
  wait(options: WaitOptions): Promise<void> | undefined {
    if (this.#state === "done") return undefined;
    if (this.#state === "none") {
      this.#parts.send(TIMEOUT_MS);
      this.#state = "asked";
    }
    if (this.#noLeader !== undefined) return Promise.reject(this.#noLeader);
    return new Promise((resolve, reject) => {
      const end = this.#parts.limit(
        options,
        reject,
        () =>
          new UnavailableError(
            "no leader accepted this worker's registration within the deadline; nothing was written, try again",
          ),
      );
      if (end === undefined) return;
      this.#waiters.push((error) => {
        if (!end.close()) return;
        if (error === undefined) resolve();
        else reject(error);
      });
    });
  }

  verdict(verdict: Verdict): void {
    if (verdict.outcome === "applied") {
      this.ended(undefined);
      return;
    }
    const reason = verdict.outcome === "rejected" ? verdict.reason : verdict.outcome;
    this.ended(new UnavailableError(`this node cannot write: ${reason}`));
    if (reason !== INCARNATION_REUSED) return;
    this.#parts.onFatal(
      new IncarnationFileError(
        "The file `incarnation` in the data directory is older than the other files, so the cluster rejects this node's writes. Delete that file and start the server again.",
      ),
    );
  }

  /** Reports that there is no leader: with `error`, all waiting and new writes fail until a call without one. */
  leaderLost(error: Error | undefined): void {
    this.#noLeader = error;
    if (error !== undefined) for (const notify of this.#waiters.splice(0)) notify(error);
  }

  /** After an error the next write tries again. */
  ended(error: Error | undefined): void {
    this.#state = error === undefined ? "done" : "none";
    for (const notify of this.#waiters.splice(0)) notify(error);
  }
}
