/** Sprig's functions as the controllers offer them: with those that make keys and certificates. */
import { createPrivateKey, generateKeyPairSync, type KeyObject, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import {
  type Call,
  FunctionError,
  type Functions,
  fn,
  Struct,
  textOf,
  type Value,
  type World,
} from "@strongroom/template";
import { SPRIG_FUNCTIONS } from "@strongroom/template/sprig";
import {
  algorithmFor,
  altNames,
  caConstraints,
  caSignerOf,
  commonNameSubject,
  extendedKeyUsage,
  KEY_USAGE,
  keyHashOf,
  keyUsage,
  leafConstraints,
  NO_NAMES,
  newSerial,
  publicKeyOf,
  purposesOf,
  writeCertificate,
} from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";

/** The cost of parsing a certificate or a key, in steps of the budget. */
export const CRYPTO_STEPS = 2000;
/** The cost of a new RSA key by its size. A budget allows one of 4,096 bits, or six of 2,048. */
const RSA_STEPS = { 2048: 150_000, 4096: 600_000 };
const PAIR_TYPE = "sprig.certificate";
const MAX_DAYS = 100_000;

interface Request {
  readonly name: string;
  readonly days: bigint;
  readonly ips?: readonly Value[];
  readonly hosts?: readonly Value[];
  readonly isCa?: boolean;
  /** A result of these functions. Without one, the certificate signs itself. */
  readonly issuer?: Value;
  /** In PEM. Without one, a new RSA key is made. */
  readonly key?: string;
}

export const CONTROLLER_SPRIG: Functions<World> = {
  ...SPRIG_FUNCTIONS,
  genPrivateKey: fn(["string"], (call, type) => {
    if (type === "rsa" || type === "") return pemOf(newRsaKey(call, 4096));
    call.budget.spend(CRYPTO_STEPS);
    if (type === "ecdsa") return pemOf(generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey);
    if (type === "ed25519") return pemOf(generateKeyPairSync("ed25519").privateKey);
    throw new FunctionError("the type must be rsa, ecdsa or ed25519");
  }),
  buildCustomCert: fn(["string", "string"], (call, ...encoded) => {
    const [cert = "", key = ""] = encoded.map((text) => textOf(Buffer.from(text, "base64")));
    parsed("a certificate", () => new X509Certificate(cert));
    privateKeyIn(call, key);
    return new Struct(PAIR_TYPE, { Cert: cert, Key: key });
  }),
  genCA: fn(["string", "int"], (call: Call<World>, name, days) => issue(call, { name, days, isCa: true })),
  genCAWithKey: fn(["string", "int", "string"], (call: Call<World>, name, days, key) =>
    issue(call, { name, days, isCa: true, key }),
  ),
  genSelfSignedCert: fn(["string", "list", "list", "int"], (call: Call<World>, name, ips, hosts, days) =>
    issue(call, { name, ips, hosts, days }),
  ),
  genSelfSignedCertWithKey: fn(
    ["string", "list", "list", "int", "string"],
    (call: Call<World>, name, ips, hosts, days, key) => issue(call, { name, ips, hosts, days, key }),
  ),
  genSignedCert: fn(["string", "list", "list", "int", "any"], (call: Call<World>, name, ips, hosts, days, issuer) =>
    issue(call, { name, ips, hosts, days, issuer }),
  ),
  genSignedCertWithKey: fn(
    ["string", "list", "list", "int", "any", "string"],
    (call: Call<World>, name, ips, hosts, days, issuer, key) => issue(call, { name, ips, hosts, days, issuer, key }),
  ),
};

/** Replaces the error of a parser, which may quote its input. */
export function parsed<Result>(what: string, parse: () => Result): Result {
  try {
    return parse();
  } catch {
    throw new FunctionError(`the text is not ${what}`);
  }
}

/** Parses a key in PEM, and charges for one use of it. The time of that grows with the cube of an RSA key's size. */
export function privateKeyIn({ budget }: Call, pem: string): KeyObject {
  const key = parsed("a private key", () => createPrivateKey(pem));
  budget.spend(CRYPTO_STEPS * Math.max(1, (key.asymmetricKeyDetails?.modulusLength ?? 0) / 2048) ** 3);
  return key;
}

function issue(call: Call<World>, request: Request): Struct {
  const { name, days, ips = [], hosts = [], isCa = false, issuer } = request;
  if (days < 0 || days > MAX_DAYS) throw new FunctionError(`the days must be from 0 to ${MAX_DAYS}`);
  const names = { ...NO_NAMES, ips: textsOf(ips), dns: textsOf(hosts) };
  if (names.ips.some((ip) => isIP(ip) === 0)) throw new FunctionError("an IP address is invalid");
  call.budget.spend(CRYPTO_STEPS + 10 * (ips.length + hosts.length));
  const key = request.key === undefined ? newRsaKey(call, 2048) : privateKeyIn(call, request.key);
  const ca = issuer === undefined ? undefined : authorityOf(call, issuer);
  const notBeforeMs = call.context.clock.wallMs();
  const validity = { notBeforeMs, notAfterMs: notBeforeMs + Number(days) * 86_400_000 };
  const der = parsed("a name or key that a certificate can have", () => {
    const [subject, { spki }] = [commonNameSubject(name), publicKeyOf(key)];
    const extensions = [
      isCa ? caConstraints(-1) : leafConstraints(),
      keyUsage(KEY_USAGE.digitalSignature | KEY_USAGE.keyEncipherment | (isCa ? KEY_USAGE.certSign : 0)),
      extendedKeyUsage(purposesOf(["ServerAuth", "ClientAuth"], [])),
      altNames(names, subject),
    ];
    const signing = { key: ca?.key ?? key, algorithm: algorithmFor(publicKeyOf(ca?.key ?? key)) };
    const signer = ca ? caSignerOf(ca.der, signing) : { ...signing, subject, keyIdentifier: keyHashOf(spki) };
    return writeCertificate(newSerial(call.context.entropy), { subject, spki, validity, extensions }, signer);
  });
  return new Struct(PAIR_TYPE, { Cert: toPem("CERTIFICATE", der), Key: pemOf(key) });
}

function authorityOf(call: Call, pair: Value): { readonly der: Uint8Array; readonly key: KeyObject } {
  if (!(pair instanceof Struct) || pair.typeName !== PAIR_TYPE) {
    throw new FunctionError("the CA must be a result of genCA or buildCustomCert");
  }
  const [cert = "", pem = ""] = textsOf([...pair.fields.values()]);
  const [certificate, key] = [new X509Certificate(cert), privateKeyIn(call, pem)];
  if (!certificate.checkPrivateKey(key)) throw new FunctionError("the CA's key does not belong to its certificate");
  return { der: certificate.raw, key };
}

function newRsaKey({ budget }: Call, modulusLength: keyof typeof RSA_STEPS): KeyObject {
  budget.spend(RSA_STEPS[modulusLength]);
  return generateKeyPairSync("rsa", { modulusLength }).privateKey;
}

function pemOf(key: KeyObject): string {
  const { asymmetricKeyType: type } = key;
  return key.export({ format: "pem", type: type === "rsa" ? "pkcs1" : type === "ec" ? "sec1" : "pkcs8" }).toString();
}

function textsOf(values: readonly Value[]): string[] {
  return values.map((value) => {
    if (typeof value !== "string") throw new FunctionError("a name is not a string");
    return value;
  });
}
