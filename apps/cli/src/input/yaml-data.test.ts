import { describe, expect, it } from "vitest";
import { jsonOfYaml } from "./yaml-data.ts";

describe("jsonOfYaml", () => {
  it.each([
    ["a: 7.50\rb: 123456789012345678901234567890\r", '{"a":7.50,"b":123456789012345678901234567890}'],
    [
      "pin: 0123\nhash: 12e345\nland: no\nday: 2030-01-01\n007: true",
      '{"pin":"0123","hash":"12e345","land":"no","day":"2030-01-01","007":true}',
    ],
    ["a: &base {n: 1}\nb:\n  <<: *base\n  pem: |\n    x\n", '{"a":{"n":1},"b":{"n":1,"pem":"x\\n"}}'],
  ])("keeps the values of %j", (text, json) => {
    expect(jsonOfYaml(text, "app.yaml")).toBe(json);
  });

  it.each([
    "a: #hunter2",
    "a: &hunter2",
    "a: *hunter2",
    "a: !hunter2",
    "a: 1\na: hunter2",
    "- hunter2",
    "a: 1\n---\nb: hunter2",
  ])("refuses %j, and quotes no value", (text) => {
    expect(() => jsonOfYaml(text, "app.yaml")).toThrow(/^(?!.*hunter2).*app\.yaml/);
  });
});
