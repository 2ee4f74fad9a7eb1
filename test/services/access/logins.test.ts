/** `strongroom login` with a browser, a JWT and a client certificate, against three real nodes. */

import { generateKeyPairSync, sign } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { serve, temporaryDirectory } from "@strongroom/network/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { browse, LOOPBACK_CALLBACK, startProvider } from "../../quick/logins/oidc-provider.ts";
import { commandsOf, exampleOf, runScript } from "../docs/guide.ts";
import { CA, Openssl } from "../logins/openssl.ts";
import { environmentAt, threeNodes } from "../three-nodes.ts";

let cluster: LocalCluster;

threeNodes(async (up) => {
  cluster = up;
  for (const type of ["oidc", "cert"]) await write(`sys/auth/${type}`, { type });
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

/** Returns a program for `BROWSER`, and the function that logs in at the address which it was given. */
function newBrowser() {
  const browser = join(temporaryDirectory(), "browser");
  writeFileSync(browser, '#!/bin/sh\necho "$1" >"$0.part" && mv "$0.part" "$0.url"\n', { mode: 0o755 });
  return { browser, visit: async () => browse(await vi.waitFor(() => readFileSync(`${browser}.url`, "utf8"), 60_000)) };
}

const LOGGED_IN = { code: 0, out: expect.stringContaining("app") };

describe("strongroom login", { timeout: 120_000 }, () => {
  it.each(["query", "form_post", "device"])("opens the browser and finishes by %s", async (way) => {
    const isDevice = way === "device";
    await write("auth/oidc/config", { ...(await startProvider()), oidc_response_mode: isDevice ? "" : way });
    const role = { user_claim: "sub", allowed_redirect_uris: LOOPBACK_CALLBACK, policies: "app", poll_interval: 1 };
    await write("auth/oidc/role/staff", { ...role, callback_mode: isDevice ? "device" : "client" });
    const { browser, visit } = newBrowser();
    const result = login(["-method=oidc", "role=staff", "port=0"], {
      BROWSER: browser,
      PATH: process.env["PATH"] ?? "",
    });
    const { url, form } = await visit();
    if (!isDevice) {
      expect((await fetch(new URL("?state=other&code=x", url))).status).toBe(404);
      expect(await (await fetch(url, form && { method: "POST", body: form })).text()).toContain("accepted");
    }
    expect(await result).toMatchObject(LOGGED_IN);
    await write("auth/oidc/role/staff", { callback_mode: "client", allowed_redirect_uris: "https://app.test" });
    expect((await login(["-method=oidc", "role=staff", "port=0"])).err).toContain("allowed_redirect_uris");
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

describe("the guide", { timeout: 120_000 }, () => {
  it("of JWTs admits a job of a release branch", async () => {
    const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    const { url: iss } = await serve((_request, response) => {
      response.end(
        JSON.stringify({ issuer: iss, jwks_uri: `${iss}/keys`, keys: [publicKey.export({ format: "jwk" })] }),
      );
    });
    const claims = { iss, sub: "job", aud: "strongroom", project: "shop", ref: "release-1", iat: Date.now() / 1000 };
    const text = [{ alg: "RS256" }, claims]
      .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
      .join(".");
    const files = { "token.jwt": `${text}.${sign("sha256", Buffer.from(text), privateKey).toString("base64url")}\n` };
    const script = commandsOf("logins/jwt.md", { "https://ci.example.com": iss });
    expect(await runScript(script, { environment: environmentAt(cluster, 1), files })).toMatch(/^policies .*deploy/m);
  });

  it("of OIDC admits a person in the browser", async () => {
    const { oidc_discovery_url, oidc_client_secret } = await startProvider();
    const { browser, visit } = newBrowser();
    const script = commandsOf("logins/oidc.md", {
      "https://id.example.com": oidc_discovery_url,
      "-method=oidc": "-method=oidc port=0",
    });
    const printed = runScript(`strongroom auth disable oidc\n${script}`, {
      environment: { ...environmentAt(cluster, 1), BROWSER: browser },
      files: { "client-secret": oidc_client_secret },
    });
    const [output] = await Promise.all([printed, visit().then(({ url }) => fetch(url))]);
    expect(output).toMatch(/^policies .*staff/m);
    const names = await runScript("strongroom list identity/entity/name", { environment: environmentAt(cluster, 1) });
    expect(names).toMatch(/^\w+@example\.com$/m);
  });

  it("of certificates admits a machine", async () => {
    const options = { environment: environmentAt(cluster, 1), folder: temporaryDirectory() };
    const logIn = exampleOf("logins/cert.md");
    const issue = `openssl req -x509 -newkey ed25519 -nodes -CA ca.pem -CAkey ca.key -keyout web.key -out web.pem -subj /CN=web \
      -addext subjectAltName=DNS:web.shop.example.com -addext extendedKeyUsage=clientAuth -addext basicConstraints=CA:FALSE`;
    await runScript(`strongroom auth disable cert\n${commandsOf("logins/cert.md", { [logIn]: issue })}`, options);
    // The cluster's time may be a moment behind the start of the certificate.
    await expect.poll(() => runScript(logIn, options), { timeout: 30_000 }).toMatch(/^policies .*web/m);
  });
});
