/** The end of a request, whatever it is: its audit records, and what it has drawn on its client's budgets. */
import type { CoreServices } from "../endpoint/services.ts";
import { QuotaError } from "../quotas/quota-error.ts";
import { quotaViolations } from "../quotas/quota-metrics.ts";
import type { CoreResult } from "../request/request.ts";
import { auditParts } from "./batch-writes.ts";
import { countFailedLogin } from "./login-metrics.ts";
import type { RequestState } from "./request-state.ts";

const NO_DATA: CoreResult = { kind: "empty" };

/** Records the response in its client's turn. Throws if the client must not get it. */
export function recordResponse(state: RequestState, result: CoreResult): Promise<void> {
  const turn = state.meter?.pacer.startStage("response");
  if (turn === undefined && state.parts === undefined) return writeResponse(state, result);
  return (async () => {
    if (turn !== undefined) await turn;
    if (state.parts !== undefined) await auditParts(state);
    await writeResponse(state, result);
  })();
}

/** Counts and records a failure. Returns the error to send. */
export async function recordFailure(
  { dependencies: { metrics } }: CoreServices,
  state: RequestState,
  thrown: unknown,
): Promise<unknown> {
  const { answered, loginMethod, trail } = state;
  if (answered !== undefined) {
    // It is the record of the response that has failed.
    if (answered.kind === "stream") await answered.body[Symbol.asyncIterator]().return?.();
    return thrown;
  }
  const error = state.parts === undefined ? thrown : await auditParts(state, { error: thrown });
  if (error instanceof QuotaError) {
    quotaViolations(metrics, error.violation).add();
    if (!error.violation.isAudited) return error;
  }
  if (loginMethod !== undefined) countFailedLogin(metrics, loginMethod, error);
  const recorded = trail.refusal(error, state.tookEffect);
  state.meter?.audited(trail.bytes);
  return recorded;
}

/**
 * Charges the work of sending, and returns the request's memory or leaves it to the listener. Returns a promise if the
 * request must wait for its client's turn.
 */
export function settle({ meter, request }: RequestState, end: "response" | "failure"): Promise<void> | undefined {
  if (meter === undefined) return undefined;
  if (end === "failure") return meter.refuse();
  if (request.batch !== undefined) meter.keepResultOnly();
  const sending = request.batch === undefined ? meter.send() : undefined;
  if (request.holds !== undefined) request.holds.push(meter);
  else if (sending === undefined) meter.release();
  else return sending.then(() => meter.release());
  return sending;
}

function writeResponse(state: RequestState, result: CoreResult): Promise<void> {
  const { meter, trail, request } = state;
  request.batch?.accept(result);
  state.answered = result;
  const audited = state.system?.declared?.omitsAuditedData ? NO_DATA : (state.unwrapped ?? result);
  const recorded = trail.response(audited, result.kind === "data" ? result.wrap : undefined, state.tookEffect);
  meter?.pacer.endStage();
  meter?.audited(trail.bytes);
  request.batch?.audited(trail.bytes);
  return recorded;
}
