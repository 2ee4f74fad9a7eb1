/** OpenSSL as the client, and as the verifier of what the engine signs. */
import { describe, expect, it } from "vitest";
import { certificateText, newCsr, verdict } from "../testing/openssl.ts";
import { PkiMount } from "../testing/pki-mount.ts";

const TEMPLATE = `CertTemplate{
  Subject: PKIX.Name{CommonName: name, OrganizationUnit: [request.role]},
  NotAfter: now + duration(request.ttl),
  DNSNames: [name],
  IPAddresses: [net.IP{IP: b"\\x0a\\x00\\x00\\x01"}],
  URIs: [url.URL{Scheme: "spiffe", Host: "prod", Path: request.app}],
  KeyUsage: KeyUsage.KeyUsageDigitalSignature + KeyUsage.KeyUsageKeyEncipherment,
  ExtKeyUsage: [ExtKeyUsage.ExtKeyUsageClientAuth],
  Policies: [OID{arc: [1u, 2u, 3u]}],
  ExtraExtensions: [PKIX.Extension{Id: [1, 2, 4], Value: b"\\x0c\\x02hi"}],
}`;

const cel_program = {
  variables: [
    { name: "name", expression: "has(parsed_csr.Subject) ? parsed_csr.Subject.CommonName : request.common_name" },
    { name: "cert", expression: TEMPLATE },
  ],
  expression: "name.endsWith('.example.com') ? ValidationOutput{template: cert} : 'not our domain'",
};

describe("a CEL role", () => {
  it.each(["issue", "sign"])("decides on %s and describes the certificate", async (verb) => {
    const { mount, root } = await PkiMount.withRoot();
    await mount.ok("POST cel/roles/web", { cel_program });
    const request = (name: string, ttl = "2h") =>
      mount.issue({ common_name: name, csr: newCsr(`-subj /CN=${name}`), ttl, app: "@db?x" }, `cel/${verb}/web`);
    const { certificate } = await request("db.example.com");
    expect(verdict(certificate, { root: root.certificate })).toBe("OK");
    const text = certificateText(certificate);
    expect(text).toContain("14:00:00 2030 GMT Subject: CN=db.example.com,OU=web");
    expect(text).toContain("DNS:db.example.com, IP Address:10.0.0.1, URI:spiffe://prod/@db%3Fx");
    expect(text).toMatch(/1.2.4: ..hi .*Digital Signature, Key Encipherment .*Client Authentication .*Policy: 1.2.3/);
    await expect(request("db.test")).rejects.toThrow("400 not our domain");
    await expect(request("db.example.com", "9000h")).rejects.toThrow("but its issuer expires");
  });
});
