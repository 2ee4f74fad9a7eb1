/** Ends a held write that no approval could make run any more. */
import { DEFAULT_JSON_LIMITS, type JsonNode, parseJson } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import type { FoundRequest } from "./held-requests.ts";
import { type HeldWrite, type Inspector, isOutdated, withHeldWrite } from "./held-write.ts";
import { notify } from "./notices.ts";

/** Returns the reason why the write can never run, if there is one. */
export function obstacleOf(write: HeldWrite): string | undefined {
  const { route, fields, operation, stored } = write;
  const noun = route.object?.noun ?? "object";
  const because = (event: string): string =>
    `the ${noun} was ${event} after this request was made: make the change again`;
  if (typeof stored === "string")
    return stored === "absent" && operation === "patch" && isOutdated(write) ? because("deleted") : undefined;
  if (operation === "create" && route.comparison?.contents) return because("created");
  const isOvertaken = Object.entries(fields).some(([name, schema]) => {
    const given = schema.isOvertaken && givenValue(write, name);
    return given !== undefined && schema.isOvertaken?.(given, stored, operation);
  });
  return isOvertaken ? because("changed") : undefined;
}

/** Withdraws such a write in no entity's name, and returns it. Returns undefined for a request that stays as it is. */
export async function endIfFutile(inspector: Inspector, found: FoundRequest): Promise<FoundRequest | undefined> {
  const { requests } = found;
  const reason = await withHeldWrite(inspector, found, obstacleOf);
  if (reason === undefined) return undefined;
  const request = requests.close(found.request, { state: "withdrawn", entityId: "", reason });
  notify(requests, request, "withdrawn");
  return { requests, request };
}

function givenValue({ operation, body, payload }: HeldWrite, name: string): JsonNode | undefined {
  if (operation !== "delete") return body?.get(name);
  const text = new Map(payload.query).get(name)?.join() ?? "";
  return /^[1-9]\d{0,14}$/.test(text) ? parseJson(utf8(text), DEFAULT_JSON_LIMITS).root : undefined;
}
