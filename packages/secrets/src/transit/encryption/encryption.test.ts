import { constants, privateDecrypt, publicEncrypt } from "node:crypto";
import fc from "fast-check";
import { beforeAll, describe, expect, it } from "vitest";
import { base64, TransitMount } from "../testing/transit-mount.ts";

const SYMMETRIC = ["aes128-gcm96", "aes256-gcm96", "chacha20-poly1305", "xchacha20-poly1305"] as const;
const SECRET = base64("secret");

/** A mount with the key `k`, a ciphertext of version 1, and `rotations` more versions. */
async function rotated(rotations: number, settings: object = {}): Promise<{ mount: TransitMount; first: string }> {
  const mount = new TransitMount();
  await mount.create("k", settings);
  const first = await mount.get("ciphertext", "POST encrypt/k", { plaintext: SECRET });
  for (let i = 0; i < rotations; i++) await mount.ask("POST keys/k/rotate");
  return { mount, first };
}

describe("encryption", () => {
  it.each(SYMMETRIC)("with %s returns every plaintext, with and without context and data", async (type) => {
    const mount = new TransitMount();
    await mount.create("plain", { type });
    await mount.ask("POST keys/plain/config", { allow_unused_context: true });
    await mount.create("derived", { type, derived: true });
    await mount.create("convergent", { type, derived: true, convergent_encryption: true });
    const bytes = fc.uint8Array({ maxLength: 300 }).map(base64);
    const some = fc.uint8Array({ minLength: 1, maxLength: 40 }).map(base64);
    await fc.assert(
      fc.asyncProperty(
        fc.constantFrom("plain", "derived", "convergent"),
        fc.record({ plaintext: bytes, context: some, associated_data: bytes }),
        async (name, { plaintext, ...rest }) => {
          const ciphertext = await mount.get("ciphertext", `POST encrypt/${name}`, { plaintext, ...rest });
          expect(await mount.data(`POST decrypt/${name}`, { ciphertext, ...rest })).toEqual({ plaintext });
          const other = { ciphertext, context: rest.context, associated_data: `AAAA${rest.associated_data}` };
          expect(await mount.ask(`POST decrypt/${name}`, other)).toMatchObject({
            status: 400,
            error: "cipher: message authentication failed",
          });
        },
      ),
      { numRuns: 60, seed: 1 },
    );
  });

  it("with RSA returns the plaintext, and refuses one that is too long", async () => {
    const mount = new TransitMount();
    await mount.create("k", { type: "rsa-2048" });
    const ciphertext = await mount.get("ciphertext", "POST encrypt/k", { plaintext: SECRET });
    expect(await mount.data("POST decrypt/k", { ciphertext })).toEqual({ plaintext: SECRET });
    expect(await mount.ask("POST encrypt/k", { plaintext: base64(new Uint8Array(300)) })).toMatchObject({
      status: 400,
    });
  });

  it("with RSA takes the associated data as the OAEP label", async () => {
    const mount = new TransitMount();
    await mount.create("k", { type: "rsa-2048" });
    const keys = await mount.get<Record<string, { public_key: string }>>("keys", "GET keys/k");
    const recipient = { key: keys["1"]?.public_key ?? "", oaepHash: "sha256", oaepLabel: Buffer.from("shop/db") };
    const foreign = `vault:v1:${base64(publicEncrypt(recipient, Buffer.from("secret")))}`;
    const associated_data = base64("shop/db");
    const own = await mount.get("ciphertext", "POST encrypt/k", { plaintext: SECRET, associated_data });
    const rewrapped = await mount.get("ciphertext", "POST rewrap/k", { ciphertext: foreign, associated_data });
    for (const ciphertext of [foreign, own, rewrapped]) {
      expect(await mount.data("POST decrypt/k", { ciphertext, associated_data })).toEqual({ plaintext: SECRET });
      for (const other of ["", base64("shop")]) {
        const refusal = await mount.ask("POST decrypt/k", { ciphertext, associated_data: other });
        expect(refusal).toMatchObject({ status: 400, error: "failed to RSA decrypt the ciphertext" });
      }
    }
  });

  it("detects every changed byte", async () => {
    const { mount, first } = await rotated(0);
    const payload = Buffer.from(first.slice("vault:v1:".length), "base64");
    for (let i = 0; i < payload.length; i++) {
      const changed = Buffer.from(payload);
      changed[i] = (changed[i] as number) ^ 1;
      const ciphertext = `vault:v1:${base64(changed)}`;
      expect(await mount.ask("POST decrypt/k", { ciphertext })).toMatchObject({ status: 400 });
    }
  });

  it("never repeats a nonce, and refuses the client's", async () => {
    const { mount } = await rotated(0);
    const batch_input = Array.from({ length: 200 }, () => ({ plaintext: SECRET }));
    const results = await mount.get<{ ciphertext: string }[]>("batch_results", "POST encrypt/k", { batch_input });
    expect(new Set(results.map(({ ciphertext }) => ciphertext.slice(0, 25))).size).toBe(200);
    const nonce = base64(new Uint8Array(12));
    const refused = { status: 400, error: "provided nonce not allowed for this key" };
    expect(await mount.ask("POST encrypt/k", { plaintext: SECRET, nonce })).toMatchObject(refused);
    expect(await mount.ask("POST datakey/wrapped/k", { nonce })).toMatchObject(refused);
    const ciphertext = await mount.get("ciphertext", "POST encrypt/k", { plaintext: SECRET });
    expect(await mount.data("POST decrypt/k", { ciphertext, nonce })).toEqual({ plaintext: SECRET });
    const batch = await mount.ask("POST encrypt/k", { batch_input: [{ plaintext: SECRET, nonce }] });
    expect(batch).toMatchObject({ status: 400, text: expect.stringContaining(refused.error) });
  });

  it("is the same each time in convergent mode only, by context", async () => {
    const mount = new TransitMount();
    await mount.create("k", { derived: true, convergent_encryption: true });
    const encrypt = (context: string): Promise<string> =>
      mount.get("ciphertext", "POST encrypt/k", { plaintext: SECRET, context });
    expect(await encrypt("YQ==")).toBe(await encrypt("YQ=="));
    expect(await encrypt("YQ==")).not.toBe(await encrypt("Yg=="));
    expect(await mount.ask("POST encrypt/k", { plaintext: SECRET })).toMatchObject({ status: 400 });
  });
});

describe("encrypting with a new name", () => {
  it("creates a key, with derivation if there is a context", async () => {
    const mount = new TransitMount();
    await mount.ask("POST encrypt/a", { plaintext: SECRET });
    await mount.ask("POST encrypt/b", { plaintext: SECRET, context: "YQ==", type: "xchacha20-poly1305" });
    expect(await mount.data("GET keys/a")).toMatchObject({ type: "aes256-gcm96", derived: false });
    expect(await mount.data("GET keys/b")).toMatchObject({ type: "xchacha20-poly1305", derived: true });
  });

  it("creates none if nothing was encrypted, or if that is disabled", async () => {
    const mount = new TransitMount();
    expect(await mount.ask("POST encrypt/a", { plaintext: "*" })).toMatchObject({ status: 400 });
    expect(await mount.ask("POST encrypt/a", { batch_input: [{ plaintext: "*" }] })).toMatchObject({ status: 400 });
    expect(mount.storage.rows.size).toBe(0);
    await mount.ask("POST config/keys", { disable_upsert: true });
    expect(await mount.ask("POST encrypt/a", { plaintext: SECRET })).toMatchObject({
      status: 400,
      error: "encryption key not found",
    });
  });
});

describe("a batch", () => {
  const GOOD = { plaintext: SECRET, reference: "good" };
  const BAD = { plaintext: "*", reference: "bad" };

  it.each([
    [[GOOD, GOOD], 207, 200],
    [[GOOD, BAD], undefined, 400],
    [[GOOD, BAD], 207, 207],
    [[BAD, BAD], 207, 400],
  ])("of %j with partial_failure_response_code %s has status %s", async (batch_input, code, status) => {
    const { mount } = await rotated(0);
    const answer = await mount.ask("POST encrypt/k", { batch_input, partial_failure_response_code: code });
    expect(answer.status).toBe(status);
    const { batch_results } = JSON.parse(answer.text) as { batch_results: object[] };
    const expected = { good: { ciphertext: expect.any(String), key_version: 1 }, bad: { error: expect.any(String) } };
    expect(batch_results).toEqual(
      batch_input.map(({ reference }) => ({ ...expected[reference as "good" | "bad"], reference })),
    );
  });

  it.each([
    [[], "missing batch input to process"],
    ["x", "batch_input must be a list of objects"],
    [[GOOD, 1], "batch_input[1] must be an object"],
    [[{ plaintext: 1 }], "batch_input[0].plaintext must be a string"],
    [[GOOD, { reference: "x" }], "batch_input[1]: missing plaintext to encrypt"],
    [[GOOD, { ...GOOD, context: "YQ==" }], "some items of batch_input have a context and others lack one"],
  ])("of %j is refused as a whole", async (batch_input, error) => {
    const { mount } = await rotated(0);
    expect(await mount.ask("POST encrypt/k", { batch_input })).toMatchObject({ status: 400, error });
  });
});

describe("the versions of a key", () => {
  it("all decrypt, and rewrapping moves ciphertexts to the latest", async () => {
    const { mount, first } = await rotated(2);
    expect(await mount.data("POST decrypt/k", { ciphertext: first })).toEqual({ plaintext: SECRET });
    const rewrapped = await mount.get("ciphertext", "POST rewrap/k", { ciphertext: first });
    expect(rewrapped).toMatch(/^vault:v3:/);
    expect(await mount.data("POST decrypt/k", { ciphertext: rewrapped })).toEqual({ plaintext: SECRET });
  });

  it("below the minimum neither decrypt nor encrypt, until the minimum is lowered", async () => {
    const { mount, first } = await rotated(2);
    await mount.ask("POST keys/k/config", { min_decryption_version: 2, min_encryption_version: 3 });
    expect(await mount.ask("POST decrypt/k", { ciphertext: first })).toMatchObject({ status: 400 });
    expect(await mount.ask("POST encrypt/k", { plaintext: SECRET, key_version: 2 })).toMatchObject({ status: 400 });
    await mount.ask("POST keys/k/config", { min_decryption_version: 1 });
    expect(await mount.data("POST decrypt/k", { ciphertext: first })).toEqual({ plaintext: SECRET });
  });

  it("are deleted permanently once they are trimmed", async () => {
    const { mount, first } = await rotated(2);
    await mount.ask("POST keys/k/config", { min_decryption_version: 3, min_encryption_version: 3 });
    expect(await mount.ask("POST keys/k/trim", { min_available_version: 3 })).toMatchObject({ status: 200 });
    expect([...mount.storage.rows.keys()].filter((path) => path.startsWith("versions/"))).toEqual(["versions/k/3"]);
    expect(await mount.ask("POST keys/k/config", { min_decryption_version: 1 })).toMatchObject({ status: 400 });
    expect(await mount.ask("POST decrypt/k", { ciphertext: first })).toMatchObject({ status: 400 });
  });

  it("are deleted with the key, once its settings allow that", async () => {
    const { mount } = await rotated(2);
    expect(await mount.ask("DELETE keys/k")).toMatchObject({ status: 400 });
    await mount.ask("POST keys/k/config", { deletion_allowed: true });
    expect(await mount.ask("DELETE keys/k")).toMatchObject({ status: 204 });
    expect(mount.storage.rows.size).toBe(0);
  });

  it.each(["aes256-gcm96", "rsa-2048"])(
    "of a %s key are created by its rotation period, at the next use",
    async (type) => {
      const { mount } = await rotated(0, { type, auto_rotate_period: "24h" });
      mount.nowMs += 24 * 3600_000 - 1;
      expect(await mount.get("key_version", "POST encrypt/k", { plaintext: SECRET })).toBe(1);
      mount.nowMs += 1;
      expect(await mount.get("key_version", "POST encrypt/k", { plaintext: SECRET })).toBe(2);
      expect(await mount.get("key_version", "POST encrypt/k", { plaintext: SECRET })).toBe(2);
    },
  );
});

describe("the padding pkcs1v15", () => {
  const V15 = { padding_scheme: "pkcs1v15" };
  const mount = new TransitMount();
  let key: string;
  const sealed = (): string =>
    `vault:v1:${base64(publicEncrypt({ key, padding: constants.RSA_PKCS1_PADDING }, Buffer.from("secret")))}`;
  /** Checks the padding without OpenSSL's own check. */
  const isV15 = (ciphertext: string): boolean => {
    const block = privateDecrypt(
      { key, padding: constants.RSA_NO_PADDING },
      Buffer.from(ciphertext.slice(9), "base64"),
    );
    return block.readUint16BE(0) === 2;
  };
  const inBatch = async (path: string, item: object) =>
    (await mount.get<Record<string, string>[]>("batch_results", `POST ${path}/r`, { batch_input: [item] }))[0] ?? {};

  beforeAll(async () => {
    await mount.create("r", { type: "rsa-2048", exportable: true });
    key = (await mount.get<string[]>("keys", "GET export/encryption-key/r"))[1] ?? "";
  });

  it("is used on every path, and in the items of a batch", async () => {
    const rewrap = { ciphertext: sealed(), decrypt_padding_scheme: "pkcs1v15" };
    for (const [path, body] of [
      ["encrypt", { plaintext: SECRET, ...V15 }],
      ["rewrap", { ...rewrap, encrypt_padding_scheme: "pkcs1v15" }],
    ] as const) {
      expect(isV15(await mount.get("ciphertext", `POST ${path}/r`, body))).toBe(true);
      expect(isV15((await inBatch(path, body))["ciphertext"] ?? "")).toBe(true);
    }
    expect(isV15(await mount.get("ciphertext", "POST datakey/wrapped/r", V15))).toBe(true);
    expect(await mount.get("plaintext", "POST decrypt/r", { ciphertext: sealed(), ...V15 })).toBe(SECRET);
    expect(await inBatch("decrypt", { ciphertext: sealed(), ...V15 })).toMatchObject({ plaintext: SECRET });
    const ciphertext = await mount.get("ciphertext", "POST rewrap/r", rewrap);
    expect(await mount.get("plaintext", "POST decrypt/r", { ciphertext })).toBe(SECRET);
    expect((await mount.ask("POST rewrap/r", { ...rewrap, ciphertext })).error).toContain("has the padding oaep");
  });

  it("does not tell whether the padding of a ciphertext is valid", async () => {
    const body = { ciphertext: `vault:v1:${base64(Buffer.alloc(256, 1))}`, ...V15 };
    const first = await mount.ask("POST decrypt/r", body);
    expect(first.status).toBe(200);
    expect(await mount.ask("POST decrypt/r", body)).toEqual(first);
  });

  it("refuses a truncated ciphertext", async () => {
    const ciphertext = sealed().slice(0, -4);
    expect((await mount.ask("POST decrypt/r", { ciphertext, ...V15 })).error).toContain("has 255 of 256 bytes");
  });

  it("causes a warning where a batch ignores it", async () => {
    const ciphertext = await mount.get("ciphertext", "POST encrypt/r", { plaintext: SECRET });
    const beside = { ...V15, plaintext: SECRET, key_version: 0, batch_input: [{ plaintext: SECRET }] };
    expect((await mount.ask("POST encrypt/r", beside)).warnings).toEqual([
      "padding_scheme has no effect beside batch_input: set it in each item.",
    ]);
    expect((await mount.ask("POST rewrap/r", { batch_input: [{ ciphertext, ...V15, typo: 1 }] })).warnings).toEqual([
      "Endpoint ignored these unrecognized parameters: [batch_input.padding_scheme batch_input.typo]",
    ]);
  });

  it("is refused where it cannot be applied, as is an unknown one", async () => {
    await mount.create("aes");
    const errorOf = async (name: string, body: object) =>
      (await mount.ask(`POST encrypt/${name}`, { plaintext: SECRET, ...body })).error;
    expect(await errorOf("aes", V15)).toContain("only an RSA key");
    expect(await errorOf("r", { ...V15, associated_data: SECRET })).toContain("cannot authenticate");
    expect(await errorOf("r", { padding_scheme: "pss" })).toContain("oaep or pkcs1v15");
  });
});
