import { createHmac } from "node:crypto";
import { utf8 } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { keyWords } from "./aead.ts";
import { IntegrityError, NamespaceSealedError } from "./errors.ts";
import { NamespaceKey } from "./namespace-key.ts";
import { Sealer, type SealerKeys } from "./sealer.ts";

const BINDING = { purpose: "value", storageKey: utf8("row") };
const SECRET = utf8("secret");
const entropy = new SeededRandom(1);

const keyOf = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);

/** A keyring with known keys, each passed through `derive`. */
function keyring(derive = (_label: string, key: Uint8Array): Uint8Array => key): SealerKeys {
  return {
    state: () => 1,
    assertUnchanged: () => {},
    dataKeyWords: (term) => keyWords(derive("strongroom namespace data key v1", keyOf(term))),
    nameKeyView: () => derive("strongroom namespace name key v1", keyOf(100)),
    tokenKeyView: () => keyOf(101),
    barrierIdView: () => new Uint8Array(16),
  };
}

describe("NamespaceKey", () => {
  it("derives the keys of docs/formats/namespaces.md for each term", () => {
    const { sealer } = new NamespaceKey(keyOf(7), { keys: keyring(), entropy });
    const keys = keyring((label, key) => createHmac("sha256", keyOf(7)).update(label).update(key).digest());
    const documented = new Sealer({ keys, entropy });
    expect(sealer.nameMac(SECRET)).toEqual(documented.nameMac(SECRET));
    for (const term of [1, 2]) {
      const sealed = sealer.seal(term, BINDING, SECRET);
      expect(documented.open(term, BINDING, sealed)).toEqual(SECRET);
      expect(() => new Sealer({ keys: keyring(), entropy }).open(term, BINDING, sealed)).toThrow(IntegrityError);
    }
  });

  it("never encrypts with the zeroes of a wiped key", () => {
    const key = new NamespaceKey(keyOf(7), { keys: keyring(), entropy });
    const sealed = key.sealer.seal(1, BINDING, SECRET);
    key.wipe();
    expect(() => key.sealer.seal(1, BINDING, SECRET)).toThrow(NamespaceSealedError);
    expect(() => key.sealer.open(1, BINDING, sealed)).toThrow(NamespaceSealedError);
  });
});
