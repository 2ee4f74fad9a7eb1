/** The functions of external-secrets' templates: Sprig's, and those for YAML, PEM, JWK and PKCS #12. */
import { createPrivateKey, createPublicKey, type JsonWebKeyInput, privateDecrypt, X509Certificate } from "node:crypto";
import { SocketAddress } from "node:net";
import {
  type Call,
  FunctionError,
  type Functions,
  fn,
  isList,
  JsonNumber,
  parseJson,
  textOf,
  toJson,
  type Value,
  type World,
} from "@strongroom/template";
import { parseYaml, toYaml } from "@strongroom/template/yaml";
import { toPem } from "@strongroom/x509/pem";
import { CONTROLLER_SPRIG, CRYPTO_STEPS, parsed, privateKeyIn } from "../templates/sprig-functions.ts";
import { readKeystore, writeKeystore } from "./pkcs12.ts";

const MAX_CHAIN_LENGTH = 32;
const NAME_KINDS = ["DNS:", "IP Address:", "email:", "URI:"];

export const FUNCTIONS: Functions<World> = {
  ...CONTROLLER_SPRIG,
  // Kubernetes' library goes through JSON, which turns a float without a fraction into an integer.
  toYaml: fn(["any"], ({ budget }, value) =>
    toYaml(withUnsigned(parseJson(toJson(value, budget))), budget).replace(/\n$/, ""),
  ),
  fromYaml: fn(["string"], ({ budget }, text) => parseYaml(text, budget) ?? new Map()),
  filterPEM: fn(["string", "string"], (_call, label, text) => {
    const blocks = blocksOf(text);
    if (blocks.length === 0 && text.trim() !== "") throw new FunctionError("the text is not PEM");
    const wanted = blocks.filter((block) => block.label.toUpperCase() === label.toUpperCase());
    return wanted
      .map(({ label: found, headers, der }) => toPem(found, der).replace("\n", () => `\n${headers}`))
      .join("");
  }),
  filterCertChain: fn(["string", "string"], (call, part, text) => {
    const chain = ordered(
      certificatesOf(
        call,
        blocksOf(text).map(({ der }) => der),
      ),
    );
    const partOf = (one: X509Certificate, i: number): string =>
      one.subject === one.issuer ? "root" : i === 0 ? "leaf" : "intermediate";
    if (!["leaf", "intermediate", "root"].includes(part)) throw new FunctionError("give leaf, intermediate or root");
    return chain.flatMap((one, i) => (partOf(one, i) === part ? toPem("CERTIFICATE", one.raw) : [])).join("");
  }),
  certSANs: fn(["string"], ({ budget }, text) => {
    budget.spend(CRYPTO_STEPS);
    const names = parsed("a certificate", () => new X509Certificate(text)).subjectAltName?.split(", ") ?? [];
    return NAME_KINDS.flatMap((kind) => names.flatMap((name) => (name.startsWith(kind) ? nameOf(kind, name) : [])));
  }),
  rsaDecrypt: fn(["string", "string", "bytes", "string"], (call, scheme, hash, data, pem) => {
    if (scheme === "None") return textOf(data);
    if (scheme !== "RSA-OAEP") throw new FunctionError("the scheme must be RSA-OAEP or None");
    const options = { key: privateKeyIn(call, pem), oaepHash: hash === "SHA1" || hash === "SHA512" ? hash : "SHA256" };
    return textOf(parsed("encrypted for this RSA key and hash", () => privateDecrypt(options, data)));
  }),
  jwkPublicKeyPem: fn(["string"], ({ budget }, json) => {
    budget.spend(CRYPTO_STEPS);
    return parsed("a JWK", () => createPublicKey(jwk(json)).export({ type: "spki", format: "pem" }));
  }),
  jwkPrivateKeyPem: fn(["string"], ({ budget }, json) => {
    budget.spend(CRYPTO_STEPS);
    return parsed("a private JWK", () => createPrivateKey(jwk(json)).export({ type: "pkcs8", format: "pem" }));
  }),
  pkcs12key: fn(["bytes"], (call, file) => keyIn(call, file, "")),
  pkcs12keyPass: fn(["string", "bytes"], (call, password, file) => keyIn(call, file, password)),
  pkcs12cert: fn(["bytes"], (call, file) => chainIn(call, file, "")),
  pkcs12certPass: fn(["string", "bytes"], (call, password, file) => chainIn(call, file, password)),
  pemToPkcs12: fn(["string", "string"], (call: Call<World>, chain, key) => keystore(call, { chain, key, count: 1 })),
  pemToPkcs12Pass: fn(["string", "string", "string"], (call: Call<World>, chain, key, password) =>
    keystore(call, { chain, key, password, count: 1 }),
  ),
  fullPemToPkcs12: fn(["string", "string"], (call: Call<World>, chain, key) => keystore(call, { chain, key })),
  fullPemToPkcs12Pass: fn(["string", "string", "string"], (call: Call<World>, chain, key, password) =>
    keystore(call, { chain, key, password }),
  ),
  pemTruststoreToPKCS12: fn(["string"], (call: Call<World>, chain) => keystore(call, { chain })),
  pemTruststoreToPKCS12Pass: fn(["string", "string"], (call: Call<World>, chain, password) =>
    keystore(call, { chain, password }),
  ),
};

/** Go keeps a number an integer as long as it fits 64 bits without a sign. */
function withUnsigned(value: Value): Value {
  if (isList(value)) return value.map(withUnsigned);
  if (value instanceof Map) return new Map([...value].map(([key, member]) => [key, withUnsigned(member)]));
  const isUnsigned = value instanceof JsonNumber && /^\d{19,20}$/.test(value.text) && BigInt(value.text) < 2n ** 64n;
  return isUnsigned ? BigInt(value.text) : value;
}

function keyIn({ budget }: Call, file: Uint8Array, password: string): string {
  const { key } = readKeystore(file, { password, budget });
  if (key === undefined) throw new FunctionError("the PKCS #12 file has no key");
  return toPem("PRIVATE KEY", key);
}

function chainIn(call: Call, file: Uint8Array, password: string): string {
  const { certificates } = readKeystore(file, { password, budget: call.budget });
  return ordered(certificatesOf(call, certificates))
    .map(({ raw }) => toPem("CERTIFICATE", raw))
    .join("");
}

/** Returns PKCS #12 in base64, with the first `count` certificates of the chain. */
function keystore(
  { budget, context }: Call<World>,
  { chain, key, password = "", count }: { chain: string; key?: string; password?: string; count?: number },
): string {
  const certificates = blocksOf(chain).flatMap(({ label, der }) => (label === "CERTIFICATE" ? [der] : []));
  if (certificates.length === 0) throw new FunctionError("the text has no certificate");
  const der = (pem: string): Buffer => createPrivateKey(pem).export({ type: "pkcs8", format: "der" });
  const content = {
    certificates: certificates.slice(0, count),
    key: key === undefined ? undefined : parsed("a private key", () => der(key)),
  };
  return Buffer.from(writeKeystore(content, { password, budget }, context.entropy)).toString("base64");
}

function certificatesOf({ budget }: Call, ders: readonly Uint8Array[]): X509Certificate[] {
  if (ders.length > MAX_CHAIN_LENGTH) throw new FunctionError(`a chain has over ${MAX_CHAIN_LENGTH} certificates`);
  budget.spend(CRYPTO_STEPS * ders.length);
  return ders.map((der) => parsed("a certificate", () => new X509Certificate(der)));
}

/** Returns the blocks of any label. `headers` are the lines before the data of an encrypted key (RFC 1421 §4.6). */
function blocksOf(text: string): { readonly label: string; readonly headers: string; readonly der: Uint8Array }[] {
  return text.split("-----BEGIN ").flatMap((part) => {
    const [label = "", body = "", end] = part.split("-----");
    if (end !== `END ${label}`) return [];
    const { fields = [], data = [] } = Object.groupBy(body.split("\n"), (line) =>
      line.includes(":") ? "fields" : "data",
    );
    const headers = fields.length === 0 ? "" : `${fields.map((line) => line.trim()).join("\n")}\n\n`;
    return [{ label, headers, der: Buffer.from(data.join(""), "base64") }];
  });
}

/** Node writes a name with unusual characters as JSON, and an IPv6 address in full. */
function nameOf(kind: string, entry: string): string {
  const name = entry.slice(kind.length);
  if (name.startsWith('"')) return JSON.parse(name) as string;
  if (kind !== "IP Address:" || !name.includes(":")) return name;
  return new SocketAddress({ address: name, family: "ipv6" }).address.replace(/^::ffff:(?=\d+\.)/, "");
}

/** Sorts one chain from its leaf to its root. */
function ordered(certificates: readonly X509Certificate[]): X509Certificate[] {
  const signs = (issuer: X509Certificate, one: X509Certificate): boolean => issuer !== one && one.checkIssued(issuer);
  const chain = certificates.filter((issuer) => !certificates.some((one) => signs(issuer, one)));
  if (chain.length !== 1) throw new FunctionError("the certificates do not form one chain");
  for (const last of chain) {
    const issuer = certificates.find((one) => !chain.includes(one) && signs(one, last));
    if (issuer !== undefined) chain.push(issuer);
  }
  return chain;
}

function jwk(json: string): JsonWebKeyInput {
  return { key: JSON.parse(json) as JsonWebKeyInput["key"], format: "jwk" };
}
