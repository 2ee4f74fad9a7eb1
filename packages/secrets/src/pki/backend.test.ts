import { backendSuite } from "@strongroom/logical/testing";
import { describe, expect, it } from "vitest";
import { pkiFactory } from "./backend.ts";
import { csrFor, PkiMount } from "./testing/pki-mount.ts";

const backend = pkiFactory.create({ type: "pki", options: new Map() });

describe("the pki engine", () => {
  it("complies with the contract of backends", async () => {
    const samples = [
      { operation: "update", path: "roles/web", body: '{"allowed_domains":"example.com"}' },
      { operation: "list", path: "roles/" },
      { operation: "update", path: "config/crl", body: '{"expiry":"1h"}' },
    ] as const;
    for (const { name, run } of backendSuite({ backend, samples }))
      await expect(Promise.resolve().then(run), name).resolves.toBeUndefined();
  });

  it("accepts no write without a token, except from OCSP and ACME", () => {
    const open = backend.paths.filter(({ access, pattern }) => access === "login" && !/^ocsp$|acme\//.test(pattern));
    expect(new Set(open.flatMap(({ operations }) => Object.keys(operations)))).toEqual(new Set(["read", "list"]));
  });

  it.each([
    "root/generate/existing",
    "root/sign-intermediate",
    "issue/any",
    "sign-verbatim",
    "issuer/default",
    "issuer/root/sign-revocation-list",
    "revoke-with-key",
  ])("answers odd values in each field of %s without an internal error", async (path) => {
    const { mount } = await PkiMount.withRoot();
    const valid = { common_name: "a.test", csr: csrFor("/CN=a.test") };
    const rows = new Map(mount.storage.rows);
    for (const field of Object.keys(backend.route(path)?.route.fields ?? {})) {
      for (const value of ["a//é\0", -2, 9e9, [""], [{}]]) {
        expect([200, 400], field).toContain((await mount.ask(`POST ${path}`, { ...valid, [field]: value })).status);
        for (const [name, row] of rows) mount.storage.rows.set(name, row);
      }
    }
  });

  it("lists certificates in pages", async () => {
    const { mount, root } = await PkiMount.withRoot();
    const serials = [root.serial_number];
    while (serials.length < 140) serials.push((await mount.issue()).serial_number);
    const listed: string[] = [];
    while (listed.length < 140)
      listed.push(...(await mount.ok("LIST certs/", undefined, { after: listed.at(-1) ?? "", limit: "2" })).keys);
    expect(listed).toEqual(serials.sort());
  });
});
