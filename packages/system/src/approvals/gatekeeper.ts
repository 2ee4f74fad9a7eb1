/** Holds a call at a gate, and lets it pass once (ADR 65). */
import type { Justification } from "@strongroom/audit";
import { enclosingOwner, namespaceOf, ownedBy } from "@strongroom/core/common";
import type { AfterCommit, CoreServices, GatedRequest, Gatekeeper, Requester } from "@strongroom/core/endpoint";
import { changesState, type InspectedWrite, type InspectorServices, reasonOf } from "@strongroom/core/pipeline";
import { type CoreRequest, type CoreResult, HELD_STATUS, type WrapInfo } from "@strongroom/core/request";
import { creatorsWith, encodeTokenEntry } from "@strongroom/core/token";
import { invalid, LogicalError, refused } from "@strongroom/logical";
import { present, toHex } from "@strongroom/runtime";
import { storePathOf } from "../access/secret-names.ts";
import { counted } from "./approval-metrics.ts";
import { isBlind } from "./blind-write.ts";
import { checkedReason, describeNamed, requireApproved, requireEntity, requireOpen, requireRequest } from "./checks.ts";
import { reportEmergency } from "./emergencies.ts";
import { type FoundRequest, HeldRequests, type RequestServices } from "./held-requests.ts";
import { secretCall, sentKeys } from "./held-secret.ts";
import { heldWrite, isOutdated } from "./held-write.ts";
import { lastMovesOf, obstacleOfMove } from "./moved-secrets.ts";
import { notify } from "./notices.ts";
import { changedGate, end, obstacleOfWrite, predatesRestore, RESTORED } from "./obstacle.ts";
import { type Author, type HeldCall, type HeldRequest, PAYLOAD_ROW, PAYLOADS, type Payload } from "./request-rows.ts";
import { sealToken } from "./sealed-token.ts";
import { shownParameters, shownPath } from "./shown-parameters.ts";

const MAX_CALL_KIB = 128;
/** The content of the wrapping token, for a client that reads it from the cubbyhole. */
const PLACEHOLDER = {
  kind: "data",
  status: 200,
  data: {},
  mountType: "",
  warnings: ["this token stood for a request that a gate holds, and only sys/wrapping/unwrap runs that"],
} as const;

export const GATEKEEPER: Gatekeeper<CoreServices> = {
  hold,
  requireHoldable,
  pass,
  requireUnchanged,
  justification,
  finish,
  reportEmergency,
};

export type HoldServices = RequestServices & InspectorServices & Pick<CoreServices, "standing" | "wrapper">;

interface Held {
  readonly result: CoreResult & {
    readonly status: number;
    readonly wrap: WrapInfo;
    readonly warnings: readonly string[];
  };
  readonly afterCommit: AfterCommit;
}

/** What only `sys/change` knows of its request, which it holds itself. */
interface KnownChange extends Pick<HeldCall, "secrets">, Pick<Payload, "change" | "sent"> {
  /** True if the client knows that the last approval applies the change. */
  readonly expectsHold?: boolean;
}

export async function hold(
  gated: GatedRequest<HoldServices>,
  { secrets, change, sent, expectsHold = false }: KnownChange = {},
): Promise<Held> {
  const { services, tx, nowMs, bearer, gate, request, target, asked } = gated;
  requireHoldable(gated);
  const requesterId = requireEntity(bearer.identity).id;
  const requests = requestsOf(gated);
  const place = namespaceOf(tx);
  const path = place.path.slice(requests.home.path.length) + shownPath(target);
  const named = secrets ?? secretCall(requests, place, { path, operation: asked.operation }, asked);
  const author = expectsHold || (requests.keepsOutcomes && isApplied(gated)) ? await authorOf(gated) : undefined;
  const subject: HeldCall = {
    kind: "call",
    ...ownedBy(place),
    path,
    operation: asked.operation,
    tokenHash: "",
    ...(named && { secrets: { name: named.name, title: named.title } }),
    ...(author && { appliesOnApproval: true }),
  };
  // The stored state can be read only before the first write, which is that of the wrapping token with the request's ID.
  const draft: HeldRequest = {
    id: "",
    subject,
    requesterId,
    reason: checkedReason(reasonOf(request)),
    createdMs: requests.nowMs,
    expiresMs: requests.nowMs + gate.ttlSeconds * 1000,
    factors: gate.factors,
    approvals: [],
  };
  const payload = await payloadOf(gated, { requests, request: draft }, change);
  const wrapping = { id: request.id, path: request.path, wrapTtlSeconds: gate.ttlSeconds };
  // It needs no bound: the request runs with the rights of that moment.
  const origin = { creator: creatorsWith(bearer.entry) };
  const wrapped = services.wrapper.wrap(tx, PLACEHOLDER, { request: wrapping, origin, nowMs });
  const wrap = present(wrapped.kind === "data" ? wrapped.wrap : undefined, "the placeholder is wrapped");
  const tokenHash = toHex(services.tokens.store.hash(wrap.token));
  const held = requests.add({ ...draft, id: wrap.accessor, subject: { ...subject, tokenHash } }, bearer.entry);
  PAYLOAD_ROW.write(services.identities.rows.view(tx), PAYLOADS + held.id, {
    ...payload,
    ...(change ? { change: { ...change, author } } : { author }),
    sent: sent ?? (named && sentKeys(named.name, gated)),
    sealedToken: sealToken(present(request.token, "a token was checked"), wrap.token, services.dependencies.entropy),
  });
  notify(requests, held, "requested");
  const { status, next } = answerTo(request, held.id, { applies: author !== undefined, expectsHold });
  const warning = `This request has not run: it needs ${describeNamed(requests, gate.factors)}. ${next}`;
  const result = { ...PLACEHOLDER, status, data: null, mountType: target.mount.type, wrap, warnings: [warning] };
  return { result, afterCommit: counted(services, "request") };
}

/** True for the writes that their last approval applies. The requester runs any other, since only it may get the response. */
function isApplied(gated: GatedRequest<HoldServices>): boolean {
  const { tx, target, request } = gated;
  if (!changesState(request.operation)) return false;
  if (target.kind === "engine") return target.backend.secretState !== undefined;
  const { appliesOnApproval, mountedPath = "" } = target.declared ?? {};
  if (appliesOnApproval !== "secrets") return appliesOnApproval === true;
  return storePathOf(gated, namespaceOf(tx), target.match?.captures.get(mountedPath) ?? "") !== undefined;
}

/** The delegation outlasts the token, so that the author need not stay logged in. */
async function authorOf({ services, tx, bearer: { entry }, origin }: GatedRequest<HoldServices>): Promise<Author> {
  const delegation = await services.standing.delegate(tx, entry, origin());
  return { delegation, token: Buffer.from(encodeTokenEntry(entry)).toString("base64") };
}

/** Returns the call with the state that it sees, and without its token. */
async function payloadOf(
  gated: GatedRequest<HoldServices>,
  found: FoundRequest,
  change: Payload["change"],
): Promise<Payload> {
  const { request, target, asked } = gated;
  const payload: Payload = {
    expiresMs: found.request.expiresMs,
    shown: shownParameters(target, { query: [...request.query], body: asked.body }),
    basis: "",
    namespace: request.namespace,
    path: request.path,
    query: [...request.query],
    body: request.body && Buffer.from(request.body).toString("base64"),
    contentType: request.contentType,
    wrapTtlSeconds: request.wrapTtlSeconds,
    sealedToken: "",
    change,
    ...(changesState(request.operation) && isBlind(gated) && { isBlind: true }),
  };
  const write = target.backend.secretState && (await heldWrite(gated, found.request, payload));
  if (write?.secret?.obstacle !== undefined) throw refused(write.secret.obstacle);
  return { ...payload, askedState: write?.secret?.state, lastMoves: await lastMovesOf(found, payload) };
}

/** A client takes any 2xx of a write for "done", unless it has asked for something in place of the write's response. */
function answerTo(
  request: CoreRequest,
  id: string,
  { applies, expectsHold }: { readonly applies: boolean; readonly expectsHold: boolean },
): { status: number; next: string } {
  const applied = "The last approval applies it.";
  if (expectsHold || !changesState(request.operation) || request.wrapTtlSeconds !== undefined) {
    const step = applies ? applied : "Unwrap that token once the request is approved.";
    return { status: 200, next: `Its ID is the accessor of the wrapping token. ${step}` };
  }
  const step = applies ? applied : `Once it is approved, write accessor=${id} to sys/approvals/run.`;
  const next =
    `It is held with the ID ${id}. ${step} ` +
    "A write with X-Vault-Wrap-TTL (-wrap-ttl) gets a wrapping token in place of this error.";
  return { status: HELD_STATUS, next };
}

function pass(gated: GatedRequest<CoreServices>, id: string): LogicalError | undefined {
  const found = requireRequest(requestsOf(gated), id);
  const { requests, request } = found;
  requireApproved(found);
  if (predatesRestore(gated.services, found)) return ended(found, RESTORED);
  if (request.subject.kind !== "call" || request.subject.operation !== gated.asked.operation)
    return ended(found, "the path was created or deleted since the request was made: make a new request");
  const missing = requests.missing(request, gated.gate.factors);
  return missing.length === 0 ? undefined : ended(found, changedGate(found, missing));
}

async function requireUnchanged(run: InspectedWrite, id: string): Promise<LogicalError | undefined> {
  const found = requireRequest(requestsOf(run), id);
  const moved = await obstacleOfMove(run.services, found);
  if (moved !== undefined) return ended(found, moved, "object_changed");
  const payload = found.requests.payloadOf(found.request);
  const write = payload?.basis ? await heldWrite(run, found.request, payload) : undefined;
  const obstacle = write && obstacleOfWrite(write);
  if (obstacle !== undefined) return ended(found, obstacle, "object_changed");
  if (write === undefined || !isOutdated(write)) return;
  throw refused(
    "the object has changed since the approval, so the write would do something else: " +
      "ask the approvers to look at it and approve it again, or make a new request",
    "object_changed",
  );
}

/** Ends a request that cannot run, and returns the error that its transaction commits. */
export function ended(found: FoundRequest, reason: string, subcode?: "object_changed"): LogicalError {
  // A preparation cannot write. The next attempt to run the request ends it.
  if (found.requests.tx.readOnly) throw refused(reason, subcode);
  end(found, reason);
  return refused(`the request has ended, because ${reason}`, subcode);
}

function justification(requester: Requester<CoreServices>, id: string): Justification | undefined {
  const requests = requestsOf(requester);
  const request = requests.get(id);
  return request && requests.justificationOf(request);
}

function finish(requester: Requester<CoreServices>, id: string): void {
  const { requests, request } = requireRequest(requestsOf(requester), id);
  requireOpen(request);
  requests.close(request, { state: "done", entityId: request.requesterId, reason: "" });
}

function requestsOf({ services, tx, nowMs, bearer }: Requester<RequestServices>): HeldRequests {
  const home = present(enclosingOwner(namespaceOf(tx), bearer.entry), "a token works in its namespace and below");
  return new HeldRequests(services, { transaction: tx, nowMs }, home);
}

/** Throws unless the client has an entity and the whole request can be stored, because approvers must see both. */
function requireHoldable({
  bearer,
  request,
  asked,
}: Pick<GatedRequest<unknown>, "bearer" | "request" | "asked">): void {
  requireEntity(bearer.identity);
  if (request.upload !== undefined || asked.rawBody !== undefined || asked.headers !== undefined) {
    throw invalid("this request needs approval, but a gate cannot hold an upload or the headers that an engine reads");
  }
  if ((request.body?.length ?? 0) + JSON.stringify([...request.query]).length <= MAX_CALL_KIB * 1024) return;
  throw new LogicalError("body_too_large", `this request needs approval, and a gate holds at most ${MAX_CALL_KIB} KiB`);
}
