import { crlContents } from "@strongroom/x509/testing";
import { describe, expect, it } from "vitest";
import { PkiMount } from "../testing/pki-mount.ts";

describe("an intermediate", () => {
  it("is on its parent's CRL once revoked, and never issues again", async () => {
    const { mount } = await PkiMount.withRoot();
    const { issuer_id, serial_number, certificate } = await mount.intermediate(mount);
    await mount.ok(`POST issuer/${issuer_id}/revoke`);
    expect(crlContents((await mount.ok("GET issuer/root/crl")).crl).serials).toEqual([serial_number]);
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
    const { serial_number } = await parent.intermediate(mount);
    await mount.ok("POST issuer/default/revoke");
    await mount.ok("POST config/ca", { pem_bundle: `${root.certificate}\n${root.private_key}` });
    expect((await mount.ok("LIST certs/revoked/")).keys).toEqual([serial_number]);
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
