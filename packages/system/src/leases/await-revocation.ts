/**
 * Waits until the leader has undone the effects of revoked leases, on whichever node got the request: the leases' rows
 * show the progress. Their end was committed before, so nothing is lost if the wait ends early.
 */
import { invalid } from "@strongroom/logical";
import { StrongroomError, sleep } from "@strongroom/runtime";
import {
  KEY_KIND,
  type ReplicatedStore,
  runTransaction,
  type Transaction,
  type WaitOptions,
} from "@strongroom/storage";

/** `done`, `pending`, or the last attempt's error. */
export type Revocation = { readonly state: "done" | "pending" } | { readonly state: "failed"; readonly error: string };

/** The leases are revoked, but their effects were not undone by the request's deadline. */
class RevocationPendingError extends StrongroomError {
  readonly code = "revocation_pending";

  constructor() {
    super(
      "the leases can no longer be used, but revoking them takes longer than this request may; it continues in the background, and sys/leases/lookup shows the remaining ones",
    );
  }
}

/** Leaves time for the response. */
const MARGIN_MS = 500;
/** Vault's clients time out after 60 seconds, whatever the server's own deadline is. */
const MAX_WAIT_MS = 50_000;
/** Share of the wait between two checks: thousands of leases change thousands of times. */
const PAUSE_SHARE = 1 / 20;
const MAX_PAUSE_MS = 250;

/**
 * Calls `look` when leases have changed until it returns `done`. Throws `LogicalError` if an attempt failed, and
 * `RevocationPendingError` shortly before the deadline, after 50 seconds at the latest.
 */
export async function awaitRevocation(
  store: ReplicatedStore,
  wait: WaitOptions,
  look: (tx: Transaction) => Promise<Revocation>,
): Promise<void> {
  const { clock } = store;
  const startMs = clock.monotonicMs();
  const changes = new Changes(store, Math.min(wait.deadlineMs - MARGIN_MS, startMs + MAX_WAIT_MS), wait.signal);
  try {
    for (;;) {
      const seen = changes.next();
      const { result } = await runTransaction(store, look, { mode: "read", ...wait });
      if (result.state === "done") return;
      if (result.state === "failed") throw invalid(`failed to revoke: ${result.error}; retrying`);
      if ((await seen) === "deadline") throw new RevocationPendingError();
      wait.signal?.throwIfAborted();
      const pauseMs = Math.min((clock.monotonicMs() - startMs) * PAUSE_SHARE, MAX_PAUSE_MS);
      if (pauseMs >= 1) await sleep(store.timers, pauseMs);
    }
  } finally {
    changes.close();
  }
}

/** Reports changes of leases, the deadline, and a disconnected client. */
class Changes {
  readonly #closers: (() => void)[];
  #wake: ((what: "change" | "deadline") => void) | undefined;
  #late = false;

  constructor(store: ReplicatedStore, deadlineMs: number, signal: AbortSignal | undefined) {
    const stop = (): void => this.#wake?.("change");
    signal?.addEventListener("abort", stop);
    const afterMs = Math.max(0, deadlineMs - store.clock.monotonicMs());
    this.#closers = [
      () => signal?.removeEventListener("abort", stop),
      store.onInvalidation((event) => {
        if (event.type === "all" || event.keys.some((key) => key[0] === KEY_KIND.index)) this.#wake?.("change");
      }, "awaited"),
      store.timers.after(afterMs, () => {
        this.#late = true;
        this.#wake?.("deadline");
      }),
    ];
  }

  /** The next event after this call. */
  next(): Promise<"change" | "deadline"> {
    return new Promise((resolve) => {
      if (this.#late) resolve("deadline");
      else this.#wake = resolve;
    });
  }

  close(): void {
    for (const close of this.#closers) close();
  }
}
