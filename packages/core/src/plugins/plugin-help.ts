import {
  type JsonNode,
  type JsonObject,
  type JsonValue,
  parseJson,
  RawJson,
  STORED_JSON_LIMITS,
} from "@strongroom/logical";
import { present, utf8 } from "@strongroom/runtime";
import { expected } from "./failures.ts";
import type { PluginCalls } from "./plugin-calls.ts";

/** Returns `help`, `see_also` and `openapi` for a path of a mount. The empty path describes all of it. Throws the plugin's errors. */
export async function pluginHelp(
  calls: PluginCalls,
  { mountUuid, path }: { readonly mountUuid: string; readonly path: string },
  wait: { readonly deadlineMs: number },
): Promise<JsonObject> {
  return objectOf(expected("data", await calls.call(mountUuid, { kind: "help", path }, wait)).data);
}

/**
 * Returns the items of a mount's OpenAPI document, by their paths below it. Returns none if the plugin does not answer, so
 * that it cannot take the document from the other mounts.
 */
export async function pluginPaths(
  calls: PluginCalls,
  mountUuid: string,
  wait: { readonly deadlineMs: number },
): Promise<readonly (readonly [path: string, item: ReadonlyMap<string, JsonValue>])[]> {
  const answer = await calls.call(mountUuid, { kind: "help", path: "" }, wait);
  const document = answer.kind === "data" ? objectOf(answer.data).get("openapi") : undefined;
  const schemas = document?.at("components", "schemas");
  return membersOf(document?.at("paths")).map(({ key, value }) => [
    key.replace(/^\//, ""),
    new Map(membersOf(value).map((member) => [member.key, inlined(member.value, schemas)])),
  ]);
}

function membersOf(node: JsonNode | undefined): ReturnType<JsonNode["members"]> {
  return node?.isObject() ? node.members() : [];
}

/** Replaces references by their schemas, whose names two mounts may share. Those within a schema become empty. */
function inlined(node: JsonNode, schemas: JsonNode | undefined): JsonValue {
  if (node.kind === "array") return node.elements().map((element) => inlined(element, schemas));
  if (!node.isObject()) return new RawJson(node.bytes());
  const name = node.get("$ref")?.asString()?.split("/").at(-1);
  if (name === undefined) return new Map(node.members().map(({ key, value }) => [key, inlined(value, schemas)]));
  const schema = schemas?.at(name);
  return schema === undefined ? {} : inlined(schema, undefined);
}

/** Parses the data of an answer. */
export function objectOf(data: string): JsonObject {
  return present(parseJson(utf8(data), STORED_JSON_LIMITS).object(), "the data of an answer has been checked");
}
