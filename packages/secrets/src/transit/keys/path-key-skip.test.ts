import { describe, expect, it } from "vitest";
import { base64, TransitMount } from "../testing/transit-mount.ts";

const plaintext = base64("card");

describe("keys/:name/skip", () => {
  it.each(["aes256-gcm96", "rsa-2048"])("continues a key of the type %s above its lost versions", async (type) => {
    const mount = new TransitMount();
    await mount.create("k", { type });
    const ciphertext = await mount.get("ciphertext", "POST encrypt/k", { plaintext });
    for (const version of [3, 3, 2]) expect((await mount.ask("POST keys/k/skip", { version })).status).toBe(204);
    expect(await mount.get("key_version", "POST encrypt/k", { plaintext })).toBe(4);
    expect(Object.keys(await mount.get<object>("keys", "GET keys/k"))).toEqual(["1", "4"]);
    expect(await mount.get("plaintext", "POST decrypt/k", { ciphertext })).toBe(plaintext);
    const lost = await mount.ask("POST decrypt/k", { ciphertext: ciphertext.replace(":v1:", ":v2:") });
    expect(lost.error).toContain("lost in a restore");
    expect((await mount.ask("POST encrypt/k", { plaintext, key_version: 3 })).error).toContain("a restore has lost");
  });

  it("makes a new key begin above a lost one with its name", async () => {
    const mount = new TransitMount();
    for (const version of [2, 1]) await mount.ask("POST keys/k/skip", { version });
    const ciphertext = await mount.get("ciphertext", "POST encrypt/k", { plaintext });
    expect(ciphertext).toMatch(/^vault:v3:/);
    expect(await mount.get("plaintext", "POST decrypt/k", { ciphertext })).toBe(plaintext);
    expect((await mount.ask("POST decrypt/k", { ciphertext: "vault:v1:AAAA" })).error).toContain("lost in a restore");
  });

  it("refuses a version that no key can have", async () => {
    const mount = new TransitMount();
    await mount.create("k");
    for (const version of [0, 5000]) expect((await mount.ask("POST keys/k/skip", { version })).status).toBe(400);
    expect(await mount.get("latest_version", "GET keys/k")).toBe(1);
  });
});
