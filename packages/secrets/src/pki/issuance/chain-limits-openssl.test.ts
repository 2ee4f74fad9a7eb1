/** OpenSSL as the client, and as the verifier of what the engine signs. */
import { describe, expect, it } from "vitest";
import { newCsr, openssl, verdict } from "../testing/openssl.ts";
import { PkiMount } from "../testing/pki-mount.ts";

const UPN = "otherName:1.3.6.1.4.1.311.20.2.3;UTF8:";
const DIRECTORY = "[req]\ndistinguished_name=none\n[none]\n[shop]\nO=Shop\n";

/** A root that openssl has made, and a function that signs a CSR verbatim. */
async function importedRoot(constraint: string) {
  const extensions = ["basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign", `nameConstraints=${constraint}`];
  const key = openssl("genpkey -algorithm ed25519");
  const options = extensions.map((extension) => `-addext ${extension}`).join(" ");
  const root = openssl(`req -x509 -config config -key key -subj /CN=Root -days 9000 ${options}`, {
    key,
    config: DIRECTORY,
  });
  const mount = new PkiMount();
  await mount.ok("POST config/ca", { pem_bundle: root + key });
  return { root, sign: (names: string) => mount.issue({ csr: newCsr(names, "ed25519") }, "sign-verbatim") };
}

describe("a CA with name constraints", () => {
  it.each([
    ["permitted;DNS:shop.test", "DNS:*.SHOP.test", "DNS:a.shop.test,DNS:myshop.test"],
    ["excluded;DNS:pay.shop.test", "DNS:*.a.shop.test", "DNS:*.shop.test"],
    ["permitted;email:shop.test", "email:a@shop.test", "email:a@b.shop.test"],
    ["excluded;email:shop.test", "email:a@myshop.test", "email:a@b.shop.test"],
    ["permitted;URI:.shop.test", "URI:spiffe://a.shop.test/b", "URI:urn:a.shop.test"],
    ["permitted;IP:10.0.0.0/255.128.0.0", "IP:10.127.0.1", "IP:10.128.0.1"],
    ["permitted;IP:10.0.0.0/255.0.0.0", "DNS:bank.test", "IP:::1"],
    ["excluded;IP:2001:db8::/ffff:ffff::", "IP:2001:db9::1", "IP:2001:db8::1"],
    ["permitted;email:shop.test", "DNS:bank.test", "otherName:1.3.6.1.5.5.7.8.9;UTF8:a@bank.test"],
    ["permitted;RID:1.2.3", "DNS:bank.test", "RID:1.2.3"],
  ])("%s permits %s, but not %s", async (constraint, inside, outside) => {
    const { root, sign } = await importedRoot(constraint);
    const { certificate } = await sign(`-subj /CN=leaf -addext subjectAltName=${inside}`);
    expect(verdict(certificate, { root })).toBe("OK");
    await expect(sign(`-subj /CN=leaf -addext subjectAltName=${outside}`)).rejects.toThrow("do not permit the name");
  });

  it.each([
    ["permitted;DNS:shop.test", "/CN=alice", "/CN=www.bank.test"],
    ["permitted;DNS:shop.test", "/CN=www.bank.test -addext subjectAltName=DNS:shop.test", "/CN=a_b.test"],
    ["permitted;email:shop.test", "/emailAddress=a@shop.test", "/emailAddress=a@bank.test"],
    ["permitted;dirName:shop", "/O=SHOP/CN=a", "/CN=a/O=Shop"],
    ["excluded;dirName:shop", "/O=Bank/CN=a", "/O=Shop/CN=a"],
  ])("%s permits the subject %s, but not %s", async (constraint, inside, outside) => {
    const { root, sign } = await importedRoot(constraint);
    expect(verdict((await sign(`-subj ${inside}`)).certificate, { root })).toBe("OK");
    await expect(sign(`-subj ${outside}`)).rejects.toThrow("do not permit the");
  });

  it("compares the domain of a user principal name", async () => {
    const { sign } = await importedRoot(`permitted;${UPN}@shop.test`);
    await sign(`-subj /CN=a -addext subjectAltName=${UPN}a@shop.test`);
    await expect(sign(`-subj /CN=a -addext subjectAltName=${UPN}a@bank.test`)).rejects.toThrow('"a@bank.test"');
  });
});
