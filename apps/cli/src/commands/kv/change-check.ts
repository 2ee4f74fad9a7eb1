/** Asks the server whether it would take a change, for the plans of `kv promote` and `kv revert`. */
import { NEEDS_APPROVAL } from "@strongroom/workflows/plan-check";
import { RemoteError } from "../../errors.ts";
import type { ServerApi } from "../../http/server-api.ts";

/** Throws `RemoteError` if the change would be refused. A server of the previous release cannot tell. */
export async function requireChangeable(api: ServerApi, path: string, body: object): Promise<void> {
  const { json } = await api.call({ method: "PUT", path, body: JSON.stringify(body), preflight: true }, [403, 404]);
  const { refusal, needs_approval: needsApproval } = json?.data ?? {};
  if (typeof refusal !== "string") api.warn("The server has not checked whether it would take this change.");
  else if (refusal !== "") throw new RemoteError(`This change would be refused: ${refusal}`, 400);
  if (needsApproval === true) api.warn(NEEDS_APPROVAL);
}
