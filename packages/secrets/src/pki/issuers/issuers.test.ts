import { describe, expect, it } from "vitest";
import { certificateText, openssl, readCrl, verdict } from "../testing/openssl.ts";
import { PkiMount, type Reply } from "../testing/pki-mount.ts";

async function intermediate(parent: PkiMount, child: PkiMount, fields: object = {}): Promise<Reply> {
  const { csr } = await child.ok("POST intermediate/generate/internal", {
    common_name: "Intermediate",
    key_type: "ec",
  });
  const signed = await parent.ok("POST root/sign-intermediate", { csr, ttl: "100h", ...fields });
  const imported = (await child.data("POST intermediate/set-signed", signed)) as { imported_issuers: [string] };
  await child.ok("POST roles/any", { allow_any_name: true, key_type: "ec" });
  return { ...signed, issuer_id: imported.imported_issuers[0] };
}

describe("an intermediate", () => {
  it("issues within its name constraints and its path length", async () => {
    const { mount: parent, root } = await PkiMount.withRoot({ max_path_length: 1 });
    const mount = new PkiMount();
    const signed = await intermediate(parent, mount, {
      permitted_dns_domains: "example.com",
      excluded_ip_ranges: "10.0.0.0/9",
      skid: "01:02",
    });
    const check = ({ certificate, ca_chain }: Reply) =>
      verdict(certificate, { root: root.certificate, chain: ca_chain });
    expect(check(await mount.issue({ ip_sans: "10.128.0.1" }))).toBe("OK");
    await expect(mount.issue({ ip_sans: "10.127.0.1" })).rejects.toThrow('do not permit the name "10.127.0.1"');
    await expect(mount.issue({ common_name: "other.test" })).rejects.toThrow('do not permit the name "other.test"');
    expect(certificateText(signed.certificate)).toContain(
      "Permitted: DNS:example.com Excluded: IP:10.0.0.0/255.128.0.0",
    );
    expect(certificateText(signed.certificate)).toMatch(/Identifier: 01:02 .*pathlen:0/);
    await expect(intermediate(mount, new PkiMount())).rejects.toThrow("max_path_length is 0");
    await mount.ok("POST issuers/import/cert", { pem_bundle: root.certificate });
    expect((await mount.issue()).ca_chain).toEqual([signed.certificate, root.certificate]);
    await mount.ok("PATCH issuer/default", { manual_chain: "self" });
    expect((await mount.issue()).ca_chain).toEqual([signed.certificate]);
  });

  it("is on its parent's CRL once revoked, and never issues again", async () => {
    const { mount } = await PkiMount.withRoot();
    const { issuer_id, serial_number, certificate } = await intermediate(mount, mount);
    await mount.ok(`POST issuer/${issuer_id}/revoke`);
    expect(readCrl((await mount.ok("GET issuer/root/crl")).crl).serials).toEqual([serial_number]);
    expect(await mount.error(`PATCH issuer/${issuer_id}`, { usage: "issuing-certificates" })).toContain(
      "cannot have the usage",
    );
    await mount.ok(`DELETE issuer/${issuer_id}`);
    await mount.ok("POST config/issuers", { default_follows_latest_issuer: true });
    await mount.ok("POST intermediate/set-signed", { certificate });
    await expect(mount.issue()).rejects.toThrow("lacks the usage issuing-certificates");
  });

  it("joins the CRL of a parent that is imported after its revocation", async () => {
    const { mount: parent, root } = await PkiMount.withRoot();
    const mount = new PkiMount();
    const { serial_number } = await intermediate(parent, mount);
    await mount.ok("POST issuer/default/revoke");
    await mount.ok("POST config/ca", { pem_bundle: `${root.certificate}\n${root.private_key}` });
    expect((await mount.ok("LIST certs/revoked/")).keys).toEqual([serial_number]);
  });
});

describe("a root", () => {
  it.each(["cross-sign", "sign-self-issued"])("is rotated by %s without an interruption", async (way) => {
    const { mount, root } = await PkiMount.withRoot();
    const subject = { common_name: "Next Root", key_type: "ec", ttl: "100h" };
    const next = await mount.ok("POST root/rotate/internal", subject);
    const { csr } = await mount.ok("POST intermediate/cross-sign", { ...subject, key_ref: next.key_id });
    const cross = await (way === "cross-sign"
      ? mount.ok("POST issuer/root/sign-intermediate", { csr, use_csr_values: true })
      : mount.ok("POST root/sign-self-issued", next));
    await mount.ok("POST intermediate/set-signed", cross);
    const old = await mount.issue();
    await mount.ok("POST root/replace");
    const { certificate, ca_chain, issuing_ca } = await mount.issue({ remove_roots_from_chain: true });
    expect([old.issuing_ca, issuing_ca]).toEqual([root.certificate, next.certificate]);
    for (const trusted of [root, next])
      expect(verdict(certificate, { root: trusted.certificate, chain: ca_chain })).toBe("OK");
    await mount.ok("POST revoke", { serial_number: old.serial_number });
    expect(readCrl((await mount.ok("GET issuer/root/crl")).crl).serials).toEqual([old.serial_number]);
    expect(readCrl((await mount.ok("GET issuer/next/crl")).crl).serials).toEqual([]);
  });

  it("keeps its revocations when it is reissued with the same key", async () => {
    const { mount } = await PkiMount.withRoot();
    const leaf = await mount.revoked();
    await mount.ok("DELETE issuer/root");
    const { certificate } = await mount.ok("POST root/generate/existing", { common_name: "Test Root" });
    expect(verdict(leaf.certificate, { root: certificate, crls: (await mount.ok("GET issuer/default/crl")).crl })).toBe(
      "certificate revoked",
    );
  });

  it("of OpenSSL signs once its key is imported too", async () => {
    const key = openssl("ecparam -genkey -name secp384r1");
    const root = openssl("req -x509 -key key -days 36500 -utf8 -subj /O=Bücher/CN=Old -addext keyUsage=keyCertSign", {
      key,
    });
    const mount = new PkiMount();
    mount.nowMs = Date.now();
    await mount.ok("POST roles/any", { allow_any_name: true, key_type: "ec" });
    await mount.ok("POST issuers/import/cert", { pem_bundle: root });
    await expect(mount.issue()).rejects.toThrow("no default issuer currently configured");
    await mount.ok("POST keys/import", { pem_bundle: key });
    expect(verdict((await mount.issue()).certificate, { root, atMs: mount.nowMs })).toBe("OK");
    expect(await mount.data("POST config/ca", { pem_bundle: key + root })).toMatchObject({
      imported_issuers: null,
      imported_keys: null,
    });
    expect(await mount.error("GET issuer/default/crl")).toContain("crl-signing");
  });
});

describe("issuers and keys", () => {
  it("refuse conflicting changes", async () => {
    const { mount, root } = await PkiMount.withRoot();
    await expect(mount.root({ issuer_name: "root" })).rejects.toThrow("name already in use");
    await expect(mount.root({ key_name: "default" })).rejects.toThrow("reserved");
    expect(await mount.error("DELETE key/default")).toContain("in use by issuer");
    expect(await mount.error("POST config/ca", { pem_bundle: (await mount.issue()).certificate })).toContain(
      "not marked for CA use",
    );
    expect(await mount.error("POST issuers/import/cert", { pem_bundle: root.private_key })).toContain(
      "imports only certificates",
    );
    expect(await mount.error("PATCH issuer/root", { revocation_signature_algorithm: "SHA256WithRSA" })).toContain(
      "cannot sign",
    );
    await mount.ok("DELETE root");
    expect([...mount.storage.rows.keys()].filter((path) => /^(keys|issuers)\//.test(path))).toEqual([]);
  });

  it("never reveal a stored key", async () => {
    const { mount } = await PkiMount.withRoot();
    const body = { common_name: "CA", key_type: "ec", format: "pem_bundle", exported: "exported" };
    for (const request of [
      "GET key/default",
      "GET issuer/root",
      "POST root/generate/internal",
      "POST root/generate/existing",
      "POST keys/generate/internal",
      "POST intermediate/cross-sign",
    ]) {
      expect(JSON.stringify(await mount.ok(request, body))).not.toMatch(/private.key/i);
    }
  });
});
