import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { base64, TransitMount } from "../testing/transit-mount.ts";

const plaintext = base64("secret");
const context = base64("tenant 1");

/** A mount with the key `k`, and the requests whose input that key cannot use. */
async function withKey(settings: object = {}) {
  const mount = new TransitMount();
  await mount.create("k", settings);
  const ciphertext = await mount.get("ciphertext", "POST encrypt/k", { plaintext });
  const requests: readonly (readonly [string, object])[] = [
    ["POST encrypt/k", { plaintext, context }],
    ["POST encrypt/k", { batch_input: [{ plaintext, context }] }],
    ["POST encrypt/k", { context, batch_input: [{ plaintext }] }],
    ["POST encrypt/k", { associated_data: context, batch_input: [{ plaintext }] }],
    ["POST rewrap/k", { ciphertext, context }],
    ["POST rewrap/k", { associated_data: context, batch_input: [{ ciphertext }] }],
    ["POST datakey/wrapped/k", { context }],
    ["POST keys/k", { derived: true }],
    ["POST keys/k", { type: "ed25519" }],
  ];
  const outcomes = async (): Promise<string[]> => {
    const found = new Set<string>();
    for (const [request, body] of requests) {
      const { status, text, error } = await mount.ask(request, body);
      const namesField = (error ?? text).includes("allow_unused_context=true to keys/k/config");
      found.add(status === 400 && namesField ? "refused" : String(status));
    }
    return [...found];
  };
  return { mount, ciphertext, outcomes, shown: () => mount.get("allow_unused_context", "GET keys/k") };
}

describe("input that binds nothing", () => {
  it("is refused by a new key, until its configuration allows it", async () => {
    const { mount, outcomes, shown } = await withKey();
    expect([await outcomes(), await shown()]).toEqual([["refused"], undefined]);
    await mount.ask("POST keys/k/config", { allow_unused_context: true });
    expect([await outcomes(), await shown()]).toEqual([["200"], true]);
  });

  it("does not include empty fields, a repeated creation or a decryption", async () => {
    const { mount, ciphertext } = await withKey();
    const empty = { context: "", associated_data: "" };
    await mount.create("k", { derived: false, type: "aes256-gcm96" });
    await mount.get("ciphertext", "POST encrypt/k", { plaintext, ...empty });
    await mount.get("batch_results", "POST encrypt/k", { ...empty, batch_input: [{ plaintext, ...empty }] });
    expect(await mount.get("plaintext", "POST decrypt/k", { ciphertext, context })).toBe(plaintext);
  });

  it("is accepted by a key of 0.7.0, which shows that and keeps it until it is narrowed", async () => {
    const { mount, outcomes, shown } = await withKey();
    const row = fromUtf8(present(mount.storage.get("keys/k"), "the key exists"));
    mount.storage.put("keys/k", utf8(row.replace('"allowUnusedContext":false,', "")));
    await mount.ask("POST keys/k/config", { deletion_allowed: true });
    await mount.ask("POST keys/k/rotate");
    expect([await outcomes(), await shown()]).toEqual([["200"], true]);
    await mount.ask("POST keys/k/config", { allow_unused_context: false });
    expect(await outcomes()).toEqual(["refused"]);
  });

  it("is refused after a restore of the key's backup, and accepted after one of Vault's", async () => {
    const { mount, outcomes } = await withKey({ exportable: true, allow_plaintext_backup: true });
    const backup = await mount.get("backup", "GET backup/k");
    await mount.ask("POST restore/k", { backup, force: true });
    expect(await outcomes()).toEqual(["refused"]);
    const vaults = base64(atob(backup).replace('"refuse_unused_context":true,', ""));
    await mount.ask("POST restore/k", { backup: vaults, force: true });
    expect(await outcomes()).toEqual(["200"]);
  });
});

describe("a context for a signature or an HMAC", () => {
  const input = plaintext;

  async function signer(settings: object, given: object = {}) {
    const mount = new TransitMount();
    await mount.create("k", { type: "ed25519", ...settings });
    const signature = await mount.get("signature", "POST sign/k", { input, ...given });
    const hmac = await mount.get("hmac", "POST hmac/k", { input });
    /** Sends the context in the request, in an item and beside a batch. */
    const outcomes = async (request: string, item: object): Promise<string[]> => {
      const found = [];
      for (const body of [
        { ...item, context },
        { batch_input: [{ ...item, context }] },
        { context, batch_input: [item] },
      ]) {
        const { status, error } = await mount.ask(request, body);
        found.push(error?.includes("allow_unused_context=true to keys/k/config") ? "refused" : String(status));
      }
      return found;
    };
    const ofSignatures = async () => [
      ...(await outcomes("POST sign/k", { input })),
      ...(await outcomes("POST verify/k", { input, signature })),
    ];
    const ofHmacs = async () => [
      ...(await outcomes("POST hmac/k", { input })),
      ...(await outcomes("POST verify/k", { input, hmac })),
    ];
    return { mount, ofSignatures, ofHmacs };
  }

  it("is refused by a key without derivation, until its configuration allows it", async () => {
    const { mount, ofSignatures, ofHmacs } = await signer({}, { context: "" });
    expect(new Set([...(await ofSignatures()), ...(await ofHmacs())])).toEqual(new Set(["refused"]));
    await mount.ask("POST keys/k/config", { allow_unused_context: true });
    expect(new Set([...(await ofSignatures()), ...(await ofHmacs())])).toEqual(new Set(["200"]));
  });

  it("is taken by a key with derivation only for the signature of its own item", async () => {
    const { ofSignatures, ofHmacs } = await signer({ derived: true }, { context });
    expect(await ofSignatures()).toEqual(["200", "200", "refused", "200", "200", "refused"]);
    expect(new Set(await ofHmacs())).toEqual(new Set(["refused"]));
  });
});
