/** The draws of one request on the ledger: its memory, its CPU time and its audit records. */
import type { PasswordHasher } from "@strongroom/logical";
import { deadlinePassed } from "./budget-error.ts";
import { type Budgets, NEVER_ABORTED } from "./budgets.ts";
import type { Account } from "./pool.ts";
import { SLICE_MS } from "./turns.ts";
import type { WorkPacer } from "./work-pacer.ts";

/** Memory that stays on a client's account until the listener has sent the response, or the client has gone. */
export interface ResponseHold {
  /** Idempotent. */
  release(): void;
}

/** Releases the holds and empties their list. */
export function releaseAll(holds: ResponseHold[]): void {
  for (let hold = holds.pop(); hold !== undefined; hold = holds.pop()) hold.release();
}

interface MeteredRequest {
  readonly body?: Uint8Array;
  readonly deadlineMs: number;
  readonly signal?: AbortSignal;
}

/** The memory of a request in progress, which also covers a small result. */
const REQUEST_BYTES = 4096;
/** A longer body has a share of the listeners' own limit. */
const SMALL_BODY_BYTES = 64 * 1024;
/** Estimates for the work that the meter does not time: the checks of a request, its body, and sending its result. */
const REQUEST_MS = 0.015;
const REFUSAL_MS = 0.15;
const BODY_BYTES_A_MS = 20_000;
const RESULT_BYTES_A_MS = 500_000;

export class Meter implements ResponseHold {
  readonly pacer: WorkPacer;
  readonly #budgets: Budgets;
  readonly #account: Account;
  readonly #request: MeteredRequest;
  #heldBytes: number;
  #resultBytes = 0;

  /** Throws `BudgetError` if the account has no room for another request. */
  constructor(budgets: Budgets, account: Account, request: MeteredRequest) {
    this.pacer = budgets.pacer(account, request);
    this.#budgets = budgets;
    this.#account = account;
    this.#request = request;
    this.#heldBytes = REQUEST_BYTES + Math.min(request.body?.length ?? 0, SMALL_BODY_BYTES);
    budgets.audit.check(account, budgets.clock.monotonicMs());
    budgets.responses.draw(account, this.#heldBytes);
  }

  /** Returns a promise if the request must wait before it begins. It rejects at the deadline, or if it is cancelled. */
  begin(): Promise<void> | undefined {
    const { turns, clock } = this.#budgets;
    const { body, deadlineMs, signal } = this.#request;
    const costMs = REQUEST_MS + (body?.length ?? 0) / BODY_BYTES_A_MS;
    if (!turns.isBusy(this.#account)) {
      turns.spend(this.#account, costMs);
      return undefined;
    }
    return turns.wait(this.#account, () => {
      signal?.throwIfAborted();
      if (clock.monotonicMs() > deadlineMs) throw deadlinePassed();
      turns.spend(this.#account, costMs);
    });
  }

  /** Charges the size of the request's audit records. */
  audited(bytes: number): void {
    if (bytes > 0) this.#budgets.audit.add(this.#account, bytes);
  }

  /** Counts the result in place of an earlier one. Throws `BudgetError` if there is no room, unless it `isFinal`. */
  holdResult(bytes: number, isFinal: boolean): void {
    this.#resultBytes = bytes;
    const more = bytes - this.#heldBytes;
    if (more <= 0) return;
    const { responses } = this.#budgets;
    if (isFinal) responses.add(this.#account, more);
    else responses.draw(this.#account, more);
    this.#heldBytes = bytes;
  }

  /** Notes the size of a result whose parts are held by the reads of its batch. */
  noteResult(bytes: number): void {
    this.#resultBytes = bytes;
  }

  /** Charges the encoding of the result, which must follow at once. Returns a promise if that needs a turn of its own. */
  send(): Promise<void> | undefined {
    if (this.#resultBytes <= REQUEST_BYTES) return undefined;
    const { turns } = this.#budgets;
    const costMs = this.#resultBytes / RESULT_BYTES_A_MS;
    if (costMs < SLICE_MS) return turns.take(this.#account, costMs, "response");
    return turns.wait(this.#account, () => turns.spend(this.#account, costMs), "response");
  }

  /** Returns the memory and charges the refusal, since thousands of requests end at once when their connection closes. */
  refuse(): Promise<void> | undefined {
    this.release();
    return this.#budgets.turns.take(this.#account, REFUSAL_MS, "response");
  }

  /** Returns all memory but that of the result, which waits for the other reads of its batch. */
  keepResultOnly(): void {
    this.#budgets.responses.add(this.#account, this.#resultBytes - this.#heldBytes);
    this.#heldBytes = this.#resultBytes;
  }

  release(): void {
    if (this.#heldBytes > 0) this.#budgets.responses.add(this.#account, -this.#heldBytes);
    this.#heldBytes = 0;
  }

  /** Returns a hasher that uses the client's share of the queue, in which tenants alternate. */
  hasher(kdf: PasswordHasher): PasswordHasher {
    const { passwords, passwordSlots } = this.#budgets;
    const account = this.#account;
    const queued = async <T>(work: () => Promise<T>): Promise<T> => {
      passwords.draw(account, 1);
      try {
        return await passwordSlots.use(this.#request.signal ?? NEVER_ABORTED, work, account.tenant);
      } finally {
        passwords.add(account, -1);
      }
    };
    return {
      hash: (password) => queued(() => kdf.hash(password)),
      verify: (password, hash) => queued(() => kdf.verify(password, hash)),
    };
  }
}
