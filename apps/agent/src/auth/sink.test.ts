import { createDecipheriv, createPublicKey, diffieHellman, generateKeyPairSync, hkdfSync } from "node:crypto";
import { rmSync, statSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { VirtualHost } from "../testing/virtual-host.ts";

let host: VirtualHost;
beforeAll(async () => {
  host = await VirtualHost.create();
});
afterAll(() => host.close());

const sink = (name: string, more = ""): string =>
  `sink "file" {\n config = { path = "${host.path(name)}" }\n ${more}\n}\n`;
const start = (sinks: string) => host.start(host.template("text", "text"), sinks);
const jsonIn = (name: string) => JSON.parse(host.read(name) ?? "{}") as Record<string, string>;

describe("a sink", () => {
  it("gets each token, and is written again when it is lost: a wrapped one with a new wrapping token", async () => {
    await start(sink("plain") + sink("wrapped", 'wrap_ttl = "1m"'));
    const unwrapped = async () => (await host.ask("sys/wrapping/unwrap", {}, jsonIn("wrapped")["token"]))["token"];
    const token = host.read("plain");
    expect([await unwrapped(), jsonIn("wrapped")["ttl"], statSync(host.path("plain")).mode & 0o777]).toEqual([
      token,
      60,
      0o640,
    ]);
    expect(host.states).toEqual({ plain: "current", wrapped: "current", text: "current" });
    for (const _ of [1, 2]) {
      for (const name of ["plain", "wrapped"]) rmSync(host.path(name));
      expect(host.states).toMatchObject({ plain: "failing", wrapped: "failing" });
      await host.pass(5);
      expect([host.read("plain"), await unwrapped()]).toEqual([token, token]);
    }
    const intact = host.read("wrapped");
    await host.pass(5);
    expect(host.read("wrapped")).toBe(intact);
    expect(await host.ask("auth/token/lookup-self", undefined, token)).toMatchObject({ policies: ["app", "default"] });
  });

  it("waits for the client's key without holding up another sink, and encrypts as Vault does", async () => {
    const encrypted = `dh_type = "curve25519"\n dh_path = "${host.path("public")}"\n aad = "extra"`;
    await start(sink("raw", encrypted) + sink("derived", `${encrypted}\n derive_key = true`) + sink("open"));
    expect([host.states, host.health.ready]).toMatchObject([{ raw: "failing", open: "current" }, false]);
    writeFileSync(host.path("public"), '{"curve25519_public_key":"AAAA"}');
    await host.pass(3);
    expect(host.health.sinks[0]?.error).toContain("holds no curve25519_public_key");

    const { privateKey, publicKey } = generateKeyPairSync("x25519");
    const own = Buffer.from(publicKey.export({ format: "jwk" }).x ?? "", "base64url");
    writeFileSync(host.path("public"), JSON.stringify({ curve25519_public_key: own.toString("base64") }));
    await host.pass(15);
    const decrypted = (name: string): string => {
      const part = (member: string) => Buffer.from(jsonIn(name)[member] ?? "", "base64");
      const [theirs, payload] = [part("curve25519_public_key"), part("encrypted_payload")];
      const peer = createPublicKey({
        format: "jwk",
        key: { kty: "OKP", crv: "X25519", x: theirs.toString("base64url") },
      });
      const shared = diffieHellman({ privateKey, publicKey: peer });
      const [salt = own, info = own] = [own, theirs].sort((a, b) => a.compare(b));
      const key = name === "raw" ? shared : Buffer.from(hkdfSync("sha256", shared, salt, info, 32));
      const decipher = createDecipheriv("aes-256-gcm", key, part("nonce"));
      decipher.setAAD(Buffer.from("extra")).setAuthTag(payload.subarray(-16));
      return Buffer.concat([decipher.update(payload.subarray(0, -16)), decipher.final()]).toString();
    };
    expect([decrypted("raw"), decrypted("derived"), host.health.ready]).toEqual([
      host.read("open"),
      host.read("open"),
      true,
    ]);
  });
});
