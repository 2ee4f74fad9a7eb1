import { readCrl, revokedMsOf } from "@strongroom/x509";
import { describe, expect, it } from "vitest";
import { PkiMount } from "../testing/pki-mount.ts";

const TIME = "2020-02-03T04:05:06Z";

/** `old` has issued `leaf`. `mount` has its CA with the key. */
async function moved() {
  const { mount: old, root } = await PkiMount.withRoot();
  const mount = new PkiMount();
  await mount.ok("POST issuers/import/bundle", { pem_bundle: `${root.certificate}\n${root.private_key}` });
  return { mount, root, leaf: await old.issue() };
}

describe("certs/import", () => {
  it("keeps the first time of a revocation, also of a certificate that is known only by its number", async () => {
    const { mount, leaf } = await moved();
    for (const revocation_time of [undefined, TIME, "2021-01-01T00:00:00Z", undefined]) {
      await mount.ok("POST certs/import", { certificate: leaf.certificate, revocation_time });
    }
    await mount.ok("POST certs/import", { serial_number: "0a:0b", revocation_time: TIME });
    expect(await mount.ok(`GET cert/${leaf.serial_number}`)).toMatchObject({ revocation_time_rfc3339: TIME });
    expect(readCrl(await mount.bytes("GET crl")).entries.map(revokedMsOf)).toEqual([
      Date.parse(TIME),
      Date.parse(TIME),
    ]);
  });

  it("stops a revoked issuer", async () => {
    const { mount, root } = await moved();
    await mount.ok("POST certs/import", { certificate: root.certificate, revocation_time: TIME });
    expect(await mount.ok("GET issuer/default")).toMatchObject({
      revoked: true,
      usage: "crl-signing,ocsp-signing,read-only",
    });
  });

  it("refuses a certificate of another CA, and incomplete requests", async () => {
    const [{ mount }, { leaf }] = [await moved(), await moved()];
    expect(await mount.error("POST certs/import", { certificate: leaf.certificate })).toContain(
      "no issuer of this mount",
    );
    expect(await mount.error("POST certs/import", {})).toContain("either");
    expect(await mount.error("POST certs/import", { serial_number: "0a" })).toContain("needs revocation_time");
    expect(await mount.error("POST certs/import", { serial_number: "0a", revocation_time: "today" })).toContain(
      "timestamp",
    );
  });
});
