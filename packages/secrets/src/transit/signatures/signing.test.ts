import { createHash, createPublicKey, verify } from "node:crypto";
import { describe, expect, it } from "vitest";
import { base64, TransitMount } from "../testing/transit-mount.ts";

const SECRET = base64("secret");
const ASYMMETRIC = ["ed25519", "mldsa-87", "ecdsa-p256", "ecdsa-p384", "ecdsa-p521", "rsa-2048"] as const;

async function mountWith(type: string, settings: object = {}): Promise<TransitMount> {
  const mount = new TransitMount();
  await mount.create("k", { type, ...settings });
  return mount;
}

/** What `GET keys/k` shows of the first version. */
async function publicKey(mount: TransitMount): Promise<string> {
  const keys = await mount.get<Record<string, { public_key: string }>>("keys", "GET keys/k");
  return keys["1"]?.public_key ?? "";
}

describe("signatures", () => {
  it.each(ASYMMETRIC)("of %s keys are valid for their input and version only", async (type) => {
    const mount = await mountWith(type);
    const signature = await mount.get("signature", "POST sign/k", { input: SECRET });
    await mount.ask("POST keys/k/rotate");
    const valid = (request: object): Promise<unknown> => mount.data("POST verify/k", { input: SECRET, ...request });
    expect(await valid({ signature })).toEqual({ valid: true });
    expect(await valid({ signature, input: base64("other") })).toEqual({ valid: false });
    expect(await valid({ signature: signature.replace("v1", "v2") })).toEqual({ valid: false });
    await mount.ask("POST keys/k/config", { min_decryption_version: 2 });
    expect(await mount.ask("POST verify/k", { input: SECRET, signature })).toMatchObject({ status: 400 });
  });

  it("can be verified with the returned public key", async () => {
    const mount = await mountWith("ecdsa-p256");
    const signature = await mount.get("signature", "POST sign/k/sha2-512", { input: SECRET });
    const bytes = Buffer.from(signature.slice("vault:v1:".length), "base64");
    expect(verify("sha512", Buffer.from("secret"), createPublicKey(await publicKey(mount)), bytes)).toBe(true);
  });

  it.each(["ecdsa-p256", "rsa-2048"])("of %s keys are the same for an input and for its hash", async (type) => {
    const mount = await mountWith(type);
    const digest = base64(createHash("sha256").update("secret").digest());
    const signature = await mount.get("signature", "POST sign/k", { input: digest, prehashed: true });
    expect(await mount.data("POST verify/k", { input: SECRET, signature })).toEqual({ valid: true });
    const other = await mount.get("signature", "POST sign/k", { input: SECRET });
    const request = { input: digest, prehashed: true, signature: other };
    expect(await mount.data("POST verify/k", request)).toEqual({ valid: true });
  });

  it("of a derived key belong to their context, whose public key is returned", async () => {
    const mount = await mountWith("ed25519", { derived: true });
    const request = { input: SECRET, context: "YWJj" };
    const { signature, public_key } = (await mount.data("POST sign/k", request)) as Record<string, string>;
    const shown = await mount.data("GET keys/k", undefined, { context: "YWJj" });
    expect(shown).toMatchObject({ keys: { "1": { public_key } } });
    expect(await publicKey(mount)).toBe("");
    expect(await mount.data("POST verify/k", { ...request, signature })).toEqual({ valid: true });
    expect(await mount.data("POST verify/k", { ...request, context: "YWJk", signature })).toEqual({ valid: false });
    expect(await mount.ask("POST sign/k", { input: SECRET })).toMatchObject({ status: 400 });
  });

  it.each(["ecdsa-p256", "ed25519"])("of %s ignore signature_algorithm", async (type) => {
    const mount = await mountWith(type);
    const request = { input: SECRET, signature_algorithm: "none" };
    const { signature } = (await mount.data("POST sign/k", request)) as { signature: string };
    expect(await mount.data("POST verify/k", { ...request, signature })).toEqual({ valid: true });
  });

  it.each([
    [{ hash_algorithm: "md5" }, 'invalid hash algorithm "md5"'],
    [{ hash_algorithm: "none" }, "hash_algorithm=none requires both prehashed=true and signature_algorithm=pkcs1v15"],
    [{ marshaling_algorithm: "x" }, 'invalid marshaling type "x"'],
    [{ signature_algorithm: "x" }, "unsupported rsa signature algorithm x"],
    [{ salt_length: "x" }, "salt length neither 'auto', 'hash', nor an int: x"],
    [{ salt_length: "223" }, "requested salt length 223 is invalid: at most 222"],
    [{ prehashed: true }, "the input has 6 bytes, and a hash of sha256 has 32"],
    [{ key_version: 2 }, "requested version for signing is higher than the latest key version"],
  ])("are refused with %j", async (options, error) => {
    const mount = await mountWith("rsa-2048");
    expect(await mount.ask("POST sign/k", { input: SECRET, ...options })).toMatchObject({ status: 400, error });
  });
});

describe("HMACs", () => {
  it("are valid for their input and version only", async () => {
    const mount = await mountWith("aes256-gcm96");
    const hmac = await mount.get("hmac", "POST hmac/k", { input: SECRET });
    await mount.ask("POST keys/k/rotate");
    expect(await mount.get("hmac", "POST hmac/k", { input: SECRET })).toMatch(/^vault:v2:/);
    expect(await mount.data("POST verify/k", { input: SECRET, hmac })).toEqual({ valid: true });
    expect(await mount.data("POST verify/k", { input: "YQ==", hmac })).toEqual({ valid: false });
    const older = hmac.replace("v1", "v2");
    expect(await mount.data("POST verify/k", { input: SECRET, hmac: older })).toEqual({ valid: false });
  });

  it("and signatures have the key_version of their batch, unless an item names its own", async () => {
    const mount = await mountWith("ed25519");
    await mount.ask("POST keys/k/rotate");
    const body = { key_version: 1, batch_input: [{ input: SECRET }, { input: SECRET, key_version: 2 }] };
    for (const path of ["hmac", "sign"]) {
      const { text, warnings } = await mount.ask(`POST ${path}/k`, body);
      expect([text.match(/vault:v\d/g), warnings], path).toEqual([["vault:v1", "vault:v2"], []]);
    }
  });

  it("and signatures cannot be verified in one batch", async () => {
    const mount = await mountWith("ed25519");
    const signature = await mount.get("signature", "POST sign/k", { input: SECRET });
    const hmac = await mount.get("hmac", "POST hmac/k", { input: SECRET });
    const verify = async (...batch_input: object[]): Promise<object> => mount.ask("POST verify/k", { batch_input });
    const good = { input: SECRET, signature, reference: "a" };
    expect(await verify(good, { input: SECRET, hmac })).toMatchObject({
      status: 400,
      error: "one batch verifies either signatures or HMACs: give each item the same one of the two",
    });
    const { text } = (await verify(good, { ...good, signature: "x" })) as { text: string };
    expect(JSON.parse(text)).toEqual({
      batch_results: [
        { valid: true, reference: "a" },
        { valid: false, error: "invalid signature: no prefix", reference: "a" },
      ],
    });
  });
});

describe("without a key", () => {
  it("hashes are those of the named function", async () => {
    const mount = new TransitMount();
    const expected = createHash("sha3-256").update("secret").digest("hex");
    expect(await mount.data("POST hash/sha3-256", { input: SECRET })).toEqual({ sum: expected });
    expect(await mount.ask("POST hash/sha1", { input: SECRET })).toMatchObject({ status: 400 });
  });

  it("random bytes have the requested length, within limits", async () => {
    const mount = new TransitMount();
    const random = await mount.get("random_bytes", "POST random/platform/131072", { format: "hex" });
    expect(random).toMatch(/^[0-9a-f]{262144}$/);
    for (const path of ["random/0", "random/131073", "random/x", "random/x/4"]) {
      expect(await mount.ask(`POST ${path}`), path).toMatchObject({ status: 400 });
    }
  });
});
