/** Logins with the certificates, revocation lists and OCSP responses that the openssl program makes. */
import { buffer } from "node:stream/consumers";
import { afterAll, beforeEach, describe, expect, it } from "vitest";
import { type LoginMount, openMount, serve } from "../../quick/logins/login-mount.ts";
import { CA, type Issued, Openssl } from "./openssl.ts";

const INVALID = "invalid certificate or no client certificate supplied";
const openssl = new Openssl();
const root = openssl.issue("/CN=root", { extensions: [CA] });
const web = openssl.issue("/CN=web", { by: root });
const sibling = openssl.issue("/CN=web", { by: root });
let mount: LoginMount;

const login = (...chain: Issued[]) =>
  mount.login("login", { clientCertificates: () => chain.map(({ x509 }) => x509.raw) });

afterAll(() => openssl.close());
beforeEach(async () => {
  mount = await openMount("cert");
  // Past the start of the certificates that the test is going to make.
  mount.time.advance(600_000);
  await mount.write("certs/shop", { certificate: root.cert });
});

describe("a chain", () => {
  it("is no longer than its CAs allow, and may use RSA-PSS and Ed25519", async () => {
    const upper = openssl.issue("/CN=upper", { by: root, extensions: [`${CA},pathlen:1`], flags: "-newkey rsa:2048" });
    const lower = openssl.issue("/CN=lower", {
      by: upper,
      extensions: [CA],
      flags: "-newkey ed25519 -sigopt rsa_padding_mode:pss",
    });
    const lowest = openssl.issue("/CN=lowest", { by: lower, extensions: [CA] });
    await login(openssl.issue("/CN=leaf", { by: lower }), upper, lower);
    await expect(login(openssl.issue("/CN=leaf", { by: lowest }), lowest, lower, upper)).rejects.toThrow(INVALID);
  });
});

describe("a revocation", () => {
  it.each(["delta", "partial"])("is read from a complete list, and outlasts a %s one", async (kind) => {
    let served = openssl.crl(root, [web]);
    await mount.write("crls/root", { url: await serve((_request, response) => response.end(served)) });
    served = openssl.crl(root, [], `-crlexts ${kind}`);
    mount.time.advance(300_000);
    await mount.runJobs();
    await expect(login(web)).rejects.toThrow("revoked");
    await login(sibling);
  });

  it.each(["issuer", "delegate"])("is read from an OCSP response that the %s signs", async (kind) => {
    const extensions = ["extendedKeyUsage=OCSPSigning"];
    const signer = kind === "issuer" ? root : openssl.issue("/CN=responder", { by: root, extensions });
    const respond = (body: Uint8Array) =>
      openssl.ocspResponse(body, { issuer: root, signer, good: [web], revoked: [sibling] });
    const url = await serve((request, response) => void buffer(request).then((body) => response.end(respond(body))));
    await mount.write("certs/shop", { ocsp_enabled: true, ocsp_servers_override: url });
    await login(web);
    await expect(login(sibling)).rejects.toThrow("revoked");
  });
});
