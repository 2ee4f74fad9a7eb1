/** What needs no HSM. `test/services/key-services` runs the key service against SoftHSM, which never draws a nonce itself. */
import { KeyServiceSettings } from "@strongroom/cloud/key-service";
import { silentLogger } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { pkcs11Kind } from "./pkcs11-kind.ts";
import { Pkcs11Library } from "./pkcs11-library.ts";
import { readSettings } from "./pkcs11-settings.ts";

const SETTINGS = { lib: "hsm.so", slot: "0", pin: "1234", key_label: "seal" };
const PLAINTEXT = new Uint8Array(32);
/** The ciphertext with its tag. */
const SEALED = Buffer.alloc(48, 7);

/** Encrypts with a token that has one AES key, and that answers `C_Encrypt` with `output` and `code`. */
function encrypt(output: Buffer, code = 0n): Buffer {
  const ok = (): bigint => 0n;
  const setWord = (bytes: Uint8Array, value: number): void => void new BigUint64Array(bytes.buffer).fill(BigInt(value));
  const functions = {
    C_OpenSession: ok,
    C_Login: ok,
    C_FindObjectsInit: ok,
    C_FindObjectsFinal: ok,
    C_EncryptInit: ok,
    C_CloseSession: ok,
    C_FindObjects(_session: bigint, _objects: Uint8Array, _most: bigint, count: Uint8Array) {
      setWord(count, 1);
      return 0n;
    },
    C_Encrypt(_session: bigint, _input: Uint8Array, _bytes: bigint, into: Buffer, length: Uint8Array) {
      setWord(length, output.copy(into));
      return code;
    },
  };
  const library: Pkcs11Library = Reflect.construct(Pkcs11Library, [
    { getRawPointer: ok },
    functions,
    new SeededRandom(1),
  ]);
  return Buffer.from(library.encrypt(readSettings(new KeyServiceSettings(SETTINGS, {})), "label=seal", PLAINTEXT));
}

describe("Pkcs11Library", () => {
  it("puts the nonce before the ciphertext, its own or the one that the HSM has appended", () => {
    expect(encrypt(SEALED)).toEqual(Buffer.concat([new SeededRandom(1).bytes(12), SEALED]));
    const drawn = Buffer.alloc(12, 9);
    expect(encrypt(Buffer.concat([SEALED, drawn]))).toEqual(Buffer.concat([drawn, SEALED]));
  });

  it.each([Buffer.alloc(16, 9), Buffer.alloc(12)])("refuses a nonce that is too long or all zeros", (nonce) => {
    expect(() => encrypt(Buffer.concat([SEALED, nonce]))).toThrow("use an RSA key");
  });

  it("returns no output of a call that has failed", () => {
    expect(() => encrypt(SEALED, 0x30n)).toThrow("C_Encrypt failed: CKR_DEVICE_ERROR");
  });
});

describe("a pkcs11 seal", () => {
  it("refuses a wrong setting when it connects, before any call", async () => {
    const time = new VirtualTime();
    const connected = pkcs11Kind.connect({
      settings: new KeyServiceSettings({ ...SETTINGS, slot: "first" }, {}),
      clock: time,
      timers: time,
      entropy: new SeededRandom(1),
      logger: silentLogger,
      startPkcs11Process: () => expect.unreachable(),
    });
    await expect(connected).rejects.toThrow("slot must be a number");
  });
});
