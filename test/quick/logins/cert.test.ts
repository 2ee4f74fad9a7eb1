import { buffer } from "node:stream/consumers";
import { CA, type Issued, newCertificate, newCrl, newOcspResponse } from "@strongroom/x509/testing";
import fc from "fast-check";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { type LoginMount, openMount, serve } from "./login-mount.ts";

const MINUTE_MS = 60_000;
const INVALID = "invalid certificate or no client certificate supplied";
const root = newCertificate("/CN=root", { extensions: [CA] });
const web = newCertificate("/O=Payments/OU=shop/CN=web", {
  by: root,
  serial: 255,
  extensions: [
    "subjectAltName=DNS:web.shop.test,email:ops@shop.test,URI:spiffe://shop.test/web",
    "extendedKeyUsage=clientAuth",
    "subjectKeyIdentifier=0a0b",
    "2.999.1=ASN1:UTF8String:blue",
  ],
});
const sibling = newCertificate("/CN=web", { by: root });
let mount: LoginMount;

const showing = (...chain: Issued[]) => ({ clientCertificates: () => chain.map(({ x509 }) => x509.raw) });
const login = (...chain: Issued[]) => mount.login("login", showing(...chain));

beforeEach(async () => {
  mount = await openMount("cert");
  // Past the start of the certificates that the test is going to make.
  mount.time.advance(10 * MINUTE_MS);
  await mount.write("certs/shop", { certificate: root.cert, policies: "app" });
});

describe("a certificate login", () => {
  it("takes the first role that admits the certificate, or the named one", async () => {
    await mount.write("certs/a", { certificate: root.cert, allowed_common_names: "db" });
    await mount.write("certs/shop", { allowed_metadata_extensions: "2.999.1,2.999.2" });
    expect(await login(web)).toMatchObject({
      policies: ["app", "default"],
      metadata: {
        cert_name: "shop",
        common_name: "web",
        serial_number: "255",
        subject_key_id: "0a:0b",
        "2-999-1": "blue",
      },
    });
    await expect(mount.login("login", { ...showing(web), body: { name: "A" } })).rejects.toThrow("constraints");
    await expect(login()).rejects.toThrow(INVALID);
    mount.time.skip(30 * 24 * 60 * MINUTE_MS);
    await expect(login(web)).rejects.toThrow(INVALID);
  });

  it("judges a certificate by the present while the log time is ahead", async () => {
    const monthMs = 30 * 24 * 60 * MINUTE_MS;
    mount.time.jumpWall(monthMs);
    await mount.write("certs/shop", { policies: "app" });
    await expect(login(web)).rejects.toThrow(INVALID);
    mount.time.jumpWall(-monthMs);
    expect(mount.world.store.logTimeMs()).toBeGreaterThan(web.x509.validToDate.getTime());
    await login(web);
  });

  it.each([
    ["allowed_names", "*@shop.test", "shop"],
    ["allowed_common_names", "db,w*", "web.shop.test"],
    ["allowed_dns_sans", "*.shop.test", "web"],
    ["allowed_email_sans", "ops@*", "web.shop.test"],
    ["allowed_uri_sans", "spiffe://shop.test/*", "spiffe://shop.test"],
    ["allowed_organizations", "Pay*", "shop"],
    ["allowed_organizational_units", "shop", "web"],
    ["required_extensions", "2.999.1:b*,hex:2.5.29.14:04020A0B", "2.999.1:blue,2.999.2:*"],
  ])("checks %s", async (field, matching, other) => {
    await mount.write("certs/shop", { [field]: matching });
    await login(web);
    await mount.write("certs/shop", { [field]: other });
    await expect(login(web)).rejects.toThrow("failed to match all constraints");
  });

  it("refuses all logins of a role with a malformed required extension, and serves other roles", async () => {
    await mount.write("certs/shop", { required_extensions: "x" });
    await expect(login(web)).rejects.toThrow("required_extensions");
    const { certificate } = (await mount.read("certs/shop")) as { certificate: string };
    await mount.write("certs/web", { certificate });
    await login(web);
  });

  it.each(["ocsp_servers_override", "ocsp_ca_certificates"])("keeps a useless %s only without OCSP", async (field) => {
    await mount.write("certs/shop", { ocsp_enabled: false, ocsp_servers_override: "http://127.0.0.1:1", [field]: "x" });
    await expect(mount.write("certs/shop", { ocsp_enabled: true, ocsp_fail_open: true })).rejects.toThrow(field);
  });

  it("names a refused certificate only with enable_metadata_on_failures", async () => {
    await mount.write("certs/shop", { allowed_common_names: "db" });
    await expect(login(web)).rejects.toThrow(/login certificate$/);
    await mount.write("config", { enable_metadata_on_failures: true });
    await expect(login(web)).rejects.toThrow('(common_name="web" serial_number="255" subject_key_id="0a:0b" authority');
  });

  it("takes ocsp_ca_certificates in base64, and shows them as they were written", async () => {
    for (const text of [
      Buffer.from(root.cert).toString("base64"),
      root.cert,
      root.cert.replace(/-----[A-Z ]+-----/g, ""),
    ]) {
      await mount.write("certs/shop", { ocsp_ca_certificates: text });
      await mount.write("certs/shop", { ttl: 60 });
      expect(await mount.read("certs/shop")).toMatchObject({ ocsp_ca_certificates: text });
    }
  });

  it("with a trusted client certificate admits no other (CVE-2024-2048, CVE-2025-6037)", async () => {
    await mount.write("certs/shop", { certificate: web.cert + root.cert });
    await login(web);
    for (const other of [
      sibling,
      newCertificate("/OU=shop/CN=web", { serial: 255 }),
      newCertificate("/CN=admin", { serial: 255, key: web.key }),
      newCertificate("/CN=admin", { by: web }),
    ]) {
      await expect(login(other, web, root)).rejects.toThrow(INVALID);
    }
  });

  it("counts once against the rate limit of its role, named or not", async () => {
    const quota = { path: "auth/it", role: "shop", rate: 4, interval: "1h" };
    await mount.world.call("update", "sys/quotas/rate-limit/shop", { body: quota });
    const named = (name: string) => mount.login("login", { ...showing(web), body: { name } });
    // The first logins conflict over the new entity, so their transactions run again.
    await Promise.all([login(web), login(web), login(web), named("shop")]);
    await expect(login(web)).rejects.toThrow("rate limit quota exceeded");
    await expect(named("shop")).rejects.toThrow("rate limit quota exceeded");
    await mount.write("certs/a", { certificate: root.cert });
    expect((await login(web)).metadata).toMatchObject({ cert_name: "a" });
  });

  it("refuses a certificate with any changed byte", async () => {
    const { raw } = web.x509;
    const changes = fc.asyncProperty(fc.nat(raw.length - 1), fc.integer({ min: 1, max: 255 }), async (at, mask) => {
      const changed = raw.map((byte, i) => (i === at ? byte ^ mask : byte));
      await expect(mount.login("login", { clientCertificates: () => [changed] })).rejects.toMatchObject({
        status: 400,
      });
    });
    await fc.assert(changes, { seed: 1, numRuns: 200 });
  });

  it("that a move has brought is renewed only with the same certificate", async () => {
    const token = await mount.moved(await login(web));
    await mount.renew({ token, ...showing(web) });
    await expect(mount.renew({ token, ...showing(sibling) })).rejects.toThrow("not matching");
  });

  it("is renewed only with the same certificate (CVE-2026-39388)", async () => {
    const { token } = await login(web);
    await mount.renew({ token, ...showing(web) });
    await expect(mount.renew({ token, ...showing(sibling) })).rejects.toThrow("not matching");
    await expect(mount.renew({ token })).rejects.toThrow(INVALID);
    await mount.write("config", { disable_binding: true });
    await mount.renew({ token });
    await mount.write("certs/shop", { policies: "reader" });
    await expect(mount.renew({ token })).rejects.toThrow("policies have changed");
  });
});

describe("the certificates of a role", () => {
  it("may be indented or carry trust settings, but none may be cut off", async () => {
    for (const certificate of [
      `# root\n${root.cert.replaceAll("\n", "\n  ")}`,
      root.cert.replaceAll("CERT", "TRUSTED CERT"),
    ]) {
      await mount.write("certs/shop", { certificate });
      expect((await login(web)).policies).toContain("app");
    }
    await expect(mount.write("certs/shop", { certificate: root.cert + web.cert.slice(0, 200) })).rejects.toThrow(
      "CERTIFICATE is damaged or cut off",
    );
  });
});

describe("a chain", () => {
  const through = (extensions: readonly string[], own: readonly string[] = [], more = {}) => {
    const middle = newCertificate("/CN=middle", { by: root, extensions });
    return login(newCertificate("/CN=leaf", { by: middle, extensions: own, ...more }), sibling, middle);
  };

  it("needs CAs that may issue certificates for clients", async () => {
    await through([CA]);
    await expect(through([])).rejects.toThrow(INVALID);
    await expect(through([CA], [], { digest: "sha1" })).rejects.toThrow(INVALID);
    await expect(through([CA, "keyUsage=digitalSignature"])).rejects.toThrow(INVALID);
    for (const extension of ["extendedKeyUsage=serverAuth", "2.999.1=critical,ASN1:NULL"]) {
      await expect(through([CA, extension])).rejects.toThrow(INVALID);
      await expect(through([CA], [extension])).rejects.toThrow(INVALID);
    }
  });

  it("that is refused has a reason", async () => {
    const middle = newCertificate("/CN=middle", { by: root, extensions: [CA] });
    await expect(login(newCertificate("/CN=leaf", { by: middle }))).rejects.toThrow("must also send its intermediate");
    await expect(through([CA], ["extendedKeyUsage=serverAuth"])).rejects.toThrow("the certificate is not for clients");
    await expect(through([CA, "2.999.1=critical,ASN1:NULL"])).rejects.toThrow('"middle" has the unknown critical');
    mount.time.skip(31 * 24 * 60 * MINUTE_MS);
    await expect(login(web)).rejects.toThrow(`${INVALID}: the certificate has expired`);
  });

  it("may have critical policy constraints, and has a common policy if they require one", async () => {
    await through([CA, "policyConstraints=critical,inhibitPolicyMapping:0", "inhibitAnyPolicy=critical,0"]);
    const requiring = [CA, "policyConstraints=critical,requireExplicitPolicy:0", "certificatePolicies=2.999.1"];
    await through(requiring, ["certificatePolicies=2.999.1"]);
    await expect(through(requiring, ["certificatePolicies=2.999.2"])).rejects.toThrow("requires a certificate policy");
    await expect(through(requiring)).rejects.toThrow("requires a certificate policy");
  });

  it("does not end at a look-alike of the trusted CA", async () => {
    const forged = newCertificate("/CN=root", { extensions: [CA] });
    await expect(login(newCertificate("/CN=web", { by: forged }), forged)).rejects.toThrow(INVALID);
  });

  it.each([
    ["permitted;DNS:shop.test", "DNS:a.SHOP.test", "DNS:a.shop.test,DNS:myshop.test"],
    ["permitted;DNS:shop.test", "DNS:shop.test", "DNS:bank.test@shop.test"],
    ["excluded;DNS:.shop.test", "DNS:shop.test", "DNS:a.shop.test."],
    ["permitted;email:shop.test", "email:a@shop.test", "email:a@b.shop.test"],
    ["permitted;URI:shop.test", "URI:spiffe://shop.test/a", "URI:spiffe://bank.test/shop.test"],
    ["excluded;IP:2001:db8::/ffff:ffff::", "IP:2001:db9::1,IP:10.0.0.1", "IP:2001:db8::1"],
    ["permitted;IP:10.0.0.0/255.0.0.0", "IP:10.1.2.3", "IP:11.1.2.3"],
  ])("keeps to the name constraint %s", async (constraint, inside, outside) => {
    const extensions = [CA, `nameConstraints=critical,${constraint}`];
    await through(extensions, [`subjectAltName=${inside}`]);
    await expect(through(extensions, [`subjectAltName=${outside}`])).rejects.toThrow(INVALID);
  });
});

describe("a revocation list", () => {
  it("refuses logins and renewals on a node that has never read it (CVE-2022-41316)", async () => {
    const { token } = await login(web);
    const middle = newCertificate("/CN=middle", { by: root, extensions: [CA] });
    await mount.write("crls/other", { crl: newCrl(middle, [sibling]) });
    await mount.write("crls/root", { crl: newCrl(root, [web, middle]) });
    await expect(mount.write("crls/root", { crl: web.x509.raw.toString("base64") })).rejects.toThrow(
      "failed to parse CRL",
    );
    expect(await mount.read("crls/root")).toMatchObject({ serials: { 255: {} } });
    await expect(login(web)).rejects.toThrow("revoked");
    await expect(mount.renew({ token, ...showing(web) })).rejects.toThrow("revoked");
    await expect(login(newCertificate("/CN=leaf", { by: middle }), middle)).rejects.toThrow("revoked");
    await login(sibling);
  });

  it("is reloaded from its URL, but never replaced by a forged or older one", async () => {
    const old = newCrl(root, [], { fromMs: Date.UTC(2020, 0) });
    let served = old;
    await mount.write("crls/root", { url: await serve((_request, response) => response.end(served)) });
    await login(web);
    for (served of [newCrl(root, [web]), old, newCrl(newCertificate("/CN=root", { extensions: [CA] }), []), ""]) {
      mount.time.advance(5 * MINUTE_MS);
      await mount.runJobs();
      await expect(login(web)).rejects.toThrow("revoked");
    }
  });

  it.each([
    ["delta", "2.5.29.27=critical,DER:020101"],
    ["partial", "2.5.29.28=critical,DER:30038201ff"],
  ])("is not replaced by a %s list of the same issuer", async (_kind, extension) => {
    let served = newCrl(root, [web]);
    await mount.write("crls/root", { url: await serve((_request, response) => response.end(served)) });
    served = newCrl(root, [], { extensions: [extension] });
    mount.time.advance(5 * MINUTE_MS);
    await mount.runJobs();
    await expect(login(web)).rejects.toThrow("revoked");
  });
});

describe("OCSP", () => {
  type Respond = (request: Uint8Array) => Uint8Array;
  const honest = (request: Uint8Array, signer = root) =>
    newOcspResponse(request, { signer, good: [web], revoked: [sibling] });

  async function respondWith(...responders: Respond[]): Promise<void> {
    const start = (respond: Respond) =>
      serve((request, response) => void buffer(request).then((body) => response.end(respond(body))));
    await mount.write("certs/shop", {
      ocsp_enabled: true,
      ocsp_servers_override: await Promise.all(responders.map(start)),
    });
  }

  it("is turned on by a role's first responder, and stays off where it was off beside one", async () => {
    const ocsp_servers_override = await serve(
      (request, response) => void buffer(request).then((body) => response.end(honest(body))),
    );
    await mount.write("certs/shop", { ocsp_servers_override });
    await expect(login(sibling)).rejects.toThrow("revoked");
    await mount.write("certs/shop", { ocsp_enabled: false });
    await mount.write("certs/shop", { ocsp_servers_override });
    await login(sibling);
  });

  it("asks the issuer's responder once in five minutes", async () => {
    const delegate = newCertificate("/CN=responder", { by: root, extensions: ["extendedKeyUsage=OCSPSigning"] });
    const respond = vi.fn<Respond>((request) => honest(request, delegate));
    await respondWith(respond);
    for (let i = 0; i < 3; i++) {
      await login(web);
      mount.time.advance(3 * MINUTE_MS);
    }
    expect(respond).toHaveBeenCalledTimes(2);
    await expect(login(sibling)).rejects.toThrow("revoked");
  });

  it("refuses a response of another signer, for another certificate, or of an earlier time (CVE-2024-2660)", async () => {
    await respondWith((request) => honest(request, web));
    await expect(login(web)).rejects.toThrow("not signed by the issuer");
    let replayed: Uint8Array | undefined;
    await respondWith((request) => (replayed ??= honest(request)));
    await login(web);
    await expect(login(sibling)).rejects.toThrow("no status of this certificate");
    mount.time.advance(120 * MINUTE_MS);
    await expect(login(web)).rejects.toThrow("not current");
  });

  it("tries the next responder, and fails open only if the role says so", async () => {
    await respondWith(() => Uint8Array.of(0x30, 0), honest);
    await login(web);
    await mount.write("certs/shop", { ocsp_query_all_servers: true });
    await expect(login(web)).rejects.toThrow("status of the certificate is unknown");
    await mount.write("certs/shop", { ocsp_fail_open: true });
    await login(web);
    await expect(login(sibling)).rejects.toThrow("revoked");
  });
});
