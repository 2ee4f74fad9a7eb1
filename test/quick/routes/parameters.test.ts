/**
 * Keeps the declarations of fields honest, since parameter rules rely on them. A field whose handler folds, trims or
 * splits its text without a `meaning`, or whose other name is missing from `aliases`, fails here.
 */

import { elementsOf, type FieldSchema, type FieldType, namesOfSetting, type Operation } from "@strongroom/logical";
import { authOf } from "@strongroom/system/testing";
import { beforeAll, describe, expect, it } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { capturesOf, MOUNT_PATHS, pathOf, type Route, RouteTable } from "./route-table.ts";

const PROBE = "Probe";

/** The methods of a string that make two spellings one, with a spelling of `PROBE` that each of them would accept. */
const RESPELLINGS = { toLowerCase: "PROBE", toUpperCase: "probe", trim: " Probe ", split: "other,Probe" } as const;
type Method = keyof typeof RESPELLINGS;

/** Fields whose handler calls such a method without making two spellings one. */
const ONLY_INSPECTED: readonly RegExp[] = [
  // Compared with the reserved word `default`.
  / (issuer_name|key_name|issuer_ref): toLowerCase$/,
  // The probe is no valid metadata.
  /secret-id metadata: /,
  // Looked up among the entities, whose names are refused here.
  /-accessor accessor: toLowerCase$/,
  // Tested for being blank.
  /(template|_statements): trim$/,
  // Keys and cursors have encodings of their own, and no rule lists their values.
  / pgp_key: |^totp.* key: |^sys\/audit-tail after: /,
  // The secret is compared with the one that a rotation has replaced, and stored as it is.
  /(database\/config\/:name password|ldap\/config bindpass|azure\/config client_secret): trim$/,
  // The name is hashed to find an account that has the same one.
  /^ldap\/config binddn: /,
];

/** For each type that is converted, a value of a rule and another spelling of it. */
const SPELLINGS: Partial<Record<FieldType, readonly [rule: unknown, sent: unknown]>> = {
  string: ["7", 7],
  bool: [true, "t"],
  int: [7, "7"],
  duration: ["1h", "60m"],
  "signed-duration": ["1h", 3600],
  "comma-string-slice": ["a", "b, a"],
  "string-slice": ["a", ["b", "a"]],
  "comma-int-slice": [7, "8,7"],
  "kv-pairs": [{ a: "b" }, ["c=d", "a=b"]],
  object: [{ a: "b" }, [{ c: "d" }, { a: "b" }]],
};

function fieldsOf(route: Route): readonly (readonly [name: string, schema: FieldSchema])[] {
  const captures = capturesOf(route);
  return Object.entries(route.definition.fields).filter(([name]) => !captures.includes(name));
}

/** The operation that takes the route's parameters; undefined if rules restrict none of its operations. */
function operationOf(table: RouteTable, { mount, definition }: Route): Operation | undefined {
  const declared = table.node.core.systems.find((each) => each.mount.path === mount)?.declaration(definition);
  const { access = "token" } = declared ?? definition;
  if (!["token", "policy", "sudo"].includes(access)) return undefined;
  return (["update", "patch", "read"] as const).find(
    (operation) => definition.operations[operation] !== undefined && declared?.open?.includes(operation) !== true,
  );
}

/** The methods that are called on `PROBE` while `work` runs. */
async function methodsCalled(work: () => Promise<unknown>): Promise<ReadonlySet<Method>> {
  const called = new Set<Method>();
  const methods = Object.keys(RESPELLINGS) as Method[];
  const originals = Object.fromEntries(methods.map((method) => [method, String.prototype[method]]));
  for (const method of methods) {
    const original = originals[method] as (this: string, ...given: unknown[]) => unknown;
    function watched(this: string, ...given: unknown[]): unknown {
      if (this === PROBE && (method !== "split" || given[0] === ",")) called.add(method);
      return original.apply(this, given);
    }
    Object.assign(String.prototype, { [method]: watched });
  }
  await work().finally(() => Object.assign(String.prototype, originals));
  return called;
}

function contains(schema: FieldSchema, text: string, part: string): boolean {
  const elements = (of: string): readonly unknown[] => elementsOf(schema, [of]) ?? [of];
  return elements(part).every((element) => elements(text).includes(element));
}

/** What a field's name and description say about it, and its declaration does not. */
function undeclared({ definition }: Route, name: string, schema: FieldSchema): string | undefined {
  const { type, description } = schema;
  const newer = /(?:older|former) name of (\w+)/i.exec(description)?.[1];
  if (newer !== undefined && !namesOfSetting(definition.fields, name).includes(newer)) return "aliases";
  if (/policies(_glob)?$/.test(name) && type.endsWith("-slice") && !schema.namesPolicies) return "namesPolicies";
  if (schema.meaning !== undefined || (type !== "string" && type !== "json")) return undefined;
  const isDuration = /(ttl|period|duration|interval|expiry)$/.test(name) && !description.startsWith("Must be empty");
  return isDuration || /commas|RFC 3339/.test(description) ? "meaning" : undefined;
}

/** The fields of a route whose declaration says less than their description, or than their handler does. */
async function undeclaredOf(table: RouteTable, route: Route, operation: Operation): Promise<readonly string[]> {
  const faults: string[] = [];
  for (const [name, schema] of fieldsOf(route)) {
    const missing = undeclared(route, name, schema);
    if (missing !== undefined) faults.push(`${route.name} ${name}: ${missing}`);
    if (!["string", "json", "string-slice", "comma-string-slice"].includes(schema.type)) continue;
    // The conversion of a list splits and trims only a single text.
    const value = schema.type.endsWith("-slice") ? [PROBE, PROBE] : PROBE;
    const send = () => table.send(operation, pathOf(route), { ...route.sample, [name]: value });
    for (const method of await methodsCalled(send)) {
      if (!contains(schema, RESPELLINGS[method], PROBE)) faults.push(`${route.name} ${name}: ${method}`);
    }
  }
  return faults.filter((fault) => !ONLY_INSPECTED.some((pattern) => pattern.test(fault)));
}

/** Denies a value of one field of each type, and returns the fields for which another spelling passes. */
async function bypassesOf(table: RouteTable, route: Route, operation: Operation, token: string): Promise<string[]> {
  const path = pathOf(route);
  const byType = new Map(fieldsOf(route).map(([name, { type }]) => [type, name]));
  const fields = [...byType].flatMap(([type, name]) => {
    const [rule, sent] = SPELLINGS[type] ?? [];
    return rule === undefined ? [] : [{ name, rule, sent }];
  });
  if (fields.length === 0) return [];
  const rule = {
    capabilities: ["create", "read", "update", "patch", "sudo"],
    denied_parameters: Object.fromEntries(fields.map((field) => [field.name, [field.rule]])),
  };
  const policy = JSON.stringify({ path: { [path]: rule } });
  await table.node.call("update", "sys/policies/acl/walk", { body: { policy } });
  const bypasses: string[] = [];
  for (const { name, sent } of fields) {
    const parameters = { [name]: sent };
    const { status } = await table.send(operation, path, parameters, token);
    const { data } = await table.send("update", "sys/policies/explain", { token, path, operation, parameters });
    const isExplained = JSON.stringify(data ?? null).includes('"reason":"parameter-denied"');
    if (status !== 403 || !isExplained) bypasses.push(`${route.name} ${name}: ${status}, explained ${isExplained}`);
  }
  return bypasses;
}

beforeAll(cutOffNetwork);

describe.each(MOUNT_PATHS)("the fields of %s", (mount) => {
  it("declare what their handlers make of them, so that a deny stops every spelling", async () => {
    const table = await RouteTable.open(mount);
    const { token } = authOf(await table.node.call("update", "auth/token/create", { body: { policies: ["walk"] } }));
    const routes = table.routes(mount).flatMap((route) => {
      const operation = operationOf(table, route);
      return operation === undefined ? [] : [{ route, operation }];
    });
    const faults: string[] = [];
    for (const { route, operation } of routes) faults.push(...(await bypassesOf(table, route, operation, token)));
    for (const { route, operation } of routes) faults.push(...(await undeclaredOf(table, route, operation)));
    await table.close();
    expect(faults).toEqual([]);
  });
});
