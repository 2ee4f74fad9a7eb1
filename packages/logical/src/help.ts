/** The content of `?help=1` and OpenAPI for a backend, generated from the declarations of its paths. */

import type { JsonValue } from "@strongroom/json";
import type { Backend, PathDefinition } from "./backend.ts";
import type { FieldSchema, FieldType } from "./field.ts";
import { fieldsHelp } from "./field-help.ts";
import { isMultiline, splitsAtCommas } from "./form.ts";
import { descriptionOf } from "./lacking-field.ts";
import { OPERATIONS, type Operation } from "./operation.ts";
import { staticEffectOf } from "./operation-effect.ts";
import type { MountInfo } from "./request.ts";
import { captureNames } from "./router.ts";

/** The response to a help request for `path`, without an envelope. For "", the help of the mount itself. */
export interface Help {
  readonly [key: string]: JsonValue;
  readonly help: string;
  readonly see_also: null;
  readonly openapi: JsonValue;
}

/**
 * `undefined` if no path serves `path`. `version` is the program's. Paths in the document are relative to the mount, as
 * in Vault.
 */
export function helpFor(
  backend: Backend,
  path: string,
  version: string,
  accessOf: AccessOf = declaredAccess,
): Help | undefined {
  const answer = (help: string, paths: readonly PathDefinition[]): Help => ({
    help,
    see_also: null,
    openapi: openApiDocument(version, openApiPaths(paths, { path: "" }, accessOf)),
  });
  if (path === "") return answer(mountHelp(backend), backend.paths);
  const route = backend.route(path)?.route;
  return route === undefined ? undefined : answer(pathHelp(route, path, accessOf(route)), [route]);
}

/** Lists the paths in ascending order. */
export function openApiDocument(
  version: string,
  paths: ReadonlyMap<string, JsonValue>,
): { readonly [key: string]: JsonValue } {
  return {
    openapi: "3.0.2",
    info: {
      title: "Strongroom API",
      description: "The endpoints of this Strongroom server. Put `/v1` before each path.",
      version,
      license: { name: "Apache 2.0", url: "https://www.apache.org/licenses/LICENSE-2.0" },
    },
    paths: new Map([...paths].toSorted(([a], [b]) => (a < b ? -1 : 1))),
  };
}

/** The access rules of a path, where its declaration alone does not determine them. */
export interface PathAccess {
  readonly unauthenticated: boolean;
  readonly sudo: boolean;
}

export type AccessOf = (path: PathDefinition) => PathAccess;

/** The `paths` object of an OpenAPI 3.0 document: one item for each path, below the mount. */
export function openApiPaths(
  paths: readonly PathDefinition[],
  mount: Pick<MountInfo, "path">,
  accessOf: AccessOf = declaredAccess,
): ReadonlyMap<string, ReadonlyMap<string, JsonValue>> {
  return new Map(
    paths.map((path) => [`/${mount.path}${openApiPattern(path.pattern)}`, openApiItem(path, accessOf(path))]),
  );
}

function declaredAccess(path: PathDefinition): PathAccess {
  return { unauthenticated: path.access === "login", sudo: path.sudo === true || path.move !== undefined };
}

function mountHelp(backend: Backend): string {
  const lines = backend.paths.map((path) => `    ${path.pattern}\n        ${path.synopsis}\n`);
  return `## DESCRIPTION\n\n${backend.help}\n\n## PATHS\n\n${lines.join("\n")}`;
}

function pathHelp(path: PathDefinition, requested: string, access: PathAccess): string {
  const operations = OPERATIONS.flatMap((operation) => {
    const definition = path.operations[operation];
    return definition === undefined ? [] : [`    ${operation}: ${definition.summary}`];
  });
  const who = access.unauthenticated
    ? "This endpoint needs no token.\n\n"
    : access.sudo
      ? "This endpoint is root-protected: it requires the sudo capability besides the operation's own.\n\n"
      : "";
  return (
    `Request:        ${requested}\nMatching Route: ${path.pattern}\n\n${path.synopsis}\n\n${who}` +
    `## OPERATIONS\n\n${operations.join("\n")}\n\n${fieldsHelp(path)}## DESCRIPTION\n\n${path.description}\n`
  );
}

function openApiPattern(pattern: string): string {
  return pattern.replace(/[:*]([a-z_]+)/g, "{$1}");
}

function openApiItem(path: PathDefinition, access: PathAccess): ReadonlyMap<string, JsonValue> {
  const captures = captureNames(path.pattern);
  const parameters = captures.map((name) => ({
    name,
    in: "path",
    required: true,
    description: path.fields[name]?.description ?? "",
    schema: { type: "string", ...hintsOf(path.fields[name]) },
  }));
  const item = new Map<string, JsonValue>([["description", path.synopsis]]);
  if (parameters.length > 0) item.set("parameters", parameters);
  if (path.existence !== undefined) item.set("x-vault-createSupported", true);
  if (path.object !== undefined) item.set("x-strongroom-object", { ...path.object });
  if (path.rewrite !== undefined) item.set("x-strongroom-rewrite", path.rewrite);
  if (path.returnsSecrets !== undefined) item.set("x-strongroom-returns-secrets", path.returnsSecrets);
  if (path.form !== undefined) {
    const { required = [], common = [], conditions = [] } = path.form;
    item.set("x-strongroom-form", { required, common, conditions: conditions.map((condition) => ({ ...condition })) });
  }
  if (access.unauthenticated) item.set("x-vault-unauthenticated", true);
  if (access.sudo) item.set("x-vault-sudo", true);
  for (const operation of OPERATIONS) {
    const definition = path.operations[operation];
    const verb = VERBS[operation];
    // OpenAPI has one GET for read and list, and one POST for update and create: the first that exists describes both.
    if (definition === undefined || item.has(verb)) continue;
    const effect = { ...staticEffectOf(path, operation) };
    item.set(verb, { ...openApiOperation(path, operation, definition.summary), "x-strongroom-effect": effect });
  }
  return item;
}

const VERBS: Readonly<Record<Operation, string>> = {
  read: "get",
  list: "get",
  create: "post",
  update: "post",
  patch: "patch",
  delete: "delete",
};

function openApiOperation(path: PathDefinition, operation: Operation, summary: string): Record<string, JsonValue> {
  const captures = new Set(captureNames(path.pattern));
  const fields = Object.entries(path.fields).filter(([name]) => !captures.has(name));
  const writes = operation === "create" || operation === "update" || operation === "patch";
  const responses = { "200": { description: "OK" } };
  if (!writes) {
    const query: JsonValue[] = fields.map(([name, schema]) => ({
      name,
      in: "query",
      description: descriptionOf(schema),
      schema: openApiSchema(schema),
    }));
    if (operation === "list")
      query.push({ name: "list", in: "query", required: true, schema: { type: "string", enum: ["true"] } });
    return query.length === 0 ? { summary, responses } : { summary, parameters: query, responses };
  }
  const schema = { type: "object", properties: new Map(fields.map(([name, field]) => [name, openApiSchema(field)])) };
  const mediaType = operation === "patch" ? "application/merge-patch+json" : "application/json";
  return { summary, requestBody: { content: { [mediaType]: { schema } } }, responses };
}

const SCHEMAS: Readonly<Record<FieldType, { readonly [key: string]: JsonValue }>> = {
  string: { type: "string" },
  int: { type: "integer" },
  bool: { type: "boolean" },
  duration: { type: "string", format: "duration" },
  "signed-duration": { type: "string", format: "duration" },
  "comma-string-slice": { type: "array", items: { type: "string" } },
  "string-slice": { type: "array", items: { type: "string" } },
  "comma-int-slice": { type: "array", items: { type: "integer" } },
  "kv-pairs": { type: "object" },
  object: { type: "object" },
  json: {},
};

function openApiSchema(field: FieldSchema): JsonValue {
  const schema = { ...SCHEMAS[field.type], description: descriptionOf(field), ...hintsOf(field) };
  return field.default === undefined ? schema : { ...schema, default: field.default };
}

/** Choices are no `enum`, with which generated clients would refuse other spellings that a handler accepts. */
function hintsOf(field: FieldSchema | undefined): { readonly [key: string]: JsonValue } {
  if (field === undefined) return {};
  const refersTo = field.namesPolicies === true ? "policy" : field.refersTo;
  return {
    ...((field.secret || field.isBatch) && { "x-strongroom-secret": field.secret === true ? "whole" : "part" }),
    ...(field.choices && { "x-strongroom-choices": field.choices }),
    ...(refersTo && { "x-strongroom-refers-to": refersTo }),
    ...(splitsAtCommas(field) && { "x-strongroom-commas": true }),
    ...(isMultiline(field) && { "x-strongroom-multiline": true }),
    ...(field.lacking && { "x-strongroom-lacking": field.lacking }),
  };
}
