/** The parameters of a held call as its approvers see them: the public parts of the fields that its route declares. */
import type { Target } from "@strongroom/core/endpoint";
import type { CoreRequest } from "@strongroom/core/request";
import { type FieldSchemas, type JsonObject, type JsonValue, publicValue } from "@strongroom/logical";

/** The pipeline reads these parameters of a query. */
const SNAPSHOT_FIELDS: FieldSchemas = Object.fromEntries(
  ["read_snapshot_id", "recover_snapshot_id", "recover_source_path", "scan"].map((name) => [
    name,
    { type: "string", description: "" },
  ]),
);

/** The query and the body of one call, by the names of their parameters. */
export function shownParameters(target: Target, query: CoreRequest["query"], body: JsonObject | undefined): JsonValue {
  const { route, captures } = target.match ?? {};
  // A member of the body with the name of a capture is no field: it may be a key of an unversioned secret.
  const fields = Object.fromEntries(Object.entries(route?.fields ?? {}).filter(([name]) => !captures?.has(name)));
  const field = (name: string): string | undefined => body?.get(name)?.asString();
  const members = (body?.members() ?? []).map(({ key: name, value: input }) => [
    name,
    publicValue(fields, { name, input }, field),
  ]);
  // A mark keeps a parameter of the query from hiding one of the body.
  const parameters = [...query].map(([name, input]) => [
    body === undefined ? name : `?${name}`,
    publicValue({ ...SNAPSHOT_FIELDS, ...fields }, { name, input }),
  ]);
  return Object.fromEntries([...members, ...parameters]);
}
