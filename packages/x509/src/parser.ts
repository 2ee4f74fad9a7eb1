/**
 * The adapter to the X.509 library; use it through `library.ts`. Names and keys are also kept as their original bytes,
 * because chains are matched by them.
 */

import { CertificationRequest } from "@peculiar/asn1-csr";
import { AsnConvert } from "@peculiar/asn1-schema";
import {
  BasicConstraints,
  Certificate,
  CertificatePolicies,
  DirectoryString,
  ExtendedKeyUsage,
  Extensions,
  KeyUsage,
  type Name,
  PolicyConstraints,
  SubjectAlternativeName,
  SubjectKeyIdentifier,
} from "@peculiar/asn1-x509";
import { toHex } from "@strongroom/runtime";
import type { AltNames } from "./alt-names.ts";
import { DER_TAG } from "./asn1.ts";
import { distinctExtensions, EXTENSION_REQUEST, partsOf, type Validity } from "./certificate.ts";
import { memberOf } from "./der-values.ts";
import { invalid } from "./errors.ts";
import { EXTENSION, type Extension } from "./extensions.ts";
import { checkStrength, keyHashOf, type PublicKey, publicObjectOf, specOf } from "./key-pair.ts";
import { serialOf } from "./serial.ts";
import { isSignedBy } from "./signature.ts";
import { ATTRIBUTES, type Subject } from "./subject.ts";
import { alternativeNamesOf, type NameRules, nameRulesOf, type TypedName } from "./verify/typed-names.ts";

export interface ParsedCsr {
  /** Name in DER. */
  readonly subject: Uint8Array;
  readonly attributes: ReadonlyMap<keyof Subject, readonly string[]>;
  /** The last one of the subject; empty if there is none. */
  readonly commonName: string;
  /** The alternative names, without names of other types, and without other names that are not text. */
  readonly altNames: AltNames;
  readonly key: PublicKey;
  readonly extensions: readonly Extension[];
  /** A mask of `KEY_USAGE`; undefined without the extension. */
  readonly keyUsage: number | undefined;
}

export interface ParsedCertificate extends ParsedCsr, Validity {
  readonly der: Uint8Array;
  readonly serial: string;
  /** Name in DER. */
  readonly issuer: Uint8Array;
  /** The issuer's name, such as `CN=Root,O=Example`. */
  readonly issuerText: string;
  readonly keyIdentifier: Uint8Array;
  readonly isCa: boolean;
  /** -1 for no limit. */
  readonly maxPathLength: number;
}

/** The extensions that decide about a chain. */
export interface PathRules extends NameRules {
  readonly names: readonly TypedName[];
  /** Undefined without the extension. */
  readonly purposes: readonly string[] | undefined;
  readonly maxPathLength: number | undefined;
  readonly policies: readonly string[];
  /** The number of certificates below this one from which on the chain needs a policy. */
  readonly requireExplicitPolicy: number | undefined;
}

export function readPathRules(extensions: readonly Extension[]): PathRules {
  const value = <T>(id: string, schema: new () => T): T | undefined => extensionValue(extensions, id, schema);
  const purposes = value(EXTENSION.extendedKeyUsage, ExtendedKeyUsage);
  const pathLength = value(EXTENSION.basicConstraints, BasicConstraints)?.pathLenConstraint;
  const skipped = value(EXTENSION.policyConstraints, PolicyConstraints)?.requireExplicitPolicy;
  return {
    names: alternativeNamesOf(extensions),
    ...nameRulesOf(extensions),
    purposes: purposes && [...purposes],
    maxPathLength: pathLength === undefined ? undefined : Number(pathLength),
    policies: Array.from(value(EXTENSION.policies, CertificatePolicies) ?? [], (policy) => policy.policyIdentifier),
    requireExplicitPolicy: skipped && Number(`0x0${toHex(new Uint8Array(skipped))}`),
  };
}

export function readCertificate(der: Uint8Array): ParsedCertificate {
  const { tbsCertificate: parsed } = AsnConvert.parse(der, Certificate);
  const { issuer, subject, spki } = partsOf(der);
  const contents = contentsOf(parsed.subject, parsed.extensions ?? new Extensions());
  const constraints = extensionValue(contents.extensions, EXTENSION.basicConstraints, BasicConstraints);
  const keyId = extensionValue(contents.extensions, EXTENSION.subjectKeyId, SubjectKeyIdentifier);
  return {
    ...contents,
    der,
    serial: serialOf(new Uint8Array(parsed.serialNumber)),
    issuer,
    issuerText: nameText(parsed.issuer),
    subject,
    key: { ...specOf(publicObjectOf(spki)), spki },
    keyIdentifier: keyId === undefined ? keyHashOf(spki) : new Uint8Array(keyId.buffer),
    notBeforeMs: parsed.validity.notBefore.getTime().getTime(),
    notAfterMs: parsed.validity.notAfter.getTime().getTime(),
    isCa: constraints?.cA ?? false,
    maxPathLength: Number(constraints?.pathLenConstraint ?? -1),
  };
}

export function readCsr(der: Uint8Array): ParsedCsr {
  const { subject, attributes } = AsnConvert.parse(der, CertificationRequest).certificationRequestInfo;
  const body = memberOf(der, 0).bytes;
  const spki = memberOf(body, 2).bytes;
  const publicKey = publicObjectOf(spki);
  const key = { ...specOf(publicKey), spki };
  checkStrength(key);
  if (!isSignedBy(der, publicKey, { allowsSha1: true })) throw invalid("request signature invalid");
  const requested = attributes.find(({ type }) => type === EXTENSION_REQUEST)?.values[0];
  const extensions = requested === undefined ? new Extensions() : AsnConvert.parse(requested, Extensions);
  return { ...contentsOf(subject, extensions), subject: memberOf(body, 1).bytes, key };
}

function contentsOf(subject: Name, parsed: Extensions): Omit<ParsedCsr, "subject" | "key"> {
  const extensions = Array.from(parsed, ({ extnID, critical, extnValue }) => ({
    id: extnID,
    critical,
    value: new Uint8Array(extnValue.buffer),
  }));
  distinctExtensions(extensions);
  const pairs = pairsOf(subject);
  const attributes = new Map(
    ATTRIBUTES.map(({ field, id }) => [field, pairs.filter(({ type }) => type === id).map(({ value }) => value)]),
  );
  return {
    attributes,
    commonName: attributes.get("common_name")?.at(-1) ?? "",
    altNames: altNamesOf(extensions),
    extensions,
    keyUsage: extensionValue(extensions, EXTENSION.keyUsage, KeyUsage)?.toNumber(),
  };
}

function altNamesOf(extensions: readonly Extension[]): AltNames {
  const names = [...(extensionValue(extensions, EXTENSION.altNames, SubjectAlternativeName) ?? [])];
  return {
    dns: names.flatMap((name) => name.dNSName ?? []),
    emails: names.flatMap((name) => name.rfc822Name ?? []),
    ips: names.flatMap((name) => name.iPAddress ?? []),
    uris: names.flatMap((name) => name.uniformResourceIdentifier ?? []),
    others: names
      .flatMap((name) => name.otherName ?? [])
      .filter(({ value }) => new Uint8Array(value)[0] === DER_TAG.utf8String)
      .map(({ typeId, value }) => ({ oid: typeId, value: AsnConvert.parse(value, DirectoryString).toString() })),
  };
}

function extensionValue<T>(extensions: readonly Extension[], id: string, schema: new () => T): T | undefined {
  const found = extensions.find((extension) => extension.id === id);
  return found === undefined ? undefined : AsnConvert.parse(found.value, schema);
}

function pairsOf(name: Name): { type: string; value: string }[] {
  return [...name].flatMap((part) => Array.from(part, ({ type, value }) => ({ type, value: value.toString() })));
}

function nameText(name: Name): string {
  const labelOf = (type: string): string => ATTRIBUTES.find(({ id }) => id === type)?.label ?? type;
  return pairsOf(name)
    .reverse()
    .map(({ type, value }) => `${labelOf(type)}=${value.replaceAll(/[,+"\\<>;]/g, "\\$&")}`)
    .join(",");
}
