/**
 * A held write in the transaction of its last approval (ADR 140). Like a write of a batch, it passes the stages of a request of
 * its own, with the rights of its author.
 */
import { refused } from "@strongroom/logical";
import { assert } from "@strongroom/runtime";
import { AuditTrail } from "../audit/audit-trail.ts";
import { enterNamespace } from "../common/namespace.ts";
import type { ApprovedCall, CallAuthor, SentCall } from "../endpoint/approved-call.ts";
import { SystemContext } from "../endpoint/system-context.ts";
import { type CoreResult, innerRequest } from "../request/request.ts";
import { type Admitted, admit, noHandler } from "./admit.ts";
import { prepare } from "./handler.ts";
import { identify } from "./identify.ts";
import type { Outcome } from "./outcome.ts";
import { authorize, type Permit } from "./permit.ts";
import { checkRate } from "./rate-limit.ts";
import { RequestBody } from "./request-body.ts";
import type { Attempt, RequestState } from "./request-state.ts";
import { resolve } from "./resolve.ts";
import { enterRoute, routeTo } from "./route.ts";
import { servedPlace } from "./served-place.ts";

/** The request of the approver. */
interface Approval {
  readonly attempt: Attempt;
  readonly context: SystemContext;
  /** The stage that runs a handler. */
  readonly handle: (attempt: Attempt, admitted: Admitted) => Promise<Outcome>;
}

interface Authorized {
  readonly attempt: Attempt;
  readonly permit: Permit;
  readonly admitted: Admitted;
}

export function approvedCall(approval: Approval, call: SentCall, author: CallAuthor): ApprovedCall {
  const { state: whole, tx } = approval.attempt;
  const step = async <T>(prepared: RequestState["prepared"], body: (write: Authorized) => T | Promise<T>) => {
    const part = Object.assign(partOf(approval.attempt, call, author), { prepared });
    try {
      return await body(authorized({ ...approval.attempt, state: part }, call, author));
    } catch (error) {
      part.end = { error };
      throw error;
    } finally {
      enterNamespace(tx, whole.namespace);
    }
  };
  return {
    gate: () => step(undefined, ({ permit }) => (permit.kind === "gated" ? permit.gate : undefined)),
    prepare: () => step(undefined, async ({ attempt, admitted }) => (await prepare(attempt, admitted)).value),
    run: (prepared) => step(prepared, (write) => run(approval, write)),
  };
}

/** Returns the state of the write, which outlasts a run of the transaction. */
function partOf({ services, systems, state: whole, tx }: Attempt, call: SentCall, author: CallAuthor): RequestState {
  const { token: _token, header: _header, contentType: _type, ...shared } = innerRequest(whole.request);
  const sent = { ...shared, ...call, id: `${shared.id}.1`, namespace: author.namespace, via: shared.path };
  const route = routeTo(systems, sent, servedPlace(services, tx, services.namespaces.tree(tx, "read"), sent));
  let part = whole.parts?.[0];
  if (part === undefined) {
    const own = { body: new RequestBody(call.body), trail: new AuditTrail(services, route.request) };
    part = { ...whole, ...route, ...own, once: undefined, runsInApproval: true };
    whole.parts = [part];
    checkRate(services, part);
  }
  // The write counts once, however often the transaction runs.
  if (part.charged?.refusal !== undefined) throw part.charged.refusal;
  part.trail.justification = author.justification;
  return Object.assign(part, route);
}

function authorized(run: Attempt, { operation }: SentCall, { bearer }: CallAuthor): Authorized {
  const { services, state, tx, mode } = run;
  enterRoute(services, tx, state);
  const attempt = { ...run, ...identify(services, tx, state, mode, bearer) };
  const resolved = resolve(attempt, operation);
  const permit = authorize(attempt, resolved);
  const admitted = admit(attempt, resolved, permit);
  if (admitted === undefined) throw noHandler(state.request.path);
  state.approval = permit.kind === "gated" ? permit : undefined;
  if (admitted.context instanceof SystemContext) admitted.context.approval = state.approval;
  return { attempt, permit, admitted };
}

async function run({ context, handle }: Approval, { attempt, admitted }: Authorized): Promise<CoreResult | undefined> {
  const { services, state, tx } = attempt;
  state.trail.request(services.auditTable.settings(tx));
  const outcome = await handle(attempt, admitted);
  if (outcome.kind === "restart") return undefined;
  if (outcome.kind === "refusal") throw outcome.error;
  assert(outcome.kind === "answer", "a write that an approval applies has no effect outside of the transaction");
  const { result, afterCommit } = outcome;
  if (result.kind === "not-found" || (result.kind === "data" && result.status === 404))
    throw refused("there is no such secret");
  tx.requireRoom();
  await state.trail.written();
  state.end = { result };
  if (afterCommit !== undefined) context.doAfterCommit(afterCommit);
  return result;
}
