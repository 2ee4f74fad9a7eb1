import { crlContents } from "@strongroom/x509/testing";
import { describe, expect, it } from "vitest";
import { PkiMount } from "../testing/pki-mount.ts";

const HOUR_MS = 3_600_000;
const ALL = { tidy_cert_store: true, tidy_revoked_certs: true, safety_buffer: "1h", page_size: 5 };
const DONE = { state: "Finished", cert_store_deleted_count: 12, revoked_cert_deleted_count: 12 };

/** Twelve revoked certificates are past the safety buffer. One is within it, and one has not expired. */
async function untidyMount(): Promise<{ mount: PkiMount; kept: string[] }> {
  const { mount } = await PkiMount.withRoot();
  for (let i = 0; i < 12; i++) await mount.revoked();
  const kept = [await mount.revoked({ ttl: "150m" }), await mount.revoked({ ttl: "100h" })];
  mount.nowMs += 3 * HOUR_MS;
  return { mount, kept: kept.map(({ serial_number }) => serial_number).sort() };
}

describe("tidy", () => {
  it("keeps a revoked certificate on the CRL until it has expired", async () => {
    const { mount, kept } = await untidyMount();
    const listed = async () => crlContents((await mount.ok("GET issuer/root/crl")).crl).serials;
    expect(await listed()).toHaveLength(14);
    await mount.ok("POST tidy", ALL);
    expect(await listed()).toEqual(kept);
    expect((await mount.ok("LIST certs/revoked/")).keys).toEqual(kept);
    expect((await mount.ok("LIST certs/")).keys).toHaveLength(3);
  });

  it.each([1, 2, 4, 6])("is finished by the leader if the node dies at step %i", async (step) => {
    const { mount } = await untidyMount();
    let commits = 0;
    mount.beforeCommit = () => {
      if (++commits === step) throw new Error("the node dies");
    };
    await expect(mount.ask("POST tidy", ALL)).rejects.toThrow("the node dies");
    mount.restart();
    await mount.tick();
    expect(await mount.data("GET tidy-status")).toMatchObject(DONE);
  });

  it("pauses, runs once at a time, and can be cancelled", async () => {
    const { mount } = await untidyMount();
    await mount.ok("POST tidy", { ...ALL, pause_duration: "1s" });
    expect((await mount.ask("POST tidy", ALL)).warnings).toEqual(["Tidy operation already in progress."]);
    expect(await mount.error("POST tidy", { ...ALL, tidy_acme: true })).toContain("without tidy_acme is in progress");
    await mount.ok("POST tidy-cancel");
    mount.nowMs += HOUR_MS;
    await mount.tick();
    expect(await mount.data("GET tidy-status")).toMatchObject({ state: "Cancelled", revoked_cert_deleted_count: 0 });
  });

  it("runs on a schedule, and spares the default issuer", async () => {
    const { mount } = await untidyMount();
    await mount.root();
    await mount.ok("POST config/auto-tidy", { ...ALL, enabled: true, tidy_expired_issuers: true });
    await mount.tick();
    await mount.tick();
    expect(await mount.data("GET tidy-status")).toMatchObject(DONE);
    expect((await mount.ok("LIST issuers/")).keys).toHaveLength(2);
    mount.nowMs += 3 * 8760 * HOUR_MS;
    await mount.tick();
    expect((await mount.ok("LIST issuers/")).keys).toEqual([(await mount.ok("GET issuer/root")).issuer_id]);
  });
});
