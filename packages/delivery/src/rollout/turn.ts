/** The requests for one turn. A result that the cluster has not received is sent again until it has. */
import { type JsonObject, ResponseError } from "@strongroom/client/http";
import { asError, backoffMs, randomUuid, sleep } from "@strongroom/runtime";
import type { FolderNames, KvVersion } from "../difference.ts";
import type { DeliveryParts } from "../types.ts";

export type Answer = "granted" | "waiting" | "stopped";
/** What an instance has after its turn. */
export type Taken = { readonly secrets: readonly KvVersion[]; readonly folders: readonly FolderNames[] };
export type Result =
  | ({ readonly result: "healthy"; readonly kept?: readonly KvVersion[] } & Taken)
  | { readonly result: "unused" }
  | { readonly result: "failed"; readonly reason: string };

export interface TurnParts extends Omit<DeliveryParts, "http"> {
  /** Calls `sys/rollouts/VERB` for this instance and its group. */
  readonly call: (verb: string, data: JsonObject, deadlineMs?: number) => Promise<JsonObject>;
  /** Aborts when nothing may be sent any more. */
  readonly closed: AbortSignal;
  readonly onError: (error: Error) => void;
}

export const NOTHING: Taken = { secrets: [], folders: [] };
/** The cluster's limit for one list. */
export const LISTED_MAX = 256;

const BACKOFF_MS_MAX = 5000;

export class Turn {
  readonly #parts: TurnParts;
  /** The ID stays, so that a later success clears an earlier failure. */
  readonly #id: string;
  /** False if the last answer was a refusal. A request without an answer may have been granted. */
  #mayBeHeld = false;
  #owed: Result | undefined;
  #sending: Promise<void> | undefined;

  constructor(parts: TurnParts) {
    this.#parts = parts;
    this.#id = randomUuid(parts.entropy);
  }

  /** Resolves when no result is owed, or nothing may be sent any more. */
  get settled(): Promise<void> {
    return Promise.resolve(this.#sending);
  }

  /** Throws `CallError` and `ResponseError`. */
  async ask(terms: JsonObject, deadlineMs: number): Promise<Answer> {
    // The last result would give the new turn back.
    if (this.#owed !== undefined) return "waiting";
    this.#mayBeHeld = true;
    const body = await this.#parts.call("take", { ...terms, turn: this.#id }, deadlineMs);
    const state = (body["data"] as JsonObject | undefined)?.["state"];
    if (state !== "granted" && state !== "waiting" && state !== "stopped") {
      throw new ResponseError("sys/rollouts/take returned no state");
    }
    this.#mayBeHeld = state === "granted";
    return state;
  }

  giveBack(result: Result): void {
    if (result.result === "unused" && !this.#mayBeHeld) return;
    this.#mayBeHeld = false;
    this.#owed = result;
    this.#sending ??= this.#send();
  }

  async #send(): Promise<void> {
    const sendOwed = async (): Promise<void> => {
      const owed = this.#owed;
      await this.#parts.call("finish", { ...owed, turn: this.#id });
      if (this.#owed === owed) this.#owed = undefined;
    };
    do await insist(this.#parts, sendOwed);
    while (this.#owed !== undefined && !this.#parts.closed.aborted);
    this.#sending = undefined;
  }
}

/** Repeats `attempt` until it succeeds, or nothing may be sent any more. */
export async function insist(parts: TurnParts, attempt: () => Promise<unknown>): Promise<void> {
  for (let failures = 0; ; failures++) {
    try {
      await attempt();
      return;
    } catch (error) {
      if (parts.closed.aborted) return;
      parts.onError(asError(error));
      await sleep(parts.timers, backoffMs(parts, { failures, maxMs: BACKOFF_MS_MAX }), parts.closed);
    }
  }
}
