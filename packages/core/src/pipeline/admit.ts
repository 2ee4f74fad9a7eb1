/** The stage that checks whether the target can serve the request in the way that the client asks for. */
import { LogicalError, missingOperation, type Operation, type RequestContext } from "@strongroom/logical";
import { SystemContext } from "../endpoint/system-context.ts";
import { type EngineTarget, isPlugin, type Target } from "../endpoint/target.ts";
import type { ExpectedEngine } from "../request/request.ts";
import { WRAPPING_POLICY } from "../token/policy-names.ts";
import type { Permit } from "./permit.ts";
import type { Attempt } from "./request-state.ts";
import type { Resolved } from "./resolve.ts";
import { requireSnapshotSupport } from "./snapshot-request.ts";

/** A request that its handler may get. */
export interface Admitted extends Pick<Permit, "asked" | "showsKey" | "plan">, Pick<Resolved, "snapshotUse"> {
  readonly target: Target;
  readonly context: RequestContext;
}

/** Returns undefined if no handler serves the path. Throws `LogicalError`. */
export function admit(
  attempt: Attempt,
  { context, snapshotUse }: Resolved,
  { asked, sudo, showsKey, plan }: Permit,
): Admitted | undefined {
  const { target } = attempt;
  const { engine, batch } = attempt.state.request;
  if (target === undefined || context === undefined) return undefined;
  if (target.match?.route.operations[asked.operation] === undefined)
    refuseMissing(target, asked.operation, attempt.state.request.path);
  if (target.kind === "system" && target.declared === undefined) return undefined;
  // The parts of a batch are checked one by one.
  if (engine !== undefined && !(target.kind === "system" && target.declared?.batch)) checkEngine(target, engine);
  if (batch !== undefined) requireHarmlessRead(target);
  if (snapshotUse !== undefined) requireSnapshotSupport(target, snapshotUse);
  if (asked.operation === "read" && target.kind === "engine") recordAlias(attempt, target);
  const { justification } = attempt.state.trail;
  if (justification !== undefined) attempt.services.changes.justify(attempt.tx, justification);
  if (sudo && context instanceof SystemContext) context.grantSudo();
  return { target, context, asked, showsKey, snapshotUse, plan };
}

export function noHandler(path: string): LogicalError {
  return new LogicalError("unsupported_path", `no handler for route "${path}". route entry not found.`, {
    fromState: true,
  });
}

/** Names an operation of Vault's that the backend lacks. The error begins like any other, because clients search for that text. */
function refuseMissing({ kind, backend, below, match }: Target, operation: Operation, path: string): void {
  const missing = missingOperation(backend, operation, below);
  if (missing === undefined) return;
  const advice = `Strongroom lacks ${missing.feature}. ${missing.instead}`;
  if (match !== undefined)
    throw new LogicalError("unsupported_operation", `unsupported operation: ${operation} of "${path}". ${advice}`);
  const usual = kind === "system" ? noHandler(path).message : `unsupported path "${path}".`;
  throw new LogicalError("unsupported_path", `${usual} ${advice}`, { fromState: true, subcode: "lacking_feature" });
}

/** Runs before the handler, whose writes could not be taken back afterwards. */
function checkEngine(target: Target, expected: ExpectedEngine): void {
  const { mount } = target;
  const { mountPath, type, version } = expected;
  const hasVersion = version === undefined || mount.options.get("version") === version;
  // A plugin may have the name of a built-in engine, and other answers.
  if (mount.path === mountPath && mount.type === type && hasVersion && !isPlugin(target)) return;
  const engine = version === undefined ? `${type} engine` : `${type} engine of version ${version}`;
  throw new LogicalError("unsupported_path", `there is no ${engine} at ${mountPath}`, { fromState: true });
}

/** A path that can be read from a loaded snapshot depends on nothing but its rows, and issues nothing. */
function requireHarmlessRead(target: Target): void {
  if (target.kind === "engine" && target.match?.route.snapshots !== undefined) return;
  throw new LogicalError("unsupported_path", "a batch reads only the secrets of KV mounts", { fromState: true });
}

/** Audits a read that reaches a value by another name than the one that an auditor searches for. */
function recordAlias({ state: { request, trail }, bearer }: Attempt, target: EngineTarget): void {
  const entry = bearer?.entry;
  if (target.path !== request.path) trail.read(target.path);
  else if (entry?.policies[0] === WRAPPING_POLICY) trail.read(entry.path);
}
