import { inflateSync } from "node:zlib";
import { codeOf, fromBase32, periodAt, toBase32 } from "@strongroom/logical";
import { latin1 } from "@strongroom/runtime";
import jsqr from "jsqr";
import { describe, expect, it } from "vitest";
import { TestMount } from "../testing/test-mount.ts";
import { totpFactory } from "./backend.ts";

const newMount = (): TestMount => new TestMount(totpFactory.create({ type: "totp", options: new Map() }));

describe("codeOf", () => {
  /** RFC 6238, appendix B. */
  it.each([
    [59, "94287082", "46119246", "90693936"],
    [1_111_111_109, "07081804", "68084774", "25091201"],
    [1_111_111_111, "14050471", "67062674", "99943326"],
    [1_234_567_890, "89005924", "91819424", "93441116"],
    [2_000_000_000, "69279037", "90698825", "38618901"],
    [20_000_000_000, "65353130", "77737706", "47863826"],
  ])("has the published values at second %d", (second, sha1, sha256, sha512) => {
    const seed = "1234567890".repeat(7);
    const code = (algorithm: "SHA1" | "SHA256" | "SHA512", length: number): string => {
      const settings = { secret: latin1(seed.slice(0, length)), algorithm, digits: 8, periodSeconds: 30 };
      return codeOf(settings, periodAt(settings, second * 1000));
    };
    expect([code("SHA1", 20), code("SHA256", 32), code("SHA512", 64)]).toEqual([sha1, sha256, sha512]);
  });
});

describe("base32", () => {
  /** RFC 4648 §10. */
  it.each([
    ["", ""],
    ["f", "MY======"],
    ["fo", "MZXQ===="],
    ["foo", "MZXW6==="],
    ["foob", "MZXW6YQ="],
    ["fooba", "MZXW6YTB"],
    ["foobar", "MZXW6YTBOI======"],
  ])("has the published value of %j", (text, encoded) => {
    expect(toBase32(latin1(text))).toBe(encoded.replace(/=+$/, ""));
    expect(fromBase32(encoded)).toEqual(latin1(text));
  });

  it("ignores the spare bits of the last digit", () => {
    expect([fromBase32("MZ"), fromBase32("MZXW6YTBOL")]).toEqual([latin1("f"), latin1("foobar")]);
  });

  it("reads keys as people type them, and nothing else", () => {
    expect(fromBase32("mzxw 6ytb-oi")).toEqual(latin1("foobar"));
    for (const text of ["MZXW1", "M", "MZXW6YTBO", "MZ=XW"]) expect(fromBase32(text)).toBe(undefined);
  });
});

describe("keys that the server makes", () => {
  const fields = { generate: true, issuer: "Example Ltd", account_name: "ada@example.org" };

  it("are shown once, as the URL of an authenticator app and as its QR code", async () => {
    const mount = newMount();
    const { url, barcode } = (await mount.data("POST keys/ada", fields)) as Readonly<Record<string, string>>;
    expect(url).toMatch(
      /^otpauth:\/\/totp\/Example%20Ltd:ada@example\.org\?algorithm=SHA1&digits=6&issuer=Example%20Ltd&period=30&secret=[A-Z2-7]{32}$/,
    );
    expect(readQr(Buffer.from(barcode ?? "", "base64"))).toBe(url);
    const shown = { account_name: "ada@example.org", algorithm: "SHA1", digits: 6, issuer: "Example Ltd", period: 30 };
    expect(await mount.data("GET keys/ada")).toEqual(shown);
    const other = newMount();
    await other.ask("POST keys/copy", { url });
    expect(await other.data("GET keys/copy")).toEqual(shown);
    expect(await other.data("GET code/copy")).toEqual(await mount.data("GET code/ada"));
  });

  it("are not shown if the client does not want them", async () => {
    expect(await newMount().ask("POST keys/ada", { ...fields, exported: false })).toMatchObject({ status: 204 });
    expect(await newMount().data("POST keys/ada", { ...fields, qr_size: 0 })).toEqual({ url: expect.any(String) });
  });

  it.each([
    { issuer: "" },
    { account_name: "" },
    { key: "MZXW6YTB" },
    { url: "otpauth://totp/a?secret=MZXW6YTB" },
    { key_size: 0 },
    { key_size: 100_000 },
    { algorithm: "MD5" },
    { digits: 7 },
    { period: 0 },
    { skew: 2 },
    { qr_size: 20 },
    { qr_size: 100_000 },
    { key_size: 1024, issuer: "é".repeat(1000) },
  ])("are refused with %j", async (change) => {
    const mount = newMount();
    expect(await mount.ask("POST keys/ada", { ...fields, ...change })).toMatchObject({ status: 400 });
    expect(await mount.ask("GET keys/ada")).toMatchObject({ status: 404 });
  });
});

describe("keys of other services", () => {
  it("have the default of a setting that is empty in the URL", async () => {
    const mount = newMount();
    await mount.ask("POST keys/x", { url: "otpauth://totp/Co:a?secret=mzxw6ytb&issuer=&algorithm=&digits=&period=" });
    expect(await mount.data("GET keys/x")).toMatchObject({ algorithm: "SHA1", digits: 6, issuer: "Co", period: 30 });
  });

  it("take their settings from the URL", async () => {
    const mount = newMount();
    const url = "otpauth://totp/Big%20Co:a%3Ab?secret=mzxw6ytb&issuer=Big+Co&algorithm=sha512&digits=8&period=45";
    expect(await mount.ask("POST keys/x", { url })).toMatchObject({ status: 204 });
    const expected = { account_name: "a:b", algorithm: "SHA512", digits: 8, issuer: "Big Co", period: 45 };
    expect(await mount.data("GET keys/x")).toEqual(expected);
  });

  it.each([
    {},
    { key: "s3cret!" },
    { url: "https://example.org/?secret=S3CRET" },
    { url: "otpauth://hotp/a?secret=S3CRET" },
    { url: "otpauth://totp/a" },
    { url: "otpauth://totp/%s3cret?secret=MZXW6YTB" },
    { url: "otpauth://totp/a?secret=MZXW6YTB&digits=s3cret" },
  ])("are refused with %j, which is not repeated", async (fields) => {
    const answer = await newMount().ask("POST keys/x", fields);
    expect(answer.status).toBe(400);
    expect(answer.error).not.toMatch(/s3cret/i);
  });
});

describe("a code", () => {
  const KEY = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";
  const codeAt = async (mount: TestMount, shiftMs: number): Promise<string> => {
    mount.nowMs += shiftMs;
    const { code } = (await mount.data("GET code/k")) as { readonly code: string };
    mount.nowMs -= shiftMs;
    return code;
  };

  it("is valid once, also one period early or late", async () => {
    const mount = newMount();
    await mount.ask("POST keys/k", { key: KEY });
    for (const shiftMs of [0, -30_000, 30_000]) {
      const code = await codeAt(mount, shiftMs);
      expect(await mount.data("POST code/k", { code })).toEqual({ valid: true });
      const again = await mount.ask("POST code/k", { code });
      expect(again).toMatchObject({ status: 400, error: "code already used; wait until the next time period" });
    }
    const early = await codeAt(mount, 30_000);
    mount.nowMs += 30_000;
    expect(await mount.ask("POST code/k", { code: early })).toMatchObject({ status: 400 });
    expect(await mount.data("POST code/k", { code: await codeAt(mount, -60_000) })).toEqual({ valid: false });
  });

  it("stays used when its key is written again, and does not block another key", async () => {
    const mount = newMount();
    const statuses = [];
    for (const key of [KEY, KEY, "MZXW6YTB"]) {
      await mount.ask("POST keys/k", { key });
      statuses.push((await mount.ask("POST code/k", { code: await codeAt(mount, 0) })).status);
    }
    expect(statuses).toEqual([200, 400, 200]);
  });

  it("is valid only in its period without a skew", async () => {
    const mount = newMount();
    await mount.ask("POST keys/k", { key: KEY, skew: 0 });
    expect(await mount.data("POST code/k", { code: await codeAt(mount, 30_000) })).toEqual({ valid: false });
    expect(await mount.data("POST code/k", { code: await codeAt(mount, 0) })).toEqual({ valid: true });
  });

  it("says how long it is valid", async () => {
    const mount = newMount();
    await mount.ask("POST keys/k", { key: KEY, period: "1m" });
    mount.nowMs += 25_000;
    const generated = mount.nowMs / 1000;
    expect(await mount.data("GET code/k")).toMatchObject({ generated, expire_time: generated + 35, period: "60s" });
  });

  it.each([{}, { code: "12345" }, { code: "1234567" }])("is refused as %j", async (fields) => {
    const mount = newMount();
    await mount.ask("POST keys/k", { key: KEY });
    expect(await mount.ask("POST code/k", fields)).toMatchObject({ status: 400 });
    expect(await mount.ask("POST code/none", { code: "123456" })).toMatchObject({ error: "unknown key: none" });
  });
});

/** Reads a PNG with one bit a pixel and no filters. */
function readQr(png: Buffer): string | undefined {
  const size = png.readUInt32BE(16);
  const start = png.indexOf("IDAT") + 4;
  const rows = inflateSync(png.subarray(start, start + png.readUInt32BE(start - 8)));
  const rowBytes = 1 + Math.ceil(size / 8);
  const pixels = new Uint8ClampedArray(size * size * 4);
  for (let i = 0; i < size * size; i++) {
    const x = i % size;
    const isWhite = ((rows[Math.floor(i / size) * rowBytes + 1 + (x >> 3)] ?? 0) & (0x80 >> (x & 7))) !== 0;
    pixels.fill(isWhite ? 255 : 0, 4 * i, 4 * i + 4);
  }
  // The module is the function that its types call the default export.
  const read = jsqr as unknown as typeof jsqr.default;
  return read(pixels, size, size)?.data;
}
