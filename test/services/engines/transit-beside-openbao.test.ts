/** The transit engine beside OpenBao's: what one server encrypted, signed, wrapped or saved, the other takes. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { DevServer } from "../dev-process.ts";

const SECRET = Buffer.from("secret").toString("base64");
const CONTEXT = Buffer.from("context").toString("base64");
const DIGEST = "K7gNU3sdo+OL0wNhqoVWhr3g6s1xYv72ol/pe/Unols=";
const BACKED_UP = { exportable: true, allow_plaintext_backup: true };

type Body = Readonly<Record<string, unknown>>;

let home: string;
const servers = new Map<string, DevServer>();

beforeAll(async () => {
  home = mkdtempSync(join(tmpdir(), "strongroom-transit-"));
  servers.set("OpenBao", await DevServer.start(home, "OpenBao"));
  servers.set("Strongroom", await DevServer.start(home));
  for (const server of servers.values()) await server.ask("POST", "sys/mounts/transit", { type: "transit" });
});

afterAll(async () => {
  for (const server of servers.values()) await server.close();
  rmSync(home, { recursive: true, force: true });
});

describe.each([
  ["OpenBao", "Strongroom"],
  ["Strongroom", "OpenBao"],
])("a key that %s made and %s restored", (maker, taker) => {
  let made: DevServer;
  let restored: DevServer;

  beforeEach(() => {
    made = servers.get(maker) as DevServer;
    restored = servers.get(taker) as DevServer;
  });

  /** Makes a key with two versions on the one server, and copies it to the other. */
  async function share(name: string, settings: Body): Promise<void> {
    const unique = `${maker}-${name}`;
    await made.ask("POST", `transit/keys/${unique}`, { ...BACKED_UP, ...settings });
    await made.ask("POST", `transit/keys/${unique}/rotate`);
    const { backup } = await made.ask("GET", `transit/backup/${unique}`);
    await restored.ask("POST", "transit/restore", { backup });
  }

  it.each(["aes128-gcm96", "aes256-gcm96", "chacha20-poly1305", "xchacha20-poly1305", "rsa-2048"])(
    "decrypts on both sides: %s",
    async (type) => {
      const modes: Record<string, Body> = {
        plain: {},
        ...(type !== "rsa-2048" && {
          derived: { derived: true },
          convergent: { derived: true, convergent_encryption: true },
        }),
      };
      for (const [mode, settings] of Object.entries(modes)) {
        await share(`${type}-${mode}`, { type, ...settings });
        const name = `${maker}-${type}-${mode}`;
        const item = {
          plaintext: SECRET,
          ...(mode !== "plain" && { context: CONTEXT }),
          ...(type !== "rsa-2048" && { associated_data: "YWJj" }),
        };
        const { ciphertext } = await made.ask("POST", `transit/encrypt/${name}`, item);
        const other = await restored.ask("POST", `transit/encrypt/${name}`, { ...item, key_version: 2 });
        if (mode === "convergent") expect(other["ciphertext"]).toBe(ciphertext);
        const given = { ...item, plaintext: undefined };
        expect(await restored.ask("POST", `transit/decrypt/${name}`, { ...given, ciphertext })).toEqual({
          plaintext: SECRET,
        });
        expect(
          await made.ask("POST", `transit/decrypt/${name}`, { ...given, ciphertext: other["ciphertext"] }),
        ).toEqual({ plaintext: SECRET });
      }
    },
  );

  it.each([
    ["ed25519", [{}, { marshaling_algorithm: "jws" }]],
    ["mldsa-44", [{}]],
    ["mldsa-65", [{}]],
    ["mldsa-87", [{}]],
    ["ecdsa-p256", [{}, { marshaling_algorithm: "jws", hash_algorithm: "sha3-256" }, { prehashed: true }]],
    ["ecdsa-p384", [{ hash_algorithm: "sha2-512" }, { prehashed: true, marshaling_algorithm: "jws" }]],
    ["ecdsa-p521", [{ hash_algorithm: "sha2-512" }, { prehashed: true }]],
    [
      "rsa-2048",
      [
        {},
        { salt_length: "hash", hash_algorithm: "sha2-512" },
        { salt_length: "7", prehashed: true },
        { prehashed: true },
        { signature_algorithm: "pkcs1v15" },
        { signature_algorithm: "pkcs1v15", hash_algorithm: "sha3-384" },
        { signature_algorithm: "pkcs1v15", prehashed: true },
        { signature_algorithm: "pkcs1v15", prehashed: true, hash_algorithm: "none" },
      ],
    ],
  ])("verifies on both sides: %s", async (type, options) => {
    await share(type, { type });
    const name = `${maker}-${type}`;
    for (const option of options) {
      const request = { ...option, input: "prehashed" in option ? DIGEST : SECRET };
      // OpenBao 2.7 verifies with a restored ML-DSA key, but cannot sign with it.
      const bothSign = !(type.startsWith("mldsa") && taker === "OpenBao");
      for (const [signer, verifier] of [[made, restored], ...(bothSign ? [[restored, made] as const] : [])] as const) {
        const { signature } = await signer.ask("POST", `transit/sign/${name}`, request);
        const verify = (input: string): Promise<unknown> =>
          verifier.ask("POST", `transit/verify/${name}`, { ...request, input, signature });
        expect(await verify(request.input), JSON.stringify(option)).toEqual({ valid: true });
        const other = Buffer.alloc(32).toString("base64");
        expect(await verify(other), JSON.stringify(option)).toEqual({ valid: false });
      }
    }
  });

  it("derives the same Ed25519 key for a context", async () => {
    await share("derived", { type: "ed25519", derived: true });
    const request = { input: SECRET, context: CONTEXT };
    const signed = await made.ask("POST", `transit/sign/${maker}-derived`, request);
    expect(await restored.ask("POST", `transit/sign/${maker}-derived`, request)).toEqual(signed);
  });

  it.each([{ type: "hmac", key_size: 64 }, { type: "aes256-gcm96" }])("has the same HMACs: %j", async (settings) => {
    const name = `${maker}-hmac-${settings.type}`;
    await share(`hmac-${settings.type}`, settings);
    for (const hash of ["sha1", "sha2-256", "sha3-512"]) {
      const path = `transit/hmac/${name}/${hash}`;
      expect(await restored.ask("POST", path, { input: SECRET })).toEqual(
        await made.ask("POST", path, { input: SECRET }),
      );
    }
  });

  it.each(["aes256-gcm96", "ed25519", "mldsa-65", "ecdsa-p384", "rsa-2048"])(
    "can also be exported wrapped: %s",
    async (type) => {
      const [name, wrapping] = [`${maker}-wrapped-${type}`, `wrapping-${taker}-${type}`];
      const { public_key } = await restored.ask("GET", "transit/wrapping_key");
      await made.ask("POST", `transit/keys/${wrapping}/import`, { type: "rsa-4096", public_key });
      await made.ask("POST", `transit/keys/${name}`, { type, exportable: true });
      const { keys } = await made.ask<{ keys: Record<string, string> }>(
        "GET",
        `transit/byok-export/${wrapping}/${name}`,
      );
      await restored.ask("POST", `transit/keys/${name}/import`, { type, ciphertext: keys["1"], exportable: true });
      const kind = type === "aes256-gcm96" ? "encryption-key" : "signing-key";
      const exported = (server: DevServer): Promise<unknown> => server.ask("GET", `transit/export/${kind}/${name}`);
      expect(await exported(restored)).toEqual(await exported(made));
    },
  );
});

it("both servers agree on a key by ECDH", async () => {
  const [one, other] = [...servers.values()] as [DevServer, DevServer];
  const publicKeys: string[] = [];
  for (const server of [one, other]) {
    await server.ask("POST", "transit/keys/agreement", { type: "ecdsa-p256" });
    const { keys } = await server.ask<{ keys: Record<string, string> }>("GET", "transit/export/public-key/agreement");
    publicKeys.push(keys["1"] ?? "");
  }
  for (const [server, peer_public_key] of [
    [one, publicKeys[1]],
    [other, publicKeys[0]],
  ] as const) {
    await server.ask("POST", "transit/derive-key/agreed", { base_key_name: "agreement", peer_public_key });
  }
  const { ciphertext } = await one.ask("POST", "transit/encrypt/agreed", { plaintext: SECRET });
  expect(await other.ask("POST", "transit/decrypt/agreed", { ciphertext })).toEqual({ plaintext: SECRET });
});
