/** A certificate authority on three nodes: any node issues, revokes, and serves the CRL and OCSP. */
import { readFileSync } from "node:fs";
import type { LocalCluster } from "@strongroom/cli";
import { sendHttp } from "@strongroom/logical/http";
import { openssl, type Reply, readCrl } from "@strongroom/secrets/testing";
import { describe, expect, it } from "vitest";
import { threeNodes } from "../three-nodes.ts";

let cluster: LocalCluster;
let root = "";

async function post(index: number, path: string, body: object = {}): Promise<Reply & { lease_id: string }> {
  const { status, json, text } = await cluster.request(index % 3, { method: "POST", path, body: JSON.stringify(body) });
  expect(status, text).toBeLessThan(300);
  return { ...(json?.data as unknown as Reply), lease_id: String(json?.["lease_id"]) };
}

function withoutToken(index: number, path: string, more: { body?: Uint8Array; headers?: Record<string, string> } = {}) {
  const url = `${cluster.nodes[index]?.apiAddress}/v1/pki/${path}`;
  const tls = { ca: readFileSync(cluster.caCertificateFile, "utf8") };
  return sendHttp({ method: more.body ? "POST" : "GET", url, tls, signal: AbortSignal.timeout(60_000), ...more });
}

const issue = (index: number, role = "web") => post(index, `pki/issue/${role}`, { common_name: "www.example.com" });
const crlAt = async (index: number) => readCrl(Buffer.from((await withoutToken(index, "crl/pem")).body).toString());

threeNodes(async (up) => {
  cluster = up;
  await post(0, "sys/mounts/pki", { type: "pki", config: { passthrough_request_headers: ["If-Modified-Since"] } });
  root = (await post(1, "pki/root/generate/internal", { common_name: "Cluster Root" })).certificate;
  const role = { allow_any_name: true, key_type: "ec", ttl: "1h" };
  await post(2, "pki/roles/web", role);
  await post(2, "pki/roles/leased", { ...role, generate_lease: true });
});

describe("a certificate authority of a cluster", () => {
  it("serves the same CRL at every node, with every acknowledged revocation", async () => {
    for (const index of [0, 1, 2]) expect((await crlAt(index)).serials).toEqual([]);
    const serials = await Promise.all(Array.from({ length: 40 }, async (_, i) => (await issue(i)).serial_number));
    await Promise.all([...serials, ...serials].map((serial_number, i) => post(i, "pki/revoke", { serial_number })));
    const crl = await crlAt(0);
    expect(crl.serials).toEqual(serials.sort());
    expect([await crlAt(1), await crlAt(2)]).toEqual([crl, crl]);
  });

  it("answers If-Modified-Since", async () => {
    const statusSince = async (ms: number) =>
      (await withoutToken(0, "crl", { headers: { "if-modified-since": new Date(ms).toUTCString() } })).status;
    expect([await statusSince(0), await statusSince(Date.now() + 60_000)]).toEqual([200, 304]);
  });

  it("answers OCSP by POST, and by GET with slashes in the request", async () => {
    const { certificate, serial_number } = await issue(0);
    await post(0, "pki/revoke", { serial_number });
    const command = "ocsp -no_nonce -issuer root -cert certificate -serial 0x7fffffffffff";
    const body = Buffer.from(openssl(`${command} -reqout -`, { root, certificate }), "latin1");
    for (const { body: response } of [
      await withoutToken(1, "ocsp", { body, headers: { "content-type": "application/ocsp-request" } }),
      await withoutToken(2, `ocsp/${encodeURIComponent(body.toString("base64"))}`),
      await withoutToken(2, `ocsp/${body.toString("base64")}`),
    ]) {
      expect(openssl(`${command} -CAfile root -respin response`, { root, certificate, response })).toMatch(
        /^certificate: revoked.*: good.*Response verify OK/s,
      );
    }
  });

  it("revokes a certificate with its lease", async () => {
    const { lease_id, serial_number } = await issue(1, "leased");
    await post(2, "sys/leases/revoke", { lease_id, sync: true });
    expect((await crlAt(0)).serials).toContain(serial_number);
  });

  it("keeps the CRL and finishes a tidy operation after the leader is killed", { timeout: 240_000 }, async () => {
    const leader = await cluster.leader();
    const survivor = (leader + 1) % 3;
    const before = await crlAt(leader);
    await post(leader, "pki/tidy", { tidy_revoked_certs: true, page_size: 30, pause_duration: "50ms" });
    await cluster.kill(leader);
    const state = async () =>
      (await cluster.request(survivor, { method: "GET", path: "pki/tidy-status" })).json?.data?.["state"];
    await expect.poll(state, { timeout: 180_000, interval: 250 }).toBe("Finished");
    expect(await crlAt(survivor)).toEqual(before);
  });
});
