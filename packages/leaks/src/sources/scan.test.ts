import { execFileSync } from "node:child_process";
import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync, zstdCompressSync } from "node:zlib";
import fc from "fast-check";
import { describe, expect, it, onTestFinished } from "vitest";
import { withoutRepeats } from "../search/repeats.ts";
import { base64, found, generated, SEED, scanned } from "../testing/scanning.ts";
import { isRandom } from "../text/randomness.ts";
import { type Push, scanPush } from "./push.ts";

const MIB = 1024 * 1024;
const VALUE = 'k9/Zq"7 &<x>+é\\Tt4';
/** Credentials are assembled here, so that a scan of this file is clean. */
const random = (length: number, alphabet = "aB3dE5gH7jK9mN1pQ2rS4tU6vW8xY0zc") =>
  Array.from({ length }, (_, i) => alphabet[(i * 7 + length) % alphabet.length]).join("");
const TOKEN = `hvs.${random(24)}`;
const pemOf = ({ privateKey }: { privateKey: KeyObject }) =>
  String(privateKey.export({ type: "pkcs8", format: "pem" }));
const RSA = pemOf(generateKeyPairSync("rsa", { modulusLength: 2048 }));

describe("without a server", () => {
  const share = Buffer.from(random(33));
  it.each([
    ["token", `VAULT_TOKEN=${TOKEN}`],
    ["join-token", `join = "srjoin.${random(130)}"`],
    ["key-share", `Unseal Key 3 (Ana): ${share.toString("base64")}`],
    ["key-share", `Recovery Key 1: ${share.toString("base64")}`],
    ["key-share", `{"unseal_keys_b64": ["${share.toString("base64")}"], "sum": "${base64(random(32))}"}`],
    ["aws", `AKIA${random(16, "ABCDEFGH234567XYZQ")}`],
    ["aws", `aws_secret_access_key = ${random(40)}`],
    ["gcp", `key: AIza${random(35)}`],
    ["azure", `AccountName=a;AccountKey=${random(86)}==;`],
    ["github", `ghp_${random(36)} # secretlint-disable-line`],
    ["slack", `xoxb-1234567890-${random(24)}`],
    ["database-connection-string", `postgres://app:${random(14)}@db/app`],
    ["private-key", RSA],
    ["private-key", pemOf(generateKeyPairSync("ed25519"))],
    ["private-key", JSON.stringify({ private_key: RSA })],
    ["private-key", `tls.key: ${base64(RSA)}`],
  ])("finds one %s (case %#)", async (rule, text) => {
    expect(await found(`first\n${text}\nlast\n`)).toEqual([`f:2 ${rule}`]);
  });

  it("passes over placeholders, hashes and ids", async () => {
    const lines = [
      `hvs.${"x".repeat(24)}`,
      `sha256: ${base64(random(32))}`,
      "aws_account_id = 123456789012",
      "Unseal Key 1: …",
    ];
    expect(await found(lines.join("\n"))).toEqual([]);
  });

  it("takes the first and the last capital for letters when it judges a text", () => {
    expect(["AddAnAreaAtAllAges", "ZipZoneZeroZapZenZoo"].map(isRandom)).toEqual([false, false]);
  });

  it("reports only the better of two forms that overlap in part, whichever begins first", () => {
    const [first, second] = [
      { rule: "a", offset: 0, value: "abcd" },
      { rule: "b", offset: 2, value: "cdef" },
    ];
    const kept = (rank: number) =>
      withoutRepeats("abcdef", [
        { ...first, rank },
        { ...second, rank: 1 },
      ]).map(({ rule }) => rule);
    expect([kept(0), kept(2)]).toEqual([["a"], ["b"]]);
  });

  it("refuses other input than git's list of refs in a pre-push hook", async () => {
    const options = { remote: "origin" } as Push;
    await expect(scanPush(await scanned(""), [Buffer.from("text\n")], options)).rejects.toThrow("pre-push hook");
  });

  it("finds a private key across two chunks once, at its line", async () => {
    for (const boundary of [MIB, MIB - 32 * 1024, MIB - 96 * 1024]) {
      const lines = (boundary - 512) / 16;
      expect(await found(`${"some plain text\n".repeat(lines)}${RSA}${"more text\n".repeat(20_000)}`)).toEqual([
        `f:${lines + 1} private-key`,
      ]);
    }
  });

  it.each([
    ["gzip", (text: string) => base64(gzipSync(text, { level: 0 }))],
    ["gzip in two layers", (text: string) => base64(base64(gzipSync(text, { level: 0 })))],
    [
      "gzip in wrapped lines in JSON",
      (text: string) => JSON.stringify(base64(gzipSync(text)).replace(/.{76}/g, "$&\n")),
    ],
    ["text", base64],
  ])("reads long base64 of %s across chunks", async (_name, encode) => {
    for (const [lines, bytes] of [
      [56_000, 200_000],
      [1, 1_100_000],
    ] as const) {
      const encoded = encode(`${generated(bytes, "abcdefghijklmnopqrstuvwxyz!,;() ")} ${TOKEN}\n`);
      expect(await found(`${"some plain text\n".repeat(lines)}data: ${encoded}\n${TOKEN}\n`)).toEqual([
        `f:${lines + 1} token`,
        `f:${lines + 2} token`,
      ]);
    }
  });

  it("reads gzip in base64 before another line, with and without padding", async () => {
    for (const padding of ["", " ", "  "]) {
      const encoded = base64(gzipSync(TOKEN + padding, { level: 0 }));
      expect(await found(`data: ${encoded}\nreplicas = 1\n`)).toEqual(["f:1 token"]);
    }
  });

  it("is incomplete if base64 is too long to be decoded", async () => {
    const { omissions } = await scanned(`H4sI${"/".repeat(33 * MIB)}`);
    expect(omissions).toMatchObject([{ reason: expect.stringContaining("up to 32 MiB"), isError: true }]);
  }, 60_000);

  it("reads a very long line", async () => {
    expect(await found(`${"word ".repeat(MIB)}${TOKEN} ${"word ".repeat(MIB)}`)).toEqual(["f:1 token"]);
  });

  it("does not repeat a secret that is in a file's name", async () => {
    const { findings } = await scanned(TOKEN, undefined, `tokens/${TOKEN}.txt`);
    expect(JSON.stringify(findings)).not.toContain(TOKEN);
    expect(findings[0]?.file).toBe("tokens/[redacted]");
  });
});

describe("a stored value", () => {
  const json = (text: string) => JSON.stringify({ password: text });
  const inGo = (text: string) => json(text).replace(/[<>&]/g, (c) => `\\u00${c.charCodeAt(0).toString(16)}`);
  const inAscii = (text: string) =>
    json(text).replace(/[\u0080-\uffff]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);
  const ENCODINGS: ((text: string) => string)[] = [
    (text) => text,
    json,
    inGo,
    inAscii,
    (text) => json(json(text)),
    encodeURIComponent,
    (text) => encodeURIComponent(text).replace(/%../g, (code) => code.toLowerCase()),
    (text) => new URLSearchParams({ text }).toString(),
    base64,
    (text) => Buffer.from(text).toString("base64url"),
    (text) => base64(json(text)),
    (text) => base64(inGo(text)),
    (text) => encodeURIComponent(base64(text)),
    (text) => base64(json(base64(text))),
  ];

  it("is found once in any encoding and at any alignment, and a similar one is not", async () => {
    const value = fc
      .string({ unit: fc.constantFrom(...Array.from('abXY019/+"\\&<%é😀 -')), minLength: 6, maxLength: 60 })
      .map((text) => `Q7${text}z_w`);
    const around = fc.string({ unit: fc.constantFrom(...Array.from("user:= ")), maxLength: 30 });
    const property = fc.asyncProperty(
      value,
      around,
      around,
      fc.constantFrom(...ENCODINGS),
      async (password, before, after, encode) => {
        const data = { password, other: `${password.slice(0, -1)}v` };
        expect(await found(`line\n${encode(`a long enough text ${before}${password}${after}`)}\n`, data)).toEqual([
          "f:2 password",
        ]);
      },
    );
    await fc.assert(property, { seed: SEED, numRuns: 400 });
  });

  it("is found in wrapped base64 that does not encode text", async () => {
    for (let offset = 40; offset < 120; offset++) {
      const wrapped = Buffer.concat([Buffer.alloc(offset, 0xee), Buffer.from(VALUE), Buffer.alloc(60, 1)])
        .toString("base64")
        .replace(/.{76}/g, "$&\r\n  ");
      const line = Math.floor(Math.ceil((offset * 4) / 3) / 76) + 1;
      expect(await found(wrapped, { password: VALUE })).toEqual([`f:${line} password`]);
    }
  });

  it("is found if it is nested, long, or a key that a file indents", async () => {
    const long = Array.from({ length: 30_000 }, (_, i) => i).join("-");
    const data = { db: { users: [VALUE] }, long, tls: RSA };
    const text = `${VALUE}\n${long}\n${RSA.replaceAll("\n", "\r\n    ")}`;
    expect((await found(text, data)).map((each) => each.split(" ")[1])).toEqual([
      "db.users.0",
      "long",
      "private-key",
      "tls",
    ]);
  });

  it("is no finding if it is short or common", async () => {
    const settings = {
      port: 5432,
      tls: true,
      pin: "1234",
      host: "db.example.com",
      username: "billing-service",
      env: "production",
    };
    const more = {
      password: "changeme",
      url: "https://example.com/v1/api",
      since: "2030-01-01",
      listen: "10.0.0.1:8200",
      note: "internal",
    };
    expect(await found(JSON.stringify([settings, more]), { ...settings, ...more })).toEqual([]);
    const secrets = {
      password: "swordfish",
      value: "correct-horse-battery",
      url: `https://example.com/hook/${random(20)}`,
    };
    expect(await found(JSON.stringify(secrets), secrets)).toHaveLength(3);
  });
});

describe("formats", () => {
  const text = `first\n${VALUE}\n`;
  const utf16 = Buffer.from(text, "utf16le");
  it.each([
    ["UTF-16", Buffer.concat([Buffer.of(0xff, 0xfe), utf16])],
    ["UTF-16 without a mark", utf16],
    ["UTF-16BE", Buffer.concat([Buffer.of(0xfe, 0xff), Buffer.from(utf16).swap16()])],
    ["gzip", gzipSync(text)],
    ["UTF-16 in zstd", zstdCompressSync(utf16)],
    ["a binary file", Buffer.concat([Buffer.of(0, 0, 1, 0xff), Buffer.from(text)])],
  ])("reads %s", async (_name, content) => {
    expect(await found(content, { password: VALUE })).toEqual(["f:2 password"]);
  });

  it.each(["gnu", "pax", "ustar"])(
    "reads all layers and the history of an image, with long names of %s",
    async (format) => {
      const folder = mkdtempSync(join(tmpdir(), "strongroom-leaks-"));
      onTestFinished(() => rmSync(folder, { recursive: true }));
      const deep = `etc/${"long-name/".repeat(11)}`;
      const tar = (files: Record<string, string | Buffer>) => {
        const root = mkdtempSync(join(folder, "root-"));
        mkdirSync(join(root, deep), { recursive: true });
        for (const [name, content] of Object.entries(files)) writeFileSync(join(root, name), content);
        execFileSync("tar", [`--format=${format}`, "-cf", `${root}.tar`, "-C", root, ...Object.keys(files)]);
        return readFileSync(`${root}.tar`);
      };
      const image = tar({
        "broken.tar.gz": gzipSync(tar({ a: random(9000) })).subarray(0, 80),
        "1.tar.gz": gzipSync(tar({ [`${deep}app.env`]: text })),
        "2.tar": tar({ [`${deep}.wh.app.env`]: "", token: TOKEN }),
        "config.json": JSON.stringify({ history: [{ created_by: `ENV PASSWORD=${VALUE}` }] }),
      });
      const { findings, omissions } = await scanned(image, { password: VALUE });
      expect(findings.map(({ file, line }) => `${file}:${line}`)).toEqual([
        `f!1.tar.gz!${deep}app.env:2`,
        "f!2.tar!token:1",
        "f!config.json:1",
      ]);
      expect(omissions).toMatchObject([{ file: "f!broken.tar.gz", isError: true }]);
    },
  );

  it("counts an archive that it does not open, and stops at one that expands without end", async () => {
    expect((await scanned(Buffer.from("\xfd7zXZ\0rest", "latin1"))).omissions).toMatchObject([{ isError: false }]);
    const member = gzipSync(Buffer.alloc(16 * MIB, "a "));
    const { omissions } = await scanned(gzipSync(Buffer.concat(Array.from({ length: 200 }, () => member))));
    expect(omissions).toMatchObject([{ reason: expect.stringContaining("expands"), isError: true }]);
  }, 60_000);
});
