/** The refusal of a request beyond a quota. */
import { LogicalError } from "@strongroom/logical";

export interface Violation {
  readonly type: "rate limit" | "lease count";
  /** The quota's name. */
  readonly name: string;
  /** The request's path, from the root. */
  readonly path: string;
  /** False if the refusal is not to be recorded in the audit trail. */
  readonly isAudited: boolean;
}

export class QuotaError extends LogicalError {
  readonly violation: Violation;

  constructor(violation: Violation) {
    const { path, type } = violation;
    super("overloaded", `request path ${JSON.stringify(path)}: ${type} quota exceeded`, { fromState: true });
    this.violation = violation;
  }
}
