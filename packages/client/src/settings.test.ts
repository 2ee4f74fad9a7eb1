import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { settingsFrom } from "./settings.ts";

describe("settingsFrom", () => {
  it("prefers the caller's options, then STRONGROOM_*, BAO_* and VAULT_*", () => {
    const environment = { STRONGROOM_TOKEN: "s", VAULT_TOKEN: "v", VAULT_NAMESPACE: "n" };
    expect(settingsFrom({ token: "c" }, environment).token).toBe("c");
    expect(settingsFrom({}, environment)).toMatchObject({ token: "s", namespace: "n" });
    expect(settingsFrom({}, { VAULT_TOKEN: "v" }).token).toBe("v");
    expect(settingsFrom({}, { VAULT_TOKEN: "v", BAO_TOKEN: "b", STRONGROOM_TOKEN: "" }).token).toBe("b");
  });

  it("refuses a client certificate without its key, and does not take an empty folder for the system's CAs", () => {
    expect(() => settingsFrom({}, { VAULT_CLIENT_CERT: "cert.pem" })).toThrow("VAULT_CLIENT_KEY together");
    const folder = mkdtempSync(join(tmpdir(), "strongroom-cas-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const { kind, pem } = settingsFrom({}, { VAULT_CAPATH: folder }).security as { kind: string; pem: () => string };
    expect([kind, pem()]).toEqual(["ca", "\n"]);
    expect(settingsFrom({}, { VAULT_CAPATH: folder, VAULT_CACERT_BYTES: "pem" }).security).toMatchObject({
      pem: "pem",
    });
  });

  it("finds the gRPC listener two ports above the HTTPS address", () => {
    const addresses = (environment: Record<string, string>) => settingsFrom({}, environment).addresses;
    expect(addresses({})).toEqual([{ host: "127.0.0.1", port: 8202 }]);
    expect(addresses({ VAULT_ADDR: "https://vault.example:8210" })).toEqual([{ host: "vault.example", port: 8212 }]);
    expect(addresses({ VAULT_ADDR: "https://vault.example" })).toEqual([{ host: "vault.example", port: 8202 }]);
    expect(addresses({ VAULT_ADDR: "https://x:1", STRONGROOM_GRPC_ADDR: "a:1, [::1]:2" })).toEqual([
      { host: "a", port: 1 },
      { host: "::1", port: 2 },
    ]);
  });

  it("uses plain gRPC only with a development server from the environment", () => {
    const environment = { VAULT_ADDR: "http://127.0.0.1:8200" };
    expect(settingsFrom({}, environment).security).toEqual({ kind: "insecure" });
    for (const [options, variables] of [
      [{ insecure: false }, environment],
      [{ address: "127.0.0.1:8202" }, environment],
      [{ caCert: "pem" }, environment],
      [{}, { VAULT_ADDR: "http://vault.example:8200" }],
      [{}, { VAULT_ADDR: "https://127.0.0.1:8200" }],
      [{}, { ...environment, STRONGROOM_GRPC_ADDR: "127.0.0.1:8202" }],
      [{}, {}],
    ] as const) {
      expect(settingsFrom(options, variables).security.kind, JSON.stringify([options, variables])).toBe("ca");
    }
  });

  it("accepts a fingerprint with or without colons", () => {
    const hex = "AB".repeat(32);
    expect(settingsFrom({ caFingerprint: hex.replaceAll(/(..)(?=.)/g, "$1:") }, {}).security).toEqual({
      kind: "fingerprint",
      sha256: hex.toLowerCase(),
    });
  });
});
