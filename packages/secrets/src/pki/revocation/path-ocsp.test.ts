import { X509Certificate } from "node:crypto";
import { isSignedBy } from "@strongroom/x509";
import { newOcspRequest, ocspContents } from "@strongroom/x509/testing";
import { describe, expect, it } from "vitest";
import { START_MS } from "../../testing/test-mount.ts";
import { PkiMount, type Reply } from "../testing/pki-mount.ts";

const UNAUTHORIZED = { status: 401, body: Uint8Array.of(0x30, 3, 10, 1, 6) };
const MALFORMED = { status: 400, body: Uint8Array.of(0x30, 3, 10, 1, 1) };

const about = (leaf: Reply, nonce?: string) => newOcspRequest(leaf.issuing_ca, [leaf.certificate], nonce);
const keyOf = ({ certificate }: Reply) => new X509Certificate(certificate).publicKey;

describe("the OCSP responder", () => {
  it("answers each question of a request, by POST and by GET, and signs the client's nonce", async () => {
    const { mount, root } = await PkiMount.withRoot();
    const leaves = [await mount.issue(), await mount.revoked()].map(({ certificate }) => certificate);
    const request = newOcspRequest(root.certificate, leaves, "0404c0ffee00");
    const times = { thisUpdateMs: START_MS, nextUpdateMs: START_MS + 12 * 3_600_000 };
    for (const response of [
      await mount.bytes("POST ocsp", request),
      // The listener rewrites two slashes in a row.
      await mount.bytes(`GET ocsp/${request.toString("base64").replaceAll("//", "__")}`),
    ]) {
      const { signed, statuses } = ocspContents(response);
      expect(statuses).toEqual(["good", "revoked"].map((status) => ({ status, ...times })));
      expect(isSignedBy(signed, keyOf(root))).toBe(true);
      expect(Buffer.from(signed).toString("hex")).toContain("0404c0ffee00");
    }
    await mount.ok("POST config/crl", { ocsp_expiry: "0" });
    expect(ocspContents(await mount.bytes("POST ocsp", request)).statuses[0]?.nextUpdateMs).toBe(undefined);
  });

  it("signs with the issuer in question, and with the default one that it does not know another", async () => {
    const { mount, root } = await PkiMount.withRoot();
    const namesake = await mount.root({ issuer_name: "namesake" });
    const renamed = await new PkiMount().root();
    const other = await PkiMount.withRoot();
    await other.mount.ok("POST keys/import", { pem_bundle: root.private_key, key_name: "same" });
    await other.mount.ok("POST root/generate/existing", {
      common_name: "Else",
      key_ref: "same",
      issuer_name: "else",
      ttl: "9h",
    });
    for (const [leaf, status, signer] of [
      [await mount.issue({}, "issuer/namesake/issue/any"), "good", namesake],
      [renamed, "unknown", root],
      [await other.mount.issue({}, "issuer/else/issue/any"), "unknown", root],
    ] as const) {
      const { signed, statuses } = ocspContents(await mount.bytes("POST ocsp", about(leaf)));
      expect([statuses.map((each) => each.status), isSignedBy(signed, keyOf(signer))]).toEqual([[status], true]);
    }
  });

  it.each([
    ["POST config/crl", { ocsp_disable: true }],
    ["PATCH issuer/root", { usage: "crl-signing" }],
    ["DELETE root", {}],
  ])("is unauthorized after %s", async (change, body) => {
    const { mount } = await PkiMount.withRoot();
    const request = about(await mount.issue());
    await mount.ok(change, body);
    expect(await mount.respond("POST ocsp", request)).toMatchObject(UNAUTHORIZED);
  });

  it("calls a request malformed if it is empty, too large, cut off, or has an unknown hash", async () => {
    const { mount, root } = await PkiMount.withRoot();
    const leaf = await mount.issue();
    const nonce = (bytes: number) => `0481${bytes.toString(16)}${"00".repeat(bytes)}`;
    const changed = (from: string, to: string) => Buffer.from(about(leaf).toString("hex").replace(from, to), "hex");
    expect(await mount.respond("POST ocsp", about(leaf, nonce(128)))).toMatchObject({ status: 200 });
    for (const request of [
      about(leaf, nonce(129)),
      about(leaf).subarray(0, -1),
      changed("2b0e03021a", "2b0e03021b"),
      changed("05000414", "05000314"),
      newOcspRequest(root.certificate, []),
      newOcspRequest(root.certificate, Array(30).fill(leaf.certificate)),
    ]) {
      expect(await mount.respond("POST ocsp", request)).toMatchObject(MALFORMED);
    }
  });
});
