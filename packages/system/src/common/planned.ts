/** The response to the plan of a write. A refusal is its data, so that a client can tell it from a server without plans. */
import type { SystemContext } from "@strongroom/core/endpoint";
import { type JsonMembers, PermissionDeniedError, plainMessage } from "@strongroom/core/request";
import { LogicalError, type LogicalResponse } from "@strongroom/logical";
import { TooLargeError } from "@strongroom/storage";

/** `check` returns further members of the response. Whatever it writes is discarded. */
export async function planned(context: SystemContext, check: () => Promise<JsonMembers>): Promise<LogicalResponse> {
  return { kind: "data", data: await plannedData(context, check) };
}

/** Returns the data of the response of `planned`. */
export async function plannedData(context: SystemContext, check: () => Promise<JsonMembers>): Promise<JsonMembers> {
  try {
    return { refusal: "", ...(await check()) };
  } catch (error) {
    const isRefusal =
      error instanceof PermissionDeniedError ||
      error instanceof TooLargeError ||
      (error instanceof LogicalError && error.code !== "overloaded");
    if (!isRefusal) throw error;
    return {
      refusal: plainMessage(error),
      ...(error instanceof LogicalError && error.subcode && { subcode: error.subcode }),
    };
  } finally {
    context.transaction.discardWrites();
  }
}
