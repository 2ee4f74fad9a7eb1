import { createPublicKey, sign, verify } from "node:crypto";
import { expect, it } from "vitest";
import { newRsaKey } from "./shared-primes.ts";

it("gives keys of the full size, each of which verifies only its own signature", async () => {
  const keys = await Promise.all(Array.from({ length: 6 }, () => newRsaKey(2048)));
  const message = Buffer.from("message");
  for (const key of keys) {
    expect(key.asymmetricKeyDetails).toEqual({ modulusLength: 2048, publicExponent: 65_537n });
    const signature = sign("sha256", message, key);
    const verifying = keys.filter((other) => verify("sha256", message, createPublicKey(other), signature));
    expect(verifying.map((other) => keys.indexOf(other))).toEqual([keys.indexOf(key)]);
  }
});
