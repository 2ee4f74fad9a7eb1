import { generateKeyPairSync } from "node:crypto";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { base64, found, generated, SEED } from "../testing/scanning.ts";

const PASSWORD = generated(18);
const HEX = "0123456789abcdef";
const rsa = generateKeyPairSync("rsa", { modulusLength: 2048 });
const ec = generateKeyPairSync("ec", { namedCurve: "P-256" });
const KEYS = [
  rsa.privateKey.export({ type: "pkcs1", format: "pem" }),
  rsa.privateKey.export({ type: "pkcs1", format: "pem", cipher: "aes-128-cbc", passphrase: "x" }),
  rsa.privateKey.export({ type: "pkcs8", format: "pem", cipher: "aes-128-cbc", passphrase: "x" }),
  ec.privateKey.export({ type: "sec1", format: "pem" }),
  generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" }),
  // A random line that ends in a word such as "pw" would make the next one a labelled secret, so the lines are seeded.
].map((key) => String(key).replace(/^(?!M[CHI])[A-Za-z\d+/]{64}$/gm, () => generated(64)));
const begin = (label: string) => `-----BEGIN ${label}-----`;

describe("a private key", () => {
  it("is found once, whatever stands between its lines", async () => {
    const around = fc.constantFrom<readonly [string, string]>(
      ["# ", "\n"],
      [" * ", "\r\n"],
      ['    + "', '\\n"\n'],
      ["'", "',\n"],
      [`2030-01-01T10:00:00.123Z INFO trace=${generated(32, HEX)} [main] `, "\n"],
      ["", "\\n"],
      ["", "&#10;"],
      ["", "<br>"],
      ["", " "],
    );
    const property = fc.asyncProperty(fc.constantFrom(...KEYS), around, async (key, [before, after]) => {
      const lines = key.split("\n").map((line) => before + line + after);
      expect(await found(`first\n${lines.join("")}`)).toEqual(["f:2 private-key"]);
    });
    await fc.assert(property, { seed: SEED, numRuns: 150 });
  });

  it.each([
    ["PGP", `${begin("PGP PRIVATE KEY BLOCK")}\nVersion: GnuPG v2\n\n${generated(64)}\n${generated(63)}\n`],
    ["PuTTY", `Private-Lines: 1\r\n${generated(48)}\r\n`],
    ["age", `AGE-SECRET-KEY-1${generated(58).toUpperCase()}\n`],
    ["age, post-quantum", `AGE-SECRET-KEY-PQ-1${generated(58).toUpperCase()}\n`],
    ["JWK", JSON.stringify(ec.privateKey.export({ format: "jwk" }))],
    ["DER", rsa.privateKey.export({ type: "pkcs8", format: "der" })],
    ["base64 without a header", base64(rsa.privateKey.export({ type: "pkcs8", format: "der" }))],
  ])("is found as %s", async (_name, content) => {
    expect(await found(content)).toEqual(["f:1 private-key"]);
  });
});

it("finds the password of a URL with any scheme, host and character", async () => {
  const property = fc.asyncProperty(
    fc.constantFrom("redis", "amqps", "postgresql+psycopg2", "http", "jdbc:mysql"),
    fc.constantFrom("app", "ada%40corp.io", "ada@corp.io"),
    fc.constantFrom("", "%40", "@", "#", "!*", ":", "/", "$"),
    fc.constantFrom("elasticsearch:9200", "[::1]:5432/db", "db.example.com/a@b", "10.0.0.1"),
    async (scheme, user, sign, host) => {
      const rule = /sql/.test(scheme) ? "database-connection-string" : "basicauth";
      // A slash after a second @ begins the path.
      fc.pre(!(user.includes("@") && sign === "/"));
      expect(await found(`url = "${scheme}://${user}:${PASSWORD}${sign}${generated(6)}@${host}"`)).toEqual([
        `f:1 ${rule}`,
      ]);
    },
  );
  await fc.assert(property, { seed: SEED, numRuns: 200 });
});

const jwt = (claims: object) =>
  `${[{ alg: "HS256" }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".")}.${generated(43)}`;
const manifest = (kind: string) =>
  `apiVersion: v1\ndata:\n  dsn: ${base64(PASSWORD)}\n  user: ${base64("billing-service")}\nkind: ${kind}\n`;

it.each([
  ["1 token", `vault login s.${generated(24)}`],
  ["1 key-share", `${base64(generated(33))}\n`],
  ["1 basicauth", `redis://:${PASSWORD}@cache`],
  ["1 basicauth", JSON.stringify({ auths: { registry: { auth: base64(`ci:${PASSWORD}`) } } })],
  ["1 basicauth", `Authorization: Basic ${base64(`ci:${PASSWORD}`)}`],
  ["1 basicauth", `curl -u ci:${PASSWORD} localhost`],
  ["1 database-connection-string", `app:${PASSWORD}@tcp(db:3306)/shop`],
  ["3 kubernetes-secret", `${manifest("Secret")}---\n${manifest("ConfigMap")}`],
  ["1 kubernetes-secret", JSON.stringify({ apiVersion: "v1", data: { dsn: base64(PASSWORD) }, kind: "Secret" })],
  ["1 jwt", `Authorization: Bearer ${jwt({ sub: "ada" })}`],
  ["1 digitalocean", `TOKEN=dop_v1_${generated(64, HEX)}`],
  ["1 shopify", `shpat_${generated(32, HEX)}`],
  ["1 github", `GITHUB_TOKEN=ghp_${generated(36)}`],
  ["1 labelled-secret", `DB_PASSWORD=${PASSWORD}`],
  ["1 labelled-secret", `export SECRET_KEY=(${PASSWORD})&x`],
  ["1 labelled-secret", `const apiKey: string = "${generated(32, HEX)}";`],
  ["1 labelled-secret", `public string ApiKey { get; set; } = "${generated(32)}";`],
  ["1 labelled-secret", `APP_KEY=base64:${base64(Buffer.from(generated(64, HEX), "hex"))}`],
  ["1 labelled-secret", `<password>${PASSWORD}</password>`],
  ["2 labelled-secret", `- name: DB_PASSWORD\n  value: ${PASSWORD}`],
  ["1 labelled-secret", `machine api login ci password ${PASSWORD}`],
  ["1 labelled-secret", `CREATE USER app IDENTIFIED BY '${PASSWORD}';`],
])("finds only %s (case %#)", async (expected, text) => {
  expect(await found(text)).toEqual([`f:${expected}`]);
});

it("finds a lone value by the name of its file", async () => {
  const value = `${generated(64, HEX)}\n`;
  expect(await found(value, undefined, "prod-share-1.txt")).toEqual(["prod-share-1.txt:1 key-share"]);
  expect(await found(value, undefined, "db_password")).toEqual(["db_password:1 labelled-secret"]);
  expect(await found(value, undefined, "release.sha256")).toEqual([]);
});

it.each([
  ...[
    "pass",
    "password",
    "pass%20pass",
    "{ENCODED_PASSWORD}",
    "$DB_PASSWORD",
    "<password>",
    "%s",
    "P%40ssw0rd",
    "********",
  ].map((password) => `http://user:${password}@db.corp.io`),
  ...["$", "#"].map((sign) => `postgres://app:${sign}{DB_PASSWORD}@db/shop`),
  "https://registry.corp.io:8443/@scope/name",
  "ssh://git@corp.io:22/shop.git",
  `ghp_${"x".repeat(36)}`,
  `shpat_${generated(32)}`,
  `![coverage](https://ci.corp.io/badge.svg?token=${generated(24)})`,
  `gpg --recv-keys ${generated(40, HEX).toUpperCase()}`,
  `BOT_TOKEN=xoxb-123456789012-1234567890123-${generated(24)}`,
  `AKIA${generated(9, "ABCDEFGHJK234567")}EXAMPLE`,
  `${begin("RSA PRIVATE KEY")}\n${generated(64)}...\n`,
  String(rsa.publicKey.export({ type: "spki", format: "pem" })),
  JSON.stringify(ec.publicKey.export({ format: "jwk" })),
  "return s.getOwnPropertyDescriptor;",
  "password = options.connectionPassword2;",
  "npm_install_the_types_for_node_62_before",
  `#define CACHED_KEY_STRING "${generated(64, HEX)}"`,
  "api_key: your-api-key-goes-here",
  `cache_key = "${generated(40, HEX)}"`,
  `public_key = "${generated(44)}"`,
  `password_hash = "${generated(44)}"`,
  `Authorization: Basic ${base64("username:password")}`,
])("passes over a placeholder or public value (case %#)", async (text) => {
  expect(await found(text)).toEqual([]);
});
