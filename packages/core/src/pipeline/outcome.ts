/** How one attempt at a request ends, unless it throws a refusal. */
import type { EffectResponse, LogicalRequest, MountInfo, NeedResponse, Origin } from "@strongroom/logical";
import type { AfterCommit, SystemContext } from "../endpoint/system-context.ts";
import type { SystemTarget } from "../endpoint/target.ts";
import { MfaQuestion } from "../identity/mfa/approvals.ts";
import type { NamespacedPath } from "../namespaces/namespace-tree.ts";
import type { CoreRequest, CoreResult } from "../request/request.ts";
import type { GrantedLease } from "./grants.ts";
import type { ChangeRecorder } from "./timed-change.ts";

export interface Answer {
  readonly kind: "answer";
  readonly result: CoreResult;
  readonly afterCommit?: AfterCommit | undefined;
}

/** A refusal that is committed together with something else: a token use, or the count of a failed login. */
interface Refusal {
  readonly kind: "refusal";
  readonly error: unknown;
}

/** An endpoint that the token may use, and that runs once, outside of the transaction. */
export interface SystemEffect {
  readonly kind: "effect";
  readonly target: SystemTarget;
  readonly asked: LogicalRequest;
  readonly context: SystemContext;
  /** Set if the request asks for wrapping. */
  readonly origin: Origin | undefined;
  readonly record: ChangeRecorder | undefined;
}

/** An engine's change to another system, which begins when the handler's writes and the lease are committed. */
export interface EngineEffect {
  readonly kind: "engine-effect";
  readonly mount: MountInfo;
  readonly response: EffectResponse;
  readonly granted: GrantedLease | undefined;
  /** Set if the request asks for wrapping. */
  readonly origin: Origin | undefined;
  /** The deadline, in monotonic milliseconds. */
  readonly deadlineMs: number;
}

/** The call of a plugin, which begins when the request's transaction is committed. */
export interface PluginOutcome {
  readonly kind: "plugin";
  run(): Promise<CoreResult>;
}

/** The response is that of another request. */
interface Forward {
  readonly kind: "forward";
  readonly request: CoreRequest;
}

/**
 * The attempt has changed nothing, and the request starts again. `Pipeline` says what happens first. A restart
 * `fromState` counts only on a fresh state: an outdated one must not ring a phone or call another system.
 */
export type Restart = { readonly kind: "restart"; readonly fromState?: true } & (
  | { readonly reason: "must-write" }
  | { readonly reason: "must-prepare" }
  | { readonly reason: "prepared"; readonly value: unknown }
  | { readonly reason: "preparation-stale" }
  | { readonly reason: "rehearsed" }
  | { readonly reason: "moved"; readonly place: NamespacedPath }
  | { readonly reason: "needs-second-factor"; readonly question: MfaQuestion }
  | { readonly reason: "needs-existence"; readonly ask: () => Promise<boolean | undefined> }
  | { readonly reason: "needs-key"; readonly error: unknown }
);

export type Outcome = Answer | Refusal | SystemEffect | EngineEffect | PluginOutcome | Forward | Restart;

export const MUST_WRITE: Restart = { kind: "restart", reason: "must-write" };
export const MUST_PREPARE: Restart = { kind: "restart", reason: "must-prepare" };

/** Returns the restart that meets the need of a handler. */
export function restartFor(need: NeedResponse): Restart {
  return need instanceof MfaQuestion
    ? { kind: "restart", reason: "needs-second-factor", question: need, fromState: true }
    : { kind: "restart", reason: "preparation-stale", fromState: true };
}
