import { X509Certificate } from "node:crypto";
import {
  algorithmFor,
  altNames,
  caConstraints,
  encodeSubject,
  generateEcKey,
  parseOtherName,
  privateKeyOf,
  writeCsr,
} from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { PkiMount, type Reply } from "../testing/pki-mount.ts";
import { type Contents, isValidHost, roleAllows } from "../testing/role-rules.ts";
import { allowsAddress, allowsName, checkSubject } from "./allowed-names.ts";
import { DEFAULT_ROLE, type Role } from "./role-row.ts";

const UPN = "1.3.6.1.4.1.311.20.2.3;UTF8:";
const KEY = generateEcKey(256);
const SIGNER = { key: privateKeyOf(KEY.secret), algorithm: algorithmFor(KEY) };

/** Most requests break at most one rule, so that each rule decides some of them. */
function mostly<T>(usual: T, other: fc.Arbitrary<T>): fc.Arbitrary<T> {
  return fc.oneof({ weight: 4, arbitrary: fc.constant(usual) }, other);
}

const rarely = (...items: string[]): fc.Arbitrary<string[]> =>
  mostly<string[]>([], fc.subarray(items, { maxLength: 2 }));

const names = fc
  .tuple(
    mostly("", fc.constantFrom("ada@", "ada@", "a@b@")),
    fc.constantFrom(
      "",
      "",
      "",
      "www.",
      "www.",
      "A.b.",
      "*.",
      "*.",
      "w*.",
      "*.a.",
      "a.*.",
      "**.",
      "not",
      "a_b.",
      "-a.",
      "*",
    ),
    fc.constantFrom("example.com", "example.com", "EXAMPLE.com", "example.com.test", "shop.test", "localhost", "com"),
  )
  .map((parts) => parts.join(""));

const roles: fc.Arbitrary<Role> = fc
  .record({
    allowed_domains: fc.subarray(["example.com", "Shop.test", "*.example.com", "w*.test", "ada@shop.test", ""]),
    allow_any_name: mostly(false, fc.boolean()),
    allow_bare_domains: fc.boolean(),
    allow_subdomains: fc.boolean(),
    allow_glob_domains: fc.boolean(),
    allow_wildcard_certificates: fc.boolean(),
    allow_localhost: fc.boolean(),
    enforce_hostnames: fc.boolean(),
    require_cn: fc.boolean(),
    cn_validations: mostly<string[]>(["email", "hostname"], fc.constantFrom(["email"], ["hostname"], ["disabled"])),
    allow_ip_sans: fc.boolean(),
    allowed_ip_sans_cidr: fc.subarray(["10.0.0.0/9", "192.0.2.0/24"]),
    allowed_uri_sans: fc.subarray(["spiffe://prod/*", "spiffe://dev/web"]),
    allowed_other_sans: fc.subarray(["*", `${UPN}*@corp`, "1.2.3;UTF8:*"]),
    allowed_serial_numbers: fc.subarray(["A*", "B1"]),
    allowed_user_ids: fc.subarray(["ada", "b*"]),
    use_csr_common_name: fc.boolean(),
    use_csr_sans: fc.boolean(),
    max_ttl: fc.integer({ min: 1, max: 1000 }),
    key_bits: mostly(256, fc.constantFrom(224, 256, 384)),
  })
  .map((rules) => ({ ...DEFAULT_ROLE, ...rules, key_type: "ec", no_store: true }));

const contents: fc.Arbitrary<Contents> = fc.record({
  commonName: fc.oneof(fc.constant(""), names, names),
  serialNumber: mostly("", fc.constantFrom("A7", "B12")),
  userIds: rarely("ada", "bob"),
  names: mostly<string[]>([], fc.array(names, { minLength: 1, maxLength: 2 })),
  ips: rarely("10.127.0.1", "10.128.0.1", "192.0.2.9"),
  uris: rarely("spiffe://prod/db", "spiffe://dev/web2"),
  others: rarely(`${UPN}ada@corp`, `${UPN}ada@corp.test`),
});

/** Also requests to be a CA. */
function csrOf({ commonName, serialNumber, userIds, names: all, ips, uris, others }: Contents): string {
  const subject = encodeSubject({
    common_name: commonName,
    serial_number: serialNumber,
    user_ids: userIds,
    ou: "admins",
  });
  const [dns, emails] = [all.filter((name) => !name.includes("@")), all.filter((name) => name.includes("@"))];
  const extensions = [
    altNames({ dns, emails, ips, uris, others: others.map(parseOtherName) }, subject),
    caConstraints(-1),
  ];
  return toPem("CERTIFICATE REQUEST", writeCsr({ subject, spki: KEY.spki, extensions }, SIGNER));
}

function merged(role: Role, given: Contents, csr: Contents | undefined, excluded: boolean): Contents {
  const source = csr !== undefined && role.use_csr_sans ? csr : given;
  const commonName = role.use_csr_common_name && csr?.commonName ? csr.commonName : given.commonName;
  const isRepeated = !excluded && (isValidHost(commonName) || commonName.split("@").length === 2);
  return {
    ...source,
    commonName,
    serialNumber: given.serialNumber || (csr?.serialNumber ?? ""),
    userIds: given.userIds,
    names: isRepeated ? [commonName, ...source.names] : source.names,
    others: source.others.length > 0 ? source.others : given.others,
  };
}

/** As OpenSSL reads the certificate. */
function expectContents(certificate: X509Certificate, wanted: Contents): void {
  const attributes = [
    `CN=${wanted.commonName}`,
    `serialNumber=${wanted.serialNumber}`,
    ...wanted.userIds.map((id) => `UID=${id}`),
  ];
  expect(certificate.subject ?? "").toBe(attributes.filter((text) => !text.endsWith("=")).join("\n"));
  expect(new Set(certificate.subjectAltName?.split(", "))).toEqual(
    new Set([
      ...wanted.names.map((name) => `${name.includes("@") ? "email" : "DNS"}:${name}`),
      ...wanted.ips.map((ip) => `IP Address:${ip}`),
      ...wanted.uris.map((uri) => `URI:${uri}`),
      ...wanted.others.map((other) => other.replace(UPN, "othername:UPN:")),
    ]),
  );
  expect(certificate.ca).toBe(false);
}

describe("a role", () => {
  it("issues exactly what its rules allow, for random roles and requests", { timeout: 300_000 }, async () => {
    const { mount } = await PkiMount.withRoot();
    const outcomes = { issued: 0, refused: 0 };
    const requests = fc.record({
      given: contents,
      csr: fc.option(contents, { nil: undefined, freq: 2 }),
      excluded: fc.boolean(),
      ttl: fc.integer({ min: 1, max: 1000 }),
    });
    const property = fc.asyncProperty(roles, requests, async (role, { given, csr, excluded, ttl }) => {
      await mount.ok("POST roles/random", role);
      const { status, text, error } = await mount.ask(`POST ${csr === undefined ? "issue" : "sign"}/random`, {
        common_name: given.commonName,
        serial_number: given.serialNumber,
        user_ids: given.userIds,
        alt_names: given.names,
        ip_sans: given.ips,
        uri_sans: given.uris,
        other_sans: given.others,
        exclude_cn_from_sans: excluded,
        ttl,
        csr: csr && csrOf(csr),
      });
      const wanted = merged(role, given, csr, excluded);
      const isAllowed = roleAllows(role, wanted) && (csr === undefined || KEY.bits >= role.key_bits);
      expect(status, error).toBe(isAllowed ? 200 : 400);
      outcomes[isAllowed ? "issued" : "refused"]++;
      if (!isAllowed) return;
      const certificate = new X509Certificate((JSON.parse(text) as Reply).certificate);
      expectContents(certificate, wanted);
      expect(certificate.validToDate.getTime()).toBe(mount.nowMs + 1000 * Math.min(ttl, role.max_ttl));
    });
    await fc.assert(property, { seed: 1, numRuns: 1500 });
    expect(Math.min(outcomes.issued, outcomes.refused)).toBeGreaterThan(150);
  });

  it("refuses a wildcard without allow_subdomains", () => {
    const role = { ...DEFAULT_ROLE, allowed_domains: ["example.com"], allow_bare_domains: true };
    expect(["example.com", "*.example.com", "*.localhost"].map((name) => allowsName(role, name))).toEqual([
      true,
      false,
      false,
    ]);
  });

  it.each([
    ["Ann Lee", { allow_any_name: true }, "enforce_hostnames", false],
    ["a@b@c", { allow_any_name: true }, "enforce_hostnames", false],
    ["a_b.example.org", { allow_subdomains: true }, "enforce_hostnames", false],
    ["example.org", { allow_subdomains: true }, "allow_bare_domains", true],
    ["a.example.org", {}, "allow_subdomains", true],
  ])("names the setting that forbids the common name %s", (common_name, settings, setting, allowing) => {
    const role = { ...DEFAULT_ROLE, allowed_domains: ["example.org"], ...settings };
    const subject = { common_name, serial_number: "", user_ids: [] };
    expect(() => checkSubject(role, subject)).toThrow(`not allowed by this role: its ${setting} is ${!allowing}`);
    checkSubject({ ...role, [setting]: allowing }, subject);
  });

  it("decides about an international name in its ASCII form", () => {
    const role = {
      ...DEFAULT_ROLE,
      allowed_domains: ["bücher.test"],
      allow_subdomains: true,
      allow_wildcard_certificates: false,
    };
    expect(["ä.bücher.test", "a.xn--bcher-kva.test"].filter((name) => !allowsName(role, name))).toEqual([]);
    expect(
      ["＊.bücher.test", "a.bücher.test/.other.test", "a\n.bücher.test"].filter((name) => allowsName(role, name)),
    ).toEqual([]);
  });

  it("applies its networks to IPv6 and to mapped IPv4", () => {
    const role = { ...DEFAULT_ROLE, allowed_ip_sans_cidr: ["2001:db8::/32", "10.0.0.0/8"] };
    const addresses = ["2001:db8::1", "2001:db9::1", "::ffff:10.0.0.1", "::ffff:b00:1"];
    expect(addresses.map((address) => allowsAddress(role, address))).toEqual([true, false, true, false]);
  });

  it("allows nothing by a template without a value, and never splits a value", async () => {
    const { mount } = await PkiMount.withRoot();
    await mount.ok("POST roles/own", {
      key_type: "ec",
      allowed_domains: "{{identity.entity.name}}",
      allowed_domains_template: true,
      allow_bare_domains: true,
      enforce_hostnames: false,
    });
    const status = async (common_name: string): Promise<number> =>
      (await mount.ask("POST issue/own", { common_name })).status;
    expect(await status("{{identity.entity.name}}")).toBe(400);
    mount.renderIdentity = () => "ada.test,bank.test";
    expect(await status("bank.test")).toBe(400);
    mount.renderIdentity = () => "ada.test";
    expect(await status("ada.test")).toBe(200);
  });
});
