import { generateKeyPairSync, privateDecrypt } from "node:crypto";
import type { Delivery, JsonObject } from "@strongroom/delivery";
import { silentLogger } from "@strongroom/runtime";
import { nodeEntropy } from "@strongroom/runtime/node";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scopeOf } from "./definition.ts";
import { seal } from "./envelope.ts";
import { SealingKeys } from "./sealing-keys.ts";
import { UnsealError, Unsealer } from "./unsealer.ts";

const SCOPE = scopeOf({ namespace: "shop", name: "db" });
const HOUR_MS = 3_600_000;
const PAIRS = [1, 2, 3].map(() =>
  generateKeyPairSync("rsa", {
    modulusLength: 1024,
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
  }),
);

/** A transit key that rotates each hour, on a clock that the test sets. */
class Transit implements Pick<Delivery, "call"> {
  nowMs = 0;
  refusal = "";
  readonly created = [0, 0];
  readonly keys = new SealingKeys(
    { delivery: this, logger: silentLogger, clock: { wallMs: () => this.nowMs, monotonicMs: () => this.nowMs } },
    { mount: "transit", name: "k" },
  );

  async call({ path, data }: Parameters<Delivery["call"]>[0]): Promise<JsonObject> {
    if (path === "transit/encrypt/k") this.created.push(this.nowMs);
    if (path === "transit/decrypt/k") {
      return {
        data: { batch_results: ((data?.["batch_input"] ?? []) as JsonObject[]).map((item) => this.#decrypt(item)) },
      };
    }
    const about = (ms: number, i: number) => ({
      creation_time: new Date(ms).toISOString(),
      public_key: PAIRS[i]?.publicKey,
    });
    const keys = Object.fromEntries(this.created.map((ms, i) => [i + 1, about(ms, i)]));
    return { data: path === "transit/keys/k" ? { type: "rsa-1024", auto_rotate_period: 3600, keys } : {} };
  }

  #decrypt({ ciphertext, associated_data: label }: JsonObject): JsonObject {
    if (this.refusal !== "") return { error: this.refusal };
    const [, version = "", text = ""] = String(ciphertext).split(":");
    const key = PAIRS[Number(version.slice(1)) - 1]?.privateKey ?? "";
    try {
      const oaep = { key, oaepHash: "sha256", oaepLabel: Buffer.from(String(label), "base64") };
      return { plaintext: privateDecrypt(oaep, Buffer.from(text, "base64")).toString("base64") };
    } catch {
      return { error: "failed to RSA decrypt the ciphertext" };
    }
  }
}

const sealFor = (version: number, value: Uint8Array = Buffer.from("value")): string =>
  seal(value, { publicKey: PAIRS[version - 1]?.publicKey ?? "", label: SCOPE.label }, nodeEntropy);

describe("Unsealer", () => {
  it("returns every value, and detects every changed bit", async () => {
    const { keys } = new Transit();
    await fc.assert(
      fc.asyncProperty(fc.uint8Array(), fc.constantFrom(1, 2), fc.nat(), async (value, version, bit) => {
        const unsealer = new Unsealer(keys);
        const bytes = Buffer.from(sealFor(version, value), "base64");
        const unseal = () => unsealer.unseal({ a: bytes.toString("base64") }, SCOPE);
        expect((await unseal()).values.get("a")).toEqual(Buffer.from(value));
        const at = (bit >> 3) % bytes.length;
        bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << (bit & 7)), at);
        await expect(unseal()).rejects.toThrow(UnsealError);
      }),
    );
  });

  it("finds the version once for all values, and remembers a session key only for its scope", async () => {
    const unsealer = new Unsealer(new Transit().keys);
    const data = { a: sealFor(1), b: sealFor(1), c: sealFor(1) };
    for (const attempts of [4, 0]) {
      await unsealer.unseal(data, SCOPE);
      expect(unsealer.attempts).toBe(attempts);
    }
    await expect(unsealer.unseal(data, scopeOf({ namespace: "bank", name: "db" }))).rejects.toThrow(/"bank"/);
  });

  it("tries only new versions after a failure, and lets a key rotate when its period has passed", async () => {
    const transit = new Transit();
    const unsealer = new Unsealer(transit.keys);
    const data = { a: sealFor(3) };
    for (const attempts of [2, 0]) {
      await expect(unsealer.unseal(data, SCOPE)).rejects.toThrow(UnsealError);
      expect(unsealer.attempts).toBe(attempts);
      transit.nowMs += HOUR_MS / 2;
    }
    await unsealer.unseal(data, SCOPE);
    expect([unsealer.attempts, transit.created]).toEqual([1, [0, 0, HOUR_MS]]);
  });

  it("does not take another refusal for a wrong key", async () => {
    const transit = new Transit();
    const unsealer = new Unsealer(transit.keys);
    const data = { a: sealFor(2) };
    transit.refusal = "associated_data is not supported for key type rsa-4096";
    await expect(unsealer.unseal(data, SCOPE)).rejects.toThrow(transit.refusal);
    transit.refusal = "";
    expect((await unsealer.unseal(data, SCOPE)).values.size).toBe(1);
  });
});
