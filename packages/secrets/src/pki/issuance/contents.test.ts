import { X509Certificate } from "node:crypto";
import { CA, extensionIds, lackedExtensions, newEcKey } from "@strongroom/x509/testing";
import { describe, expect, it } from "vitest";
import { START_MS } from "../../testing/test-mount.ts";
import { csrFor, PkiMount, type Reply } from "../testing/pki-mount.ts";

const [KEY_USAGE, ALT_NAMES, PURPOSES] = ["2.5.29.15", "2.5.29.17", "2.5.29.37"];

const read = ({ certificate }: Reply) => new X509Certificate(certificate);
const hex = (text: string) => Buffer.from(text).toString("hex");

describe("a certificate under a role", () => {
  it.each([
    [{ key_type: "ec", key_bits: 224 }, "ecdsa-with-SHA256", "digitalSignature,keyAgreement"],
    [{ key_type: "ec", key_bits: 384 }, "ecdsa-with-SHA384", "digitalSignature,keyAgreement"],
    [{ key_type: "ed25519" }, "ED25519", "digitalSignature"],
  ])("with %j is signed by its issuer, and has only the usages of its key", async (key, algorithm, usages) => {
    const { mount, root } = await PkiMount.withRoot(key);
    await mount.ok("PATCH roles/any", key);
    const leaf = await mount.issue();
    const expected = [`keyUsage=critical,${usages}`, "extendedKeyUsage=serverAuth,clientAuth"];
    expect([read(leaf).checkIssued(read(root)), read(leaf).verify(read(root).publicKey)]).toEqual([true, true]);
    expect(read(leaf).signatureAlgorithm).toBe(algorithm);
    expect(extensionIds(leaf.certificate)).toEqual([KEY_USAGE, ALT_NAMES, PURPOSES]);
    expect(lackedExtensions(leaf.certificate, expected)).toEqual([]);
    expect(
      await mount.ok("POST revoke-with-key", { certificate: leaf.certificate, private_key: leaf.private_key }),
    ).toMatchObject({ state: "revoked" });
  });

  it("has the role's usages and policies", async () => {
    const { mount } = await PkiMount.withRoot();
    const role = {
      key_usage: "ContentCommitment",
      server_flag: false,
      code_signing_flag: true,
      ext_key_usage_oids: "2.999.2",
    };
    const policy = (members: object) => ({ policy_identifiers: JSON.stringify({ oid: "1.2.3", ...members }) });
    await mount.ok("PATCH roles/any", { ...role, ...policy({}), basic_constraints_valid_for_non_ca: true });
    const expected = [
      "keyUsage=critical,nonRepudiation",
      "extendedKeyUsage=clientAuth,codeSigning,2.999.2",
      "basicConstraints=critical,CA:FALSE",
      "certificatePolicies=1.2.3",
    ];
    expect(lackedExtensions((await mount.issue()).certificate, expected)).toEqual([]);
    await mount.ok("PATCH roles/any", policy({ cps: "http://a", notice: "Hi" }));
    const qualifiers = `06082b060105050702011608${hex("http://a")}301006082b0601050507020230040c02${hex("Hi")}`;
    expect(read(await mount.issue()).raw.toString("hex")).toContain(qualifiers);
    expect(await mount.error("PATCH roles/any", policy({ cps: "http://ü" }))).toContain("a URL in ASCII");
  });

  it("has the mount's URLs with their templates filled in, unless its issuer has URLs of its own", async () => {
    const { mount, root } = await PkiMount.withRoot();
    const urls = {
      ocsp_servers: "{{cluster_path}}/ocsp",
      crl_distribution_points: "{{cluster_aia_path}}/{{issuer_id}}",
    };
    expect(await mount.error("POST config/urls", urls)).toContain("invalid URL found");
    await mount.ok("POST config/urls", { ...urls, enable_templating: true, issuing_certificates: "http://ca.test/ca" });
    await mount.ok("POST config/cluster", { path: "https://ca.test/pki" });
    await expect(mount.issue()).rejects.toThrow("a template without a value");
    await mount.ok("POST config/cluster", { aia_path: "http://aia.test" });
    const expected = [
      "authorityInfoAccess=OCSP;URI:https://ca.test/pki/ocsp,caIssuers;URI:http://ca.test/ca",
      `crlDistributionPoints=URI:http://aia.test/${root.issuer_id}`,
    ];
    expect(lackedExtensions((await mount.issue()).certificate, expected)).toEqual([]);
    await mount.ok("PATCH issuer/root", { ocsp_servers: "http://own.test" });
    const own = [...expected, "authorityInfoAccess=OCSP;URI:http://own.test"];
    expect(lackedExtensions((await mount.issue()).certificate, own)).toEqual(expected);
  });

  it("has no host name that is only an asterisk", async () => {
    const { mount } = await PkiMount.withRoot();
    expect(read(await mount.issue({ common_name: "*" })).subjectAltName).toBe(undefined);
    await expect(mount.issue({ alt_names: "*" })).rejects.toThrow("cannot have * alone");
  });

  it.each([
    ["err", "but its issuer expires at"],
    ["always_enforce_err", "but its issuer expires at"],
    ["truncate", START_MS / 1000 + 1800],
    ["permit", START_MS / 1000 + 3600],
  ])("that would outlive an issuer with the behavior %s gets: %s", async (leaf_not_after_behavior, outcome) => {
    const { mount, root } = await PkiMount.withRoot({ ttl: "30m" });
    await mount.ok("PATCH issuer/root", { leaf_not_after_behavior });
    expect((await mount.issue({ ttl: "30m" })).expiration).toBe(root.expiration);
    const { error, text } = await mount.ask("POST issue/any", { common_name: "a.test" });
    expect(error ?? text).toContain(String(outcome));
  });
});

describe("the values of a CSR", () => {
  const extensions = [CA, "subjectAltName=DNS:b.test", "2.999.1=ASN1:NULL"];
  const csr = csrFor("/O=admins/CN=a.test/serialNumber=7", extensions);

  it.each([
    [{}, "CN=a.test\nserialNumber=7", "DNS:a.test, DNS:b.test", 2],
    [{ use_csr_common_name: false }, "CN=c.test\nserialNumber=7", "DNS:c.test, DNS:b.test", 1],
    [{ use_csr_sans: false, serial_number_source: "json" }, "CN=a.test", "DNS:a.test, DNS:d.test", 1],
  ])(
    "are used as the role %j says, with a warning for each field that they replace",
    async (role, subject, names, count) => {
      const { mount } = await PkiMount.withRoot();
      await mount.ok("PATCH roles/any", { ...role, allowed_serial_numbers: "*" });
      const { text, warnings } = await mount.ask("POST sign/any", { csr, common_name: "c.test", alt_names: "d.test" });
      const leaf = JSON.parse(text) as Reply;
      expect([read(leaf).subject, read(leaf).subjectAltName, warnings.length]).toEqual([subject, names, count]);
      expect(extensionIds(leaf.certificate)).toEqual([KEY_USAGE, ALT_NAMES, PURPOSES]);
    },
  );

  it("are copied by sign-verbatim, but never make a CA", async () => {
    const { mount } = await PkiMount.withRoot();
    const leaf = await mount.ok("POST sign-verbatim", { csr });
    expect(read(leaf).subject).toBe("O=admins\nCN=a.test\nserialNumber=7");
    expect(lackedExtensions(leaf.certificate, extensions)).toEqual([CA]);
    expect(extensionIds(leaf.certificate)).toEqual([KEY_USAGE, ALT_NAMES, "2.999.1"]);
  });

  it("must have the type and at least the size of the role's key", async () => {
    const { mount } = await PkiMount.withRoot();
    await mount.ok("PATCH roles/any", { key_bits: 384 });
    await mount.ok("POST sign/any", { csr: csrFor("/CN=a.test", [], newEcKey("P-384")) });
    expect(await mount.error("POST sign/any", { csr: csrFor("/CN=a.test") })).toContain("minimum of a 384-bit key");
    await mount.ok("PATCH roles/any", { key_type: "ed25519" });
    expect(await mount.error("POST sign/any", { csr })).toBe("role requires keys of type ed25519");
  });
});

describe("the template of a CEL role", () => {
  async function issue(members: string): Promise<Reply> {
    const { mount } = await PkiMount.withRoot();
    const template = `CertTemplate{NotAfter: now + duration('1h'), Subject: PKIX.Name{CommonName: 'a'}, ${members}}`;
    const expression = `ValidationOutput{key_type: 'ec', template: ${template}}`;
    await mount.ok("POST cel/roles/any", { cel_program: { expression } });
    return mount.issue({}, "cel/issue/any");
  }

  it.each([
    ["BasicConstraintsValid: true", "basicConstraints=critical,CA:FALSE"],
    ["BasicConstraintsValid: true, IsCA: true", CA],
    ["BasicConstraintsValid: true, IsCA: true, MaxPathLenZero: true", `${CA},pathlen:0`],
    ["BasicConstraintsValid: true, IsCA: true, MaxPathLen: 2", `${CA},pathlen:2`],
    ["KeyUsage: 5", "keyUsage=critical,digitalSignature,keyEncipherment"],
    ["ExtKeyUsage: [2], UnknownExtKeyUsage: [ObjectIdentifier{arc: [1u, 2u]}]", "extendedKeyUsage=clientAuth,1.2"],
    ["ExcludedDNSDomains: ['a.test']", "nameConstraints=critical,excluded;DNS:a.test"],
    ["SubjectKeyId: b'\\x01'", "subjectKeyIdentifier=01"],
    [
      `IPAddresses: [net.IP{IP: b'\\x0a\\x00\\x00\\x01'}, net.IP{IP: b'${"\\x00".repeat(15)}\\x01'}]`,
      "subjectAltName=IP:10.0.0.1,IP:::1",
    ],
    [
      "URIs: [url.URL{Scheme: 's', Host: 'a@b', Path: 'c?d', RawQuery: 'e', Fragment: 'f#'}]",
      "subjectAltName=URI:s://a%40b/c%3Fd?e#f%23",
    ],
    ["URIs: [url.URL{Scheme: 'urn', Opaque: 'a:b'}]", "subjectAltName=URI:urn:a:b"],
  ])("with %s gives %s", async (members, extension) => {
    expect(lackedExtensions((await issue(members)).certificate, [extension])).toEqual([]);
  });

  it("makes no CA without BasicConstraintsValid, and refuses unknown usages", async () => {
    const leaf = await issue("IsCA: true, NotBefore: now - duration('1h')");
    expect([extensionIds(leaf.certificate), read(leaf).validFromDate.getTime()]).toEqual([[], START_MS - 3_600_000]);
    for (const members of ["KeyUsage: 512", "ExtKeyUsage: [99]"])
      await expect(issue(members)).rejects.toThrow("unknown key usage");
  });
});
