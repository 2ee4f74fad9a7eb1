import { describe, expect, it } from "vitest";
import { checkAccess, type VaultAccess } from "./vault-access.ts";

const OF_NODE = {
  region: "",
  project: "shop",
  environment: "",
  authorityHost: "",
  tenantId: "",
  clientId: "",
  accessKey: "",
  secret: "",
  usesNode: true,
};

describe("checkAccess", () => {
  it.each<[VaultAccess["service"], string, boolean]>([
    ["gcp", "", true],
    ["gcp", "secretmanager-shop.p.googleapis.com", true],
    ["gcp", "http://secretmanager.googleapis.com", false],
    ["gcp", "other.googleapis.com", false],
    ["gcp", "secretmanager.googleapis.com.example", false],
    ["azure", "https://shop.vault.azure.net", true],
    ["azure", "https://shop.vault.azure.cn", false],
    ["azure", "https://shop.example/.vault.azure.net", false],
  ])("lets the node's token go only to the service: %s at %j", (service, endpoint, isAccepted) => {
    const check = () => checkAccess({ ...OF_NODE, service, endpoint });
    if (isAccepted) expect(check).not.toThrow();
    else expect(check).toThrow("https address of the service");
  });
});
