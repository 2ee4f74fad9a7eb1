/** What the pipeline offers to an endpoint that declares `batch: "writes"`. */
import type { Justification } from "@strongroom/audit";
import type { JsonObject, LogicalError } from "@strongroom/logical";
import type { Gate } from "@strongroom/policy";
import type { WriteSummary } from "../mounts/change-recorder.ts";
import type { CoreRequest, CoreResult } from "../request/request.ts";
import type { Bearer } from "../token/authenticator.ts";

export interface BatchWrite {
  readonly path: string;
  readonly operation: "update" | "patch" | "delete";
  readonly body: JsonObject;
  /** The parameters of a recovery from the loaded snapshot. */
  readonly query?: CoreRequest["query"];
  readonly summary?: WriteSummary | undefined;
  /** Refuses the write once its policies have allowed it, so that no other client learns the reason. */
  readonly refusal?: LogicalError | undefined;
}

/** The requester of approved writes. */
export interface ApprovedAuthor {
  /** Replaces the client's token, if the requester is not the client. */
  readonly bearer: Bearer | undefined;
  /** The namespace in which the paths begin. */
  readonly namespace: string;
  readonly justification: Justification;
}

/** The writes of one request. The methods throw the error of the first write that is refused. */
export interface WriteBatch {
  /** Authorizes the writes without making them, and returns their gates as one. */
  gate(): Promise<Gate | undefined>;
  /** Makes the writes in the request's transaction. `passed` is the gate whose approvals they have. */
  write(passed?: Gate): Promise<CoreResult[]>;
  /** Works like `write` for a plan, whose caller discards the transaction's writes. Each is audited with the operation `plan`. */
  rehearse(): Promise<void>;
  /** Works like `gate`, for a plan. */
  plannedGate(): Promise<Gate | undefined>;
  /**
   * Audits the writes as held, with the response that `store` returns. It gets the batch's own request, with
   * its headers. Throws `PermissionDeniedError` if the client cannot wait.
   */
  hold<T extends { readonly result: CoreResult }>(gate: Gate, store: (request: CoreRequest) => Promise<T>): Promise<T>;
}

export type BatchWriter = (writes: readonly BatchWrite[], author?: ApprovedAuthor) => WriteBatch;
