/** A certificate as a verifier sees it. OpenSSL checks its structure, and the library parses its extensions on first use. */
import { type KeyObject, X509Certificate } from "node:crypto";
import { elementsOf, orUndefined, type PresentMs } from "@strongroom/runtime";
import { type CertificateParts, extensionsOf, partsOf } from "../certificate.ts";
import { attributesOf, comparableName, integerOf, textOf } from "../der-values.ts";
import type { Extension } from "../extensions.ts";
import { parse } from "../parse.ts";
import type { PathRules } from "../parser.ts";
import { toPem } from "../pem.ts";
import { isSignedBy } from "../signature.ts";
import type { TypedName } from "./typed-names.ts";

const COMMON_NAME = "2.5.4.3";
const ORGANIZATION = "2.5.4.10";
const ORGANIZATIONAL_UNIT = "2.5.4.11";

export class PeerCertificate {
  readonly x509: X509Certificate;
  readonly publicKey: KeyObject;
  readonly parts: CertificateParts;
  readonly extensions: readonly Extension[];
  /** Decimal. */
  readonly serialNumber: string;
  /** Both names are as `comparableName` returns them. */
  readonly subjectName: string;
  readonly issuerName: string;
  readonly commonName: string;
  readonly organizations: readonly string[];
  readonly organizationalUnits: readonly string[];
  readonly #der: Uint8Array;
  /** A login without a role's name asks the same for each role. */
  readonly #issuers = new WeakMap<PeerCertificate, boolean>();
  #rules: PathRules | undefined;

  /** Undefined if `der` is malformed. */
  static parse(der: Uint8Array): PeerCertificate | undefined {
    return orUndefined(() => new PeerCertificate(der));
  }

  private constructor(der: Uint8Array) {
    this.#der = der;
    this.parts = partsOf(der);
    this.extensions = extensionsOf(der);
    // Node looks for PEM first, also inside of DER, and would then read another certificate than the code here.
    this.x509 = new X509Certificate(toPem("CERTIFICATE", der));
    this.publicKey = this.x509.publicKey;
    const [serial, issuer, subject] = [this.parts.serial, this.parts.issuer, this.parts.subject].map(
      (part) => elementsOf(part)?.[0],
    );
    this.serialNumber = String(integerOf(serial));
    this.subjectName = comparableName(subject);
    this.issuerName = comparableName(issuer);
    const attributes = attributesOf(subject);
    this.commonName = attributes.findLast(([type]) => type === COMMON_NAME)?.[1] ?? "";
    this.organizations = attributes.filter(([type]) => type === ORGANIZATION).map(([, text]) => text);
    this.organizationalUnits = attributes.filter(([type]) => type === ORGANIZATIONAL_UNIT).map(([, text]) => text);
  }

  /** Needs `loadLibrary`. Throws `X509Error`. */
  get rules(): PathRules {
    this.#rules ??= parse("certificate", this.#der, ({ readPathRules }) => readPathRules(this.extensions));
    return this.#rules;
  }

  extension(id: string): Extension | undefined {
    return this.extensions.find((extension) => extension.id === id);
  }

  /** Undefined if the extension is absent or no string. */
  extensionText(id: string): string | undefined {
    const [element] = elementsOf(this.extension(id)?.value ?? new Uint8Array()) ?? [];
    return element && textOf(element);
  }

  /** Returns the alternative names of one kind. Throws like `rules`. */
  alternativeNames(kind: TypedName["kind"]): readonly string[] {
    return this.rules.names.filter((name) => name.kind === kind).map(({ text }) => text);
  }

  isValidAt(presentMs: PresentMs): boolean {
    return this.x509.validFromDate.getTime() <= presentMs && presentMs <= this.x509.validToDate.getTime();
  }

  /** Checks the issuer by name and signature, and only by a CA whose key may sign certificates. */
  isIssuedBy(issuer: PeerCertificate): boolean {
    return this.#issuers.getOrInsertComputed(
      issuer,
      () => issuer.x509.ca && this.x509.checkIssued(issuer.x509) && isSignedBy(this.#der, issuer.publicKey),
    );
  }
}
