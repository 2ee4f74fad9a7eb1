/**
 * Every generated form of the console and the command that it shows give the handler the same values. The command goes
 * through a real shell and the real tool, and its user enters what the form holds wherever the tool asks.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startHarness } from "@strongroom/cli/testing";
import {
  commandLine,
  type Endpoint,
  endpointOf,
  type FormWrite,
  type Input,
  type PathItem,
  type Schema,
  secretWords,
  writeBody,
  writeCommand,
} from "@strongroom/console/testing";
import { JsonNode } from "@strongroom/json";
import { callOf, openApiPaths, type PathDefinition } from "@strongroom/logical";
import { testRequest } from "@strongroom/logical/testing";
import { asError, fromUtf8 } from "@strongroom/runtime";
import fc from "fast-check";
import { afterAll, describe, expect, it } from "vitest";
import { MOUNT_PATHS, RouteTable } from "./route-table.ts";
import { AWKWARD, argumentsOf, SEED } from "./shell-words.ts";

type Data = Readonly<Record<string, unknown>>;

const directory = mkdtempSync(join(tmpdir(), "strongroom-forms-"));
const harness = await startHarness();
const table = new RouteTable();
afterAll(async () => {
  rmSync(directory, { recursive: true });
  await Promise.all([harness.close(), table.close()]);
});

const texts = fc.string({ unit: fc.constantFrom(...AWKWARD), maxLength: 4 });
const names = texts.map((text) => `n${text.replaceAll("\\", "")}`);
const objects = fc
  .dictionary(fc.oneof(names, fc.constant("password")), texts, { maxKeys: 2 })
  .map((data) => JSON.stringify(data));

/** What a user can enter into the control of a field. */
function inputs({ type, format, "x-strongroom-choices": choices }: Schema): fc.Arbitrary<Input> {
  if (choices !== undefined) return fc.constantFrom(...choices.map(String));
  if (type === "boolean") return fc.boolean();
  if (type === "array")
    return fc.array(fc.oneof(texts, fc.constantFrom("1, 2", '"a, b"', "shop,pay")), { maxLength: 2 });
  if (type === "integer" || format === "duration") return fc.constantFrom("", " 7", "0", "90");
  if (type === "object") return fc.oneof(objects, fc.constant(""));
  return type === "string" ? texts : fc.oneof(names, objects, fc.constantFrom("1", '["a"]', "[]"));
}

/** What a read returns for a field. */
function storedValues({ type, format }: Schema): fc.Arbitrary<string | number | boolean | null | string[]> {
  if (type === "boolean") return fc.boolean();
  if (type === "array") return fc.array(texts, { maxLength: 2 });
  if (type === "integer" || format === "duration") return fc.nat();
  return type === "object" ? fc.constant(null) : type === "string" ? texts : fc.oneof(texts, fc.nat());
}

function writes({ pattern, fields, operations, rewrite }: Endpoint): fc.Arbitrary<FormWrite> {
  const some = <T>(values: (schema: Schema) => fc.Arbitrary<T>) =>
    fc.record(Object.fromEntries(Object.entries(fields).map(([name, schema]) => [name, values(schema)])), {
      requiredKeys: [],
    }) as fc.Arbitrary<Record<string, T>>;
  return fc.record({
    operation: operations.patch ? fc.constantFrom("update", "patch") : fc.constant("update"),
    path: names.map((name) => pattern.replaceAll(/\{\w+\}/g, () => name)),
    fields: fc.constant(fields),
    edits: some(inputs),
    kept: rewrite === "whole" ? some(storedValues) : fc.constant(undefined),
  });
}

/** Runs a command for a user who has `data` at hand, and returns the request. */
async function requestOf(args: readonly string[], data: Data): Promise<{ method: string; path: string; body: string }> {
  const withFiles = args.map((word, index) => {
    const [, key] = /^(?:([^-=][^=]*)=@|@data\.json$)/.exec(word) ?? [undefined, null];
    if (key === null) return word;
    const file = join(directory, String(index));
    writeFileSync(file, key === undefined ? JSON.stringify(data) : [data[key]].flat().join(""));
    return `${key === undefined ? "" : `${key}=`}@${file}`;
  });
  const typed = (question: string): string => {
    const [, key = "", asJson] = /^Value of (.*?)( as JSON)? \(will be hidden\): $/s.exec(question) ?? [];
    return asJson ? JSON.stringify(data[key]) : String(data[key]);
  };
  harness.seen.length = 0;
  const { err } = await harness.run(withFiles, { answer: "", typed });
  const { method, url, body } = harness.seen.at(-1) ?? expect.unreachable(`${JSON.stringify(args)}: ${err}`);
  return { method, path: decodeURIComponent(url.slice("/v1/".length)), body };
}

/** Returns the value that the handler gets for each member of a body, or the refusal of it. */
function handlerValues(route: PathDefinition, operation: FormWrite["operation"], body: string): Data {
  const entries = Object.entries(JSON.parse(body) as Data).map(([name, given]) => {
    const request = testRequest({ operation, path: "x", body: JSON.stringify({ [name]: given }) });
    try {
      const { fields } = callOf({ route, captures: new Map() }, request);
      const value = fields.has(name) ? fields.get(name) : "(absent)";
      return [name, value instanceof JsonNode ? JSON.parse(fromUtf8(value.bytes())) : value];
    } catch (error) {
      expect(error).toHaveProperty("code", expect.stringMatching(/^invalid_(field|request)$/));
      return [name, { refused: asError(error).message }];
    }
  });
  return Object.fromEntries(entries);
}

function formsOf(mount: string): (readonly [PathDefinition, Endpoint])[] {
  return table.routes(mount).flatMap(({ definition }) => {
    const text = JSON.stringify([...openApiPaths([definition], { path: mount })], (_key, value: unknown) =>
      value instanceof Map ? Object.fromEntries(value) : value,
    );
    const [[path, item]] = JSON.parse(text) as [[string, PathItem]];
    return definition.operations.update ? [[definition, endpointOf(path.slice(1), item)] as const] : [];
  });
}

describe("a form and its command", () => {
  it.each(MOUNT_PATHS)("give the handler the same values below %s", async (mount) => {
    const cases = formsOf(mount).flatMap(([route, endpoint], index) => {
      const numRuns = Object.keys(endpoint.fields).length > 1 ? 3 : 1;
      return fc.sample(writes(endpoint), { seed: SEED + index, numRuns }).map((write) => ({ route, write }));
    });
    const commands = argumentsOf(cases.map(({ write }) => commandLine(writeCommand(write), "")));
    expect(commands).toHaveLength(cases.length);
    for (const [index, { route, write }] of cases.entries()) {
      const { operation, path } = write;
      const [args = [], body] = [commands[index], writeBody(write)];
      const sent = await requestOf(args, body);
      expect({ ...sent, body: handlerValues(route, operation, sent.body) }, JSON.stringify(args)).toEqual({
        method: operation === "patch" ? "PATCH" : "PUT",
        path,
        body: handlerValues(route, operation, JSON.stringify(body)),
      });
    }
  });

  it("split a list where the server splits the same text", () => {
    const lists = MOUNT_PATHS.flatMap(formsOf).flatMap(([route, { fields }]) =>
      Object.keys(fields).flatMap((name) => (fields[name]?.type === "array" ? [{ route, fields, name }] : [])),
    );
    expect(lists.length).toBeGreaterThan(100);
    for (const { route, fields, name } of lists) {
      const body = writeBody({ operation: "update", path: "", fields, edits: { [name]: ["1, 2"] } });
      expect(handlerValues(route, "update", JSON.stringify(body)), route.pattern).toEqual(
        handlerValues(route, "update", JSON.stringify({ [name]: "1, 2" })),
      );
    }
  });

  it("keep out of the command each field that the server never shows", () => {
    const fields = MOUNT_PATHS.flatMap(formsOf).flatMap(([, endpoint]) => Object.entries(endpoint.fields));
    const hidden = fields.filter(([, { description }]) => description?.includes("never shown"));
    expect(hidden.map(([name]) => name)).toContain("aws_secret_access_key");
    for (const [name, schema] of hidden) {
      const write = {
        operation: "update",
        path: "p",
        fields: { [name]: schema },
        edits: { [name]: "hunter2" },
      } as const;
      expect(writeCommand(write)).toEqual(["write", "p", `-ask=${name}`]);
    }
  });

  it("store the same data of a secret, with none of its values in the command", async () => {
    const values = fc.oneof(
      texts.map((text) => text && `hunter${text}`),
      fc.constantFrom(5432, true, null, ["hunter"], { a: "hunter" }),
    );
    const secrets = fc.sample(fc.dictionary(fc.oneof(names, texts), values, { maxKeys: 3 }), {
      seed: SEED,
      numRuns: 150,
    });
    const lines = secrets.map((data) => commandLine(["kv", "put", "v1/app", ...secretWords(data)], ""));
    expect(lines.join("\n")).not.toContain("hunter");
    harness.routes = { "GET /v1/sys/internal/ui/mounts/v1/app": [200, { data: { path: "v1/", type: "kv" } }] };
    for (const [index, args] of argumentsOf(lines).entries()) {
      const { body } = await requestOf(args, secrets[index] ?? {});
      expect(JSON.parse(body), lines[index]).toEqual(secrets[index]);
    }
  });
});
