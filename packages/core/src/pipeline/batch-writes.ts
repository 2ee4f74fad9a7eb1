/** The writes of a batch. Each passes the stages of a request of its own, and all share one transaction. */
import { callOf, type JsonObject, LogicalError, refused, runCall } from "@strongroom/logical";
import { AuditTrail } from "../audit/audit-trail.ts";
import { enterNamespace } from "../common/namespace.ts";
import { approvalRequired, PermissionDeniedError } from "../request/errors.ts";
import type { CoreResult } from "../request/request.ts";
import { engineResult } from "../request/result.ts";
import { admit, noHandler } from "./admit.ts";
import { identify } from "./identify.ts";
import { authorize } from "./permit.ts";
import { checkRate } from "./rate-limit.ts";
import { RequestBody } from "./request-body.ts";
import type { Attempt, RequestState } from "./request-state.ts";
import { resolve } from "./resolve.ts";
import { enterRoute, routeTo } from "./route.ts";
import { servedPlace } from "./served-place.ts";

/** The token in each namespace. No write of a batch changes it, but after the first one its caches would be bypassed. */
type Bearers = Map<RequestState["namespace"], Attempt["bearer"]>;

const ABANDONED = refused("the write was not made, because its batch has failed");

/** Throws the error of the first write that is refused, and the transaction then commits nothing. */
export async function writeAll(batch: Attempt, writes: ReadonlyMap<string, JsonObject>): Promise<CoreResult[]> {
  const { services, systems, state: whole, tx, meter } = batch;
  const { body: _, idempotencyKey: __, ...shared } = whole.request;
  const announce = services.mounts.recordings.gather(tx, batch.nowMs);
  const results: CoreResult[] = [];
  const bearers: Bearers = new Map();
  whole.parts ??= [];
  for (const part of whole.parts) part.end = undefined;
  for (const [path, body] of writes) {
    await meter.pacer.startStage("handler");
    const number = results.length + 1;
    let part = whole.parts[number - 1];
    try {
      const sent = { ...shared, id: `${shared.id}.${number}`, path, query: new Map(), via: shared.path };
      const route = routeTo(systems, sent, servedPlace(services, tx, services.namespaces.tree(tx, "read"), sent));
      if (part === undefined) {
        part = { ...whole, ...route, body: RequestBody.of(body), trail: new AuditTrail(services, route.request) };
        whole.parts.push(part);
        checkRate(services, part);
      }
      // A write counts once, however often the transaction runs.
      if (part.charged?.refusal !== undefined) throw part.charged.refusal;
      part.end = { result: await write({ ...batch, state: Object.assign(part, route) }, bearers) };
      results.push(part.end.result);
    } catch (error) {
      if (part !== undefined) part.end = { error };
      throw naming(error, `write ${number}: ${path}`);
    } finally {
      meter.pacer.endStage();
      enterNamespace(tx, whole.namespace);
    }
  }
  announce();
  for (const { trail } of whole.parts) await trail.written();
  return results;
}

/** Records the outcome of each write, once. After a `failure` it returns the error to send. */
export async function auditParts(whole: RequestState, failure?: { readonly error: unknown }): Promise<unknown> {
  const parts = whole.parts?.splice(0) ?? [];
  const hasCulprit = parts.some(({ end }) => end !== undefined && "error" in end);
  const recorded = parts.map(({ trail, end = { result: { kind: "empty" } } }) => {
    if (failure === undefined) return trail.response("result" in end ? end.result : { kind: "empty" }, undefined, true);
    return trail.refusal("error" in end ? end.error : hasCulprit ? ABANDONED : failure.error, whole.tookEffect);
  });
  whole.meter?.audited(parts.reduce((sum, { trail }) => sum + trail.bytes, 0));
  await Promise.all(recorded);
  return failure?.error;
}

async function write(batch: Attempt, bearers: Bearers): Promise<CoreResult> {
  const { services, state, tx, mode } = batch;
  enterRoute(services, tx, state);
  const attempt = { ...batch, ...identify(services, tx, state, mode, bearers.get(state.namespace)) };
  bearers.set(state.namespace, attempt.bearer);
  if (attempt.target !== undefined && attempt.target.kind !== "engine") throw notBatchable();
  const resolved = resolve(attempt, "update");
  const permit = authorize(attempt, resolved);
  if (permit.kind === "gated") throw approvalRequired(permit.gate);
  state.trail.request(services.auditTable.settings(tx));
  const admitted = admit(attempt, resolved, permit);
  if (admitted === undefined) throw noHandler(state.request.path);
  const { target, asked, context } = admitted;
  if (target.match?.route.batchable !== true) throw notBatchable();
  const response = await runCall(callOf(target.match, asked), context);
  if (response.kind === "not-found") throw refused("there is no such secret");
  tx.requireRoom();
  return engineResult(response, target.mount.type);
}

function notBatchable(): LogicalError {
  return new LogicalError("unsupported_path", "a batch writes only the secrets of KV mounts", { fromState: true });
}

function naming(error: unknown, write: string): unknown {
  if (error instanceof PermissionDeniedError) {
    return error.subcode === "approval_required"
      ? new PermissionDeniedError(`${error.message} (${write})`, true, error.subcode)
      : new PermissionDeniedError(`permission denied (${write})`);
  }
  if (!(error instanceof LogicalError) || error.code === "overloaded") return error;
  return new LogicalError(error.code, `${error.message} (${write})`, { fromState: true, cause: error });
}
