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

  it.each([
    ["false", "request denied"],
    ["true", "the result must be"],
    ["request.missing", "error executing cel program"],
    ["ValidationOutput{}", "NotAfter"],
    ["ValidationOutput{template: CertTemplate{NotAfter: now, InhibitAnyPolicy: 1}}", "InhibitAnyPolicy"],
    [`encode_json([decode_json('{"a":1}'), decode_json('{'), check_valid_email('a@b.test')])`, '[{"a":1},false,true]'],
  ])("refuses with the expression %s", async (expression, reason) => {
    const { mount } = await PkiMount.withRoot();
    await mount.ok("POST cel/roles/web", { cel_program: { expression } });
    expect(await mount.error("POST cel/issue/web")).toContain(reason);
  });

  it("is checked when it is written, and keeps its variables in a patch", async () => {
    const mount = new PkiMount();
    await mount.ok("POST cel/roles/web", { cel_program });
    expect(await mount.error("PATCH cel/roles/web", { cel_program: { expression: "1 +" } })).toContain(
      "invalid cel_program",
    );
    await mount.ok("PATCH cel/roles/web", { cel_program: { expression: "false" } });
    expect(await mount.data("GET cel/roles/web")).toEqual({
      name: "web",
      cel_program: { ...cel_program, expression: "false" },
    });
    await mount.ok("DELETE cel/roles/web");
    expect((await mount.ask("LIST cel/roles/")).status).toBe(404);
  });
});
