import { backendSuite } from "@strongroom/logical/testing";
import { describe, expect, it } from "vitest";
import { transitFactory } from "./backend.ts";
import { TransitMount } from "./testing/transit-mount.ts";

describe("the transit backend complies with the contract of backends", () => {
  const cases = backendSuite({
    backend: transitFactory.create({ type: "transit", options: new Map() }),
    samples: [
      { operation: "update", path: "config/keys", body: '{"disable_upsert":false}' },
      { operation: "read", path: "config/keys" },
      { operation: "update", path: "cache-config", body: '{"size":0}' },
      { operation: "read", path: "cache-config" },
      { operation: "update", path: "keys/a", body: '{"type":"aes256-gcm96","exportable":true}' },
      { operation: "update", path: "keys/signing", body: '{"type":"ed25519"}' },
      { operation: "update", path: "sign/signing", body: '{"input":"YQ=="}' },
      { operation: "update", path: "sign/signing/sha2-512", body: '{"batch_input":[{"input":"YQ=="}]}' },
      { operation: "update", path: "verify/signing", body: '{"input":"YQ==","signature":"vault:v1:AAAA"}' },
      { operation: "update", path: "hmac/a", body: '{"input":"YQ=="}' },
      { operation: "update", path: "hmac/a/sha2-512", body: '{"batch_input":[{"input":"YQ=="}]}' },
      { operation: "update", path: "keys/signing/csr", body: '{"version":1}' },
      { operation: "delete", path: "keys/signing/soft-delete" },
      { operation: "update", path: "keys/signing/soft-delete-restore" },
      { operation: "read", path: "export/encryption-key/a", query: { format: "raw" } },
      { operation: "read", path: "export/public-key/signing/latest" },
      { operation: "update", path: "random/8", body: '{"format":"hex"}' },
      { operation: "update", path: "hash", body: '{"input":"YQ==","format":"base64"}' },
      { operation: "read", path: "keys/a" },
      { operation: "list", path: "keys/" },
      { operation: "create", path: "encrypt/b", body: '{"plaintext":"YQ=="}' },
      { operation: "update", path: "encrypt/a", body: '{"plaintext":"YQ==","key_version":1}' },
      { operation: "update", path: "encrypt/a", body: '{"batch_input":[{"plaintext":"YQ=="}]}' },
      { operation: "update", path: "datakey/plaintext/a", body: '{"bits":128}' },
      { operation: "update", path: "keys/a/rotate" },
      { operation: "update", path: "keys/a/config", body: '{"min_decryption_version":2,"min_encryption_version":2}' },
      { operation: "update", path: "keys/a/trim", body: '{"min_available_version":2}' },
      { operation: "update", path: "keys/a/config", body: '{"deletion_allowed":true}' },
      { operation: "delete", path: "keys/a" },
    ],
  });
  for (const { name, run } of cases) it(name, run);
});

describe("the settings of a transit key", () => {
  it.each([
    [{ type: "none" }, "unknown key type none"],
    [{ type: "rsa-2048", derived: true }, "can be neither derived nor convergent"],
    [{ type: "ed25519", derived: true, convergent_encryption: true }, "convergent encryption not supported"],
    [{ convergent_encryption: true }, "convergent encryption requires derivation to be enabled"],
    [{ type: "hmac" }, "invalid key size for HMAC key"],
    [{ type: "hmac", key_size: 513 }, "invalid key size for HMAC key"],
    [{ key_size: 32 }, "key_size is not valid for algorithm aes256-gcm96"],
    [{ auto_rotate_period: "59m" }, "auto_rotate_period is too short: give one hour or more, or 0 for no rotation"],
  ])("%j are refused", async (settings, error) => {
    const mount = new TransitMount();
    const answer = await mount.ask("POST keys/k", settings);
    expect(answer).toMatchObject({ status: 400, error: expect.stringContaining(error) });
    expect(mount.storage.rows.size).toBe(0);
  });

  it("do not change if the key is created again", async () => {
    const mount = new TransitMount();
    await mount.create("k", { type: "ed25519" });
    const before = await mount.data("GET keys/k");
    expect(await mount.data("POST keys/k", { exportable: true })).toEqual(before);
    expect(await mount.data("GET keys/k")).toEqual(before);
  });

  it.each([
    [{ min_decryption_version: 1e9 }, "cannot set min decryption version of 1000000000, latest key version is 1"],
    [{ min_encryption_version: 2 }, "cannot set min encryption version of 2, latest key version is 1"],
    [{ min_decryption_version: -1 }, "min decryption version cannot be negative"],
  ])("do not change to %j", async (settings, error) => {
    const mount = new TransitMount();
    await mount.create("k");
    expect(await mount.ask("POST keys/k/config", settings)).toMatchObject({ status: 400, error });
  });

  it("are final if they make the key exportable", async () => {
    const mount = new TransitMount();
    await mount.create("k", { exportable: true, allow_plaintext_backup: true });
    await mount.ask("POST keys/k/config", { exportable: false, allow_plaintext_backup: false });
    expect(await mount.data("GET keys/k")).toMatchObject({ exportable: true, allow_plaintext_backup: true });
  });

  it.each(["-a", "a-", "a b", "ä", "a".repeat(513)])("require a name other than %j", async (name) => {
    expect(await new TransitMount().ask(`POST keys/${name}`)).toMatchObject({ status: 400 });
  });
});
