/**
 * Keeps a client from repeating a credential that the server has refused. Vault locks a whole role
 * out after five failures with less than 15 minutes between them, whichever of its clients have sent them.
 */
import { createHash } from "node:crypto";
import { CallError } from "../errors.ts";
import { stringifyJson } from "../json.ts";
import { REJECTING } from "../transport/failure.ts";
import { replyOf } from "../transport/http-failure.ts";
import { refusalOf } from "../transport/http-refusal.ts";
import type { JsonObject } from "../types.ts";
import type { Context } from "./context.ts";

/** The request that shows a credential. */
interface Presented {
  readonly path: string;
  readonly data: JsonObject;
}

/** Each pause is random, between its least length and twice that. */
interface Schedule {
  readonly firstMs: number;
  readonly factor: number;
  readonly maxMs: number;
}

interface Refusal {
  readonly digest: string;
  readonly error: CallError;
  readonly schedule: Schedule;
  readonly leastMs: number;
  readonly untilMs: number;
}

const DAY_MS = 86_400_000;
/** No lockout applies. The remedy may be one that the request does not show, such as a role or a client certificate. */
const HARMLESS: Schedule = { firstMs: 1000, factor: 2, maxMs: 15_000 };
/** A secret ID or a password, whose refusal the server has not counted. */
const UNCOUNTED: Schedule = { ...HARMLESS, maxMs: 150_000 };
/** The server forgets each failure before the next. */
const COUNTED: Schedule = { firstMs: 16 * 60_000, factor: 4, maxMs: 16 * DAY_MS };
/** A secret ID that has worked before. Only a restore brings it back, and those of a fleet often end together. */
const ENDED: Schedule = { ...COUNTED, firstMs: DAY_MS };

export class Refusals {
  readonly #parts: Pick<Context, "clock" | "random">;
  #last: Refusal | undefined;
  #acceptedDigest: string | undefined;

  constructor(parts: Pick<Context, "clock" | "random">) {
    this.#parts = parts;
  }

  /** True if `error` is the refusal of a secret ID or a password. Looking for a new one then costs the server nothing. */
  awaitsCredential(error: unknown): boolean {
    return this.#last !== undefined && this.#last.error === error && this.#last.schedule !== HARMLESS;
  }

  /** Calls `send`, unless the same request was refused and its pause lasts. It then throws that refusal again. */
  async guard<T>({ path, data }: Presented, send: () => Promise<T>): Promise<T> {
    const { clock, random } = this.#parts;
    const digest = createHash("sha256").update(stringifyJson({ path, data })).digest("hex");
    const before = this.#last?.digest === digest ? this.#last : undefined;
    if (before !== undefined && clock.monotonicMs() < before.untilMs) throw before.error;
    try {
      const result = await send();
      [this.#last, this.#acceptedDigest] = [undefined, digest];
      return result;
    } catch (error) {
      if (!(error instanceof CallError) || error.retryable || !REJECTING.has(error.grpcStatus)) throw error;
      const schedule = scheduleOf(data, error, { hasWorked: digest === this.#acceptedDigest, before });
      const { firstMs, factor, maxMs } = schedule;
      const leastMs = before?.schedule === schedule ? Math.min(before.leastMs * factor, maxMs) : firstMs;
      this.#last = { digest, error, schedule, leastMs, untilMs: clock.monotonicMs() + leastMs + random.below(leastMs) };
      throw error;
    }
  }
}

function scheduleOf(
  { secret_id: secretId, password }: JsonObject,
  error: CallError,
  { hasWorked, before }: { readonly hasWorked: boolean; readonly before: Refusal | undefined },
): Schedule {
  if (!secretId && !password) return HARMLESS;
  if (error.subcode === "not_counted") return UNCOUNTED;
  // A locked role, a missing namespace or a gateway without a route says nothing new about the credential.
  if (error.code !== "invalid_request") return before?.schedule ?? UNCOUNTED;
  // A gateway's page may stand for a counted refusal, but does not show that the secret ID has ended.
  const reply = replyOf(error);
  const isFromApi = reply === undefined || refusalOf(reply).isFromApi;
  return secretId && hasWorked && isFromApi ? ENDED : COUNTED;
}
