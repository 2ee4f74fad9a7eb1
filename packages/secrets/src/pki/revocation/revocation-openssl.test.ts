import { crlContents } from "@strongroom/x509/testing";
import { describe, expect, it } from "vitest";
import { openssl, readCrl, verdict } from "../testing/openssl.ts";
import { PkiMount, type Reply } from "../testing/pki-mount.ts";

const HOUR_MS = 3_600_000;

const crlOf = async (mount: PkiMount, path = "crl"): Promise<string> => (await mount.ok(`GET issuer/root/${path}`)).crl;

describe("a CRL", () => {
  it("is completed by a delta CRL that OpenSSL applies", async () => {
    const { mount, root } = await PkiMount.withRoot();
    const early = await mount.revoked();
    await mount.ok("POST config/urls", { delta_crl_distribution_points: "http://ca.test/delta" });
    await mount.ok("POST config/crl", { auto_rebuild: true, enable_delta: true });
    const late = await mount.revoked();
    mount.nowMs += HOUR_MS / 4;
    await mount.tick();
    const [complete, delta] = [await crlOf(mount), await crlOf(mount, "crl/delta")];
    for (const crl of [complete, delta]) expect(crlContents(crl)).toEqual(readCrl(crl));
    expect(readCrl(complete).serials).toEqual([early.serial_number]);
    expect(readCrl(delta)).toMatchObject({ base: readCrl(complete).number, serials: [late.serial_number] });
    expect(verdict(late.certificate, { root: root.certificate, crls: complete + delta, atMs: mount.nowMs })).toBe(
      "certificate revoked",
    );
    await mount.ok("GET crl/rotate");
    expect(readCrl(await crlOf(mount)).serials).toHaveLength(2);
    expect(readCrl(await crlOf(mount, "crl/delta")).serials).toEqual([]);
  });

  it("keeps its issuer's key identifier after a cross-signing with another one", async () => {
    const [{ mount, root }, { mount: other }] = [
      await PkiMount.withRoot(),
      await PkiMount.withRoot({ common_name: "Other" }),
    ];
    const { csr } = await mount.ok("POST intermediate/cross-sign", { common_name: "Test Root" });
    await mount.ok("POST intermediate/set-signed", await other.ok("POST root/sign-intermediate", { csr, skid: "01" }));
    const { certificate } = await mount.revoked();
    expect(verdict(certificate, { root: root.certificate, crls: await crlOf(mount) })).toBe("certificate revoked");
  });

  it("can be signed from given entries, and combined with others of its issuer", async () => {
    const { mount, root } = await PkiMount.withRoot();
    const { serial_number } = await mount.revoked();
    const revocation_time = "2029-01-01T00:00:00Z";
    const revoked_certs = [
      { serial_number: "128", revocation_time, extensions: [{ id: "2.5.29.21", value: "CgEB" }] },
      { serial_number, revocation_time },
    ];
    const given = await mount.ok("POST issuer/root/sign-revocation-list", { revoked_certs });
    const { crl } = await mount.ok("POST issuer/root/resign-crls", {
      crl_number: 7,
      crls: [given.crl, await crlOf(mount)],
    });
    expect(crlContents(crl)).toEqual(readCrl(crl));
    expect(readCrl(crl)).toMatchObject({ number: 7, serials: [serial_number, "80"] });
    expect(openssl("crl -in crl -CAfile root -noout -text", { crl, root: root.certificate })).toMatch(
      /2029 GMT.*Key Compromise.*2029 GMT.*verify OK/s,
    );
    await mount.root({ issuer_name: "other" });
    expect(await mount.error("POST issuer/other/resign-crls", { crls: [crl] })).toContain(
      "not signed by requested issuer",
    );
  });
});

describe("OCSP", () => {
  const requestFor = ({ certificate, issuing_ca }: Reply, hash = "sha1"): Buffer =>
    Buffer.from(
      openssl(`ocsp -${hash} -issuer issuing_ca -cert certificate -reqout -`, { certificate, issuing_ca }),
      "latin1",
    );

  it.each([
    ["rsa", "sha1"],
    ["ec", "sha256"],
    ["ed25519", "sha512"],
  ])("of an %s issuer answers OpenSSL's request with %s and its nonce", async (key_type, hash) => {
    const { mount, root } = await PkiMount.withRoot({ key_type });
    for (const [leaf, status] of [
      [await mount.issue(), "good"],
      [await mount.revoked(), "revoked"],
    ] as const) {
      const request = requestFor(leaf, hash);
      const files = { request, response: await mount.bytes("POST ocsp", request), root: root.certificate };
      const text = openssl(
        "ocsp -reqin request -respin response -issuer root -CAfile root -no_check_time -resp_text",
        files,
      );
      expect(text).toMatch(new RegExp(`Cert Status: ${status}.*OCSP Nonce.*Response verify OK`, "s"));
    }
  });

  it("does not know the certificates of other issuers, and can be switched off", async () => {
    const [{ mount }, { mount: other }] = [await PkiMount.withRoot(), await PkiMount.withRoot()];
    const request = `GET ocsp/${requestFor(await other.issue()).toString("base64url")}`;
    const text = async () =>
      openssl("ocsp -respin response -noverify -resp_text", { response: await mount.bytes(request) });
    expect(await text()).toContain("Cert Status: unknown");
    await mount.ok("POST config/crl", { ocsp_disable: true });
    expect(await text()).toContain("unauthorized");
  });

  it("answers every damaged request in its own protocol", async () => {
    const { mount } = await PkiMount.withRoot();
    const request = requestFor(await mount.issue());
    for (const [at, byte] of request.entries()) {
      expect(await mount.respond("POST ocsp", request.subarray(0, at))).toMatchObject({ kind: "raw", status: 400 });
      expect(await mount.respond("POST ocsp", request.with(at, ~byte))).toMatchObject({ kind: "raw" });
    }
  });
});
