/** Applies a held write to secrets in the transaction of its last approval, with the rights that its author has then (ADR 140). */

import type { ApprovedCall } from "@strongroom/core/endpoint";
import { encodeAnswer } from "@strongroom/core/pipeline";
import { type CoreResult, type JsonMembers, PermissionDeniedError, plainMessage } from "@strongroom/core/request";
import { type Bearer, decodeTokenEntry } from "@strongroom/core/token";
import { LogicalError } from "@strongroom/logical";
import { assert } from "@strongroom/runtime";
import { TooLargeError } from "@strongroom/storage";
import { type Applier, prepareChange } from "./held-change.ts";
import type { FoundRequest } from "./held-requests.ts";
import { notify } from "./notices.ts";
import { changedGate, end } from "./obstacle.ts";
import type { HeldRequest, Payload } from "./request-rows.ts";
import { sentCall } from "./run-held.ts";

interface Obstacle {
  /** The reason why the request can never run. */
  readonly obstacle: string;
}

/** The request with what it has written, and the response that its author would have got without a gate. */
type Applied = { readonly request: HeldRequest; readonly result: CoreResult } | Obstacle | "needs-prepare";
type Prepared = { readonly value: unknown } | Obstacle;

/** True if the request has all of its approvals, and its author does not run it. */
export function isReadyToApply({ requests, request }: FoundRequest): boolean {
  return (
    request.subject.kind === "call" && !!request.subject.appliesOnApproval && requests.stateOf(request) === "approved"
  );
}

/**
 * Makes the write and ends its request. If the author's rights or the stored secrets rule that out, the request ends with the
 * reason. Any other failure is thrown, so that the approval can be repeated. The transaction has not written yet.
 */
export async function applyApproved(applier: Applier, found: FoundRequest): Promise<HeldRequest | "needs-prepare"> {
  const { requests } = found;
  const { services, context } = applier;
  const applied = await asAuthor(applier, found, (payload, author) =>
    (payload.change ? applyChange : applyCall)(applier, found, payload, author),
  );
  if (applied === "needs-prepare") return applied;
  if ("obstacle" in applied) {
    // A handler may have written before it refused.
    requests.tx.discardWrites();
    services.dependencies.barrier.answeredList(requests.tx);
    return end(found, applied.obstacle).request;
  }
  const { path = "", wrapTtlSeconds } = requests.payloadOf(found.request) ?? {};
  const response = { path, wrapTtlSeconds, answer: Buffer.from(encodeAnswer(applied.result)).toString("base64") };
  const done = requests.close(
    { ...applied.request, appliedIn: context.request.id },
    { state: "done", entityId: context.token.entityId, reason: "" },
    response,
  );
  notify(requests, done, "approved");
  return done;
}

/** Runs the part of a write that cannot be in a transaction that writes, such as the listing of a folder. */
export function prepareApproved(applier: Applier, found: FoundRequest): Promise<Prepared> {
  return asAuthor(applier, found, async (payload, bearer) => ({
    value: await callOf(applier, found, payload, bearer).prepare(),
  }));
}

async function asAuthor<T>(
  { services }: Applier,
  { requests, request }: FoundRequest,
  body: (payload: Payload, author: Bearer) => Promise<T>,
): Promise<T | Obstacle> {
  const payload = requests.payloadOf(request);
  const stored = payload?.author ?? payload?.change?.author;
  if (payload === undefined || stored === undefined) return { obstacle: "its namespace is sealed, locked or deleted" };
  const token = decodeTokenEntry(Buffer.from(stored.token, "base64"));
  const author = services.standing.bearerOf(requests.tx, stored.delegation, token);
  if ("gone" in author) return { obstacle: `its author has lost access: ${author.gone}` };
  try {
    return await body(payload, author);
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return { obstacle: `its author can no longer make it: ${plainMessage(error)}` };
  }
}

async function applyChange(applier: Applier, found: FoundRequest, payload: Payload, author: Bearer): Promise<Applied> {
  const { change } = payload;
  assert(change !== undefined, "the request is a change");
  const readiness = await prepareChange(applier, found, { ...payload, change }, author);
  if ("obstacle" in readiness) return readiness;
  const request = await readiness.apply();
  const data = { secrets: request.applied ?? [] };
  return { request, result: { kind: "data", status: 200, data, mountType: applier.context.mount.type } };
}

async function applyCall(applier: Applier, found: FoundRequest, payload: Payload, author: Bearer): Promise<Applied> {
  const { requests, request } = found;
  const prepared = applier.context.prepared as Prepared | undefined;
  if (prepared !== undefined && "obstacle" in prepared) return prepared;
  const call = callOf(applier, found, payload, author);
  const missing = requests.missing(request, (await call.gate())?.factors ?? []);
  if (missing.length > 0) return { obstacle: changedGate(found, missing) };
  const result = await call.run(prepared);
  if (result === undefined) return "needs-prepare";
  const version = result.kind === "data" ? (result.data as JsonMembers | null)?.["version"] : undefined;
  return { request: typeof version === "number" ? { ...request, writtenVersion: version } : request, result };
}

function callOf({ context }: Applier, found: FoundRequest, payload: Payload, bearer: Bearer): ApprovedCall {
  const { requests, request } = found;
  const justification = requests.justificationOf(request);
  return context.approvedCall(sentCall(request, payload), { bearer, namespace: payload.namespace, justification });
}

/** False for a failure that may pass, such as a rate limit. */
function isRefusal(error: unknown): error is Error {
  if (error instanceof LogicalError) return error.code !== "overloaded";
  return error instanceof PermissionDeniedError || error instanceof TooLargeError;
}
