/** The stage that turns a request into what its handler gets: a logical request, and a context. */

import {
  invalid,
  type LogicalRequest,
  type Operation,
  type OtherPaths,
  presentAt,
  type RequestContext,
  resolveOperation,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { clusterVersionOf } from "@strongroom/storage";
import { importHere, stateOfImport } from "../common/import-row.ts";
import { findRehearsal, isRehearsed } from "../common/rehearsal-row.ts";
import { SystemContext } from "../endpoint/system-context.ts";
import type { EngineTarget, SystemTarget } from "../endpoint/target.ts";
import { renderFor } from "../identity/identities.ts";
import { CUBBYHOLE_MOUNT } from "../mounts/mount-entry.ts";
import { lastingAcl } from "../shares/lasting-access.ts";
import { delegate } from "../standing/delegate.ts";
import { mandateOf } from "../standing/mandate.ts";
import { callerOf } from "../token/authenticator.ts";
import { cubbyholeOf } from "../token/cubbyhole.ts";
import { mountTrash } from "../trash/mount-trash.ts";
import { declaredHeaders, givenHeaders } from "./mount-headers.ts";
import { originOf } from "./origin.ts";
import { otherPaths } from "./other-paths.ts";
import { type Attempt, takesBody } from "./request-state.ts";
import { type SnapshotUse, snapshotUseOf } from "./snapshot-request.ts";

export interface Resolved {
  /** The request without its body, which is parsed only after the path is authorized. */
  readonly asked: LogicalRequest;
  /** The request's operation, but `create` for a write to a path that does not exist yet. */
  readonly operation: Operation;
  /** Undefined if no mount serves the path. */
  readonly context: RequestContext | undefined;
  /** Set if the request names a loaded snapshot. */
  readonly snapshotUse: SnapshotUse | undefined;
}

/** Throws `LogicalError`. */
export function resolve(attempt: Attempt, sent: Operation): Resolved {
  const { target, state } = attempt;
  if (takesBody(sent) && state.request.path.endsWith("/")) throw invalid("cannot write to a path ending in '/'");
  const snapshotUse = snapshotUseOf(state.request);
  // A loaded snapshot is not among the transaction's rows.
  if (snapshotUse !== undefined) attempt.tx.readSet?.all();
  const asked = logicalRequest(attempt, sent, snapshotUse);
  if (target === undefined) return { asked, operation: sent, context: undefined, snapshotUse };
  const context = target.kind === "engine" ? engineContext(attempt, target) : systemContext(attempt, target);
  return { asked, operation: resolveOperation(target.match, context, asked), context, snapshotUse };
}

/** Returns the request without its body. */
export function logicalRequest(
  { state: { request }, target, bearer }: Attempt,
  operation: Operation,
  snapshotUse: SnapshotUse | undefined,
): LogicalRequest {
  const { id, query, contentType, remoteAddress, path, header, clientCertificates } = request;
  const headers =
    target?.kind === "engine"
      ? givenHeaders(target.engine.entry, header, target.match?.route.requestHeaders)
      : declaredHeaders(header, target?.match?.route.requestHeaders);
  const asked = {
    id,
    operation,
    path: target?.below ?? path,
    query: snapshotUse?.query ?? query,
    body: undefined,
    contentType,
    remoteAddress,
    clientCertificates,
    ...(headers && { headers }),
    ...(target?.match?.route.rawBody && { rawBody: request.body ?? new Uint8Array(0) }),
  };
  return bearer === undefined ? asked : { ...asked, caller: callerOf(bearer) };
}

/** Shows a handler other paths, with the rights of the request's token. */
function othersOf({ services, state, tx, mode, bearer }: Attempt): OtherPaths {
  return otherPaths(
    services,
    tx,
    mode,
    (only) => {
      const client = present(bearer, "a login involves no other paths");
      return only === undefined ? services.policies.aclOf(tx, client.entry, mode) : lastingAcl(services, tx, client);
    },
    state,
  );
}

function engineContext(attempt: Attempt, target: EngineTarget): RequestContext {
  const { services, state, tx, bearer, nowMs } = attempt;
  const { dependencies, identities, mounts, passwordPolicies } = services;
  const { entropy } = dependencies;
  const entry = bearer?.entry;
  const isCubbyhole = target.engine.entry.type === CUBBYHOLE_MOUNT.type;
  const context: RequestContext = {
    storage: isCubbyhole ? cubbyholeOf(tx, services.namespaceKeys, bearer) : mounts.storage(tx, target.engine),
    nowMs,
    presentMs: () => presentAt(services.dependencies.store, nowMs),
    mount: target.mount,
    entropy,
    generatePassword: (policy: string) => passwordPolicies.generate(tx, policy, entropy),
    renderIdentity: (text: string) => renderFor(identities.of(tx, entry?.entityId ?? ""), text),
    others: othersOf(attempt),
    mountTrash: () => mountTrash(services, tx, target.engine, nowMs),
    recordEnd: (ended) => Object.assign(state.trail, { ended }),
    endOtherLogins: (role) => services.tokens.loginEnds.end(tx, target.engine, { role, nowMs, except: entry }),
    client: entry && { displayName: entry.displayName, entityId: entry.entityId },
    origin: () => originOf(attempt),
    delegate: (names) => delegate(services, tx, present(bearer, "a login delegates nothing"), originOf(attempt), names),
    runsInApproval: state.runsInApproval,
    mandateOf: (delegation) => mandateOf(services, tx, delegation, "read"),
    clusterVersion: () => clusterVersionOf(tx),
    isRehearsal: () => isRehearsed(findRehearsal(services.identities.rows, tx), state.namespace),
    importState: (id) =>
      id === undefined ? importHere(services.namespaceKeys, tx)?.state : stateOfImport(services.namespaceKeys, tx, id),
  };
  return state.prepared === undefined ? context : { ...context, prepared: state.prepared.value };
}

function systemContext(attempt: Attempt, target: SystemTarget): SystemContext {
  const { services, state, tx, bearer, nowMs } = attempt;
  // An effect runs after the transaction.
  const isEffect = target.declared?.run === "effect";
  return new SystemContext({
    namespace: state.namespace,
    nowMs,
    presentMs: () => presentAt(services.dependencies.store, nowMs),
    mount: target.mount,
    entropy: services.dependencies.entropy,
    pacer: tx.pacer,
    request: state.request,
    transaction: isEffect ? undefined : tx,
    ...(!isEffect && { origin: (uses) => originOf(attempt, uses) }),
    bearer,
    prepared: state.prepared?.value,
    approvals: state.approvals,
    recordRead: (path, namespace) => state.trail.read(path, namespace),
    recordEnd: (ended) => Object.assign(state.trail, { ended }),
    others: target.declared?.needsNoRule ? othersOf(attempt) : undefined,
  });
}
