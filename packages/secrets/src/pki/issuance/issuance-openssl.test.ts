import { toPem } from "@strongroom/x509/pem";
import { describe, expect, it } from "vitest";
import { certificateText, newCsr, verdict } from "../testing/openssl.ts";
import { PkiMount } from "../testing/pki-mount.ts";
import { csrOfField } from "../x509/parse.ts";

const NAME = { common_name: "www.example.com" };

describe("issue", () => {
  it.each([
    [{ key_type: "rsa" }, "sha256WithRSAEncryption"],
    [{ key_type: "rsa", use_pss: true, signature_bits: 384 }, "rsassaPss Hash Algorithm: sha384"],
    [{ key_type: "ec", key_bits: 224 }, "ecdsa-with-SHA256"],
    [{ key_type: "ec", key_bits: 384 }, "ecdsa-with-SHA384"],
    [{ key_type: "ec", key_bits: 521 }, "ecdsa-with-SHA512"],
    [{ key_type: "ed25519" }, "ED25519"],
  ])("with %o returns a key and a chain that OpenSSL accepts", async (key, algorithm) => {
    const { mount, root } = await PkiMount.withRoot(key);
    await mount.ok("PATCH roles/any", key);
    const { certificate, private_key } = await mount.issue();
    const trust = async () => ({ root: root.certificate, crls: (await mount.ok("GET issuer/root/crl")).crl });
    expect(verdict(certificate, await trust())).toBe("OK");
    expect(certificateText(certificate)).toContain(`Signature Algorithm: ${algorithm}`);
    await mount.ok("POST revoke-with-key", { certificate, private_key });
    expect(verdict(certificate, await trust())).toBe("certificate revoked");
  });

  it("uses a role's new usages at once, and refuses more than a certificate can hold", async () => {
    const { mount } = await PkiMount.withRoot();
    const text = async () => certificateText((await mount.issue()).certificate);
    expect(await text()).not.toContain("Code Signing");
    await mount.ok("PATCH roles/any", { code_signing_flag: true });
    expect(await text()).toContain("Code Signing");
    const ids = Array.from({ length: 4097 }, (_, i) => `1.2.${i}`);
    for (const field of ["ext_key_usage_oids", "policy_identifiers", "ou"]) {
      await expect(mount.ok("PATCH roles/any", { [field]: ids })).rejects.toThrow("at most 4096");
    }
  });

  it("certifies no host name that is only an asterisk", async () => {
    const { mount } = await PkiMount.withRoot();
    expect(certificateText((await mount.issue({ common_name: "*" })).certificate)).not.toContain("DNS:");
    await expect(mount.ok("POST issue/any", { ...NAME, alt_names: "*" })).rejects.toThrow("cannot have * alone");
  });

  it("writes the subject, names, usages, policies and URLs", async () => {
    const { mount, root } = await PkiMount.withRoot();
    await mount.ok("PATCH roles/any", {
      organization: ["Acme, CN=admin"],
      country: "DE",
      key_usage: "DigitalSignature,DecipherOnly",
      client_flag: false,
      ext_key_usage: "TimeStamping",
      ext_key_usage_oids: "2.999.16384",
      policy_identifiers: '[{"oid":"1.2.3","cps":"https://example.com/cps","notice":"Test, only"}]',
      basic_constraints_valid_for_non_ca: true,
    });
    await mount.ok("POST config/urls", {
      enable_templating: true,
      ocsp_servers: "{{cluster_path}}/ocsp",
      crl_distribution_points: "{{cluster_aia_path}}/{{issuer_id}}",
    });
    expect(await mount.error("POST issue/any", NAME)).toContain("config/cluster");
    await mount.ok("POST config/cluster", { path: "https://ca.test/v1/pki", aia_path: "http://aia.test" });
    const text = certificateText(
      (await mount.issue({ alt_names: "bücher.test,ada@example.com", ip_sans: "2001:db8::a:1,::ffff:10.0.0.1" }))
        .certificate,
    );
    for (const part of [
      "Subject: CN=www.example.com,O=Acme\\, CN=admin,C=DE",
      "DNS:www.example.com, DNS:xn--bcher-kva.test, email:ada@example.com, IP Address:2001:DB8:0:0:0:0:A:1, IP Address:10.0.0.1",
      "critical Digital Signature, Decipher Only",
      "TLS Web Server Authentication, Time Stamping, 2.999.16384",
      "Policy: 1.2.3 CPS: https://example.com/cps User Notice: Explicit Text: Test, only",
      "CA:FALSE",
      "OCSP - URI:https://ca.test/v1/pki/ocsp",
      `URI:http://aia.test/${root.issuer_id}`,
    ])
      expect(text).toContain(part);
  });

  it("follows the issuer's rule for a certificate that would outlive it", async () => {
    const { mount, root } = await PkiMount.withRoot({ ttl: "30m" });
    expect(await mount.error("POST issue/any", NAME)).toContain("but its issuer expires at");
    await mount.ok("PATCH issuer/root", { leaf_not_after_behavior: "truncate" });
    expect((await mount.issue()).expiration).toBe(root.expiration);
    await mount.ok("PATCH issuer/root", { leaf_not_after_behavior: "permit" });
    await mount.ok("PATCH roles/any", { not_after_bound: "permit" });
    expect(certificateText((await mount.issue({ not_after: "9999-12-31T23:59:59Z" })).certificate)).toContain(
      "Dec 31 23:59:59 9999",
    );
  });
});

describe("a CSR", () => {
  const options = "-subj /O=admins/CN=db.test -addext basicConstraints=CA:TRUE -addext 1.2.3.4=ASN1:UTF8:extra";

  it("keeps its subject and extensions with sign-verbatim only, and never becomes a CA", async () => {
    const { mount } = await PkiMount.withRoot();
    const copied = async (path: string) =>
      certificateText((await mount.ok(`POST ${path}`, { csr: newCsr(options) })).certificate).match(
        /O=admins|extra|CA:TRUE/g,
      );
    expect(await copied("sign/any")).toBeNull();
    expect(await copied("sign-verbatim")).toEqual(["O=admins", "extra"]);
  });

  it("is refused for a weak key, or another type than the role's", async () => {
    const { mount } = await PkiMount.withRoot();
    expect(await mount.error("POST sign-verbatim", { csr: newCsr(options, "rsa:1024") })).toContain("unsafe");
    expect(await mount.error("POST sign/any", { csr: newCsr(options, "rsa:2048 -sigopt rsa_padding_mode:pss") })).toBe(
      "role requires keys of type ec",
    );
  });

  it("is refused if any bit is changed", async () => {
    const { mount } = await PkiMount.withRoot();
    const der = csrOfField(newCsr(options, "ed25519"));
    for (const [at, byte] of der.entries()) {
      const csr = toPem("CERTIFICATE REQUEST", der.with(at, byte ^ (1 << (at % 8))));
      expect((await mount.ask("POST sign/any", { csr })).status, `byte ${at}`).toBe(400);
    }
  });
});

describe("the serial number in a CSR's subject", () => {
  it("is left out with serial_number_source=json", async () => {
    const { mount } = await PkiMount.withRoot();
    const role = { allow_any_name: true, key_type: "ec", allowed_serial_numbers: "*" };
    const csr = newCsr("-subj /CN=a.test/serialNumber=dev-7");
    const signed = async (fields = {}) =>
      certificateText((await mount.issue({ csr, ...fields }, "sign/r")).certificate);
    await mount.ok("POST roles/r", { ...role, serial_number_source: "json-csr" });
    expect(await signed()).toContain("serialNumber=dev-7");
    expect(await mount.error("PATCH roles/r", { serial_number_source: "csr" })).toContain("json-csr or json");
    expect(await mount.ok("PATCH roles/r", { serial_number_source: "json" })).toMatchObject({
      serial_number_source: "json",
    });
    expect(await signed()).not.toContain("serialNumber");
    expect(await signed({ serial_number: "dev-8" })).toContain("serialNumber=dev-8");
  });
});

describe("authority_key_id", () => {
  it("is the identifier in the certificate", async () => {
    const { mount } = await PkiMount.withRoot();
    const leaf = await mount.issue();
    const id = /Authority Key Identifier: (?:keyid:)?(\S+)/.exec(certificateText(leaf.certificate))?.[1]?.toLowerCase();
    const reads = [`cert/${leaf.serial_number}`, "cert/ca", "cert/ca_chain"].map((path) => mount.ok(`GET ${path}`));
    for (const reply of [leaf, ...(await Promise.all(reads))])
      expect(reply).toMatchObject({ authority_key_id: id ?? "?" });
  });
});
