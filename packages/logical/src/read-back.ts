/**
 * Lets the values of fields without an effect read back as they do at Vault, or Terraform would plan a change for ever. They
 * are kept in a row beside the object, so that no handler and no object's format knows them. An object whose fields all have
 * their defaults has no such row.
 */
import { isDeepStrictEqual } from "node:util";
import { RawJson } from "@strongroom/json";
import type { PathDefinition } from "./backend.ts";
import type { FieldSchemas, Fields } from "./field.ts";
import { defaultSettings, updatedSettings } from "./field-settings.ts";
import type { Internal } from "./grant.ts";
import type { LogicalRequest, RequestContext } from "./request.ts";
import type { LogicalResponse } from "./response.ts";
import { JsonRow } from "./rows/json-row.ts";

const FOLDER = "unused-settings/";
const ROW = new JsonRow<{ readonly values: Internal }>("a row of unused settings", { version: 1 });

const readBackByTable = new WeakMap<FieldSchemas, FieldSchemas | undefined>();

/** Returns the fields of a table that read back, or undefined if it has none. */
function readBackFields(schemas: FieldSchemas): FieldSchemas | undefined {
  return readBackByTable.getOrInsertComputed(schemas, () => {
    const entries = Object.entries(schemas).filter(([, field]) => field.readBack);
    return entries.length === 0 ? undefined : Object.fromEntries(entries);
  });
}

/** Returns the values of `schemas` after a write, without those that are defaults. */
export function unusedSettings(schemas: FieldSchemas, before: Internal, fields: Pick<Fields, "get" | "has">): Internal {
  const defaults = defaultSettings(schemas);
  const values = Object.entries(updatedSettings(schemas, before, fields));
  return Object.fromEntries(values.filter(([name, value]) => !isDeepStrictEqual(value, defaults[name])));
}

export interface ReadBackCall {
  readonly route: PathDefinition;
  /** The object's path below the mount, in its canonical spelling. */
  readonly path: string;
  readonly request: LogicalRequest;
  readonly fields: Fields;
}

/** Stores or deletes the values if the handler has succeeded, and adds them to the data of its response. */
export function withReadBack(call: ReadBackCall, context: RequestContext, response: LogicalResponse): LogicalResponse {
  const schemas = readBackFields(call.route.fields);
  if (schemas === undefined || call.request.operation === "list" || !isSuccess(response)) return response;
  // The server's own paths have no storage, and only refused fields to show.
  const keeps = Object.values(schemas).some(({ lacking }) => lacking === "no-effect");
  const path = FOLDER + call.path;
  const stored = (keeps ? ROW.read(context.storage, path)?.values : undefined) ?? {};
  const values = valuesAfter(call, schemas, stored);
  if (isDeepStrictEqual(values, stored)) return shown(response, schemas, values);
  if (Object.keys(values).length === 0) context.storage.delete(path);
  else ROW.write(context.storage, path, { values });
  return shown(response, schemas, values);
}

function isSuccess(response: LogicalResponse): boolean {
  return response.kind === "data" ? (response.status ?? 200) < 400 : ["empty", "effect"].includes(response.kind);
}

function valuesAfter(
  { route, request: { operation }, fields }: ReadBackCall,
  schemas: FieldSchemas,
  stored: Internal,
): Internal {
  if (operation === "read") return stored;
  if (operation === "delete") return {};
  if (operation === "patch") {
    const kept = Object.entries(stored).filter(([name]) => !fields.isNull(name));
    return unusedSettings(schemas, Object.fromEntries(kept), fields);
  }
  const rewrite = route.rewrite ?? (route.operations.patch ? "whole" : "given");
  return unusedSettings(schemas, operation === "update" && rewrite === "given" ? stored : {}, fields);
}

function shown(response: LogicalResponse, schemas: FieldSchemas, values: Internal): LogicalResponse {
  if (response.kind !== "data" || response.data instanceof RawJson) return response;
  return { ...response, data: { ...response.data, ...defaultSettings(schemas), ...values } };
}
