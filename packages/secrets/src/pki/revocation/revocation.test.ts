import { toPem } from "@strongroom/x509/pem";
import { crlContents } from "@strongroom/x509/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { PkiMount } from "../testing/pki-mount.ts";
import { privateKeyOfField } from "../x509/parse.ts";

const HOUR_MS = 3_600_000;

const crlOf = async (mount: PkiMount, path = "crl"): Promise<string> => (await mount.ok(`GET issuer/root/${path}`)).crl;

describe("revoke", () => {
  it("keeps the first time, and ignores an expired certificate", async () => {
    const { mount, root } = await PkiMount.withRoot();
    const [leaf, expired] = [await mount.revoked(), await mount.issue()];
    const first = { revocation_time: mount.nowMs / 1000 };
    mount.nowMs += 2 * HOUR_MS;
    expect(
      await mount.data("POST revoke", { serial_number: leaf.serial_number.replaceAll(":", "-").toUpperCase() }),
    ).toMatchObject(first);
    expect((await mount.ask("POST revoke", { certificate: expired.certificate })).warnings[0]).toContain(
      "already expired",
    );
    expect(await mount.error("POST revoke", { serial_number: root.serial_number })).toContain("not allowed");
    expect(crlContents(await crlOf(mount)).serials).toEqual([leaf.serial_number]);
  });

  it("takes a certificate that was not stored, if an issuer of the mount signed it", async () => {
    const [{ mount }, { mount: other }] = [await PkiMount.withRoot(), await PkiMount.withRoot()];
    await mount.ok("PATCH roles/any", { no_store: true });
    const { certificate, serial_number } = await mount.issue();
    expect(await mount.error("POST revoke", { serial_number })).toContain("not found");
    expect(await other.error("POST revoke", { certificate })).toContain("no issuer of this mount");
    await mount.ok("POST revoke", { certificate });
    expect(crlContents(await crlOf(mount)).serials).toEqual([serial_number]);
  });

  it("with a key refuses another key, even one that states the certificate's public key", async () => {
    const { mount } = await PkiMount.withRoot();
    const [leaf, other] = [await mount.issue(), await mount.issue()];
    const mixed = Buffer.concat([
      privateKeyOfField(other.private_key).der.subarray(0, -65),
      privateKeyOfField(leaf.private_key).der.subarray(-65),
    ]);
    for (const private_key of [other.private_key, toPem("EC PRIVATE KEY", mixed)]) {
      expect(await mount.error("POST revoke-with-key", { serial_number: leaf.serial_number, private_key })).toContain(
        "does not match",
      );
    }
  });
});

describe("a CRL", () => {
  it("is replaced before it expires", async () => {
    const { mount } = await PkiMount.withRoot();
    for (let day = 0; day < 5; day++) {
      mount.nowMs += 24 * HOUR_MS;
      await mount.tick();
      expect(crlContents(await crlOf(mount)).nextUpdateMs).toBeGreaterThan(mount.nowMs + 24 * HOUR_MS);
    }
  });

  it("is empty while it is disabled, and loses nothing", async () => {
    const { mount } = await PkiMount.withRoot();
    await mount.ok("POST config/crl", { disable: true });
    const { serial_number } = await mount.revoked();
    expect(crlContents(await crlOf(mount)).serials).toEqual([]);
    await mount.ok("POST config/crl", { disable: false });
    expect(crlContents(await crlOf(mount)).serials).toEqual([serial_number]);
  });

  it("gets a higher number with every change and keeps its entries, in any order of operations", async () => {
    const { mount } = await PkiMount.withRoot();
    const steps = [
      () => mount.revoked(),
      () => mount.revoked(),
      () => mount.ok("GET crl/rotate"),
      () => mount.ok("GET crl/rotate-delta"),
      () => mount.ok("POST config/crl", { auto_rebuild: true }),
      () => mount.ok("POST config/crl", { auto_rebuild: false }),
      () => mount.ok("PATCH issuer/root", {}),
    ];
    let before = crlContents(await crlOf(mount));
    for (const step of fc.sample(fc.constantFrom(...steps), { seed: 1, numRuns: 80 })) {
      mount.nowMs += 1000;
      await step();
      mount.restart();
      const after = crlContents(await crlOf(mount));
      if (after.number <= before.number) expect(after).toEqual(before);
      expect(after.serials).toEqual(expect.arrayContaining(before.serials));
      before = after;
    }
  });
});

describe("max_crl_entries", () => {
  it("stops the CRL, never a revocation", async () => {
    const { mount } = await PkiMount.withRoot();
    await mount.ok("POST config/crl", { max_crl_entries: 1 });
    await mount.revoked();
    expect(crlContents((await mount.ok("GET cert/crl")).certificate).serials).toHaveLength(1);
    await mount.revoked();
    expect(await mount.error("GET cert/crl")).toContain("more than 1 entries: raise max_crl_entries");
    await mount.ok("POST config/crl", { max_crl_entries: -1 });
    expect(crlContents((await mount.ok("GET cert/crl")).certificate).serials).toHaveLength(2);
  });
});
