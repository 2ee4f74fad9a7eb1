/** The state of one request, and of each run of its transaction. */

import type { LogicalRequest, Operation } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import type { Revision, Transaction } from "@strongroom/storage";
import type { Meter } from "../budgets/meter.ts";
import type { WorkPacer } from "../budgets/work-pacer.ts";
import type { BatchWrite } from "../endpoint/batch-writer.ts";
import type { EmergencyPass } from "../endpoint/gatekeeper.ts";
import type { CoreServices } from "../endpoint/services.ts";
import type { SystemBackend } from "../endpoint/system-path.ts";
import type { Target } from "../endpoint/target.ts";
import type { OnceOnly } from "../idempotency/idempotency.ts";
import type { Approvals } from "../identity/mfa/approvals.ts";
import type { Approval } from "../policies/permission.ts";
import type { CoreResult } from "../request/request.ts";
import type { Bearer } from "../token/authenticator.ts";
import type { Mode } from "../token/token-store.ts";
import type { RoutedRequest } from "./route.ts";

export interface RequestState extends RoutedRequest {
  /** False for a read, a list and a request for help. */
  readonly changes: boolean;
  readonly once: OnceOnly | undefined;
  /** Set once the client is known. */
  meter: Meter | undefined;
  /**
   * True if the request must commit even though its operation only reads: it uses up a limited token or an
   * approval, or its response is wrapped. Its state must then be fresh.
   */
  writes: boolean;
  /** Set once the operation's `prepare` has run. */
  prepared: { readonly value: unknown } | undefined;
  /** True if a handler has found its `prepared` missing or outdated. */
  stale: boolean;
  /** Set once an MFA service has decided on the login. */
  approvals?: Approvals;
  /** Set while the request is past a gate. */
  approval?: Approval | undefined;
  /** Set for a held call that runs in the transaction of its last approval. Its response is stored, and wrapped when it is fetched. */
  runsInApproval?: true;
  /** Set if the request claims an emergency: the writes of the last run that have needed it. */
  emergencies?: EmergencyPass[];
  /** True while the handler of a request runs that is not approved yet, and false afterwards; see `asksPolicies`. */
  isRehearsal?: boolean;
  /** Set if a membership with an end may have mattered: one of the token, or of a creator whose gates it meets. */
  grounds?: Grounds | undefined;
  /** The last rate limit that has counted the request. */
  charged?: { readonly limitName: string; refusal?: Error };
  /** The writes of a batch that any run has reached. */
  parts?: RequestState[] | undefined;
  /** Such a write as the last run has made it. */
  write?: BatchWrite;
  /** How the last run of such a write has ended. */
  end?: { readonly result: CoreResult } | { readonly error: unknown } | undefined;
  /** The response before wrapping. */
  unwrapped: CoreResult | undefined;
  /** The response, once its audit record is begun. */
  answered: CoreResult | undefined;
  /** True if something was changed: in the replicated state, or by an effect that has started. */
  tookEffect: boolean;
  /** Set once a transaction has ended on a fresh state: the index of that state. */
  readIndex: number | undefined;
  /** Revision of the commit, once there is one. */
  revision: Revision | undefined;
}

/** What the policies have allowed a request, so that they can be asked again without a membership. */
interface Grounds {
  readonly asked: LogicalRequest;
  readonly operation: Operation | "recover";
  /** The questions of its handler that were granted. */
  readonly permissions: (readonly [path: string, capability: Operation | "sudo"])[];
}

/** One run of a request's transaction. */
export interface Run {
  readonly services: CoreServices;
  readonly systems: readonly SystemBackend[];
  readonly state: RequestState;
  readonly tx: Transaction;
  readonly mode: Mode;
  /** True if only the operation's `prepare` runs. */
  readonly preparing: boolean;
}

/** A run whose target and token are known. The stages pass it on. */
export interface Attempt extends Run {
  /** Undefined if no mount serves the path. */
  readonly target: Target | undefined;
  /** Undefined if the path needs no token. */
  readonly bearer: Bearer | undefined;
  /** The log time, constant during a run. */
  readonly nowMs: number;
  readonly meter: Meter;
}

export function changesState(operation: Operation | "help"): boolean {
  return operation !== "read" && operation !== "list" && operation !== "help";
}

export function takesBody(operation: Operation): boolean {
  return operation === "create" || operation === "update" || operation === "patch";
}

/** Returns the pacer of a request that has passed the stage `budget`. */
export function pacerOf({ meter }: RequestState): WorkPacer {
  return present(meter, "the request has a meter").pacer;
}
