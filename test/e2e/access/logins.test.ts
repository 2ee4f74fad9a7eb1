/** `strongroom login` with a browser, a JWT and a client certificate, against three real nodes. */
import { generateKeyPairSync, sign } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { browse, LOOPBACK_CALLBACK, startProvider } from "../../logins/oidc-provider.ts";
import { CA, Openssl } from "../../logins/openssl.ts";
import { threeNodes } from "../three-nodes.ts";

let cluster: LocalCluster;

threeNodes(async (up) => {
  cluster = up;
  for (const type of ["oidc", "jwt", "cert"]) await write(`sys/auth/${type}`, { type });
});

async function write(path: string, body: object): Promise<void> {
  const { status, text } = await cluster.request(0, {
    method: "POST",
    path,
    token: cluster.rootToken,
    body: JSON.stringify(body),
  });
  expect(status, text).toBe(204);
}

/** At another node than the one that was configured. Prints the token's policies. */
function login(args: readonly string[], environment: Readonly<Record<string, string>> = {}) {
  const connection = { VAULT_ADDR: cluster.nodes[1]?.apiAddress ?? "", VAULT_CACERT: cluster.caCertificateFile };
  return run(["login", "-no-store", "-field=policies", ...args], { environment: { ...connection, ...environment } });
}

const LOGGED_IN = { code: 0, out: expect.stringContaining("app") };

describe("strongroom login", { timeout: 120_000 }, () => {
  it.each(["query", "form_post", "device"])("opens the browser and finishes by %s", async (way) => {
    const isDevice = way === "device";
    await write("auth/oidc/config", { ...(await startProvider()), oidc_response_mode: isDevice ? "" : way });
    const role = { user_claim: "sub", allowed_redirect_uris: LOOPBACK_CALLBACK, policies: "app", poll_interval: 1 };
    await write("auth/oidc/role/staff", { ...role, callback_mode: isDevice ? "device" : "client" });
    const browser = join(dirname(cluster.caCertificateFile), `browser-${way}`);
    writeFileSync(browser, '#!/bin/sh\necho "$1" >"$0.part" && mv "$0.part" "$0.url"\n', { mode: 0o755 });
    const result = login(["-method=oidc", "role=staff", "port=0"], {
      BROWSER: browser,
      PATH: process.env["PATH"] ?? "",
    });
    const { url, form } = await browse(await vi.waitFor(() => readFileSync(`${browser}.url`, "utf8"), 60_000));
    if (!isDevice) {
      expect((await fetch(new URL("?state=other&code=x", url))).status).toBe(404);
      expect(await (await fetch(url, form && { method: "POST", body: form })).text()).toContain("accepted");
    }
    expect(await result).toMatchObject(LOGGED_IN);
    await write("auth/oidc/role/staff", { callback_mode: "client", allowed_redirect_uris: "https://app.test" });
    expect((await login(["-method=oidc", "role=staff", "port=0"])).err).toContain("allowed_redirect_uris");
  });

  it("sends a JWT", async () => {
    const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    await write("auth/jwt/config", { jwt_validation_pubkeys: publicKey.export({ type: "spki", format: "pem" }) });
    await write("auth/jwt/role/ci", { role_type: "jwt", user_claim: "sub", bound_subject: "job", policies: "app" });
    const parts = [{ alg: "RS256" }, { sub: "job", iat: Date.now() / 1000 }];
    const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
    const jwt = `${text}.${sign("sha256", Buffer.from(text), privateKey).toString("base64url")}\n`;
    expect(await login(["-method=jwt", "role=ci", `jwt=${jwt}`])).toMatchObject(LOGGED_IN);
  });

  it("shows a client certificate, until it is revoked", async () => {
    const openssl = new Openssl();
    onTestFinished(() => openssl.close());
    const root = openssl.issue("/CN=root", { extensions: [CA] });
    const web = openssl.issue("/CN=web", { by: root });
    await write("auth/cert/certs/web", { certificate: root.cert, policies: "app" });
    const args = ["-method=cert", `-client-cert=${web.certFile}`, `-client-key=${web.keyFile}`];
    // The cluster's time may be a moment behind the start of the certificate.
    await expect.poll(() => login(args), { timeout: 30_000 }).toMatchObject(LOGGED_IN);
    await write("auth/cert/crls/root", { crl: openssl.crl(root, [web]) });
    expect(await login(args)).toMatchObject({ code: 2, err: expect.stringContaining("revoked") });
  });
});
