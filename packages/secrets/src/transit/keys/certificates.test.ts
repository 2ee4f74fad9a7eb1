import { createPublicKey } from "node:crypto";
import { CA, type Issued, newCertificate, newEcKey } from "@strongroom/x509/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { base64, TransitMount } from "../testing/transit-mount.ts";

let mount: TransitMount;

const keysOf = (name: string) => mount.get<Record<string, Record<string, string>>>("keys", `GET keys/${name}`);

beforeEach(async () => {
  mount = new TransitMount();
  await mount.create("own", { type: "ecdsa-p256", exportable: true });
  await mount.create("aes");
});

describe("set-certificate", () => {
  const root = newCertificate("/CN=root", { extensions: [CA] });
  const PATH = "POST keys/own/set-certificate";
  const chainOf = (...chain: Issued[]) => ({ certificate_chain: chain.map(({ cert }) => cert).join("") });
  const certified = async (...extensions: string[]) => {
    const { 1: key = "" } = await mount.get<Record<string, string>>("keys", "GET export/signing-key/own");
    return newCertificate("/CN=own", { by: root, key, extensions });
  };

  it("stores a chain with the version whose key it certifies", async () => {
    const chain = chainOf(await certified(), root);
    await mount.ask("POST keys/own/rotate");
    expect((await mount.ask(PATH, chain)).error).toContain("for another public key");
    expect(await mount.get("certificate_chain", PATH, { ...chain, version: 1 })).toBe(chain.certificate_chain);
    const versions = Object.values(await keysOf("own"));
    expect(versions.map((version) => version["certificate_chain"]?.trim() ?? "")).toEqual([
      chain.certificate_chain.trim(),
      "",
    ]);
  });

  it("refuses a chain that is empty, too long, damaged or broken, and stores nothing", async () => {
    const [leaf, before] = [await certified(), await keysOf("own")];
    const namesake = newCertificate("/CN=root", { extensions: [CA, `subjectKeyIdentifier=01`] });
    for (const [body, reason] of [
      [chainOf(), "did not contain any"],
      [chainOf(leaf, ...Array(10).fill(root)), "at most 10"],
      [{ certificate_chain: "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----" }, "no certificate"],
      [chainOf(await certified(CA)), "not a valid leaf"],
      [chainOf(leaf, root, namesake), "certificate 3 is not the issuer of certificate 2"],
      [{ ...chainOf(leaf), version: 2 }, "no such key version"],
    ] as const) {
      expect((await mount.ask(PATH, body)).error).toContain(reason);
    }
    expect((await mount.ask("POST keys/aes/set-certificate", chainOf(leaf))).error).toContain(
      "does not support signing",
    );
    expect(await keysOf("own")).toEqual(before);
    expect((await mount.ask(PATH, chainOf(leaf, ...Array(9).fill(root)))).status).toBe(200);
  });
});

describe("derive-key", () => {
  const publicPem = (key: string) => createPublicKey(key).export({ type: "spki", format: "pem" });
  const derive = (name: string, fields: object = {}) =>
    mount.ask(`POST derive-key/${name}`, { base_key_name: "own", peer_public_key: publicPem(newEcKey()), ...fields });

  it("gives both parties the same key, and a new version for each further agreement", async () => {
    await mount.create("peer", { type: "ecdsa-p256" });
    await derive("ours", { peer_public_key: (await keysOf("peer"))[1]?.["public_key"] });
    await derive("theirs", { base_key_name: "peer", peer_public_key: (await keysOf("own"))[1]?.["public_key"] });
    const ciphertext = await mount.get("ciphertext", "POST encrypt/ours", { plaintext: base64("text") });
    expect(await mount.get("plaintext", "POST decrypt/theirs", { ciphertext })).toBe(base64("text"));
    await derive("ours");
    expect(Object.keys(await keysOf("ours"))).toEqual(["1", "2"]);
    expect((await derive("ours", { derived_key_type: "aes128-gcm96" })).error).toContain("is no derived key of type");
  });

  it.each([
    ["aes", "is no derived key", {}],
    ["new", "algorithm dh not supported", { key_derivation_algorithm: "dh" }],
    ["new", "peer public key not provided", { peer_public_key: "" }],
    ["new", "on the curve of the base key", { peer_public_key: publicPem(newEcKey("P-384")) }],
    ["new", "unknown key type", { derived_key_type: "ed25519" }],
    ["new", "base key not found", { base_key_name: "missing" }],
    ["new", "does not support key agreement", { base_key_name: "aes" }],
  ])("refuses the key %s: %s", async (name, reason, fields) => {
    expect((await derive(name, fields)).error).toContain(reason);
  });
});
