/** The response to the plan of a write. A refusal is its data, so that a client can tell it from a server without plans. */
import type { SystemContext } from "@strongroom/core/endpoint";
import { type JsonMembers, PermissionDeniedError, plainMessage } from "@strongroom/core/request";
import { LogicalError, type LogicalResponse } from "@strongroom/logical";

/** `check` returns further members of the response. Whatever it writes is discarded. */
export async function planned(context: SystemContext, check: () => Promise<JsonMembers>): Promise<LogicalResponse> {
  try {
    return { kind: "data", data: { refusal: "", ...(await check()) } };
  } catch (error) {
    const isRefusal =
      error instanceof PermissionDeniedError || (error instanceof LogicalError && error.code !== "overloaded");
    if (!isRefusal) throw error;
    return { kind: "data", data: { refusal: plainMessage(error) } };
  } finally {
    context.transaction.discardWrites();
  }
}
