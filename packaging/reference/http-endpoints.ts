/** The sections of endpoints, from the declarations that also serve the requests. */
import {
  descriptionOf,
  type FieldSchema,
  type FieldType,
  type Operation,
  type PathDefinition,
  secrecyOf,
} from "@strongroom/logical";
import type { Descriptions } from "./descriptions.ts";
import { code, linkTo, paragraphs, table } from "./markdown.ts";
import { PrintedFields } from "./printed-fields.ts";

export interface Endpoint {
  /** The path after `/v1/`, such as `pki/roles/{name}`. */
  readonly path: string;
  readonly definition: PathDefinition;
  /** Sentences on who may call it, unless that is any token whose policies allow the path, and on its deletions. */
  readonly notes: readonly string[];
}

type Hints = PathDefinition["form"];

interface Place {
  readonly path: string;
  readonly form: Hints;
  readonly descriptions: Descriptions;
}

const METHODS: Readonly<Record<Operation, string>> = {
  read: "GET",
  list: "LIST",
  create: "POST",
  update: "POST",
  patch: "PATCH",
  delete: "DELETE",
};

/** The name of each type on the pages, and the values that it accepts. */
export const TYPES: Readonly<Record<FieldType, readonly [name: string, values: string]>> = {
  string: ["string", "a text of at most 4,096 characters, unless the type names another size"],
  int: ["integer", "a whole number, or its decimal string"],
  bool: ["boolean", "`true`, `false`, `1` or `0`, also in a string"],
  duration: ["duration", "whole seconds, or a text such as `90s`, `1h30m` or `50d`"],
  "signed-duration": ["signed duration", "a duration that may be negative"],
  "comma-string-slice": ["list", '`["a","b"]` or `"a,b"`'],
  "string-slice": ["array", '`["a","b"]`. A text is one item, even with commas'],
  "comma-int-slice": ["list of integers", '`[1,2]` or `"1,2"`'],
  "kv-pairs": ["map", '`{"k":"v"}`, `["k=v"]` or `"k=v,k2=v2"`'],
  object: ["object", "a JSON object"],
  json: ["JSON", "any JSON value; not available in a query"],
};

const SIZES = { small: "", medium: ", 64 KiB", large: ", 1 MiB", body: ", any size" } as const;
const FIELD_COLUMNS = ["field", "type", "default", "description"];

/** Returns a table of contents, and a section for each endpoint. What several sections share is printed in the first. */
export function endpointSections(endpoints: readonly Endpoint[], descriptions: Descriptions): string[] {
  const contents = endpoints.map(({ path, definition }) => [
    linkTo(code(path)),
    descriptions.line(path, definition.synopsis),
  ]);
  const firstWithBody = new Map<string, string>();
  const printed = new PrintedFields();
  const sections = endpoints.flatMap(({ path, definition, notes }) => {
    const rows = Object.entries(definition.fields).map(([name, field]) => ({
      isInPath: path.includes(`{${name}}`),
      cells: fieldRows(name, field, { path, form: definition.form, descriptions }),
    }));
    const inPath = rows.filter(({ isInPath }) => isInPath).flatMap(({ cells }) => cells);
    const others = rows.filter(({ isInPath }) => !isInPath).flatMap(({ cells }) => cells);
    const body = [
      ...paragraphs(definition.description || definition.synopsis),
      notes.join(" "),
      table(["method", "capability", "effect"], operationRows({ path, definition }, descriptions)),
    ];
    const heading = `## ${code(path)}`;
    const twin = firstWithBody.getOrInsert(JSON.stringify([body, others]), path);
    if (twin !== path) return [heading, `It works like ${linkTo(code(twin))}.`, table(FIELD_COLUMNS, inPath)];
    const { own, references } = printed.add(path, others);
    return [heading, ...body, table(FIELD_COLUMNS, [...inPath, ...own]), ...references];
  });
  return [table(["path", "purpose"], contents), ...sections];
}

function operationRows({ path, definition }: Omit<Endpoint, "notes">, descriptions: Descriptions): string[][] {
  return (Object.keys(METHODS) as Operation[]).flatMap((name) => {
    const operation = definition.operations[name];
    if (operation === undefined) return [];
    const methods = [METHODS[name], ...(operation.scans ? ["SCAN"] : [])].map(code).join(", ");
    return [[methods, name, descriptions.line(`${name} ${path}`, operation.summary)]];
  });
}

/** Returns the row of a field, followed by those of its members. */
function fieldRows(name: string, field: FieldSchema, place: Place): string[][] {
  const row = [
    code(name),
    place.path.includes(`{${name}}`) ? "in the path" : TYPES[field.type][0] + SIZES[field.size ?? "small"],
    field.default === undefined || field.default === "" ? "" : code(String(field.default)),
    [
      place.descriptions.line(`${name} of ${place.path}`, descriptionOf(field)),
      ...hintsOf(name, field, place.form),
    ].join(" "),
  ];
  const members = Object.entries(field.members ?? {});
  return [row, ...members.flatMap(([member, schema]) => fieldRows(`${name}.${member}`, schema, place))];
}

function hintsOf(name: string, field: FieldSchema, { required = [], conditions = [] }: Hints = {}): string[] {
  const { choices } = field;
  const listed = (values: readonly unknown[]): string =>
    values.map((value) => code(value === "" ? '""' : String(value))).join(", ");
  return [
    ...[secrecyOf(field) ?? []].flat(),
    ...(choices === undefined ? [] : [`Values: ${listed(choices)}.`]),
    ...conditions
      .filter(({ fields }) => fields.includes(name))
      .map(({ when, is }) => `Only if ${code(when)} is ${is.length > 1 ? "one of " : ""}${listed(is)}.`),
    ...(required.includes(name) ? ["**Required.**"] : []),
  ];
}
