import { X509Certificate } from "node:crypto";
import { AsnConvert } from "@peculiar/asn1-schema";
import { Certificate, CertificateList } from "@peculiar/asn1-x509";
import { present, toHex } from "@strongroom/runtime";
import { parseMutations } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { beforeAll, describe, expect, it } from "vitest";
import { NO_NAMES } from "./alt-names.ts";
import { explicit, implicit, integer, NULL, octets, sequence, sequenceOf, time } from "./asn1.ts";
import { partsOf, writeCsr } from "./certificate.ts";
import { crlEntry, readCrl, revokedMsOf, writeCrl } from "./crl.ts";
import { readCsr } from "./csr-reader.ts";
import { X509Error } from "./errors.ts";
import { altNames, caConstraints, EXTENSION, extendedKeyUsage, keyUsage } from "./extensions.ts";
import { checkNames } from "./limits.ts";
import { nameConstraints } from "./name-constraints.ts";
import { loadLibrary, parse, parseCertificate, parseCsr } from "./parse.ts";
import { encodeSubject } from "./subject.ts";
import { selfSigned, signerNamed } from "./testing/self-signed.ts";
import { findChain } from "./verify/chain.ts";
import { PeerCertificate } from "./verify/peer-certificate.ts";

const signer = signerNamed("ca");
const seconds = fc.integer({ min: 0, max: 253_402_300_799 }).map((value) => value * 1000);
const peer = (der: Uint8Array) => present(PeerCertificate.parse(der), "the certificate is well formed");
const crlOf = (entries: readonly Uint8Array[]) =>
  writeCrl(
    { number: 1, baseNumber: undefined, thisUpdateMs: 1000, nextUpdateMs: 2000, entries, extensions: [] },
    signer,
  );
const constraints = () =>
  nameConstraints({
    permitted_dns_domains: ["a.test"],
    excluded_dns_domains: [],
    permitted_ip_ranges: ["10.1.2.3/12", "2001:db8::/33"],
    excluded_ip_ranges: [],
    permitted_email_addresses: [],
    excluded_email_addresses: ["b.test"],
    permitted_uri_domains: [],
    excluded_uri_domains: [],
  });

beforeAll(loadLibrary);

describe("a certificate of the writer", () => {
  it("is read as it was written, by the parser and by OpenSSL, and the library encodes it to the same bytes", async () => {
    const contents = fc.record({
      commonName: fc.string({ unit: fc.constantFrom("a", "Z", " ", "_", "é", "中"), minLength: 1, maxLength: 200 }),
      dns: fc.array(fc.domain(), { maxLength: 20 }),
      ips: fc.array(fc.ipV4(), { maxLength: 3 }),
      others: fc.array(fc.record({ oid: fc.constant("2.999.1"), value: fc.string() }), { maxLength: 2 }),
      usage: fc.integer({ min: 1, max: 511 }),
      maxPathLength: fc.integer({ min: -1, max: 300 }),
      notBeforeMs: seconds,
      notAfterMs: seconds,
    });
    const property = fc.asyncProperty(
      contents,
      async ({ commonName, dns, ips, others, usage, maxPathLength, ...validity }) => {
        const subject = encodeSubject({ common_name: commonName });
        const names = { ...NO_NAMES, dns, ips, others };
        const extensions = [altNames(names, subject), keyUsage(usage), caConstraints(maxPathLength)];
        const der = selfSigned("ca", { subject, validity, extensions });
        expect(await parseCertificate(der)).toMatchObject({
          serial: "80",
          commonName,
          altNames: names,
          keyUsage: usage,
          maxPathLength,
          ...validity,
        });
        expect(peer(der).commonName).toBe(commonName);
        expect(peer(der).alternativeNames("dns")).toEqual(dns);
        expect(new X509Certificate(der).validToDate.getTime()).toBe(validity.notAfterMs);
        expect(toHex(new Uint8Array(AsnConvert.serialize(AsnConvert.parse(der, Certificate))))).toBe(toHex(der));
      },
    );
    await fc.assert(property, { seed: 1 });
  });

  it("has its name constraints, and extensions whose identifier is a UUID", () => {
    const id = "2.25.329800735698586629295641978511506172918";
    const certificate = peer(selfSigned("ca", { extensions: [constraints(), { id, critical: false, value: NULL }] }));
    expect(certificate.extension(id)).toBeDefined();
    expect(certificate.rules.permitted.map(({ text }) => text)).toEqual(["a.test", "10.0.0.0/12", "2001:db8::/33"]);
    expect(certificate.rules.excluded).toEqual([{ kind: "email", text: "b.test" }]);
  });

  it("may exclude all host names by an empty one", () => {
    const value = sequence(explicit(1, sequence(implicit(2, new Uint8Array()))));
    const extensions = [{ id: EXTENSION.nameConstraints, critical: true, value }];
    expect(peer(selfSigned("ca", { extensions })).rules.excluded).toEqual([{ kind: "dns", text: "" }]);
  });
});

describe("readCrl", () => {
  it("agrees with the library", async () => {
    const entries = fc.array(fc.tuple(fc.bigInt({ min: 1n, max: 2n ** 159n }), seconds), { maxLength: 20 });
    const property = fc.asyncProperty(entries, async (given) => {
      const der = await crlOf(given.map(([serial, ms]) => crlEntry(serial.toString(16), ms)));
      const crl = readCrl(der);
      const { revokedCertificates = [] } = AsnConvert.parse(der, CertificateList).tbsCertList;
      expect(crl).toMatchObject({ issuerName: "2.5.4.3=ca", thisUpdateMs: 1000, nextUpdateMs: 2000 });
      expect(crl.entries.map((entry) => [BigInt(`0x${entry.serial}`), revokedMsOf(entry)])).toEqual(given);
      expect(revokedCertificates.map(({ revocationDate }) => revocationDate.getTime().getTime())).toEqual(
        given.map(([, ms]) => ms),
      );
    });
    await fc.assert(property, { seed: 1, numRuns: 30 });
  });

  it("reads 100,000 entries", async () => {
    const entries = Array.from({ length: 100_000 }, (_, i) => crlEntry((i + 1).toString(16), 0));
    expect(readCrl(await crlOf(entries)).entries).toHaveLength(100_000);
  });
});

describe("hostile input", () => {
  const tiny = (count: number) => sequence(Buffer.alloc(2 * count, NULL));
  const nested = (depth: number) => Array.from({ length: depth }).reduce<Uint8Array>((inner) => sequence(inner), NULL);
  const withNames = (value: Uint8Array) =>
    selfSigned("ca", { extensions: [{ id: EXTENSION.altNames, critical: false, value }] });

  it("is refused if it has very many tiny elements or deep nesting", async () => {
    for (const der of [tiny(2_000_000), tiny(30_000), nested(5000), withNames(tiny(30_000)), withNames(nested(5000))]) {
      await expect(parseCertificate(der)).rejects.toThrow(X509Error);
      await expect(parseCsr(der)).rejects.toThrow(X509Error);
      expect(() => readCrl(der)).toThrow(X509Error);
    }
    const crl = (issuer: Uint8Array, ...rest: Uint8Array[]) =>
      sequence(sequence(integer(1), sequence(), issuer, time(0), ...rest));
    const lists = sequenceOf(Array.from({ length: 400 }, () => tiny(4000)));
    for (const der of [
      crl(signer.subject, tiny(2_000_000)),
      crl(signer.subject, explicit(0, tiny(2_000_000))),
      crl(lists),
    ]) {
      expect(() => readCrl(der)).toThrow(X509Error);
    }
  });

  it("reaches the library in a chain only if a trusted CA has signed it", () => {
    const forged = peer(withNames(octets(NULL)));
    expect(() => forged.rules).toThrow(X509Error);
    expect(
      findChain([forged, forged], [peer(selfSigned("other", { extensions: [caConstraints(0)] }))], 0),
    ).toBeUndefined();
  });

  it("causes no error but a refusal when valid documents are damaged", async () => {
    const names = altNames({ ...NO_NAMES, dns: ["a.test"], ips: ["::1"] }, signer.subject);
    const extensions = [names, constraints(), caConstraints(1), keyUsage(32), extendedKeyUsage(["2.999.1"])];
    const certificate = selfSigned("ca", { extensions });
    const csr = writeCsr({ subject: signer.subject, spki: partsOf(certificate).spki, extensions }, signer);
    const readers: [Uint8Array, (der: Uint8Array) => unknown][] = [
      [certificate, (der) => parse("certificate", der, ({ readCertificate }) => readCertificate(der))],
      [certificate, (der) => PeerCertificate.parse(der)?.rules],
      [csr, (der) => parse("request", der, () => readCsr(der))],
      [await crlOf([crlEntry("01", 0)]), (der) => readCrl(der).entries.map(revokedMsOf)],
    ];
    for (const [sample, read] of readers) {
      expect(parseMutations({ samples: [sample], parse: read, refusal: X509Error }).refused).toBeGreaterThan(0);
    }
  });
});

describe("the names of a client", () => {
  it("may have 64 KiB together", () => {
    const half = "a".repeat(32_768);
    expect(() => checkNames([half, half])).not.toThrow();
    expect(() => checkNames([half, half, "a"])).toThrow(X509Error);
  });
});
