import { defaultSettings } from "@strongroom/logical";
import { expect, it } from "vitest";
import { AZURE_FIELDS, azureToken } from "./azure-access.ts";

it.each(["secret", ""])("refuses a malformed tenant before any request, with the client secret %j", (client_secret) => {
  const access = { ...defaultSettings(AZURE_FIELDS), client_secret };
  expect(() => azureToken({ ...access, tenant_id: "a b" }, "graph")).toThrow("tenant_id");
  expect(() => azureToken(access, "graph")).not.toThrow();
});
