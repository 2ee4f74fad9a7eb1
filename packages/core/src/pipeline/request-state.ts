/** The state of one request: determined once and valid for each run of its transaction. */
import type { EffectResponse, LogicalRequest, MountInfo, Operation } from "@strongroom/logical";
import type { Revision } from "@strongroom/storage";
import type { AfterCommit, SystemContext } from "../endpoint/system-context.ts";
import type { SystemTarget } from "../endpoint/target.ts";
import type { OnceOnly } from "../idempotency/idempotency.ts";
import type { Approvals } from "../identity/mfa/approvals.ts";
import type { CoreResult } from "../request/request.ts";
import type { GrantedLease } from "./grants.ts";
import type { RoutedRequest } from "./route.ts";

export interface RequestState extends RoutedRequest {
  readonly once: OnceOnly | undefined;
  /**
   * True if the request must commit even though its operation only reads: it uses up a limited token, or its response
   * is wrapped. Its state must then be fresh.
   */
  writes: boolean;
  /** Set once the operation's `prepare` has run. */
  prepared: { readonly value: unknown } | undefined;
  /** True if a handler has found its `prepared` missing or outdated. */
  stale: boolean;
  /** Set once an MFA service has decided on the login. */
  approvals?: Approvals;
  /** The last rate limit that has counted the request. */
  charged?: { readonly limitName: string; refusal?: Error };
  /** The response before wrapping. */
  unwrapped: CoreResult | undefined;
  /** True if something was changed: in the replicated state, or by an effect that has started. */
  tookEffect: boolean;
  /** Revision of the commit, once there is one. */
  revision: Revision | undefined;
}

/** An engine's change to another system whose lease is committed. */
export interface BegunEffect {
  readonly mount: MountInfo;
  readonly response: EffectResponse;
  readonly granted: GrantedLease | undefined;
  /** Monotonic. */
  readonly deadlineMs: number;
}

/** The result of a run. */
export type Outcome =
  | { readonly kind: "answer"; readonly result: CoreResult; readonly afterCommit?: AfterCommit | undefined }
  /** A refusal that is committed together with the token use. */
  | { readonly kind: "refusal"; readonly error: unknown }
  /** The token is authorized; the operation runs once, outside of the transaction. */
  | {
      readonly kind: "effect";
      readonly target: SystemTarget;
      readonly asked: LogicalRequest;
      readonly context: SystemContext;
    }
  /** The handler's writes are committed; the engine then changes another system. */
  | ({ readonly kind: "engine-effect" } & BegunEffect)
  | { readonly kind: "prepared"; readonly value: unknown };

/** Ends a run that must be repeated in another mode. */
export class RunAgain extends Error {
  readonly as: "write" | "prepared";

  constructor(as: "write" | "prepared") {
    super("the request runs again");
    this.as = as;
  }
}

export function changesState(operation: Operation | "help"): boolean {
  return operation !== "read" && operation !== "list" && operation !== "help";
}
