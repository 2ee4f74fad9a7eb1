import { CertificationRequest } from "@peculiar/asn1-csr";
import { AsnConvert } from "@peculiar/asn1-schema";
import * as x509 from "@peculiar/asn1-x509";
import { toHex } from "@strongroom/runtime";
import { parseMutations } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { exactAddressBytes } from "./alt-names.ts";
import { partsOf, writeCsr } from "./certificate.ts";
import { contentsOf, type ParsedCsr, readCsr } from "./csr-reader.ts";
import { X509Error } from "./errors.ts";
import { EXTENSION, type Extension } from "./extensions.ts";
import { ATTRIBUTES } from "./subject.ts";
import { selfSigned, signerNamed } from "./testing/self-signed.ts";

const signer = signerNamed("ca");
const { spki } = partsOf(selfSigned("ca"));
const derOf = (value: object) => new Uint8Array(AsnConvert.serialize(value));
const textOf = (...unit: string[]) => fc.string({ unit: fc.constantFrom(...unit), minLength: 1, maxLength: 140 });
const [ascii, latin, wide] = [textOf("a", "Z", ".", " "), textOf("a", "é"), textOf("a", "é", "中")];

const attribute = fc.record({
  type: fc.constantFrom(...ATTRIBUTES.map(({ id }) => id), "2.999.7"),
  value: fc
    .oneof(
      fc.record({ utf8String: wide }),
      fc.record({ bmpString: wide }),
      fc.record({ universalString: wide }),
      fc.record({ teletexString: latin }),
      fc.record({ printableString: latin }),
      fc.record({ ia5String: latin }),
      fc.constant({ anyValue: Uint8Array.of(2, 1, 5).buffer }),
    )
    .map((value) => new x509.AttributeValue(value)),
});
const subjects = fc.array(fc.array(attribute, { minLength: 1, maxLength: 2 }), { maxLength: 4 }).map((parts) => {
  const relative = parts.map(
    (part) => new x509.RelativeDistinguishedName(part.map((each) => new x509.AttributeTypeAndValue(each))),
  );
  return derOf(new x509.Name(relative));
});
const otherName = fc
  .oneof(fc.record({ utf8String: wide }), fc.record({ printableString: ascii }))
  .map(
    (text) => new x509.OtherName({ typeId: "2.999.1", value: AsnConvert.serialize(new x509.DirectoryString(text)) }),
  );
const generalName = fc.oneof(
  fc.record({ dNSName: ascii }),
  fc.record({ rfc822Name: ascii }),
  fc.record({ uniformResourceIdentifier: ascii }),
  fc.record({ iPAddress: fc.oneof(fc.ipV4(), fc.constantFrom("::1", "2001:db8::7:0:1", "1:2:3:4:5:6:7:8")) }),
  fc.record({ otherName }),
  fc.constant({ registeredID: "2.999.2" }),
  fc.constant({ directoryName: new x509.Name([]) }),
);
const extension = (id: string, value: fc.Arbitrary<object>) =>
  fc.record({ id: fc.constant(id), critical: fc.boolean(), value: value.map(derOf) });
const extensionLists = fc
  .tuple(
    extension(
      EXTENSION.altNames,
      fc
        .array(generalName, { minLength: 1, maxLength: 8 })
        .map((names) => new x509.SubjectAlternativeName(names.map((name) => new x509.GeneralName(name)))),
    ),
    extension(
      EXTENSION.keyUsage,
      fc.integer({ min: 1, max: 511 }).map((mask) => new x509.KeyUsage(mask)),
    ),
    extension("2.999.3", fc.constant(new x509.BasicConstraints())),
  )
  .chain((all) => fc.shuffledSubarray(all));

/** Addresses have several spellings. */
function comparable({ attributes, altNames, extensions, keyUsage }: Omit<ParsedCsr, "subject" | "key" | "commonName">) {
  const ips = altNames.ips.map((address) => toHex(exactAddressBytes(address)));
  const listed = extensions.map(({ id, critical, value }) => [id, critical, toHex(value)]);
  return { attributes, altNames: { ...altNames, ips }, extensions: listed, keyUsage };
}

function byLibrary(der: Uint8Array): Parameters<typeof comparable>[0] {
  const { subject, attributes } = AsnConvert.parse(der, CertificationRequest).certificationRequestInfo;
  const requested = attributes[0]?.values[0];
  const extensions = Array.from(requested ? AsnConvert.parse(requested, x509.Extensions) : [], (each) => ({
    id: each.extnID,
    critical: each.critical,
    value: new Uint8Array(each.extnValue.buffer),
  }));
  const valueFor = <T>(id: string, schema: new () => T) =>
    extensions.filter((each) => each.id === id).map(({ value }) => AsnConvert.parse(value, schema))[0];
  const pairs = [...subject].flatMap((part) => [...part]);
  const texts = (id: string) => pairs.filter(({ type }) => type === id).map(({ value }) => value.toString());
  const names = [...(valueFor(EXTENSION.altNames, x509.SubjectAlternativeName) ?? [])];
  const others = names
    .flatMap((name) => name.otherName ?? [])
    .map(({ typeId, value }) => ({
      oid: typeId,
      value: AsnConvert.parse(value, x509.DirectoryString).utf8String ?? "",
    }));
  return {
    attributes: new Map(ATTRIBUTES.map(({ field, id }) => [field, texts(id)])),
    altNames: {
      dns: names.flatMap((name) => name.dNSName ?? []),
      emails: names.flatMap((name) => name.rfc822Name ?? []),
      ips: names.flatMap((name) => name.iPAddress ?? []),
      uris: names.flatMap((name) => name.uniformResourceIdentifier ?? []),
      others: others.filter(({ value }) => value !== ""),
    },
    extensions,
    keyUsage: valueFor(EXTENSION.keyUsage, x509.KeyUsage)?.toNumber(),
  };
}

describe("readCsr", () => {
  it("agrees with the library", () => {
    const property = fc.property(subjects, extensionLists, (subject, extensions) => {
      const der = writeCsr({ subject, spki, extensions }, signer);
      expect(comparable(readCsr(der))).toEqual(comparable(byLibrary(der)));
    });
    fc.assert(property, { seed: 1, numRuns: 80 });
  });

  it("throws only refusals for damaged names, which a client can sign", () => {
    const subject = derOf(new x509.Name([]));
    const values = fc.sample(extensionLists, { seed: 1, numRuns: 8 }).flat();
    const readers: [Uint8Array[], (der: Uint8Array) => unknown][] = [
      [fc.sample(subjects, { seed: 1, numRuns: 4 }), (der) => contentsOf(der, [])],
      ...[EXTENSION.altNames, EXTENSION.keyUsage].map((id): (typeof readers)[number] => [
        values.filter((each: Extension) => each.id === id).map(({ value }) => value),
        (value) => contentsOf(subject, [{ id, critical: false, value }]),
      ]),
    ];
    for (const [samples, parse] of readers)
      expect(parseMutations({ samples, parse, refusal: X509Error }).refused).toBeGreaterThan(0);
  });
});
