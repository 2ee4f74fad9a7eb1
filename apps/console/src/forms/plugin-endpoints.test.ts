import { expect, it } from "vitest";
import { pluginEndpoints } from "./plugin-endpoints.ts";

const LIST = { name: "list", required: true, schema: { type: "string" } };

it("reads fields by their reference, and joins the list of a path with its other operations", () => {
  const requestBody = { content: { "application/json": { schema: { $ref: "#/components/schemas/Write" } } } };
  const properties = {
    pin: { type: "string", "x-vault-displayAttrs": { sensitive: true } },
    ttl: { type: "integer", format: "seconds" },
    old: { type: "string", deprecated: true },
  };
  const paths = { "/badge/{id}": { get: {}, post: { requestBody } }, "/badge/{id}/": { get: { parameters: [LIST] } } };
  const [endpoint, ...others] = pluginEndpoints("m/", { paths, components: { schemas: { Write: { properties } } } });
  expect(others).toEqual([]);
  expect(endpoint).toMatchObject({ pattern: "m/badge/{id}", parameters: [{ name: "id" }] });
  expect(Object.keys(endpoint?.operations ?? {}).sort()).toEqual(["list", "read", "update"]);
  expect(endpoint?.fields).toEqual({
    pin: { type: "string", description: "", "x-strongroom-secret": "whole" },
    ttl: { type: "string", description: "", format: "duration" },
  });
});

it("takes nonsense for nothing, and offers no path outside of the mount", () => {
  for (const document of [null, 7, { paths: [] }, { paths: { "/../sys/seal": { post: {} } } }])
    expect(pluginEndpoints("m/", document)).toEqual([]);
  const paths = { "/a": { description: {}, parameters: 1, get: { summary: [], parameters: [null] } } };
  expect(pluginEndpoints("m/", { paths })).toMatchObject([{ description: "", operations: { read: "Read." } }]);
});
