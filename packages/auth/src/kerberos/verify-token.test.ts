import { createCipheriv, createHmac, hash } from "node:crypto";
import { element, fromHex, utf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { verifyToken } from "./verify-token.ts";

const NOON_MS = Date.UTC(2030, 0, 1, 12);
const SKEW_MS = 300_000;
const AES128_SHA2 = 19;
const [SERVICE, SESSION, OTHER] = [Buffer.alloc(16, 1), Buffer.alloc(16, 2), Buffer.alloc(16, 3)];
const KEYS = [OTHER, SERVICE].map((bytes, i) => ({ type: AES128_SHA2, bytes, realm: `R${i}`, name: ["HTTP"] }));

const fields = (byNumber: Record<number, Uint8Array>) =>
  element(0x30, ...Object.entries(byNumber).map(([number, value]) => element(0xa0 + Number(number), value)));
const text = (value: string) => element(0x1b, utf8(value));
const name = (value: string) => fields({ 1: element(0x30, text(value)) });
const time = (offsetMs: number) =>
  element(0x18, utf8(new Date(NOON_MS + offsetMs).toISOString().replaceAll(/[-:T]|\.000/g, "")));
const flags = (hex: string) => element(3, fromHex(`00${hex}`));

/** RFC 8009 §5, with a confounder of zeros. */
function seal(key: Buffer, usage: number, plaintext: Uint8Array): Buffer {
  const mac = (secret: Buffer, data: Uint8Array) => createHmac("sha256", secret).update(data).digest().subarray(0, 16);
  const derived = (purpose: number) => mac(key, Buffer.of(0, 0, 0, 1, 0, 0, 0, usage, purpose, 0, 0, 0, 0, 128));
  const [zeros, last] = [Buffer.alloc(16), plaintext.length % 16 || 16];
  const padded = Buffer.concat([zeros, plaintext, Buffer.alloc(16 - last)]);
  const blocks = createCipheriv("aes-128-cbc", derived(0xaa), zeros).update(padded);
  const stolen = Buffer.concat([blocks.subarray(0, -32), blocks.subarray(-16), blocks.subarray(-32, last - 32)]);
  return Buffer.concat([stolen, mac(derived(0x55), Buffer.concat([zeros, stolen]))]);
}

const authenticator = (changes = {}, key = SESSION) =>
  seal(key, 11, element(0x62, fields({ 1: text("SHOP"), 2: name("ada"), 5: time(0), ...changes })));

/** `changes` replaces fields of the ticket by their numbers. */
function token(changes = {}, proof = authenticator()): Uint8Array {
  const key = fields({ 0: element(2, Uint8Array.of(AES128_SHA2)), 1: element(4, SESSION) });
  const contents = {
    0: flags("40e10000"),
    1: key,
    2: text("SHOP"),
    3: name("ada"),
    5: time(0),
    7: time(0),
    ...changes,
  };
  const encrypted = (bytes: Uint8Array) => fields({ 2: element(4, bytes) });
  const ticket = element(0x61, fields({ 3: encrypted(seal(SERVICE, 2, element(0x63, fields(contents)))) }));
  return element(
    0x60,
    fromHex("06092a864886f7120102020100"),
    element(0x6e, fields({ 3: ticket, 4: encrypted(proof) })),
  );
}

describe("a token", () => {
  it("names its client and the realm of the key that opens it, and is identified by its authenticator", () => {
    expect(verifyToken(token(), KEYS, NOON_MS + SKEW_MS - 1)).toEqual({
      client: { name: ["ada"], realm: "SHOP" },
      serviceRealm: "R1",
      id: hash("sha256", authenticator()),
      expiresMs: NOON_MS + SKEW_MS,
    });
    expect(() => verifyToken(token(), KEYS.slice(0, 1), NOON_MS)).toThrow("no AES key of service_account decrypts");
  });

  it("may have a ticket whose times are five minutes off", () => {
    for (const changes of [{ 5: time(SKEW_MS) }, { 7: time(-SKEW_MS) }])
      expect(verifyToken(token(changes), KEYS, NOON_MS).client.name).toEqual(["ada"]);
  });

  it.each([
    ["does not belong", token({}, authenticator({ 2: name("bo") }))],
    ["does not belong", token({}, authenticator({ 1: text("BANK") }))],
    ["does not belong", token({}, authenticator({}, OTHER))],
    ["anonymous or not valid yet", token({ 0: flags("01000000") })],
    ["anonymous or not valid yet", token({ 0: flags("00008000") })],
    ["anonymous or not valid yet", token({ 6: time(SKEW_MS + 1000) })],
    ["has expired", token({ 7: time(-SKEW_MS - 1000) })],
    ["too old", token({}, authenticator({ 5: time(-SKEW_MS) }))],
    ["too old", token({}, authenticator({ 5: time(SKEW_MS) }))],
    ["not a Kerberos ticket", new Uint8Array(65_536)],
    ["more than 65536 bytes", new Uint8Array(65_537)],
  ])("is refused as: %s (%#)", (reason, given) => {
    expect(() => verifyToken(given, KEYS, NOON_MS)).toThrow(reason);
  });
});
