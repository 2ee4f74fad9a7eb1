/**
 * The schemas of custom objects. One schema gives both the definition for the API server and the check in the
 * controller. The API server keeps unknown fields, so that the controller can name them.
 */
import { isRecord } from "@strongroom/cloud/kubernetes";
import { SetupError } from "./errors.ts";
import { memberOf, type Resource } from "./objects.ts";

/** The part of OpenAPI that is used here. */
export interface Schema {
  readonly type?: "object" | "array" | "string" | "integer" | "boolean";
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema;
  readonly items?: Schema;
  readonly enum?: readonly string[];
  readonly default?: unknown;
  /** Lets the API server accept null, which server-side apply otherwise refuses. `conform` takes null for absent. */
  readonly nullable?: true;
  readonly "x-kubernetes-preserve-unknown-fields"?: true;
  readonly "x-kubernetes-int-or-string"?: true;
}

export const TEXT: Schema = { type: "string" };
export const INTEGER: Schema = { type: "integer" };
export const INTEGER_OR_TEXT: Schema = { "x-kubernetes-int-or-string": true };
export const BOOLEAN: Schema = { type: "boolean" };
export const TEXT_MAP: Schema = { type: "object", additionalProperties: TEXT };
/** An object with any members. */
export const ANY_OBJECT: Schema = { type: "object", "x-kubernetes-preserve-unknown-fields": true };

export function object(properties: Readonly<Record<string, Schema>>, ...required: readonly string[]): Schema {
  return { ...ANY_OBJECT, properties, ...(required.length > 0 && { required }) };
}

export function list(items: Schema): Schema {
  return { type: "array", items };
}

/** One of several words. The first is the default. */
export function choice(...values: readonly [string, ...string[]]): Schema {
  return { type: "string", enum: values, default: values[0] };
}

/** Returns `value` with the schema's defaults. Throws `SetupError`, which names every unknown or invalid field. */
export function conform<Checked>(schema: Schema, value: unknown, path: string): Checked {
  const problems: string[] = [];
  const checked = visit(schema, value, path, problems);
  if (problems.length > 0) throw new SetupError(problems.join("; "));
  return checked as Checked;
}

function visit(schema: Schema, value: unknown, path: string, problems: string[]): unknown {
  const { type, items, properties, additionalProperties, required = [] } = schema;
  const types = type === undefined ? ["integer", "string"] : [type];
  if (!types.includes(typeOf(value))) problems.push(`${path} must be of type ${types.join(" or ")}`);
  else if (schema.enum?.includes(value as string) === false) {
    problems.push(`${path} must be one of ${schema.enum.join(", ")}`);
  } else if (Array.isArray(value) && items !== undefined) {
    return value.map((item, index) => visit(items, item, `${path}[${index}]`, problems));
  } else if (isRecord(value) && (properties ?? additionalProperties) !== undefined) {
    const members = new Map(Object.entries(properties ?? {}).map(([name, member]) => [name, member.default]));
    for (const [name, given] of Object.entries(value)) if (given !== null) members.set(name, given);
    for (const name of required) if (members.get(name) === undefined) problems.push(`${path}.${name} is required`);
    const entries = [...members].flatMap(([name, given]) => {
      const member = additionalProperties ?? memberOf(properties, name);
      if (member === undefined) problems.push(`${path}.${name} is not supported`);
      if (member === undefined || given === undefined) return [];
      return [[name, visit(member, given, `${path}.${name}`, problems)]];
    });
    return Object.fromEntries(entries);
  }
  return value;
}

function typeOf(value: unknown): string {
  if (Array.isArray(value)) return "array";
  if (Number.isInteger(value)) return "integer";
  return value === null ? "null" : typeof value;
}

export interface Definition {
  /** In the version that is stored. */
  readonly resource: Resource;
  /** Further versions with the same schema. */
  readonly olderApiVersions?: readonly string[];
  readonly scope: "Namespaced" | "Cluster";
  readonly shortNames?: readonly string[];
  /** Names under which `kubectl get` lists several kinds at once. */
  readonly categories?: readonly string[];
  readonly description: string;
  readonly spec: Schema;
  /** The JSON paths of the columns of `kubectl get`, by their titles. */
  readonly columns?: Readonly<Record<string, string>>;
}

export function customResourceDefinition(definition: Definition): object {
  const {
    resource,
    olderApiVersions = [],
    scope,
    shortNames,
    categories,
    description,
    spec,
    columns = {},
  } = definition;
  const { apiVersion, kind, plural } = resource;
  const [group] = apiVersion.split("/");
  const versions = [apiVersion, ...olderApiVersions].map((version) => ({
    name: version.split("/")[1],
    served: true,
    storage: version === apiVersion,
    subresources: { status: {} },
    additionalPrinterColumns: [
      ...Object.entries(columns).map(([name, jsonPath]) => ({ name, type: "string", jsonPath })),
      { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" },
    ],
    schema: { openAPIV3Schema: { type: "object", description, properties: { spec, status: ANY_OBJECT } } },
  }));
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope, names: { kind, plural, singular: kind.toLowerCase(), shortNames, categories }, versions },
  };
}
