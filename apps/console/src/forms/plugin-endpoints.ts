/**
 * The endpoints of a plugin, from the OpenAPI document that Vault's SDK generates. The plugin may answer anything, so each member is
 * checked where it is read.
 */
import { isObject, type Json, type JsonObject } from "../api/json.ts";
import type { Endpoint } from "./endpoint.ts";
import type { Fields, Schema } from "./values.ts";

const TYPES = ["string", "integer", "boolean", "array", "object"] as const;
const SCHEMAS = "#/components/schemas/";

export function pluginEndpoints(mountPath: string, document: unknown): readonly Endpoint[] {
  const endpoints = new Map<string, Endpoint>();
  for (const [path, item] of Object.entries(objectAt(document, "paths"))) {
    const steps = path.split("/").filter((step) => step !== "");
    // The user's token must go nowhere but to the plugin's own mount.
    if (steps.length === 0 || steps.some((step) => step === "." || step === "..")) continue;
    const endpoint = endpointOf(mountPath + steps.join("/"), objectAt(item), document);
    // The SDK describes the list of a path under that path with a slash, after the path itself.
    const before = endpoints.get(endpoint.pattern);
    endpoints.set(
      endpoint.pattern,
      before ? { ...before, operations: { ...endpoint.operations, ...before.operations } } : endpoint,
    );
  }
  return [...endpoints.values()];
}

function endpointOf(pattern: string, item: JsonObject, document: unknown): Endpoint {
  const description = textAt(item, "description");
  const summary = (verb: string, otherwise: string): string =>
    textAt(item[verb], "summary") || description || otherwise;
  const query = listAt(item["get"], "parameters");
  const list = query.find((parameter) => textAt(parameter, "name") === "list");
  const body = bodyOf(item["post"], document);
  const fields = item["post"]
    ? fieldsOf(Object.entries(objectAt(body, "properties")))
    : fieldsOf(
        query
          .filter((each) => each !== list)
          .map((each) => [textAt(each, "name"), { ...objectAt(each), ...objectAt(each, "schema") }]),
      );
  const described = new Map(
    listAt(item, "parameters").map((each) => [textAt(each, "name"), textAt(each, "description")]),
  );
  const required = listAt(body, "required").filter(
    (name): name is string => typeof name === "string" && name in fields,
  );
  return {
    pattern,
    description,
    parameters: [...pattern.matchAll(/\{(\w+)\}/g)].map(([, name = ""]) => ({
      name,
      description: described.get(name) ?? "",
    })),
    operations: {
      ...(item["get"] && objectAt(list)["required"] !== true && { read: summary("get", "Read.") }),
      ...(list && { list: summary("get", "List.") }),
      ...(item["post"] && { update: summary("post", "Write.") }),
      ...(item["delete"] && { delete: summary("delete", "Delete.") }),
    },
    fields,
    secrets: "texts",
    form: { required, common: Object.keys(fields), conditions: [] },
    // A plugin does not say whether a write keeps the fields that it omits, so the form sends the stored ones again.
    rewrite: "whole",
    isPublic: item["x-vault-unauthenticated"] === true,
    needsSudo: item["x-vault-sudo"] === true,
  };
}

function bodyOf(verb: Json | undefined, document: unknown): JsonObject {
  const schema = objectAt(verb, "requestBody", "content", "application/json", "schema");
  const reference = textAt(schema, "$ref");
  return reference.startsWith(SCHEMAS)
    ? objectAt(document, "components", "schemas", reference.slice(SCHEMAS.length))
    : schema;
}

function fieldsOf(properties: readonly (readonly [string, Json])[]): Fields {
  const current = properties.filter(([, property]) => objectAt(property)["deprecated"] !== true);
  return Object.fromEntries(current.map(([name, property]) => [name, schemaOf(objectAt(property))]));
}

function schemaOf(property: JsonObject): Schema {
  // A plugin keeps the SDK that it was built with, and some releases of that describe a duration as a number of seconds.
  const isDuration = ["duration", "seconds"].includes(textAt(property, "format"));
  const type = isDuration ? "string" : TYPES.find((each) => each === property["type"]);
  const choices = listAt(property, "enum").filter((choice) => typeof choice === "string" || typeof choice === "number");
  const usual = property["default"];
  return {
    description: textAt(property, "description"),
    ...(type && { type }),
    ...(isDuration && { format: "duration" }),
    ...(usual !== undefined && typeof usual !== "object" && { default: usual }),
    ...(choices.length > 0 && { "x-strongroom-choices": choices }),
    ...(objectAt(property, "x-vault-displayAttrs")["sensitive"] === true && { "x-strongroom-secret": "whole" }),
  };
}

/** Returns an empty object in place of anything else. */
function objectAt(value: unknown, ...path: readonly string[]): JsonObject {
  const found = path.reduce<unknown>((parent, name) => (isObject(parent) ? parent[name] : undefined), value);
  return isObject(found) ? found : {};
}

function textAt(value: unknown, name: string): string {
  const found = objectAt(value)[name];
  return typeof found === "string" ? found : "";
}

function listAt(value: unknown, name: string): readonly Json[] {
  const found = objectAt(value)[name];
  return Array.isArray(found) ? found : [];
}
