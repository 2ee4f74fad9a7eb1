/**
 * The queue of challenges to validate. The node that receives a client's answer makes the first attempt at once. The leader
 * makes the others, and the first too if that node dies.
 */
import {
  type EngineTransactions,
  type JobKind,
  JsonRow,
  type LogicalStorage,
  type RequestContext,
} from "@strongroom/logical";
import type { Challenge, Validator } from "./challenges/challenge.ts";
import { validateDns } from "./challenges/dns-01.ts";
import { validateHttp } from "./challenges/http-01.ts";
import { validateTlsAlpn } from "./challenges/tls-alpn-01.ts";
import { ACME_SETTINGS, type AcmeSettings } from "./config-row.ts";
import {
  type Authorization,
  type AuthorizationRef,
  authorizationId,
  type ChallengeType,
  readOrder,
  writeAuthorization,
} from "./order-row.ts";
import { AcmeProblem, type ProblemDocument } from "./problem.ts";

export interface Validation {
  readonly ref: AuthorizationRef;
  readonly challenge: Challenge;
  readonly failures: number;
  readonly dueMs: number;
}

const QUEUE = "acme/validations/";
const VALIDATORS: Readonly<Record<ChallengeType, Validator>> = {
  "http-01": validateHttp,
  "dns-01": validateDns,
  "tls-alpn-01": validateTlsAlpn,
};
/** Below the ten seconds that the least patient clients wait for a response. */
const ATTEMPT_LIMIT_MS = 8000;
/** The pause grows by this much with each failure, to 75 seconds in all, so that slow DNS can catch up. */
export const RETRY_MS = 5000;
const MAX_ATTEMPTS = 6;
/** Clients choose the hosts, so a lane for each would be without bound. */
const LANES = 16;
/** A validation waits while ACME is disabled. */
const DISABLED_PAUSE_MS = 60_000;

const ROW = new JsonRow<Validation>("a validation", { format: 1 });

/** The caller makes the first attempt after its commit. */
export function enqueueValidation(
  { storage, nowMs }: RequestContext,
  ref: AuthorizationRef,
  challenge: Challenge,
): Validation {
  const validation = { ref, challenge, failures: 0, dueMs: nowMs + ATTEMPT_LIMIT_MS + RETRY_MS };
  ROW.write(storage, pathOf(validation), validation);
  return validation;
}

/** Returns the authorization afterwards, unless its order has been deleted. */
export async function attemptValidation(
  context: EngineTransactions,
  settings: AcmeSettings,
  validation: Validation,
): Promise<Authorization | undefined> {
  const { challenge } = validation;
  const signal = AbortSignal.any([context.signal, AbortSignal.timeout(ATTEMPT_LIMIT_MS)]);
  let error: ProblemDocument | undefined;
  try {
    await VALIDATORS[challenge.type](challenge, { settings, signal });
  } catch (thrown) {
    // Every failure counts as an attempt: a challenge that stayed due would block the queue.
    error = (
      thrown instanceof AcmeProblem
        ? thrown
        : new AcmeProblem("incorrectResponse", "the response to the challenge cannot be read")
    ).document;
  }
  return context.write((storage) => record(storage, validation, { error, nowMs: context.nowMs() }));
}

export const ACME_VALIDATIONS: JobKind = {
  rows: QUEUE,
  onlyReads: true,
  plan(storage, name) {
    const validation = ROW.read(storage, QUEUE + name);
    return validation && { dueMs: validation.dueMs, lane: `acme/${Math.floor(validation.dueMs) % LANES}` };
  },
  async run(context, name) {
    const { settings, validation } = await context.read((storage) => ({
      settings: ACME_SETTINGS.read(storage),
      validation: ROW.read(storage, QUEUE + name),
    }));
    if (validation !== undefined && settings.enabled) await attemptValidation(context, settings, validation);
    return context.nowMs() + DISABLED_PAUSE_MS;
  },
};

function record(
  storage: LogicalStorage,
  validation: Validation,
  { error, nowMs }: { readonly error: ProblemDocument | undefined; readonly nowMs: number },
): Authorization | undefined {
  const { ref } = validation;
  const order = readOrder(storage, ref);
  const before = order?.authorizations[ref.index];
  // Another node has recorded this attempt.
  if (storage.get(pathOf(validation)) === undefined) return before;
  storage.delete(pathOf(validation));
  if (order === undefined || before?.status !== "pending") return before;
  const failures = validation.failures + 1;
  const next = { ...validation, failures, dueMs: nowMs + failures * RETRY_MS };
  const after: Authorization =
    error === undefined
      ? { ...before, error, status: "valid", validatedMs: nowMs }
      : { ...before, error, status: next.failures < MAX_ATTEMPTS ? "pending" : "invalid" };
  if (after.status === "pending") ROW.write(storage, pathOf(next), next);
  writeAuthorization(storage, order, ref.index, after);
  return after;
}

/** The queue is in the order of the times. */
function pathOf({ ref, dueMs }: Validation): string {
  return `${QUEUE}${String(Math.floor(dueMs)).padStart(15, "0")}-${authorizationId(ref)}`;
}
