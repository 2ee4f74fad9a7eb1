/** Bounds on the work that one tenant's object may cause, and the naming of the field that failed. */
import { CallError } from "@strongroom/delivery";
import { asError, Budget, type BudgetLimits } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";

const LIMITS: BudgetLimits = { steps: 1_000_000, bytes: 32 * 1024 * 1024 };

export function newBudget(): Budget {
  return new Budget(LIMITS, (reason) => new SetupError(reason));
}

/** Returns the message without the request, which the object's own fields name. */
export function messageOf(error: unknown): string {
  return error instanceof CallError ? error.reason : asError(error).message;
}

/** Returns the error with the field that caused it, such as `spec.data[0]`, before its message. */
export function failureAt(field: string, cause: unknown): SetupError {
  return new SetupError(`${field}: ${messageOf(cause)}`, { cause });
}
