import { X509Certificate } from "node:crypto";
import { testContext } from "@strongroom/logical/testing";
import { isSignedBy } from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";
import { crlContents, derOf, lackedExtensions } from "@strongroom/x509/testing";
import { describe, expect, it } from "vitest";
import { START_MS } from "../../testing/test-mount.ts";
import { PkiMount } from "../testing/pki-mount.ts";
import { revokeLeased } from "./revoke.ts";

const HOUR_MS = 3_600_000;

const listOf = async (mount: PkiMount, path = "crl") => crlContents((await mount.ok(`GET issuer/root/${path}`)).crl);

async function pass(mount: PkiMount, ms: number): Promise<void> {
  mount.nowMs += ms;
  await mount.tick();
}

describe("the CRLs of an issuer", () => {
  it.each([
    ["crl", "cert/crl"],
    ["crl/delta", "cert/delta-crl"],
  ])("are the same in each format of %s", async (path, inJson) => {
    const { mount, root } = await PkiMount.withRoot();
    const { crl } = await mount.ok(`GET issuer/root/${path}`);
    expect(isSignedBy(derOf(crl), new X509Certificate(root.certificate).publicKey)).toBe(true);
    for (const each of [path, `issuer/root/${path}/der`])
      expect(toPem("X509 CRL", await mount.bytes(`GET ${each}`))).toBe(crl);
    expect((await mount.ask(`GET issuer/root/${path}/pem`)).text).toBe(crl);
    expect((await mount.ask(`GET ${path}/pem`)).text).toBe(crl.trimEnd());
    expect((await mount.ok(`GET ${inJson}`)).certificate).toBe(crl.trimEnd());
    await mount.ok("PATCH issuer/root", { usage: "issuing-certificates" });
    expect([(await mount.ask(`GET ${path}`)).status, (await mount.ask(`GET ${inJson}`)).status]).toEqual([204, 404]);
    expect(await mount.error(`GET issuer/root/${path}`)).toContain("it lacks its key or the usage crl-signing");
  });

  it("get a delta only when one is due and has news, and a complete one at the start of the grace period", async () => {
    const { mount } = await PkiMount.withRoot();
    await mount.ok("POST config/urls", { delta_crl_distribution_points: "http://ca.test/delta" });
    await mount.ok("POST config/crl", { auto_rebuild: true, enable_delta: true });
    const [complete, empty] = [await listOf(mount), await listOf(mount, "crl/delta")];
    const pointer = ["freshestCRL=URI:http://ca.test/delta"];
    expect(lackedExtensions((await mount.ok("GET issuer/root/crl")).crl, pointer)).toEqual([]);
    expect(lackedExtensions((await mount.ok("GET issuer/root/crl/delta")).crl, pointer)).toEqual(pointer);
    const serials = [(await mount.revoked()).serial_number];
    await pass(mount, HOUR_MS / 4 - 1);
    expect(await listOf(mount, "crl/delta")).toEqual(empty);
    await pass(mount, 1);
    const delta = await listOf(mount, "crl/delta");
    expect(delta).toMatchObject({ base: complete.number, serials });
    await pass(mount, 59.75 * HOUR_MS - 1);
    expect([await listOf(mount), await listOf(mount, "crl/delta")]).toEqual([complete, delta]);
    await pass(mount, 1);
    expect(await listOf(mount)).toMatchObject({ base: Number.NaN, serials, nextUpdateMs: START_MS + 132 * HOUR_MS });
    expect((await listOf(mount, "crl/delta")).serials).toEqual([]);
  });

  it.each([
    [{ expiry: "0" }, "at least one second"],
    [{ ocsp_expiry: "soon" }, "ocsp_expiry must be a duration"],
    [{ auto_rebuild: true, expiry: "12h" }, "auto_rebuild_grace_period must be shorter"],
    [{ auto_rebuild: true, enable_delta: true, delta_rebuild_interval: "72h" }, "delta_rebuild_interval must be"],
    [{ enable_delta: true }, "requires auto_rebuild"],
    [{ max_crl_entries: -2 }, "-1 or more"],
  ])("cannot have the settings %j", async (settings, reason) => {
    const mount = new PkiMount();
    expect(await mount.error("POST config/crl", settings)).toContain(reason);
    await mount.ok("POST config/crl", { expiry: "1m" });
  });

  it("list the certificate of a lease that ends before it", async () => {
    const { mount } = await PkiMount.withRoot();
    await mount.ok("PATCH roles/any", { generate_lease: true });
    const { serial_number } = await mount.issue({ ttl: "2h" });
    expect(mount.lease.expireTimeMs).toBe(START_MS + 2 * HOUR_MS);
    const { internal } = mount.lease;
    expect(mount.moveLease({ serial_number }).internal).toEqual(internal);
    expect(() => mount.moveLease({ serial_number: "01" })).toThrow("its certificate is not here");
    revokeLeased(mount.storage, mount.lease, testContext({ nowMs: mount.lease.expireTimeMs }));
    expect((await listOf(mount)).serials).toEqual([]);
    revokeLeased(mount.storage, mount.lease, testContext({ nowMs: mount.lease.expireTimeMs - 1 }));
    expect((await listOf(mount)).serials).toEqual([serial_number]);
  });
});

describe("a CRL from given entries", () => {
  const SIGN = "POST issuer/root/sign-revocation-list";
  const entry = (serial_number: string, revocation_time = "2029-01-01T00:00:00Z") => ({
    serial_number,
    revocation_time,
  });

  it("has the given numbers, extensions and lifetime", async () => {
    const { mount } = await PkiMount.withRoot();
    const { crl } = await mount.ok(SIGN, {
      revoked_certs: [entry("256"), entry("128"), entry("0a:0b")],
      extensions: [{ id: "2.999.1", critical: true, value: "BQA=" }],
      crl_number: 7,
      delta_crl_base_number: 0,
      next_update: "1h",
      format: "DER",
    });
    expect(crl).not.toContain("BEGIN");
    const serials = ["01:00", "0a:0b", "80"];
    expect(crlContents(crl)).toEqual({ number: 7, base: 0, nextUpdateMs: START_MS + HOUR_MS, serials });
    expect(lackedExtensions(crl, ["2.999.1=critical,ASN1:NULL"])).toEqual([]);
  });

  it("is combined with others of its issuer, with the earliest time of each serial number", async () => {
    const { mount } = await PkiMount.withRoot();
    const signed = async (...revoked_certs: object[]) => (await mount.ok(SIGN, { revoked_certs })).crl;
    const crls = [await signed(entry("1"), entry("2")), await signed(entry("1", "2028-01-01T00:00:00Z"))];
    for (const ordered of [crls, crls.toReversed()]) {
      const { crl } = await mount.ok("POST issuer/root/resign-crls", { crls: ordered });
      expect(crlContents(crl)).toMatchObject({ base: Number.NaN, serials: ["01", "02"] });
      expect(
        derOf(crl)
          .toString("latin1")
          .match(/2[89]0101/g)
          ?.sort(),
      ).toEqual(["280101", "290101"]);
    }
    await mount.root({ issuer_name: "other" });
    expect(await mount.error("POST issuer/other/resign-crls", { crls })).toContain("index: 0 was not signed");
    expect(await mount.error("POST issuer/root/resign-crls", {})).toContain("at least one CRL");
    expect(await mount.error("POST issuer/root/resign-crls", { crls: ["text"] })).toContain("no PEM data");
  });

  it.each([
    [{ revoked_certs: [entry("10"), entry("0a")] }, "duplicate serial number: 0a"],
    [{ revoked_certs: ["1"] }, "a list of objects"],
    [{ revoked_certs: [entry("1", "today")] }, "must be a timestamp"],
    [{ extensions: [{ id: "2.5.29.20", value: "BQA=" }] }, "is generated"],
    [{ extensions: [{ id: "2.999.1", value: "BQA" }] }, "must be base64"],
    [{ extensions: [{ id: "2.999.1" }] }, "must be base64"],
    [{ crl_number: -1 }, "0 or greater"],
    [{ delta_crl_base_number: -2 }, "-1 or greater"],
    [{ next_update: 0 }, "greater than 0"],
    [{ format: "pem_bundle" }, "format must be"],
  ])("is refused with %j", async (body, reason) => {
    expect(await (await PkiMount.withRoot()).mount.error(SIGN, body)).toContain(reason);
  });
});
