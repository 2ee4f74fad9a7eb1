/** What the pipeline offers to the endpoint that takes approvals: a held write, as a part of its own request. */
import type { Operation } from "@strongroom/logical";
import type { Gate } from "@strongroom/policy";
import type { CoreRequest, CoreResult } from "../request/request.ts";
import type { Bearer } from "../token/authenticator.ts";
import type { ApprovedAuthor } from "./batch-writer.ts";

/** A write as its client has sent it. */
export interface SentCall extends Pick<CoreRequest, "path" | "query" | "body" | "contentType" | "wrapTtlSeconds"> {
  readonly operation: Operation;
}

/** The methods throw the refusal of the write. */
export interface ApprovedCall {
  /** Authorizes the write without making it, and returns its gate. */
  gate(): Promise<Gate | undefined>;
  /** Runs the `prepare` of its operation. Call it in a `prepare`. */
  prepare(): Promise<unknown>;
  /**
   * Makes the write past its gate, in a transaction that has not written yet. Returns its response, or undefined if it needs the
   * result of a new `prepare`.
   */
  run(prepared: { readonly value: unknown } | undefined): Promise<CoreResult | undefined>;
}

export type CallAuthor = ApprovedAuthor & { readonly bearer: Bearer };
