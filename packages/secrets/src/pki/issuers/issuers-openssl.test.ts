/** OpenSSL as the client, and as the verifier of what the engine signs. */
import { describe, expect, it } from "vitest";
import { certificateText, openssl, readCrl, verdict } from "../testing/openssl.ts";
import { PkiMount, type Reply } from "../testing/pki-mount.ts";

describe("an intermediate", () => {
  it("issues within its name constraints and its path length", async () => {
    const { mount: parent, root } = await PkiMount.withRoot({ max_path_length: 1 });
    const mount = new PkiMount();
    const signed = await parent.intermediate(mount, {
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
    await expect(mount.intermediate(new PkiMount())).rejects.toThrow("max_path_length is 0");
    await mount.ok("POST issuers/import/cert", { pem_bundle: root.certificate });
    expect((await mount.issue()).ca_chain).toEqual([signed.certificate, root.certificate]);
    await mount.ok("PATCH issuer/default", { manual_chain: "self" });
    expect((await mount.issue()).ca_chain).toEqual([signed.certificate]);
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
