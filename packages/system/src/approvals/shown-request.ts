/**
 * A request with what it would change, for one client. A client that may read the object learns which values differ. An approver
 * who may not read it learns names, and never whether a secret equals the stored one. Any other client learns nothing.
 */
import { decodeAnswer, mayRead, systemContextOf } from "@strongroom/core/pipeline";
import type { JsonMembers } from "@strongroom/core/request";
import { denied, type JsonNode, type JsonValue, publicValue } from "@strongroom/logical";
import type { Entry } from "./compared-write.ts";
import { isApproverOf, requireInvolved } from "./decisions.ts";
import { deletionText } from "./deletion-text.ts";
import type { FoundRequest } from "./held-requests.ts";
import { type HeldWrite, type Inspector, isOutdated, withHeldWrite } from "./held-write.ts";
import { requestBody } from "./request-body.ts";
import { keyBody, secretsEffect } from "./secrets-effect.ts";
import { fieldLookup, shownParameters } from "./shown-parameters.ts";

interface Question {
  /** Adds the values of a secret's keys, which is audited as a read of the secret. */
  readonly values?: boolean;
  /** Lists the holders of a policy. Only a `prepare` may ask for them. */
  readonly holders?: boolean;
}

/** Throws `LogicalError` unless the client is the requester or an approver, and if it asks for values that it may not read. */
export async function shownRequest(
  inspector: Inspector,
  found: FoundRequest,
  { values = false, holders = false }: Question = {},
): Promise<JsonMembers> {
  const { context, systems } = inspector;
  requireInvolved(found, context.identity);
  const isApprover = isApproverOf(found, context.identity);
  const effect = await secretsEffect(inspector, found, values ? "values" : "keys");
  const body = { ...requestBody(found, systems), ...effect, ...(!isApprover && warningsOf(found)), change: null };
  const shown = await withHeldWrite(inspector, found, async (write): Promise<JsonMembers> => {
    const { target, comparison, stored, payload } = write;
    const isReader = mayRead(write.object, systems);
    if (values && !isReader && !effect.effect?.has_values)
      throw denied("only a client that may read the object without an approval sees its values");
    const outdated = isOutdated(write);
    if (!isReader && !isApprover) return { ...body, ...(outdated && { outdated }) };
    const explain = target.kind === "system" ? target.declared?.explain : undefined;
    const hasKeys = write.route.comparison?.contents !== undefined;
    const hasValues = hasKeys && isReader && comparison !== undefined;
    const entry = (each: Entry) => (hasKeys ? keyBody(each, isReader, values) : fieldBody(write, each, isReader));
    const explained = { ...write, captures: target.match?.captures ?? new Map(), listsHolders: isApprover && holders };
    // The effect describes the deletion of a secret.
    const isDeletion = write.operation === "delete" && stored !== "absent" && write.secret === undefined;
    const deletion = isDeletion ? deletionText(inspector.services, write) : undefined;
    const change = {
      id: write.basis,
      outdated,
      exists: stored === "unknown" ? null : stored !== "absent",
      entries: comparison?.entries.flatMap(entry) ?? null,
      has_values: hasValues,
      ...(deletion && { deletion }),
      ...(await explain?.(systemContextOf(write), explained)),
    };
    const parameters = shownParameters(target, { query: payload.query, body: write.body }, stored);
    return { ...body, request_data: parameters, change };
  });
  return shown ?? body;
}

/** The warnings of an applied write may name what only its author sees. */
function warningsOf({ requests, request }: FoundRequest): JsonMembers {
  const answer = request.applied ? undefined : requests.outcomeOf(request)?.response?.answer;
  const result = answer === undefined ? undefined : decodeAnswer(Buffer.from(answer, "base64"));
  return result?.kind === "data" && result.warnings ? { warnings: result.warnings } : {};
}

function fieldBody(write: HeldWrite, { name, kind, before, after }: Entry, isReader: boolean): JsonMembers[] {
  if (kind === "unchanged") return [];
  const field = fieldLookup(write.fields, write.body, write.stored);
  const shown = (input: JsonNode): JsonValue => publicValue(write.fields, { name, input }, field);
  // The result of a patch has stored values too.
  const given = after && write.body?.get(name);
  return [{ name, kind, ...sides(isReader ? { before, after } : { after: given }, shown) }];
}

function sides({ before, after }: Partial<Entry>, shown: (node: JsonNode) => JsonValue): JsonMembers {
  return { ...(before && { before: shown(before) }), ...(after && { after: shown(after) }) };
}
