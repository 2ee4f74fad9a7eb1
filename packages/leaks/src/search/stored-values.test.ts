import { generateKeyPairSync } from "node:crypto";
import { gzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { base64, found, generated } from "../testing/scanning.ts";

const PASSWORD = `${generated(12)}@/x`;
const URL_TEXT = `postgres://app:${encodeURIComponent(PASSWORD)}@db/shop`;
const ENV = `HOST=smtp.corp.io\nexport MAIL_PASSWORD="${PASSWORD}" # rotated\nTZ=Europe/Berlin\n`;

it.each([
  ["a URL", URL_TEXT],
  ["a URL's query", `https://corp.io/hook?channel=deployments&token=${encodeURIComponent(PASSWORD)}`],
  ["a connection string", `Server=db.corp.io;User Id=billing;Password=${PASSWORD};`],
  ["an environment file", ENV],
  ["a URL in an environment file", `PORT=1\r\nDATABASE_URL=${URL_TEXT}\r\n`],
  ["YAML", `mail:\n  relay: shop-mail-relay\n  password: '${PASSWORD}'\n`],
  ["XML", `<server>\n  <id>shop-mail-relay</id>\n  <password>${PASSWORD}</password>\n</server>`],
  ["JSON", JSON.stringify({ db: { host: "smtp.corp.io", password: PASSWORD } })],
  ["a header", `Bearer ${PASSWORD}`],
  ["base64", base64(PASSWORD)],
  ["Docker's configuration", JSON.stringify({ auths: { registry: { auth: base64(`ci:${PASSWORD}`) } } })],
])("finds the secret part of %s, and none of its settings", async (_name, value) => {
  const settings = "smtp.corp.io Europe/Berlin shop-mail-relay deployments db.corp.io";
  expect(await found(`${settings}\n${PASSWORD}\n`, { value })).toEqual(["f:2 value"]);
});

it("reports a whole value once, without its parts", async () => {
  expect((await found(URL_TEXT, { url: URL_TEXT })).sort()).toEqual(["f:1 database-connection-string", "f:1 url"]);
  expect(await found(ENV.replaceAll("\n", "\r\n  "), { env: ENV })).toEqual(["f:2 env"]);
});

it("finds each private block of a bundle, and no public one", async () => {
  const pairs = [1, 2].map(() => generateKeyPairSync("ec", { namedCurve: "P-256" }));
  const keys = pairs.map(({ privateKey }) => String(privateKey.export({ type: "pkcs8", format: "pem" })));
  // Like a real certificate, this one has the public half of the key, here at the same alignment.
  const body = `${generated(64)}\n${keys[0]?.split("\n").at(-3)}`;
  const certificate = `-----BEGIN CERTIFICATE-----\n${body}\n-----END CERTIFICATE-----\n`;
  const data = { tls: certificate + keys.join("") };
  expect(await found(certificate, data)).toEqual([]);
  for (const key of keys) expect(await found(key, data)).toEqual(["f:1 private-key", "f:4 tls"]);
});

it("finds a value in gzip inside base64, and in UTF-16 inside a binary or base64", async () => {
  const text = `a line that is long enough\n${PASSWORD}\n`;
  const utf16 = Buffer.from(text.replaceAll("\n", " "), "utf16le");
  const binary = Buffer.from(generated(601), "latin1");
  for (const content of [
    base64(gzipSync(text)),
    base64(utf16),
    Buffer.concat([binary, utf16]),
    Buffer.concat([binary, Buffer.from(utf16).swap16()]),
  ])
    expect(await found(content, { password: PASSWORD })).toEqual(["f:1 password"]);
  expect(await found(base64(gzipSync(Buffer.alloc(33 * 2 ** 20))))).toEqual([
    expect.stringContaining("more than 32 MiB"),
  ]);
});

it("passes over public settings, whatever their keys are called", async () => {
  const settings = {
    a: "Europe/Berlin",
    smtp: "smtp.gmail.com",
    keycloak_realm: "customers",
    shipping: "overnight",
    brokers: "kafka-1:9092,kafka-2:9092",
    sender: "billing@corp.io",
    token_url: "https://login.corp.io/oauth/token?prompt=none",
    jdbc: "jdbc:postgresql://db.corp.io:5432/shop?sslmode=require",
    key_file: "/etc/shop/tls.key",
  };
  expect(await found(Object.values(settings).join("\n"), settings)).toEqual([]);
});
