import { testContext } from "@strongroom/logical/testing";
import { describe, expect, it } from "vitest";
import { keyTypeOf } from "./key-types.ts";
import { newMaterial, prepareRsaKey, versionId } from "./new-material.ts";

const CONTEXT = testContext();
const TYPE = keyTypeOf("rsa-2048");

describe("a prepared RSA key", () => {
  it("is generated once for all requests that wait for the same version", async () => {
    const prepare = (version: number): ReturnType<typeof prepareRsaKey> =>
      prepareRsaKey(CONTEXT, { bits: 2048 }, versionId("k", version));
    const [one, same, other] = await Promise.all([prepare(2), prepare(2), prepare(3)]);
    expect(one).toBe(same);
    expect(one.secret).not.toEqual(other.secret);
    expect((await prepare(2)).secret).not.toEqual(one.secret);
  });

  it("is used only for the version that it was generated for", async () => {
    const prepared = await prepareRsaKey(CONTEXT, { bits: 2048 }, versionId("k", 2));
    const source = { entropy: CONTEXT.entropy, keyBytes: 0, prepared };
    expect(newMaterial(TYPE, { ...source, purpose: versionId("k", 2) })?.secret).toBe(prepared.secret);
    for (const purpose of [versionId("k", 3), versionId("other", 2)]) {
      expect(newMaterial(TYPE, { ...source, purpose })).toBeUndefined();
    }
  });
});
