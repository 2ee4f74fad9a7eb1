/** An X.509 certificate (RFC 5280 §4.1). OpenSSL parses it first; this file reads the parts that Node does not expose. */
import { type KeyObject, X509Certificate } from "node:crypto";
import { type DerElement, elementsOf } from "@strongroom/runtime";
import {
  attributesOf,
  bitsOf,
  children,
  comparableName,
  contextTag,
  identifierOf,
  integerOf,
  parseDer,
  pemBlocks,
  required,
  tagged,
  textOf,
} from "./der-values.ts";
import { isSignedBy } from "./signature.ts";

export const EXTENSION = {
  subjectKeyId: "2.5.29.14",
  keyUsage: "2.5.29.15",
  alternativeNames: "2.5.29.17",
  basicConstraints: "2.5.29.19",
  nameConstraints: "2.5.29.30",
  policies: "2.5.29.32",
  authorityKeyId: "2.5.29.35",
  extendedKeyUsage: "2.5.29.37",
} as const;

/** The tags of a GeneralName. */
export const NAME_TAG = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 } as const;

const COMMON_NAME = "2.5.4.3";
const ORGANIZATIONAL_UNIT = "2.5.4.11";

export class Certificate {
  readonly x509: X509Certificate;
  readonly publicKey: KeyObject;
  readonly serial: DerElement;
  readonly issuer: DerElement;
  /** The public key without its algorithm. */
  readonly keyBits: Uint8Array;
  readonly subjectName: string;
  readonly commonName: string;
  readonly organizationalUnits: readonly string[];
  readonly criticalExtensions: readonly string[];
  readonly #signed: DerElement;
  readonly #extensions = new Map<string, Uint8Array>();
  /** A login without a role's name asks the same for each role. */
  readonly #issuers = new WeakMap<Certificate, boolean>();

  /** Undefined if `der` is malformed. */
  static parse(der: Uint8Array): Certificate | undefined {
    try {
      return new Certificate(der);
    } catch {
      return undefined;
    }
  }

  /** None if one of them is malformed. */
  static parsePem(pem: string): readonly Certificate[] {
    const all = pemBlocks(pem, "CERTIFICATE").map((der) => Certificate.parse(der));
    return all.every((certificate) => certificate !== undefined) ? all : [];
  }

  private constructor(der: Uint8Array) {
    // Node looks for PEM first, also inside of DER, and would then read another certificate than the code below.
    this.x509 = new X509Certificate(
      `-----BEGIN CERTIFICATE-----\n${Buffer.from(der).toString("base64")}\n-----END CERTIFICATE-----`,
    );
    this.publicKey = this.x509.publicKey;
    this.#signed = parseDer(der);
    const fields = children(children(this.#signed)[0]);
    const [serial, , issuer, , subject, key] = fields.filter(({ tag }) => tag !== contextTag(0));
    this.serial = required(serial);
    this.issuer = required(issuer);
    this.keyBits = bitsOf(children(key)[1]);
    this.subjectName = comparableName(subject);
    const attributes = attributesOf(subject);
    this.commonName = attributes.findLast(([type]) => type === COMMON_NAME)?.[1] ?? "";
    this.organizationalUnits = attributes.filter(([type]) => type === ORGANIZATIONAL_UNIT).map(([, text]) => text);
    const list = tagged(fields, 3);
    const extensions = list === undefined ? [] : children(list).map(children);
    for (const parts of extensions) this.#extensions.set(identifierOf(parts[0]), required(parts.at(-1)).contents);
    if (this.#extensions.size < extensions.length) throw new RangeError("an extension occurs twice");
    this.criticalExtensions = extensions
      .filter((parts) => parts.length === 3 && integerOf(parts[1]) !== 0n)
      .map(([id]) => identifierOf(id));
  }

  /** Decimal. */
  get serialNumber(): string {
    return String(integerOf(this.serial));
  }

  get issuerName(): string {
    return comparableName(this.issuer);
  }

  /** The encoded value of an extension. */
  extension(id: string): Uint8Array | undefined {
    return this.#extensions.get(id);
  }

  /** The members of an extension that is a sequence; none if it is absent. Throws `LogicalError`. */
  extensionMembers(id: string): readonly DerElement[] {
    const value = this.extension(id);
    return value === undefined ? [] : children(parseDer(value));
  }

  /** Undefined if the extension is absent or no string. */
  extensionText(id: string): string | undefined {
    const [element] = elementsOf(this.extension(id) ?? new Uint8Array()) ?? [];
    return element && textOf(element);
  }

  alternativeNames(kind: "email" | "dns" | "uri"): readonly string[] {
    const names = this.extensionMembers(EXTENSION.alternativeNames).filter(({ tag }) => tag === NAME_TAG[kind]);
    return names.map(({ contents }) => Buffer.from(contents).toString("latin1"));
  }

  hasPurpose(purpose: string): boolean {
    return this.extensionMembers(EXTENSION.extendedKeyUsage).some((member) => identifierOf(member) === purpose);
  }

  isValidAt(nowMs: number): boolean {
    return this.x509.validFromDate.getTime() <= nowMs && nowMs <= this.x509.validToDate.getTime();
  }

  /** By name and signature, and only by a CA whose key may sign certificates. */
  isIssuedBy(issuer: Certificate): boolean {
    const issued =
      this.#issuers.get(issuer) ??
      (issuer.x509.ca && this.x509.checkIssued(issuer.x509) && isSignedBy(this.#signed, issuer.publicKey));
    this.#issuers.set(issuer, issued);
    return issued;
  }
}
