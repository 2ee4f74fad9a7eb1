import { X509Certificate } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createServerCertificates } from "./certificates-files.ts";
import { RELEASED_CERTIFICATES } from "./testing/released-certificates.ts";

const entropy = new SeededRandom(7);
let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-certificates-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

describe("createServerCertificates", () => {
  const clock = new VirtualTime();

  it("creates certificates once, and again under the same CA for a new host", () => {
    const options = { directory, hosts: ["localhost", "127.0.0.1"], clock, entropy };
    const first = createServerCertificates(options);
    expect(createServerCertificates(options)).toEqual(first);
    expect(readFileSync(first.certFile, "utf8")).toBe(first.certPem);
    expect(statSync(first.keyFile).mode & 0o777).toBe(0o600);
    const wider = createServerCertificates({ ...options, hosts: ["localhost", "10.1.1.1"] });
    expect(wider.fingerprint).toBe(first.fingerprint);
    expect(wider.certPem).not.toBe(first.certPem);
  });

  it("uses a given CA, and does not store its key", () => {
    const shared = createServerCertificates({ directory: join(directory, "a"), hosts: ["a"], clock, entropy });
    const options = { directory: join(directory, "b"), hosts: ["b"], clock, entropy, ca: shared };
    const other = createServerCertificates(options);
    expect(other.fingerprint).toBe(shared.fingerprint);
    expect(createServerCertificates(options).certPem).toBe(other.certPem);
    expect(readdirSync(join(directory, "b"))).not.toContain("https-ca.key");
  });

  it("renews a certificate in the last third of its validity, and the CA after its end", () => {
    const at = (date: string) => {
      const clock = new VirtualTime(Date.parse(date));
      return createServerCertificates({ directory, hosts: ["localhost"], entropy, clock });
    };
    const first = at("2030-01-01");
    expect(endOf(first.certPem)).toBe("2030-04-01");
    const thirtyDaysBeforeEnd = new X509Certificate(first.certPem).validToDate.getTime() - 30 * 86_400_000;
    expect(at(new Date(thirtyDaysBeforeEnd - 1).toISOString())).toEqual(first);
    const second = at(new Date(thirtyDaysBeforeEnd).toISOString());
    expect(endOf(second.certPem)).toBe("2030-05-31");
    expect(second.fingerprint).toBe(first.fingerprint);
    const last = at("2039-12-25");
    expect(endOf(last.certPem)).toBe(endOf(first.caPem));
    expect(at("2039-12-28")).toEqual(last);
    expect(at("2040-01-01").fingerprint).not.toBe(first.fingerprint);
  });

  it("replaces the ten-year certificate of version 0.1.0 under its CA", () => {
    for (const [name, pem] of Object.entries(RELEASED_CERTIFICATES)) writeFileSync(join(directory, name), pem);
    const clock = new VirtualTime(Date.parse("2027-01-01"));
    const renewed = createServerCertificates({ directory, hosts: ["localhost"], entropy, clock });
    expect(renewed.caPem).toBe(RELEASED_CERTIFICATES["https-ca.crt"]);
    expect(endOf(renewed.certPem)).toBe("2027-04-01");
    expect(new X509Certificate(renewed.certPem).verify(new X509Certificate(renewed.caPem).publicKey)).toBe(true);
  });
});

/** The day after which the first certificate is not valid. */
function endOf(pem: string): string {
  return new X509Certificate(pem).validToDate.toISOString().slice(0, 10);
}
