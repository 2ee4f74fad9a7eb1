/** A held call as its approvers see it: the public parts of the fields that its route declares. */
import { inNamespace, type Namespace } from "@strongroom/core/common";
import { type SystemBackend, sealableSystemTarget, type Target, targetOf } from "@strongroom/core/endpoint";
import type { StoredObject } from "@strongroom/core/pipeline";
import {
  DEFAULT_JSON_LIMITS,
  type FieldSchemas,
  HIDDEN_VALUE,
  JsonError,
  type JsonNode,
  type JsonObject,
  type JsonValue,
  parseJson,
  publicText,
  publicValue,
  type TextPlace,
} from "@strongroom/logical";
import { storedField } from "./compared-write.ts";
import type { FoundRequest } from "./held-requests.ts";
import type { Payload } from "./request-rows.ts";

interface Parameters {
  readonly query: Payload["query"];
  readonly body: JsonNode | undefined;
}

/** The pipeline reads these parameters of a query. */
const SNAPSHOT_FIELDS: FieldSchemas = Object.fromEntries(
  ["read_snapshot_id", "recover_snapshot_id", "recover_source_path", "scan"].map((name) => [
    name,
    { type: "string", description: "" },
  ]),
);

/** The query and the body of one call, by the names of their parameters. Without a target, all values are hidden. */
export function shownParameters(
  target: Target | undefined,
  { query, body }: Parameters,
  stored: StoredObject = "unknown",
): JsonValue {
  const fields = target === undefined ? {} : fieldsOf(target);
  const field = fieldLookup(fields, body, stored);
  const members = (body?.members() ?? []).map(({ key: name, value: input }) => [
    name,
    publicValue(fields, { name, input }, field),
  ]);
  // A mark keeps a parameter of the query from hiding one of the body.
  const parameters = query.map(([name, input]) => [
    body === undefined ? name : `?${name}`,
    publicValue({ ...SNAPSHOT_FIELDS, ...fields }, { name, input }),
  ]);
  return Object.fromEntries([...members, ...parameters]);
}

/** The path of a call without its secret captures. */
export function shownPath({ path, match }: Target): string {
  let shown = path;
  for (const [name, text] of match?.captures ?? []) {
    const schema = match?.route.fields[name];
    if (schema?.secret && text !== "") shown = shown.replaceAll(text, () => publicText(schema, text) ?? HIDDEN_VALUE);
  }
  return shown;
}

/** Leaves out the captures. A member of the body with such a name is no field: it may be a key of an unversioned secret. */
export function fieldsOf({ match }: Target): FieldSchemas {
  return Object.fromEntries(Object.entries(match?.route.fields ?? {}).filter(([name]) => !match?.captures.has(name)));
}

export function fieldLookup(
  fields: FieldSchemas,
  body: JsonNode | undefined,
  stored: StoredObject,
): TextPlace["field"] {
  const object = typeof stored === "string" ? undefined : stored;
  return (name) => body?.get(name)?.asString() ?? storedField(object, fields, name)?.asString();
}

/** Undefined unless the call has a JSON object as its body. */
export function bodyOf({ body }: Payload): JsonObject | undefined {
  try {
    return body ? parseJson(Buffer.from(body, "base64"), DEFAULT_JSON_LIMITS).object() : undefined;
  } catch (error) {
    if (error instanceof JsonError) return undefined;
    throw error;
  }
}

/** Returns the namespace of a held call, and the target that its path has now. */
export function heldTarget(
  { requests, request }: FoundRequest,
  { path }: Payload,
  systems: readonly SystemBackend[],
): { readonly place: Namespace; readonly target: Target } | undefined {
  const { services, tx } = requests;
  const place = requests.placeOf(request);
  if (place === undefined) return undefined;
  const target =
    (place.seal && sealableSystemTarget(systems, path)) ??
    inNamespace(tx, place, () => targetOf(systems, services.mounts.table(tx, "read"), path));
  return target && { place, target };
}
