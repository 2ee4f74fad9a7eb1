/** The writes of a batch. Each passes the stages of a request of its own, and all share one transaction. */
import { callOf, LogicalError, type LogicalResponse, refused } from "@strongroom/logical";
import { type Gate, includesGate, joinedGate } from "@strongroom/policy";
import { equalBytes } from "@strongroom/runtime";
import { AuditTrail } from "../audit/audit-trail.ts";
import { enterNamespace } from "../common/namespace.ts";
import type { ApprovedAuthor, BatchWrite, WriteBatch } from "../endpoint/batch-writer.ts";
import { approvalRequired, PermissionDeniedError } from "../request/errors.ts";
import type { CoreRequest, CoreResult } from "../request/request.ts";
import { engineResult } from "../request/result.ts";
import { type Admitted, admit, noHandler } from "./admit.ts";
import { noteEmergency } from "./emergency.ts";
import { requireMayWait } from "./gate.ts";
import { callHandler } from "./handler.ts";
import { identify } from "./identify.ts";
import { authorize, type Permit } from "./permit.ts";
import { checkRate } from "./rate-limit.ts";
import { watchRehearsal } from "./rehearsal-write.ts";
import { RequestBody } from "./request-body.ts";
import type { Attempt, RequestState } from "./request-state.ts";
import { type Resolved, resolve } from "./resolve.ts";
import { enterRoute, routeTo } from "./route.ts";
import { servedPlace } from "./served-place.ts";
import { watchDeletion } from "./trash-deletion.ts";

/** A write that its policies allow, perhaps only with approval. */
interface Authorized {
  readonly attempt: Attempt;
  readonly resolved: Resolved;
  readonly permit: Permit;
}

const ABANDONED = refused("the write was not made, because its batch has failed");
const PLANNED = { result: { kind: "empty" } } as const;

export class BatchOfWrites implements WriteBatch {
  readonly #batch: Attempt;
  readonly #writes: readonly BatchWrite[];
  readonly #author: ApprovedAuthor | undefined;
  /** The token in each namespace. No write of a batch changes it, but after the first one its caches would be bypassed. */
  readonly #bearers = new Map<RequestState["namespace"], Attempt["bearer"]>();
  #isPlan = false;

  constructor(batch: Attempt, writes: readonly BatchWrite[], author: ApprovedAuthor | undefined) {
    this.#batch = batch;
    this.#writes = writes;
    this.#author = author;
  }

  async gate(): Promise<Gate | undefined> {
    return joinedGate(await this.#each(({ permit }) => (permit.kind === "gated" ? permit.gate : undefined)));
  }

  async write(passed?: Gate): Promise<CoreResult[]> {
    const results = await this.#asOneChange((authorized) => write(authorized, passed));
    for (const { trail } of this.#batch.state.parts ?? []) await trail.written();
    return results;
  }

  async rehearse(): Promise<void> {
    await this.#planning(() =>
      this.#asOneChange(({ attempt, resolved, permit }) => {
        if (permit.kind === "gated") throw approvalRequired(permit.gate);
        return runHandler(attempt, admitBatchable({ attempt, resolved, permit }));
      }),
    );
  }

  plannedGate(): Promise<Gate | undefined> {
    return this.#planning(() => this.gate());
  }

  async hold<T extends { readonly result: CoreResult }>(
    gate: Gate,
    store: (request: CoreRequest) => Promise<T>,
  ): Promise<T> {
    const { services, state, tx } = this.#batch;
    requireMayWait(state.request, gate);
    const held = await store(state.request);
    for (const part of state.parts ?? []) {
      await tx.pacer.step(part.write?.body.bytes().length);
      part.trail.setHeld(true);
      part.trail.request(services.auditTable.settings(tx));
      part.end = held;
    }
    for (const { trail } of state.parts ?? []) await trail.written();
    return held;
  }

  /** A plan has no effect, so its writes are recorded only with the response. */
  async #planning<T>(work: () => Promise<T>): Promise<T> {
    this.#isPlan = true;
    try {
      return await work();
    } finally {
      this.#isPlan = false;
      for (const part of this.#batch.state.parts ?? []) part.end ??= PLANNED;
    }
  }

  /** Works like `#each`, and makes the writes one change for watchers and for the log. */
  async #asOneChange<T>(step: (authorized: Authorized) => Promise<T>): Promise<T[]> {
    const { services, tx, nowMs } = this.#batch;
    const announce = services.mounts.recordings.gather(tx, nowMs);
    const change = services.changes.gather(tx);
    const results = await this.#each((authorized) => {
      change.next(authorized.attempt.state.write?.summary);
      return step(authorized);
    });
    announce();
    change.finish();
    return results;
  }

  /** Authorizes the writes in their order, and runs `step` after each. */
  async #each<T>(step: (authorized: Authorized) => T | Promise<T>): Promise<T[]> {
    const { state: whole, tx, meter } = this.#batch;
    const results: T[] = [];
    for (const [index, given] of this.#writes.entries()) {
      await meter.pacer.startStage("handler");
      try {
        results.push(await step(this.#authorize(this.#partOf(given, index), given)));
      } catch (error) {
        const part = whole.parts?.[index];
        if (part !== undefined) part.end = { error };
        throw naming(error, `write ${index + 1}: ${given.path}`);
      } finally {
        meter.pacer.endStage();
        enterNamespace(tx, whole.namespace);
      }
    }
    return results;
  }

  /** Returns the state of a write, which outlasts a run of the transaction. */
  #partOf(given: BatchWrite, index: number): RequestState {
    const { services, systems, state: whole, tx } = this.#batch;
    const { path, operation, body, query = new Map() } = given;
    const shared = this.#sharedRequest();
    const own = { id: `${shared.id}.${index + 1}`, operation, path, query, via: shared.path };
    const sent = { ...shared, ...own, ...(operation === "patch" && { contentType: "application/merge-patch+json" }) };
    const route = routeTo(systems, sent, servedPlace(services, tx, services.namespaces.tree(tx, "read"), sent));
    whole.parts ??= [];
    let part = whole.parts[index];
    if (part === undefined) {
      part = { ...whole, ...route, body: RequestBody.of(body), trail: new AuditTrail(services, route.request) };
      whole.parts.push(part);
      part.trail.isPlanned = this.#isPlan;
      checkRate(services, part);
    } else if (part.write !== undefined && !equalBytes(part.write.body.bytes(), body.bytes())) {
      part.trail.startAgain("the secret has changed, so the write starts again");
    }
    // A write counts once, however often the transaction runs.
    if (part.charged?.refusal !== undefined) throw part.charged.refusal;
    part.trail.justification = this.#author?.justification ?? whole.trail.justification;
    return Object.assign(part, route, { body: RequestBody.of(body), write: given });
  }

  #sharedRequest(): CoreRequest {
    const { body: _body, idempotencyKey: _key, wrapTtlSeconds: _ttl, ...shared } = this.#batch.state.request;
    if (this.#author?.bearer === undefined) return shared;
    const { token: _token, header: _header, ...anonymous } = shared;
    return { ...anonymous, namespace: this.#author.namespace };
  }

  #authorize(state: RequestState, { operation, refusal }: BatchWrite): Authorized {
    const { services, tx, mode, nowMs } = this.#batch;
    state.trail.isAuthorized = false;
    enterRoute(services, tx, state);
    const known = this.#author?.bearer ?? this.#bearers.get(state.namespace);
    // The versions of one change have its time.
    const attempt = { ...this.#batch, state, ...identify(services, tx, state, mode, known), nowMs };
    this.#bearers.set(state.namespace, attempt.bearer);
    if (attempt.target !== undefined && attempt.target.kind !== "engine") throw notBatchable();
    const resolved = resolve(attempt, operation);
    const permit = authorize(attempt, resolved);
    state.trail.isAuthorized = true;
    if (refusal !== undefined) throw refusal;
    return { attempt, resolved, permit };
  }
}

/** Records the outcome of each write, once. After a `failure` it returns the error to send. */
export async function auditParts(whole: RequestState, failure?: { readonly error: unknown }): Promise<unknown> {
  const parts = whole.parts?.splice(0) ?? [];
  const hasCulprit = parts.some(({ end }) => end !== undefined && "error" in end);
  const recorded = parts.map(({ trail, end }) => {
    if (end !== undefined && "error" in end) return trail.refusal(end.error, whole.tookEffect);
    if (failure !== undefined || end === undefined)
      return trail.refusal(failure === undefined || hasCulprit ? ABANDONED : failure.error, whole.tookEffect);
    return trail.response(end.result, end.result.kind === "data" ? end.result.wrap : undefined, true);
  });
  whole.meter?.audited(parts.reduce((sum, { trail }) => sum + trail.bytes, 0));
  await Promise.all(recorded);
  return failure?.error;
}

async function write({ attempt, resolved, permit }: Authorized, passed: Gate | undefined): Promise<CoreResult> {
  const { services, state, tx } = attempt;
  if (permit.kind === "gated" && !includesGate(passed, permit.gate)) throw approvalRequired(permit.gate);
  if (permit.kind === "permitted" && permit.emergency) noteEmergency(state, permit.emergency);
  state.trail.setHeld(false);
  state.trail.request(services.auditTable.settings(tx));
  const admitted = admitBatchable({ attempt, resolved, permit });
  const result = engineResult(await runHandler(attempt, admitted), admitted.target.mount.type);
  state.end = { result };
  return result;
}

function admitBatchable({ attempt, resolved, permit }: Authorized): Admitted {
  const admitted = admit(attempt, resolved, permit);
  if (admitted === undefined) throw noHandler(attempt.state.request.path);
  const batchable = admitted.target.match?.route.batchable;
  if (batchable !== true && batchable !== admitted.asked.operation) throw notBatchable();
  return admitted;
}

async function runHandler(
  attempt: Attempt,
  admitted: Admitted,
): Promise<Exclude<LogicalResponse, { kind: "not-found" }>> {
  const deletion = watchDeletion(attempt, admitted);
  const call = callOf(admitted.target.match, admitted.asked);
  const response = await callHandler(attempt, deletion?.admitted ?? admitted, call);
  if (response.kind === "not-found") throw refused("there is no such secret");
  deletion?.finish(response);
  if (attempt.tx.dirty) watchRehearsal(attempt, admitted);
  attempt.tx.requireRoom();
  return response;
}

function notBatchable(): LogicalError {
  return new LogicalError("unsupported_path", "a batch writes only the secrets of KV mounts", { fromState: true });
}

function naming(error: unknown, write: string): unknown {
  if (error instanceof PermissionDeniedError) {
    return error.subcode === "approval_required" ||
      error.subcode === "no_approver" ||
      error.subcode === "protected_folder"
      ? new PermissionDeniedError(`${error.message} (${write})`, true, error.subcode)
      : new PermissionDeniedError(`permission denied (${write})`);
  }
  if (!(error instanceof LogicalError) || error.code === "overloaded") return error;
  return new LogicalError(error.code, `${error.message} (${write})`, { fromState: true, cause: error });
}
