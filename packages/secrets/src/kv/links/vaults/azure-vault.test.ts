import { AzureServer } from "@strongroom/cloud/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { AzureVault } from "./azure-vault.ts";

describe("AzureVault", () => {
  it("refuses a binary value, which the service would store as damaged text", async () => {
    const server = new AzureServer();
    await server.listen();
    onTestFinished(() => server.close());
    const { tenant_id: tenantId = "", client_id: clientId = "", client_secret: secret = "" } = server.fields();
    const unused = { region: "", project: "", environment: "", accessKey: "", usesNode: false };
    const addresses = { endpoint: server.url, authorityHost: server.url };
    const vault = new AzureVault({ ...unused, ...addresses, service: "azure", tenantId, clientId, secret });
    const session = { signal: new AbortController().signal, memory: { draw() {}, give() {} }, async admit() {} };
    const write = (bytes: Uint8Array) => vault.write("a", { bytes, owner: "link", existing: undefined }, session);
    await write(Buffer.from("größe"));
    await expect(write(Uint8Array.of(0xff, 0xfe))).rejects.toThrow("no binary values");
    expect(server.value("a")).toBe("größe");
  });
});
