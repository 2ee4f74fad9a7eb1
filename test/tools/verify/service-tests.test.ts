import { expect, it } from "vitest";
import { concernedBy } from "./service-tests.ts";

const pathOf = (name: string): string => `test/services/${name}.test.ts`;
const TESTS = ["pages/secrets", "pages/shares", "clients/one", "plugins/ssh"].map(pathOf);

it.each([
  ["packages/secrets/src/ssh/sign.ts", ["plugins/ssh"]],
  ["apps/cli/src/main.ts", []],
  ["apps/console/src/secrets/list.tsx", ["pages/secrets"]],
  ["packages/workflows/src/shares/names.ts", ["pages/shares"]],
])("names for %s the service tests %j", (file, names) => {
  expect(concernedBy([file], TESTS)).toEqual(names.map(pathOf));
});
