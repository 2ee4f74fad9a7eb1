/**
 * Routes a request to its handler: finds the path, decides between create and update, converts the declared fields and
 * adds warnings about ignored parameters. The core calls the two halves with its policy check in between.
 */

import { JsonNode } from "@strongroom/json";
import { LogicalError, ownMember } from "@strongroom/runtime";
import type { Backend, OperationDefinition, PathDefinition } from "./backend.ts";
import { type FieldInput, valueOfNull } from "./coerce.ts";
import { refused } from "./errors.ts";
import { type FieldSchema, Fields, type FieldType, type FieldTypes } from "./field.ts";
import { checkTexts } from "./field-size.ts";
import { IgnoredInput, nameList } from "./ignored-input.ts";
import { type NamedMatch, normalizerOf } from "./names.ts";
import type { Operation } from "./operation.ts";
import { impossiblePolicyNames } from "./policy-name.ts";
import { type ReadBackCall, withReadBack } from "./read-back.ts";
import type { LogicalRequest, RequestContext } from "./request.ts";
import { type LogicalResponse, withWarnings } from "./response.ts";
import type { RouteMatch } from "./router.ts";
import { isScan } from "./scan.ts";
import type { Normalizer } from "./spelling.ts";

/**
 * Turns an `update` into a `create` if the existence check of the matched path finds nothing. Returns any other
 * operation unchanged.
 */
export function resolveOperation(
  match: RouteMatch<PathDefinition> | undefined,
  context: RequestContext,
  request: LogicalRequest,
): Operation {
  if (request.operation !== "update") return request.operation;
  // Without a path the policy is checked first: a client without access must not learn that the path does not exist.
  if (match?.route.existence === undefined) return "update";
  const fields = new Fields(match.route.fields, match.captures, NOTHING);
  return match.route.existence(context, request, fields) ? "update" : "create";
}

/** The operation that serves a request, with its fields. */
export interface Call extends ReadBackCall {
  readonly definition: OperationDefinition;
  /** About ignored parameters. */
  readonly warnings: readonly string[];
  /** The given field that needs the highest cluster version. */
  readonly newest?: NewField | undefined;
}

interface NewField {
  readonly name: string;
  readonly clusterVersion: number;
}

/**
 * The call for `request.operation`, which the caller has resolved, on the matched path. Throws `LogicalError`:
 * unsupported_path, unsupported_operation, unsupported_media_type, invalid_field. Without `context`, no input is forwarded.
 */
export function callOf(
  match: NamedMatch<PathDefinition> | undefined,
  request: LogicalRequest,
  context?: Pick<RequestContext, "storage">,
): Call {
  if (match === undefined || hasStraySlash(match.route.pattern, request)) {
    throw new LogicalError("unsupported_path", "unsupported path");
  }
  const definition = match.route.operations[request.operation];
  if (definition === undefined || (isScan(request) && definition.scans !== true)) {
    throw new LogicalError("unsupported_operation", "unsupported operation");
  }
  if (request.operation === "patch") checkPatchType(request.contentType);
  const { fields, warnings, newest } = collectFields(match, request, context);
  return {
    definition,
    route: match.route,
    path: match.canonical?.path ?? request.path,
    request,
    fields,
    warnings,
    newest,
  };
}

/**
 * Whether the path ends in a slash that only a list, or the rest of a path, may have. Without this, `config/` would read what a
 * policy denies at `config`.
 */
function hasStraySlash(pattern: string, { operation, path }: LogicalRequest): boolean {
  return operation !== "list" && path.endsWith("/") && !pattern.startsWith("*", pattern.lastIndexOf("/") + 1);
}

/** Routes the request and runs the handler. Throws the errors of `Backend.route`, `callOf` and the handler. */
export function dispatch(
  backend: Backend,
  context: RequestContext,
  request: LogicalRequest,
): LogicalResponse | Promise<LogicalResponse> {
  return runCall(callOf(backend.route(request.path), request, context), context);
}

export function runCall(call: Call, context: RequestContext): LogicalResponse | Promise<LogicalResponse> {
  const { definition, request, fields, warnings, newest } = call;
  if (newest !== undefined && (context.clusterVersion?.() ?? newest.clusterVersion) < newest.clusterVersion) {
    throw refused(
      `${newest.name} needs cluster version ${newest.clusterVersion}: upgrade all members first`,
      "older_cluster",
    );
  }
  const response = definition.handler(context, request, fields);
  const complete = (settled: LogicalResponse) => withWarnings(withReadBack(call, context, settled), warnings);
  return response instanceof Promise ? response.then(complete) : complete(response);
}

const NOTHING: ReadonlySet<string> = new Set();
/** RFC 9110 §8.3.1, in lower case. */
const MEDIA_TYPE = /^[!#$%&'*+.^_`|~0-9a-z-]+\/[!#$%&'*+.^_`|~0-9a-z-]+$/;
const MERGE_PATCH = "application/merge-patch+json";

/** RFC 7396 has a media type of its own, so that no client patches by mistake. */
function checkPatchType(contentType: string | undefined): void {
  const type = contentType?.split(";", 1)[0]?.trim().toLowerCase();
  if (type === undefined || type === "") {
    throw new LogicalError("invalid_request", `PATCH requires Content-Type of ${MERGE_PATCH}, provided none`);
  }
  if (!MEDIA_TYPE.test(type)) throw new LogicalError("invalid_request", "the Content-Type is not a valid media type");
  if (type !== MERGE_PATCH) {
    throw new LogicalError("unsupported_media_type", `PATCH requires Content-Type of ${MERGE_PATCH}, provided ${type}`);
  }
}

/** The part of a request that its fields come from. */
export type FieldInputs = Pick<LogicalRequest, "operation" | "body" | "query">;

/** Converts the fields of a request that may never run. Throws `LogicalError` invalid_field. */
export function fieldsOf(
  match: RouteMatch<PathDefinition>,
  request: FieldInputs,
  context?: Pick<RequestContext, "storage">,
): Fields {
  return collectFields(match, request, context).fields;
}

/** Reads, lists and deletes use the query, writes the body. A capture wins over both. */
function collectFields(
  match: RouteMatch<PathDefinition>,
  request: FieldInputs,
  context: Pick<RequestContext, "storage"> | undefined,
): Pick<Call, "fields" | "warnings" | "newest"> {
  const { route, captures } = match;
  const values = new Map<string, FieldTypes[FieldType]>(captures);
  for (const [name, text] of captures) checkTexts(route.fields[name] ?? {}, name, text);
  const nulls = new Set<string>();
  const ignored = new IgnoredInput();
  const replaced: string[] = [];
  const warnings: string[] = [];
  let newest: NewField | undefined;
  for (const [name, input] of ownInputs(match, request, context)) {
    if (name === "scan" && isScan(request)) continue;
    const schema = ownMember(route.fields, name);
    const captured = captures.get(name);
    if (captured !== undefined) {
      // Many clients repeat the name in the body.
      if (!isSameName(normalizerOf(route, name), textOf(input), captured)) replaced.push(name);
    } else if (schema === undefined) {
      if (route.takesArbitraryInput !== true) ignored.unknown(name);
    } else if (input instanceof JsonNode && input.isNull()) {
      nulls.add(name);
      const empty = request.operation === "patch" ? undefined : valueOfNull(schema.type);
      if (empty !== undefined) values.set(name, empty);
    } else if (route.emptyIsAbsent === undefined || !countsAsAbsent(route, schema, input)) {
      const value = ignored.convert(schema, name, input);
      if (value === undefined) continue;
      values.set(name, value);
      const { clusterVersion = 0 } = schema;
      if (clusterVersion > (newest?.clusterVersion ?? 0) && isSet(schema, value)) newest = { name, clusterVersion };
      if (schema.namesPolicies) warnings.push(...policyWarnings(name, value as readonly string[]));
    }
  }
  warnings.push(...ignored.warnings());
  if (replaced.length > 0) {
    warnings.push(`The path already sets these parameters, so their other values were ignored: ${nameList(replaced)}`);
  }
  return { fields: new Fields(route.fields, values, nulls), warnings, newest };
}

function isSet(schema: FieldSchema, value: FieldTypes[FieldType]): boolean {
  if (value instanceof Map) return value.size > 0;
  return Array.isArray(value) ? value.length > 0 : value !== "" && value !== 0 && value !== (schema.default ?? false);
}

function isSameName(normalize: Normalizer | undefined, given: unknown, captured: string): boolean {
  return given === captured || (typeof given === "string" && normalize?.(given) === captured);
}

/** True for an empty text that the route does not pass to its handler. */
export function countsAsAbsent(
  { emptyIsAbsent }: Pick<PathDefinition, "emptyIsAbsent">,
  { type }: FieldSchema,
  input: FieldInput,
): boolean {
  return (emptyIsAbsent === true || emptyIsAbsent === type) && textOf(input) === "";
}

function policyWarnings(field: string, names: readonly string[]): readonly string[] {
  const impossible = impossiblePolicyNames(names).map((name) => JSON.stringify(name));
  if (impossible.length === 0) return [];
  const advice = names.some((name) => name.includes(",")) ? "; give each name as an element of its own" : "";
  return [`${field} has names that no policy can have, so they have no effect: ${nameList(impossible)}${advice}`];
}

function textOf(input: FieldInput): unknown {
  return input instanceof JsonNode ? input.asString() : input;
}

/** Returns the inputs that the route does not forward. */
function ownInputs(
  { route, captures }: RouteMatch<PathDefinition>,
  request: FieldInputs,
  context: Pick<RequestContext, "storage"> | undefined,
): Iterable<readonly [string, FieldInput]> {
  const { body } = request;
  if (route.forwardedInput === undefined || context === undefined || body === undefined) return inputs(request);
  const isForwarded = route.forwardedInput(context.storage, body, new Fields(route.fields, captures, NOTHING));
  return [...inputs(request)].filter(([name]) => isForwarded?.(name, route.fields) !== true);
}

function inputs({ operation, body, query }: FieldInputs): Iterable<readonly [string, FieldInput]> {
  if (operation !== "create" && operation !== "update" && operation !== "patch") return query;
  const members: (readonly [string, FieldInput])[] = [];
  for (const { key, value } of body?.members() ?? []) members.push([key, value]);
  return members;
}
