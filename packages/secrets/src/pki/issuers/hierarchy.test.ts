import { X509Certificate } from "node:crypto";
import { CA, crlContents, lackedExtensions, newCertificate, newEcKey } from "@strongroom/x509/testing";
import { describe, expect, it } from "vitest";
import { START_MS } from "../../testing/test-mount.ts";
import { csrFor, PkiMount } from "../testing/pki-mount.ts";

const SIGN = "POST root/sign-intermediate";

const foreignRoot = (...extensions: string[]) =>
  newCertificate("/CN=Old", { extensions: [CA, ...extensions], fromMs: START_MS });

describe("sign-intermediate", () => {
  const csr = csrFor("/O=Shop/CN=Lower", ["keyUsage=digitalSignature", "2.999.1=ASN1:NULL"]);

  it.each([
    [-1, -1, CA],
    [-1, 3, `${CA},pathlen:3`],
    [2, -1, `${CA},pathlen:1`],
    [2, 0, `${CA},pathlen:0`],
    [2, 5, `${CA},pathlen:1`],
  ])("below a path length of %i turns %i into %s", async (above, max_path_length, expected) => {
    const { mount } = await PkiMount.withRoot({ max_path_length: above });
    expect(lackedExtensions((await mount.ok(SIGN, { csr, max_path_length })).certificate, [expected])).toEqual([]);
  });

  it("takes only the common name of the CSR, unless use_csr_values is set", async () => {
    const { mount } = await PkiMount.withRoot();
    const copied = ["keyUsage=critical,digitalSignature,keyCertSign,cRLSign", "2.999.1=ASN1:NULL"];
    const [own, theirs] = [
      await mount.ok(SIGN, { csr, skid: "01:02" }),
      await mount.ok(SIGN, { csr, use_csr_values: true }),
    ];
    expect([own, theirs].map(({ certificate }) => new X509Certificate(certificate).subject)).toEqual([
      "CN=Lower",
      "O=Shop\nCN=Lower",
    ]);
    expect(lackedExtensions(own.certificate, [...copied, "subjectKeyIdentifier=0102"])).toEqual(copied);
    expect(lackedExtensions(theirs.certificate, copied)).toEqual([]);
  });

  it("shortens a CA to the lifetime of its issuer, and refuses what cannot be signed", async () => {
    const { mount, root } = await PkiMount.withRoot();
    expect((await mount.ok(SIGN, { csr, ttl: "9000h" })).expiration).toBe(root.expiration);
    expect(await mount.error(SIGN, { csr, ttl: "9000h", enforce_leaf_not_after_behavior: true })).toContain(
      "shorter ttl",
    );
    expect(await mount.error(SIGN, { csr, skid: "123" })).toContain("hexadecimal bytes");
    expect(await mount.error(SIGN, { csr: csrFor("") })).toContain("common_name field is required");
    const { mount: last } = await PkiMount.withRoot({ max_path_length: 0 });
    expect(await last.error(SIGN, { csr })).toContain("may sign no other CA");
  });
});

describe("sign-self-issued", () => {
  const PATH = "POST root/sign-self-issued";

  it("keeps the extensions of a root, except those that describe its issuer", async () => {
    const { mount, root } = await PkiMount.withRoot();
    const [kept, dropped] = ["2.999.1=ASN1:NULL", "crlDistributionPoints=URI:http://old.test"];
    const body = { certificate: foreignRoot(kept, dropped).cert, require_matching_certificate_algorithms: true };
    const { certificate } = await mount.ok(PATH, body);
    expect(new X509Certificate(certificate).verify(new X509Certificate(root.certificate).publicKey)).toBe(true);
    expect(lackedExtensions(certificate, [CA, kept, dropped])).toEqual([dropped]);
  });

  it("refuses a leaf, an intermediate, and on request another type of key", async () => {
    const { mount } = await PkiMount.withRoot({ key_type: "ed25519" });
    const old = foreignRoot();
    const refusal = (certificate: string, more = {}) => mount.error(PATH, { certificate, ...more });
    expect(await refusal(newCertificate("/CN=leaf").cert)).toContain("not a CA certificate");
    expect(await refusal(newCertificate("/CN=Lower", { by: old, extensions: [CA] }).cert)).toContain("not self-issued");
    expect(await refusal(old.cert, { require_matching_certificate_algorithms: true })).toContain("does not match");
    expect(await refusal(old.cert)).toBe(undefined);
  });
});

describe("an imported root", () => {
  it("signs once its key has arrived, and no CRL if its key usage forbids that", async () => {
    const mount = new PkiMount();
    const old = foreignRoot("keyUsage=keyCertSign");
    await mount.ok("POST roles/any", { allow_any_name: true, key_type: "ec" });
    await mount.ok("POST issuers/import/cert", { pem_bundle: old.cert });
    await mount.ok("POST keys/import", { pem_bundle: newEcKey() });
    await expect(mount.issue()).rejects.toThrow("no default issuer");
    const { key_id } = await mount.ok("POST keys/import", { pem_bundle: old.key });
    expect(new X509Certificate((await mount.issue()).certificate).verify(old.x509.publicKey)).toBe(true);
    expect(await mount.data("POST config/ca", { pem_bundle: old.key + old.cert })).toMatchObject({
      imported_issuers: null,
      existing_keys: [key_id],
    });
    expect(await mount.ok("GET issuer/default")).toMatchObject({
      key_id,
      usage: "issuing-certificates,ocsp-signing,read-only",
    });
  });

  it("becomes the default with default_follows_latest_issuer, unless several with keys arrive", async () => {
    const { mount, root } = await PkiMount.withRoot();
    await mount.ok("POST config/issuers", { default_follows_latest_issuer: true });
    const [first, second, third] = [foreignRoot(), foreignRoot(), foreignRoot()];
    const several = await mount.ask("POST config/ca", {
      pem_bundle: first.cert + first.key + second.cert + second.key,
    });
    expect(several.warnings).toEqual([expect.stringContaining("The default issuer is unchanged")]);
    expect((await mount.ok("GET cert/ca")).certificate).toBe(root.certificate);
    await mount.ok("POST config/ca", { pem_bundle: foreignRoot().cert + third.cert + third.key });
    expect((await mount.ok("GET cert/ca")).certificate).toBe(third.cert.trimEnd());
  });

  it("shares the CRL of its predecessor with the same name and key", async () => {
    const { mount } = await PkiMount.withRoot();
    const { serial_number } = await mount.revoked();
    await mount.ok("DELETE issuer/root");
    await mount.ok("POST root/generate/existing", { common_name: "Test Root" });
    expect(crlContents((await mount.ok("GET issuer/default/crl")).crl).serials).toEqual([serial_number]);
  });
});

describe("a key", () => {
  it("is imported once and alone, renamed, and deleted while no issuer uses it", async () => {
    const mount = new PkiMount();
    const { private_key, key_id } = await mount.ok("POST keys/generate/exported", { key_type: "ec", key_name: "a" });
    const again = await mount.ask("POST keys/import", { pem_bundle: private_key, key_name: "b" });
    expect([JSON.parse(again.text), again.warnings.length]).toEqual([{ key_id, key_name: "a", key_type: "ec" }, 1]);
    for (const pem_bundle of ["", newEcKey() + newEcKey()])
      expect(await mount.error("POST keys/import", { pem_bundle })).toContain("exactly one private key");
    await mount.ok("POST key/a", { key_name: "c" });
    expect(await mount.data("LIST keys/")).toMatchObject({
      key_info: { [key_id]: { key_name: "c", is_default: true } },
    });
    for (const name of ["c", "c"]) await mount.ok(`DELETE key/${name}`);
    expect([await mount.data("GET config/keys"), (await mount.ask("LIST keys/")).status]).toEqual([
      { default: "" },
      404,
    ]);
  });
});
