/** The quick tests rely on these helpers in place of the `openssl` command, so both must agree. */
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { partsOf } from "../certificate.ts";
import { memberOf } from "../der-values.ts";
import { CA, newCertificate, newCrl, newOcspRequest, newOcspResponse, newRequest } from "./documents.ts";
import { encodeName } from "./notation.ts";
import { lackedExtensions, ocspContents } from "./readers.ts";

const SUBJECT = "/O=Bücher/OU=shop/CN=web/serialNumber=7/emailAddress=a@shop.test";
const cwd = mkdtempSync(join(tmpdir(), "strongroom-openssl-"));
const root = newCertificate("/CN=root", { extensions: [CA] });
const leaf = newCertificate("/CN=leaf", { by: root, serial: 255 });
const FILES = { config: "[req]\ndistinguished_name=none\n[none]\n", root: root.cert, key: root.key, leaf: leaf.cert };

function openssl(command: string, files: Record<string, string | Uint8Array> = {}): Buffer {
  for (const [name, contents] of Object.entries({ ...FILES, ...files })) writeFileSync(join(cwd, name), contents);
  return execFileSync("openssl", command.split(" "), { cwd, stdio: "pipe" });
}

afterAll(() => rmSync(cwd, { recursive: true }));

describe("the notation", () => {
  it.each([
    `${CA},pathlen:1`,
    "basicConstraints=CA:FALSE",
    "keyUsage=critical,digitalSignature,keyAgreement,keyCertSign,cRLSign",
    "keyUsage=nonRepudiation,keyEncipherment,dataEncipherment",
    "extendedKeyUsage=serverAuth,clientAuth,codeSigning,OCSPSigning,2.999.1",
    "subjectKeyIdentifier=0a0b",
    "subjectAltName=DNS:*.a.test,email:a@a.test,URI:spiffe://a.test/b,IP:10.0.0.1,IP:::1,RID:1.2.3,otherName:2.999.1;UTF8:a",
    "nameConstraints=critical,permitted;DNS:.a.test,permitted;IP:10.0.0.0/255.0.0.0,excluded;IP:2001:db8::/ffff:ffff::",
    "crlDistributionPoints=URI:http://a.test/1,URI:http://a.test/2",
    "freshestCRL=URI:http://a.test/delta",
    "authorityInfoAccess=OCSP;URI:http://a.test/ocsp,caIssuers;URI:http://a.test/ca",
    "certificatePolicies=2.999.1,2.5.29.32.0",
    "policyMappings=2.999.1:2.999.2",
    "policyConstraints=critical,requireExplicitPolicy:0,inhibitPolicyMapping:1",
    "inhibitAnyPolicy=critical,0",
    "2.999.1=ASN1:UTF8String:blue",
    "2.999.1=critical,ASN1:NULL",
    "2.999.1=DER:0401ff",
  ])("gives OpenSSL's bytes for %s", (extension) => {
    const pem = openssl(`req -x509 -config config -key key -utf8 -subj ${SUBJECT} -addext ${extension}`).toString();
    expect(lackedExtensions(pem, [extension, "2.999.2=ASN1:NULL"])).toEqual(["2.999.2=ASN1:NULL"]);
    expect([...partsOf(new X509Certificate(pem).raw).subject]).toEqual([...encodeName(SUBJECT)]);
  });
});

describe("the documents", () => {
  it.each([[[]], [[CA, "subjectAltName=DNS:a.test"]]])(
    "have OpenSSL's request with the extensions %j",
    (extensions) => {
      const options = extensions.map((extension) => ` -addext ${extension}`).join("");
      const own = newRequest("/CN=web", extensions, root.key);
      const theirs = openssl(`req -new -config config -key key -subj /CN=web -outform DER${options}`);
      expect([...memberOf(own, 0).bytes]).toEqual([...memberOf(theirs, 0).bytes]);
    },
  );

  it("have a chain and a CRL that OpenSSL verifies", () => {
    const verify = (crl: string) => openssl("verify -trusted root -crl_check -CRLfile crl leaf", { crl }).toString();
    expect(verify(newCrl(root, []))).toBe("leaf: OK\n");
    expect(() => verify(newCrl(root, [leaf]))).toThrow("certificate revoked");
  });

  it("have OpenSSL's OCSP request, and responses that it verifies", () => {
    const request = newOcspRequest(root.cert, [leaf.cert]);
    expect(request).toEqual(openssl("ocsp -issuer root -cert leaf -no_nonce -reqout -"));
    for (const status of ["good", "revoked", "unknown"]) {
      const response = newOcspResponse(request, { signer: root, [status]: [leaf] });
      const text = openssl("ocsp -respin response -issuer root -cert leaf -CAfile root -no_nonce", { response });
      expect(text.toString()).toContain(`leaf: ${status}`);
      expect(ocspContents(response).statuses).toMatchObject([{ status }]);
    }
  });
});
