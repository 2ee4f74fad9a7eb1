/** What the pipeline asks about approvals. `@strongroom/system` implements it. */
import type { Justification } from "@strongroom/audit";
import type { LogicalError, LogicalRequest, Origin } from "@strongroom/logical";
import type { Gate } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import type { CoreRequest, CoreResult } from "../request/request.ts";
import type { Protection } from "../shares/protections.ts";
import type { Bearer } from "../token/authenticator.ts";
import type { AfterCommit } from "./system-context.ts";
import type { Target } from "./target.ts";

/** `Services` are those of the core, which include the gatekeeper. */
export interface Requester<Services> {
  readonly services: Services;
  readonly tx: Transaction;
  readonly nowMs: number;
  readonly bearer: Bearer;
}

/** A request that its policies allow, except for a gate. */
export interface GatedRequest<Services> extends Requester<Services> {
  readonly gate: Gate;
  readonly request: CoreRequest;
  readonly target: Target;
  readonly asked: LogicalRequest;
  /** Derives the origin of what the request creates. Call it before any write. */
  readonly origin: () => Origin;
}

/** A write that has passed protections without their approvers. */
export interface EmergencyPass extends Pick<CoreRequest, "operation" | "path"> {
  readonly reason: string;
  readonly protections: readonly Protection[];
}

/** The methods refuse by throwing `LogicalError`. They return it if they have ended the request, which must be committed. */
export interface Gatekeeper<Services> {
  /** Stores the request for its approvers, and returns the response with its wrapping token. */
  hold(gated: GatedRequest<Services>): Promise<{ readonly result: CoreResult; readonly afterCommit: AfterCommit }>;
  /** Requires that the client can ask for an approval, and that its request can be stored for that. */
  requireHoldable(gated: Pick<GatedRequest<Services>, "bearer" | "request" | "asked">): void;
  /** Requires that the held request has the approvals that its gate needs now. */
  pass(gated: GatedRequest<Services>, id: string): LogicalError | undefined;
  /** Requires that the object of an approved write is as its requester and its approvers saw it. It is asked also if the gate is gone. */
  requireUnchanged(
    run: Requester<Services> & Pick<GatedRequest<Services>, "request" | "target">,
    id: string,
  ): Promise<LogicalError | undefined>;
  /** Returns the approvers and the reason of a held request, if it exists. */
  justification(requester: Requester<Services>, id: string): Justification | undefined;
  /** Tells the approvers about the writes of one request, in its transaction. */
  reportEmergency(requester: Requester<Services>, requestId: string, passes: readonly EmergencyPass[]): void;
  /** Ends the held request in the transaction that runs it. */
  finish(requester: Requester<Services>, id: string): void;
}
