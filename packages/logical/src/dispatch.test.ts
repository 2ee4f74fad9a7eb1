import { JsonNode, RawJson } from "@strongroom/json";
import { fromUtf8, LogicalError } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { type Backend, defineBackend, definePath } from "./backend.ts";
import { dispatch, resolveOperation } from "./dispatch.ts";
import type { FieldSchemas, FieldType } from "./field.ts";
import { type TestRequest, testContext, testRequest } from "./testing/requests.ts";

/** One path that returns its field, whatever the type. */
function echo(type: FieldType): Backend {
  const fields: FieldSchemas = { name: { type: "string", description: "n" }, f: { type, description: "f" } };
  const handler = {
    summary: "s",
    handler: (_c: unknown, _r: unknown, given: { get(name: string): unknown }) => show(given.get("f")),
  };
  return defineBackend({
    type: "echo",
    help: "h",
    paths: [
      definePath({
        pattern: "echo/:name",
        effect: "setting",
        fields,
        operations: { read: handler, create: handler, update: handler, patch: handler },
        existence: (_context, request) => request.path === "echo/there",
        synopsis: "s",
        description: "d",
      }),
    ],
  });
}

function show(value: unknown): { readonly kind: "data"; readonly data: { readonly f: string } } {
  const plain =
    value instanceof JsonNode ? fromUtf8(value.bytes()) : value instanceof Map ? Object.fromEntries(value) : value;
  return { kind: "data", data: { f: JSON.stringify(plain) ?? "undefined" } };
}

async function echoed(type: FieldType, request: Partial<TestRequest>): Promise<unknown> {
  try {
    const full = testRequest({ operation: "update", path: "echo/x", ...request });
    const response = await dispatch(echo(type), testContext(), full);
    const text = response.kind === "data" && !(response.data instanceof RawJson) ? response.data["f"] : undefined;
    return typeof text === "string" && text !== "undefined" ? JSON.parse(text) : text;
  } catch (thrown) {
    if (thrown instanceof LogicalError) return thrown.code;
    throw thrown;
  }
}

const INVALID = "invalid_field";

describe("fields from a body", () => {
  it.each<[FieldType, string, unknown]>([
    ["string", '"a\\u00e9"', "aé"],
    ["string", "12.50", "12.50"],
    ["string", "true", INVALID],
    ["string", "[]", INVALID],
    ["int", "5", 5],
    ["int", '"-5"', -5],
    ["int", '""', INVALID],
    ["int", "1.0", INVALID],
    ["int", "[7]", INVALID],
    ["int", '"0x10"', INVALID],
    ["int", "9007199254740993", INVALID],
    ["bool", "true", true],
    ["bool", '"false"', false],
    ["bool", "1", true],
    ["bool", '"0"', false],
    ["bool", '"yes"', INVALID],
    ["duration", "90", 90],
    ["duration", '"1h30m"', 5400],
    ["duration", '"-1s"', INVALID],
    ["signed-duration", '"-1s"', -1],
    ["signed-duration", '""', INVALID],
    ["comma-string-slice", '"a, b"', ["a", "b"]],
    ["comma-string-slice", '["a","b,c"]', ["a", "b,c"]],
    ["comma-string-slice", '""', []],
    ["comma-string-slice", "[[]]", INVALID],
    ["string-slice", '"a, b"', ["a, b"]],
    ["string-slice", '["a, b","c"]', ["a, b", "c"]],
    ["string-slice", '""', []],
    ["string-slice", "{}", INVALID],
    ["comma-int-slice", '"1,2"', [1, 2]],
    ["comma-int-slice", '[1,"2"]', [1, 2]],
    ["comma-int-slice", "7", [7]],
    ["comma-int-slice", '"1,,2"', INVALID],
    ["kv-pairs", '{"a":"b","n":1}', { a: "b", n: "1" }],
    ["kv-pairs", '"k=v,k2=v=2"', { k: "v", k2: "v=2" }],
    ["kv-pairs", '["k=v"]', { k: "v" }],
    ["kv-pairs", '"=v"', INVALID],
    ["kv-pairs", '{"a":{}}', INVALID],
    ["object", '{"a" : 1.10}', { a: 1.1 }],
    ["kv-pairs", '[{"a":"b"},{"c":"d"}]', { a: "b", c: "d" }],
    ["kv-pairs", '{"yes":true,"no":false}', { yes: "1", no: "0" }],
    ["kv-pairs", "[]", {}],
    ["object", "[]", {}],
    ["object", '[{"a":1,"b":[2]},{},{"\\u0061":3}]', { a: 3, b: [2] }],
    ["object", '[{"a":1},"b"]', INVALID],
    ["object", '"{}"', INVALID],
    ["comma-string-slice", "null", []],
    ["string-slice", "null", []],
    ["comma-int-slice", "null", []],
    ["kv-pairs", "null", {}],
    ["object", "null", {}],
    ["json", "[1]", [1]],
  ])("%s from %s", async (type, value, expected) => {
    const answer = await echoed(type, { body: `{"f":${value}}` });
    expect(typeof answer === "string" && /^[{[]/.test(answer) ? JSON.parse(answer) : answer).toEqual(expected);
  });

  it.each<FieldType>(["int", "string", "duration", "json"])("accept null as an omitted %s", async (type) => {
    expect(await echoed(type, { body: '{"f":null}' })).toBe("undefined");
  });

  it("leave the null of a patch to the handler", async () => {
    const contentType = "application/merge-patch+json";
    expect(await echoed("string-slice", { operation: "patch", contentType, body: '{"f":null}' })).toBe("undefined");
  });

  it("name the field in a refusal, but never its value", () => {
    const request = testRequest({ operation: "update", path: "echo/x", body: '{"f":"hunter2"}' });
    expect(() => dispatch(echo("int"), testContext(), request)).toThrow(
      'error converting input for field "f": expected an integer',
    );
  });
});

describe("fields from a query", () => {
  const read = (value: readonly string[]) => ({
    ...testRequest({ operation: "read", path: "echo/x" }),
    query: new Map([["f", value]]),
  });

  it.each<[FieldType, readonly string[], string]>([
    ["int", ["3"], "3"],
    ["bool", ["true"], "true"],
    ["comma-string-slice", ["a,b"], '["a","b"]'],
    ["comma-string-slice", ["a", "b"], '["a","b"]'],
  ])("%s from %j", (type, value, expected) => {
    expect(dispatch(echo(type), testContext(), read(value))).toMatchObject({ data: { f: expected } });
  });

  it("refuse a plain field that occurs twice", () => {
    expect(() => dispatch(echo("int"), testContext(), read(["1", "2"]))).toThrow(LogicalError);
  });

  it("ignore the body if the query has the field", async () => {
    expect(await echoed("int", { operation: "read", body: '{"f":1}' })).toBe("undefined");
  });
});

describe("dispatch", () => {
  it("warns about unknown fields, in order", () => {
    const body = '{"zeta":1,"constructor":2,"name":"shadowed","__proto__":3}';
    const response = dispatch(echo("int"), testContext(), testRequest({ operation: "update", path: "echo/x", body }));
    expect(response).toMatchObject({
      warnings: [
        "Endpoint ignored these unrecognized parameters: [__proto__ constructor zeta]",
        "The path already sets these parameters, so their other values were ignored: [name]",
      ],
    });
  });

  it("does not warn about a field that repeats the path", () => {
    const request = testRequest({ operation: "update", path: "echo/x", body: '{"name":"x"}' });
    expect(dispatch(echo("int"), testContext(), request)).not.toHaveProperty("warnings");
  });

  it("limits the length of warnings", () => {
    const names = Array.from({ length: 40 }, (_, i) => `"${"x".repeat(200)}${i + 10}":1`);
    const request = testRequest({ operation: "update", path: "echo/x", body: `{${names.join(",")}}` });
    const { warnings } = dispatch(echo("int"), testContext(), request) as { readonly warnings: readonly string[] };
    expect(warnings[0]).toMatch(/^.{4000,4400}x… and 8 more\]$/);
  });

  it("refuses a comma-separated list that is longer than a list may be", async () => {
    expect(await echoed("comma-int-slice", { body: `{"f":"1${",1".repeat(10_000)}"}` })).toBe(INVALID);
  });

  it.each([
    ["an unknown path", { path: "nowhere" }, "unsupported_path"],
    ["a read with a slash that is not part of the path", { operation: "read", path: "echo/x/" }, "unsupported_path"],
    ["an operation that the path does not declare", { operation: "delete" }, "unsupported_operation"],
    ["a path that leaves the mount", { path: "echo/../x" }, "invalid_path"],
    ["a patch of another type", { operation: "patch", contentType: "application/json" }, "unsupported_media_type"],
    ["a patch without a type", { operation: "patch", contentType: "" }, "invalid_request"],
  ] as const)("refuses %s", async (_name, request, code) => {
    expect(await echoed("int", request)).toBe(code);
  });

  it("accepts a patch whose content type has parameters", async () => {
    const contentType = "application/merge-patch+json; charset=utf-8";
    expect(await echoed("int", { operation: "patch", contentType, body: '{"f":1}' })).toBe(1);
  });
});

describe("resolveOperation", () => {
  it("turns an update of something that does not exist into a create, and changes no other operation", () => {
    const backend = echo("int");
    const resolve = (operation: TestRequest["operation"], path: string) =>
      resolveOperation(backend.route(path), testContext(), testRequest({ operation, path }));
    expect(resolve("update", "echo/there")).toBe("update");
    expect(resolve("update", "echo/new")).toBe("create");
    expect(resolve("read", "echo/new")).toBe("read");
    // Not an error yet: the policy is checked first.
    expect(resolve("update", "nowhere")).toBe("update");
  });
});

describe("a field that declares a cluster version", () => {
  const backend = defineBackend({
    type: "new",
    help: "h",
    paths: [
      definePath({
        pattern: "config",
        effect: "setting",
        fields: {
          mode: { type: "string", clusterVersion: 101, description: "m", default: "plain" },
          names: { type: "comma-string-slice", clusterVersion: 102, description: "n" },
        },
        operations: { update: { summary: "s", handler: () => ({ kind: "empty" }) } },
        synopsis: "s",
        description: "d",
      }),
    ],
  });
  const write = async (version: number, body: object) =>
    dispatch(
      backend,
      testContext({ clusterVersion: () => version }),
      testRequest({ operation: "update", path: "config", body: JSON.stringify(body) }),
    );

  it("is refused below that version, with the name of the field that waits longest", async () => {
    const body = { mode: "strict", names: "a" };
    await expect(write(100, body)).rejects.toMatchObject({
      message: expect.stringContaining("names needs cluster version 102"),
      subcode: "older_cluster",
    });
    expect(await write(102, body)).toMatchObject({ kind: "empty" });
  });

  it("may be empty or its default at any version", async () => {
    expect(await write(100, { mode: "plain", names: [] })).toMatchObject({ kind: "empty" });
  });
});
