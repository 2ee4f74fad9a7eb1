/**
 * Names and extensions from the notation of the `openssl` command, for tests that start no program. They do not come from the
 * package's writer, and `openssl.test.ts` compares them with OpenSSL's.
 */
import { fromHex, present, utf8 } from "@strongroom/runtime";
import { exactAddressBytes } from "../alt-names.ts";
import { ABSENT, DER_TAG, explicit, implicit, integer, NULL, octets, oid, sequence, tagged } from "../asn1.ts";

const TRUE = tagged(DER_TAG.boolean, Uint8Array.of(0xff));
const [PRINTABLE_STRING, IA5_STRING] = [0x13, 0x16];
const ATTRIBUTES: Readonly<Record<string, readonly [id: string, tag?: number]>> = {
  CN: ["2.5.4.3"],
  O: ["2.5.4.10"],
  OU: ["2.5.4.11"],
  serialNumber: ["2.5.4.5", PRINTABLE_STRING],
  emailAddress: ["1.2.840.113549.1.9.1", IA5_STRING],
};
/** The key usages, in the order of their bits. */
const USAGES = "digitalSignature nonRepudiation keyEncipherment dataEncipherment keyAgreement keyCertSign cRLSign";
const IDS: Readonly<Record<string, string>> = {
  serverAuth: "1.3.6.1.5.5.7.3.1",
  clientAuth: "1.3.6.1.5.5.7.3.2",
  codeSigning: "1.3.6.1.5.5.7.3.3",
  OCSPSigning: "1.3.6.1.5.5.7.3.9",
  OCSP: "1.3.6.1.5.5.7.48.1",
  caIssuers: "1.3.6.1.5.5.7.48.2",
};

type Encoder = (items: readonly string[]) => Uint8Array;

const EXTENSIONS: Readonly<Record<string, readonly [id: string, encode: Encoder]>> = {
  subjectKeyIdentifier: ["2.5.29.14", (items) => octets(fromHex(items.join()))],
  keyUsage: ["2.5.29.15", usageBits],
  subjectAltName: ["2.5.29.17", listOf(generalName)],
  basicConstraints: ["2.5.29.19", listOf(basicConstraint)],
  nameConstraints: ["2.5.29.30", nameConstraints],
  crlDistributionPoints: ["2.5.29.31", listOf(distributionPoint)],
  certificatePolicies: ["2.5.29.32", listOf((id) => sequence(oid(id)))],
  policyMappings: ["2.5.29.33", listOf((pair) => sequence(...pair.split(":").map(oid)))],
  policyConstraints: ["2.5.29.36", listOf(policyConstraint)],
  extendedKeyUsage: ["2.5.29.37", listOf(namedId)],
  freshestCRL: ["2.5.29.46", listOf(distributionPoint)],
  inhibitAnyPolicy: ["2.5.29.54", (items) => integer(Number(items.join()))],
  authorityInfoAccess: ["1.3.6.1.5.5.7.1.1", listOf(accessDescription)],
};

/** Encodes a distinguished name such as `/O=Shop/CN=web`. */
export function encodeName(text: string): Uint8Array {
  const parts = text.split("/").filter((part) => part !== "");
  return sequence(
    ...parts.map((part) => {
      const [label, value] = splitAt(part, "=");
      const [id, tag = DER_TAG.utf8String] = present(ATTRIBUTES[label], `the attribute ${label} is known`);
      return tagged(DER_TAG.set, sequence(oid(id), tagged(tag, utf8(value))));
    }),
  );
}

/** Encodes an extension such as `keyUsage=critical,cRLSign` or `2.999.1=DER:0500`. */
export function encodeExtension(text: string): Uint8Array {
  const [name, setting] = splitAt(text, "=");
  const value = setting.replace(/^critical,/, "");
  const [id, encode] = EXTENSIONS[name] ?? [name, arbitraryValue];
  return sequence(oid(id), value === setting ? ABSENT : TRUE, octets(encode(value.split(","))));
}

function splitAt(text: string, separator: string): [before: string, after: string] {
  const [before = "", ...rest] = text.split(separator);
  return [before, rest.join(separator)];
}

function listOf(encode: (item: string) => Uint8Array): Encoder {
  return (items) => sequence(...items.map((item) => encode(item)));
}

function namedId(name: string): Uint8Array {
  return oid(IDS[name] ?? name);
}

function arbitraryValue(items: readonly string[]): Uint8Array {
  const [form, value] = splitAt(items.join(), ":");
  if (form === "DER") return fromHex(value);
  return value === "NULL" ? NULL : tagged(DER_TAG.utf8String, utf8(splitAt(value, ":")[1]));
}

function usageBits(names: readonly string[]): Uint8Array {
  const bits = names.map((name) => USAGES.split(" ").indexOf(name));
  const byte = bits.reduce((sum, bit) => sum | (0x80 >> bit), 0);
  return tagged(DER_TAG.bitString, Uint8Array.of(7 - Math.max(...bits), byte));
}

function basicConstraint(item: string): Uint8Array {
  const [name, value] = splitAt(item, ":");
  if (name === "pathlen") return integer(Number(value));
  return value === "TRUE" ? TRUE : ABSENT;
}

function policyConstraint(item: string): Uint8Array {
  const [name, count] = splitAt(item, ":");
  return implicit(name === "requireExplicitPolicy" ? 0 : 1, Uint8Array.of(Number(count)));
}

function distributionPoint(name: string): Uint8Array {
  return sequence(explicit(0, explicit(0, generalName(name))));
}

function accessDescription(item: string): Uint8Array {
  const [method, name] = splitAt(item, ";");
  return sequence(namedId(method), generalName(name));
}

function nameConstraints(items: readonly string[]): Uint8Array {
  const pairs = items.map((item) => splitAt(item, ";"));
  return sequence(
    ...["permitted", "excluded"].map((wanted, number) => {
      const subtrees = pairs.filter(([kind]) => kind === wanted).map(([, name]) => sequence(generalName(name)));
      return subtrees.length === 0 ? ABSENT : explicit(number, ...subtrees);
    }),
  );
}

/** A `dirName` is the name itself, where OpenSSL takes a section of its configuration. */
function generalName(text: string): Uint8Array {
  const [kind, value] = splitAt(text, ":");
  if (kind === "IP") return implicit(7, Buffer.concat(value.split("/").map(exactAddressBytes)));
  if (kind === "RID") return implicit(8, oid(value).subarray(2));
  if (kind === "dirName") return explicit(4, encodeName(value));
  if (kind !== "otherName") return implicit(present({ email: 1, DNS: 2, URI: 6 }[kind], "a known kind"), utf8(value));
  const [id, name] = splitAt(value, ";UTF8:");
  return explicit(0, oid(id), explicit(0, tagged(DER_TAG.utf8String, utf8(name))));
}
