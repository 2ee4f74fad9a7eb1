/**
 * The adapter to the X.509 library; use it through `library.ts`. Names and keys are also kept as their original bytes,
 * because chains are matched by them.
 */

import { AsnConvert } from "@peculiar/asn1-schema";
import {
  BasicConstraints,
  Certificate,
  CertificatePolicies,
  ExtendedKeyUsage,
  type Name,
  PolicyConstraints,
  SubjectKeyIdentifier,
} from "@peculiar/asn1-x509";
import { toHex } from "@strongroom/runtime";
import { partsOf, type Validity } from "./certificate.ts";
import { contentsOf, type ParsedCsr } from "./csr-reader.ts";
import { EXTENSION, type Extension } from "./extensions.ts";
import { keyHashOf, publicObjectOf, specOf } from "./key-pair.ts";
import { serialOf } from "./serial.ts";
import { ATTRIBUTES } from "./subject.ts";
import { alternativeNamesOf, type NameRules, nameRulesOf, type TypedName } from "./verify/typed-names.ts";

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
  const extensions = Array.from(parsed.extensions ?? [], ({ extnID, critical, extnValue }) => ({
    id: extnID,
    critical,
    value: new Uint8Array(extnValue.buffer),
  }));
  const contents = contentsOf(subject, extensions);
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

function extensionValue<T>(extensions: readonly Extension[], id: string, schema: new () => T): T | undefined {
  const found = extensions.find((extension) => extension.id === id);
  return found === undefined ? undefined : AsnConvert.parse(found.value, schema);
}

function nameText(name: Name): string {
  const labelOf = (type: string): string => ATTRIBUTES.find(({ id }) => id === type)?.label ?? type;
  return [...name]
    .flatMap((part) => Array.from(part, ({ type, value }) => ({ type, value: value.toString() })))
    .reverse()
    .map(({ type, value }) => `${labelOf(type)}=${value.replaceAll(/[,+"\\<>;]/g, "\\$&")}`)
    .join(",");
}
