/** Keys that leave and enter a mount: exports, backups, imports. */
import { generateKeyPairSync } from "node:crypto";
import { beforeAll, describe, expect, it } from "vitest";
import { base64, TransitMount } from "../testing/transit-mount.ts";

const SECRET = base64("secret");
const BACKED_UP = { exportable: true, allow_plaintext_backup: true };
const ALL_TYPES = [
  ["aes128-gcm96", {}],
  ["aes256-gcm96", { derived: true, convergent_encryption: true }],
  ["xchacha20-poly1305", {}],
  ["ed25519", {}],
  ["mldsa-44", {}],
  ["ecdsa-p521", {}],
  ["rsa-2048", {}],
  ["hmac", { key_size: 33 }],
] as const;

/** The exported parts of a key that hold its material. */
async function material(mount: TransitMount, name: string): Promise<unknown[]> {
  const parts = ["encryption-key", "signing-key", "hmac-key"].map((part) => mount.data(`GET export/${part}/${name}`));
  return (await Promise.all(parts)).map((data) => (data as { keys?: unknown } | undefined)?.keys);
}

describe("a key that is not exportable", () => {
  it("is in no response", async () => {
    const mount = new TransitMount();
    await mount.create("k", { type: "ed25519" });
    await mount.create("wrapping", { type: "rsa-2048" });
    for (const path of ["export/signing-key/k", "export/hmac-key/k", "backup/k", "byok-export/wrapping/k"]) {
      expect(await mount.ask(`GET ${path}`), path).toMatchObject({ status: 400, text: "" });
    }
    expect(await mount.ask("GET export/public-key/k")).toMatchObject({ status: 200 });
    const secret = Buffer.from(mount.storage.rows.get("versions/k/1") ?? [])
      .subarray(42, 74)
      .toString("base64");
    expect((await mount.ask("GET keys/k")).text).not.toContain(secret.slice(0, 20));
  });

  it("does not become exportable by a backup", async () => {
    const mount = new TransitMount();
    await mount.create("k", { exportable: true });
    expect(await mount.ask("GET backup/k")).toMatchObject({ status: 500 });
  });
});

describe("a backup", () => {
  it.each(ALL_TYPES)("restores every version of a %s key with its settings", async (type, settings) => {
    const [mount, other] = [new TransitMount(), new TransitMount()];
    await mount.create("k", { type, ...settings, ...BACKED_UP, auto_rotate_period: "8760h" });
    for (let i = 0; i < 3; i++) await mount.ask("POST keys/k/rotate");
    await mount.ask("POST keys/k/config", { min_decryption_version: 3, min_encryption_version: 4 });
    await mount.ask("POST keys/k/trim", { min_available_version: 2 });
    const backup = await mount.get("backup", "GET backup/k");
    expect(await other.ask("POST restore/copy", { backup })).toMatchObject({ status: 204 });
    const shown = await mount.data("GET keys/k");
    expect(await other.data("GET keys/copy")).toEqual({
      ...(shown as object),
      name: "copy",
      restore_info: { time: "2030-01-01T12:00:00Z", version: 4 },
    });
    for (const instance of [mount, other]) {
      await instance.ask(`POST keys/${instance === mount ? "k" : "copy"}/config`, { min_decryption_version: 2 });
    }
    expect(await material(other, "copy")).toEqual(await material(mount, "k"));
  });

  it("lists the versions that decrypt as its keys, which are those that Vault uses", async () => {
    const mount = new TransitMount();
    await mount.create("k", BACKED_UP);
    for (let i = 0; i < 2; i++) await mount.ask("POST keys/k/rotate");
    await mount.ask("POST keys/k/config", { min_decryption_version: 2 });
    const { policy } = JSON.parse(atob(await mount.get("backup", "GET backup/k"))) as { policy: { keys: object } };
    expect(Object.keys(policy.keys)).toEqual(["2", "3"]);
  });

  it("replaces an existing key only by force", async () => {
    const mount = new TransitMount();
    await mount.create("k", BACKED_UP);
    const backup = await mount.get("backup", "GET backup/k");
    const ciphertext = await mount.get("ciphertext", "POST encrypt/k", { plaintext: SECRET });
    await mount.ask("POST keys/k/rotate");
    expect(await mount.ask("POST restore", { backup })).toMatchObject({ status: 500 });
    expect(await mount.ask("POST restore", { backup, force: true })).toMatchObject({ status: 204 });
    expect(await mount.data("GET keys/k")).toMatchObject({ latest_version: 1 });
    expect(await mount.data("POST decrypt/k", { ciphertext })).toEqual({ plaintext: SECRET });
    expect([...mount.storage.rows.keys()].filter((path) => path.startsWith("versions/"))).toEqual(["versions/k/1"]);
  });

  it("that is damaged anywhere is refused, or restores a usable key", async () => {
    const mount = new TransitMount();
    await mount.create("k", { type: "ecdsa-p256", ...BACKED_UP });
    const text = Buffer.from(await mount.get("backup", "GET backup/k"), "base64").toString();
    const values = /(?<=[:[,])(?:null|true|false|-?\d+|"[^"]*")/g;
    for (const { index, 0: value } of text.matchAll(values)) {
      for (const other of ["null", "{}", "-1", "1e9", '"x"', "[]", "99999999999999999999"]) {
        const changed = text.slice(0, index) + other + text.slice(index + value.length);
        const { status } = await mount.ask("POST restore/copy", { backup: base64(changed), force: true });
        expect([204, 400], changed).toContain(status);
        if (status === 204) await mount.ask("GET keys/copy");
      }
    }
    for (const backup of ["*", "e30=", "W10=", "bnVsbA==", "eyJwb2xpY3kiOnt9fQ=="]) {
      expect(await mount.ask("POST restore/copy", { backup }), backup).toMatchObject({ status: 400 });
    }
  });
});

describe("a key with 4,000 versions", () => {
  /** Restores a backup whose versions are all alike. */
  async function mountWithVersions(count: number): Promise<TransitMount> {
    const mount = new TransitMount();
    await mount.create("k", { ...BACKED_UP, auto_rotate_period: "1h" });
    const text = Buffer.from(await mount.get("backup", "GET backup/k"), "base64").toString();
    const { policy, archived_keys } = JSON.parse(text) as {
      policy: Record<string, unknown>;
      archived_keys: { keys: object[] };
    };
    const versions = Array.from({ length: count }, () => archived_keys.keys[1]);
    Object.assign(policy, { latest_version: count, min_encryption_version: count });
    policy["keys"] = Object.fromEntries(versions.map((version, i) => [i + 1, version]));
    archived_keys.keys.splice(1, 1, ...(versions as object[]));
    const backup = base64(JSON.stringify({ policy, archived_keys }));
    expect(await mount.ask("POST restore/k", { backup, force: true })).toMatchObject({ status: 204 });
    return mount;
  }

  it("is not rotated until some are trimmed, and still encrypts", async () => {
    const mount = await mountWithVersions(4000);
    mount.nowMs += 3600_000;
    expect(await mount.get("key_version", "POST encrypt/k", { plaintext: SECRET })).toBe(4000);
    expect(await mount.ask("POST keys/k/rotate")).toMatchObject({
      status: 400,
      error: expect.stringContaining("trim"),
    });
    await mount.ask("POST keys/k/config", { min_decryption_version: 4000 });
    await mount.ask("POST keys/k/trim", { min_available_version: 3999 });
    expect(await mount.get("key_version", "POST encrypt/k", { plaintext: SECRET })).toBe(4001);
  });
});

describe("an import", () => {
  // One wrapping key for all: making it takes seconds.
  const to = new TransitMount();
  const from = new TransitMount();

  beforeAll(async () => {
    const public_key = await to.get("public_key", "GET wrapping_key");
    expect(await to.get("public_key", "GET wrapping_key")).toBe(public_key);
    await from.ask("POST keys/wrapping/import", { type: "rsa-4096", public_key });
  });

  it.each(ALL_TYPES)("accepts a %s key that was wrapped for the mount", async (type, settings) => {
    await from.create(type, { type, ...settings, exportable: true });
    const keys = await from.get<Record<string, string>>("keys", `GET byok-export/wrapping/${type}`);
    const ciphertext = keys["1"];
    const request = { type, ciphertext, exportable: true };
    expect(await to.ask(`POST keys/${type}/import`, request)).toMatchObject({ status: 204 });
    const [own, other] = [await material(from, type), await material(to, type)];
    expect(other.slice(0, 2)).toEqual(own.slice(0, 2));
    expect(await to.ask(`POST keys/${type}/rotate`)).toMatchObject({ status: 400 });
    expect(await to.ask(`POST keys/${type}/import_version`, { ciphertext })).toMatchObject({ status: 204 });
    expect(await to.data(`GET keys/${type}`)).toMatchObject({ latest_version: 2, imported_key: true });
    expect(await to.ask("POST keys/other/import", { ...request, type: "ecdsa-p256" })).toMatchObject({ status: 400 });
  });

  it("of a public key verifies, and signs after the private key was imported", async () => {
    await from.create("k", { type: "ecdsa-p256", exportable: true });
    const signature = await from.get("signature", "POST sign/k", { input: SECRET });
    const exported = await from.get<Record<string, string>>("keys", "GET export/public-key/k");
    await to.ask("POST keys/k/import", { type: "ecdsa-p256", public_key: exported["1"] });
    expect(await to.data("POST verify/k", { input: SECRET, signature })).toEqual({ valid: true });
    expect(await to.ask("POST sign/k", { input: SECRET })).toMatchObject({ status: 400 });

    await from.create("other", { type: "ecdsa-p256", exportable: true });
    const wrapped = async (name: string): Promise<string | undefined> =>
      (await from.get<Record<string, string>>("keys", `GET byok-export/wrapping/${name}`))["1"];
    const complete = async (name: string): Promise<unknown> =>
      to.ask("POST keys/k/import_version", { ciphertext: await wrapped(name) });
    expect(await complete("other")).toMatchObject({ status: 400 });
    expect(await complete("k")).toMatchObject({ status: 204 });
    expect(await to.get("key_version", "POST sign/k", { input: SECRET })).toBe(1);
  });

  it("refuses a key that was not wrapped for this mount", async () => {
    const mount = new TransitMount();
    const ciphertext = base64(new Uint8Array(552));
    for (const instance of [mount, to]) {
      expect(await instance.ask("POST keys/new/import", { ciphertext })).toMatchObject({ status: 400 });
    }
    const { publicKey } = generateKeyPairSync("ec", { namedCurve: "P-384" });
    const public_key = publicKey.export({ format: "pem", type: "spki" });
    for (const type of ["ecdsa-p256", "ed25519", "rsa-2048", "aes256-gcm96"]) {
      expect(await mount.ask("POST keys/k/import", { type, public_key }), type).toMatchObject({ status: 400 });
    }
    expect(mount.storage.rows.size).toBe(0);
  });
});

describe("a soft-deleted key", () => {
  it("is unusable until it is restored", async () => {
    const mount = new TransitMount();
    await mount.create("k", { type: "ed25519" });
    await mount.ask("DELETE keys/k/soft-delete");
    for (const use of ["sign/k", "verify/k", "hmac/k", "keys/k/rotate"]) {
      const body = { input: SECRET, ...(use === "verify/k" && { signature: "vault:v1:AAAA" }) };
      const refused = { status: 400, error: "refusing to use soft-deleted key" };
      expect(await mount.ask(`POST ${use}`, body), use).toMatchObject(refused);
    }
    await mount.ask("POST keys/k/soft-delete-restore");
    expect(await mount.ask("POST sign/k", { input: SECRET })).toMatchObject({ status: 200 });
  });

  it("takes no import until it is restored", async () => {
    const mount = new TransitMount();
    const public_key = generateKeyPairSync("ed25519").publicKey.export({ format: "pem", type: "spki" });
    const send = (route: string) => mount.ask(`POST keys/k/${route}`, { type: "ed25519", public_key });
    await send("import");
    await mount.ask("DELETE keys/k/soft-delete");
    expect(await send("import")).toMatchObject({ status: 400 });
    expect(await send("import_version")).toMatchObject({ error: "refusing to use soft-deleted key" });
    await mount.ask("POST keys/k/soft-delete-restore");
    await send("import_version");
    expect(await mount.get("latest_version", "GET keys/k")).toBe(2);
  });

  it("signs no certificate request and takes part in no export, but can be backed up", async () => {
    const mount = new TransitMount();
    for (const name of ["k", "other"])
      await mount.create(name, { type: "rsa-2048", exportable: true, allow_plaintext_backup: true });
    await mount.ask("DELETE keys/k/soft-delete");
    const uses = ["POST keys/k/csr", "GET export/signing-key/k", "GET byok-export/other/k", "GET byok-export/k/other"];
    for (const use of uses)
      expect(await mount.ask(use), use).toMatchObject({ error: "refusing to use soft-deleted key" });
    expect(await mount.ask("GET backup/k")).toMatchObject({ status: 200 });
  });
});
