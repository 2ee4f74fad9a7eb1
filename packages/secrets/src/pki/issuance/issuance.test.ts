import { createPrivateKey, X509Certificate } from "node:crypto";
import { readPem } from "@strongroom/x509/pem";
import { describe, expect, it } from "vitest";
import { START_MS } from "../../testing/test-mount.ts";
import { PkiMount } from "../testing/pki-mount.ts";

const NAME = { common_name: "www.example.com" };

describe("issue", () => {
  it.each(["uri_sans", "user_ids"])("refuses %s that no certificate can hold before it encodes them", async (field) => {
    const { mount } = await PkiMount.withRoot();
    await mount.ok("PATCH roles/any", { [`allowed_${field}`]: "*" });
    const names = Array.from({ length: 100 }, (_, i) => `spiffe://example.com/${"a".repeat(1000 + i)}`);
    await expect(mount.ok("POST issue/any", { ...NAME, [field]: names })).rejects.toThrow("the names would make");
  });

  it("returns each format", async () => {
    const { mount } = await PkiMount.withRoot();
    const der = await mount.issue({ format: "der", private_key_format: "pkcs8" });
    const key = createPrivateKey({ key: Buffer.from(der.private_key, "base64"), format: "der", type: "pkcs8" });
    expect(new X509Certificate(Buffer.from(der.certificate, "base64")).checkPrivateKey(key)).toBe(true);
    const labels = async (more: object) =>
      readPem((await mount.issue({ format: "pem_bundle", ...more })).certificate, ["certificate", "private key"]).map(
        ({ label }) => label,
      );
    expect(await labels({})).toEqual(["EC PRIVATE KEY", "CERTIFICATE", "CERTIFICATE"]);
    expect(await labels({ remove_roots_from_chain: true })).toEqual(["EC PRIVATE KEY", "CERTIFICATE"]);
  });

  it("gives each certificate its own key", async () => {
    const { mount } = await PkiMount.withRoot();
    const [first, second] = [await mount.issue(), await mount.issue()];
    const fits = ({ private_key }: typeof first) =>
      new X509Certificate(second.certificate).checkPrivateKey(createPrivateKey(private_key));
    expect([fits(first), fits(second)]).toEqual([false, true]);
  });

  it("adds one row and changes no other", async () => {
    const { mount } = await PkiMount.withRoot();
    const before = new Map(mount.storage.rows);
    await mount.issue();
    expect([...mount.storage.rows].filter(([path, row]) => before.get(path) !== row)).toHaveLength(1);
  });

  it("takes another issuer than the role's from the path only", async () => {
    const { mount, root } = await PkiMount.withRoot();
    const other = await mount.root({ issuer_name: "other" });
    expect((await mount.issue({ issuer_ref: "other" })).issuing_ca).toBe(root.certificate);
    expect((await mount.issue({}, "issuer/other/issue/any")).issuing_ca).toBe(other.certificate);
  });

  it("shortens not_after to the role's max_ttl if the role permits any", async () => {
    const { mount } = await PkiMount.withRoot();
    await mount.ok("PATCH roles/any", { not_after_bound: "permit", max_ttl: 60 });
    expect((await mount.issue({ not_after: "2030-06-01T00:00:00Z" })).expiration).toBe(START_MS / 1000 + 60);
  });

  it.each([
    [{ not_after_bound: "forbid" }, { not_after: "2030-01-02T00:00:00Z" }, "not_after_bound"],
    [{ not_after_bound: "ttl-limited", max_ttl: "1h" }, { not_after: "2030-01-02T00:00:00Z" }, "not_after_bound"],
    [{ not_after_bound: "2030-01-02T00:00:00Z" }, { ttl: "24h" }, "not_after_bound"],
    [{ not_before_bound: "duration" }, { not_before: "2030-01-01T11:00:00Z" }, "not_before_bound"],
    [{}, { not_after: "2030-02-30T00:00:00Z" }, "must be a timestamp"],
    [{}, { not_after: "2029-01-01T00:00:00Z" }, "before it becomes valid"],
    [{}, { ip_sans: "10.0.0" }, "not a valid IP address"],
    [{}, { alt_names: Array.from({ length: 1001 }, (_, i) => `n${i}`) }, "at most 1000 names"],
    [{ enforce_hostnames: false }, { common_name: "bank.test\0.example.com" }, "control character"],
    [{ enforce_hostnames: false }, { alt_names: "bank.test\0.example.com" }, "printable ASCII"],
    [{ key_type: "any" }, {}, "needs key_type"],
  ])("refuses bad request %#", async (role, request, reason) => {
    const { mount } = await PkiMount.withRoot();
    await mount.ok("PATCH roles/any", role);
    expect(await mount.error("POST issue/any", { ...NAME, ...request })).toContain(reason);
  });
});
