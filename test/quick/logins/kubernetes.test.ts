/** Kubernetes logins and their renewals on virtual time. `test/services/kubernetes` has those against a real API server. */
import { createPublicKey, generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { RequestListener } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { LOCALHOST_CERTIFICATE, LOCALHOST_KEY } from "@strongroom/api/testing";
import { bodyOf, wireCode } from "@strongroom/system/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { openMount, serve } from "./login-mount.ts";

const MINUTE_MS = 60_000;
const USER = { username: "system:serviceaccount:shop:web", uid: "uid-1" };
const ACCOUNT_PATH = "/api/v1/namespaces/shop/serviceaccounts/web";
const REVIEW_PATH = "/apis/authentication.k8s.io/v1/tokenreviews";

class ApiServer {
  readonly requests: { readonly path: string; readonly sent: string }[] = [];
  status = 200;
  authenticated = true;
  metadata: object = { uid: USER.uid };

  readonly handler: RequestListener = (request, response) => {
    void text(request).then((body) => {
      this.requests.push({ path: request.url ?? "", sent: `${request.headers.authorization} ${body}` });
      const review = { status: { authenticated: this.authenticated, user: USER } };
      response.writeHead(this.status).end(JSON.stringify(body === "" ? { metadata: this.metadata } : review));
    });
  };
}

/** A mount with a role whose tokens can be renewed for ever, and an account's token that is valid for ten minutes. */
async function open(config: object = {}) {
  const [mount, server] = [await openMount("kubernetes"), new ApiServer()];
  const configure = async (more: object) =>
    mount.write("config", { token_reviewer_jwt: "reviewer", disable_local_ca_jwt: true, ...more });
  await configure({ kubernetes_host: await serve(server.handler), ...config });
  const bindings = { bound_service_account_names: "web", bound_service_account_namespaces: "shop" };
  await mount.write("role/web", { ...bindings, token_period: "1h" });
  const claims = {
    exp: Math.floor((mount.time.wallMs() + 10 * MINUTE_MS) / 1000),
    "kubernetes.io": { namespace: "shop", serviceaccount: { name: "web", uid: USER.uid } },
  };
  const jwt = `e30.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.c2ln`;
  const logIn = () => mount.login("login", { body: { role: "web", jwt } });
  const { token, accessor } = await logIn();
  return { ...mount, server, configure, jwt, logIn, token, accessor, renew: () => wireCode(mount.renew({ token })) };
}

describe("the renewal of a Kubernetes login", () => {
  it("is refused on every path once the API server refuses the account", async () => {
    const { world, server, token, accessor, renew } = await open();
    const renewals = async () => [
      await renew(),
      await wireCode(world.call("update", "auth/token/renew", { body: { token } })),
      await wireCode(world.call("update", "auth/token/renew-accessor", { body: { accessor } })),
    ];
    expect(await renewals()).toEqual(["ok", "ok", "ok"]);
    server.authenticated = false;
    expect(await renewals()).toEqual(Array(3).fill(expect.stringContaining("does not accept the jwt")));
  });

  it("judges the account's token by the present while the log time is ahead, as a login does", async () => {
    const { time, server, write, logIn, renew } = await open();
    time.jumpWall(30 * MINUTE_MS);
    await write("role/web", { token_period: "1h" });
    await expect(logIn()).rejects.toThrow("the jwt has expired");
    time.jumpWall(-30 * MINUTE_MS);
    await logIn();
    expect(await renew()).toBe("ok");
    expect(server.requests.map(({ path }) => path)).toEqual([REVIEW_PATH, REVIEW_PATH, REVIEW_PATH]);
  });

  it("fails while the API server is away, and leaves the token valid", async () => {
    const { world, server, token, renew } = await open();
    server.status = 503;
    expect(await renew()).toMatch(/^external_error/);
    expect(await wireCode(world.call("read", "auth/token/lookup-self", { token }))).toBe("ok");
    server.status = 200;
    expect(await renew()).toBe("ok");
  });

  it("asks for the account once its token has expired, as for a login of an earlier release", async () => {
    const { time, server, renew } = await open();
    time.advance(11 * MINUTE_MS);
    expect(await renew()).toBe("ok");
    expect(server.requests.map(({ path }) => path)).toEqual([REVIEW_PATH, ACCOUNT_PATH]);
    for (const [change, outcome] of [
      [{ metadata: { uid: "uid-2" } }, /^permission_denied.*no longer exists/],
      [{ metadata: { uid: USER.uid, deletionTimestamp: "2030-01-01T00:00:00Z" } }, /no longer exists/],
      [{ status: 404 }, /no longer exists/],
      [{ status: 403 }, /^permission_denied.*may not get serviceaccounts: log in again/],
      [{ status: 500 }, /^external_error/],
    ] as const) {
      Object.assign(server, change);
      expect(await renew()).toMatch(outcome);
    }
  });

  it("works without a reviewer's token only while the account's is valid", async () => {
    const { time, renew } = await open({ token_reviewer_jwt: "" });
    expect(await renew()).toBe("ok");
    time.advance(11 * MINUTE_MS);
    expect(await renew()).toContain("without token_reviewer_jwt: log in again");
  });

  it("never shows the account's token, nor sends it to another server", async () => {
    const { world, configure, jwt, token, renew } = await open();
    expect(JSON.stringify(await world.call("update", "auth/token/lookup", { body: { token } }))).not.toContain(jwt);
    const other = new ApiServer();
    await configure({ kubernetes_host: await serve(other.handler) });
    expect(await renew()).toBe("ok");
    expect(other.requests).toEqual([{ path: ACCOUNT_PATH, sent: "Bearer reviewer " }]);
  });
});

describe("a placeholder as kubernetes_ca_cert", () => {
  it("is stored with a warning, as hvac's tests need, and trusts not even the system's authorities", async () => {
    const folder = mkdtempSync(join(tmpdir(), "strongroom-authorities-"));
    writeFileSync(join(folder, "ca.pem"), LOCALHOST_CERTIFICATE);
    vi.stubEnv("SSL_CERT_FILE", join(folder, "ca.pem"));
    const { world, server, logIn } = await open();
    const https = createServer({ cert: LOCALHOST_CERTIFICATE, key: LOCALHOST_KEY }, server.handler);
    await once(https.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => {
      https.close().closeAllConnections();
      vi.unstubAllEnvs();
      rmSync(folder, { recursive: true });
    });
    const host = `https://127.0.0.1:${(https.address() as AddressInfo).port}`;
    const trust = (pem: string) =>
      world.call("update", "auth/it/config", { body: { kubernetes_host: host, kubernetes_ca_cert: pem } });
    await trust("");
    expect(await wireCode(logIn())).toBe("ok");
    for (const text of [
      "-----BEGIN CERTIFICATE-----\n.....\n-----END CERTIFICATE-----",
      "x",
      " ",
      btoa(LOCALHOST_CERTIFICATE),
    ]) {
      expect(await trust(text)).toMatchObject({ warnings: [expect.stringContaining("holds no certificate")] });
      expect(await wireCode(logIn())).toMatch(/certificate was not accepted.*kubernetes_ca_cert/);
    }
    expect(await wireCode(trust(LOCALHOST_CERTIFICATE.slice(0, 300)))).toContain("damaged or cut off");
  });
});

describe("use_annotations_as_alias_metadata", () => {
  it("copies the account's annotations to the alias at each login, and refuses a login without them", async () => {
    const { world, server, logIn } = await open();
    await world.call("patch", "auth/it/config", {
      body: { use_annotations_as_alias_metadata: true },
      contentType: "application/merge-patch+json",
    });
    const annotate = (key: string, value: string) => {
      server.metadata = {
        uid: USER.uid,
        annotations: { [`vault.hashicorp.com/alias-metadata-${key}`]: value, other: "x" },
      };
    };
    for (const team of ["pay", "ship"]) {
      annotate("team", team);
      const { entityId, metadata } = await logIn();
      const { aliases } = bodyOf(await world.call("read", `identity/entity/id/${entityId}`)) as {
        aliases: { metadata: object }[];
      };
      const { role: _, ...facts } = metadata ?? {};
      expect(aliases[0]?.metadata).toEqual({ ...facts, team });
      expect(facts).not.toHaveProperty("team");
    }
    annotate("service_account_name", "admin");
    await expect(logIn()).rejects.toThrow("reserved key service_account_name");
    server.metadata = { uid: "another" };
    await expect(logIn()).rejects.toThrow("no longer exists");
  });
});

describe("a Kubernetes login", () => {
  const PUBLIC_KEY = createPublicKey(LOCALHOST_KEY).export({ type: "spki", format: "pem" });

  it.each([
    ["config", { pem_keys: [PUBLIC_KEY] }, "none of pem_keys has signed the jwt"],
    ["config", { disable_iss_validation: false }, "invalid issuer (iss) claim"],
    ["role/web", { audience: "vault" }, "invalid audience (aud) claim"],
    ["role/web", { bound_service_account_namespaces: "bank" }, "namespace not authorized"],
    ["role/web", { bound_service_account_names: "db" }, "service account name not authorized"],
  ])("is refused without a review after change %# of %s", async (path, settings, reason) => {
    const { server, write, configure, read, logIn } = await open();
    const { kubernetes_host } = (await read("config")) as { kubernetes_host: string };
    await (path === "config" ? configure({ kubernetes_host, ...settings }) : write(path, settings));
    server.requests.length = 0;
    await expect(logIn()).rejects.toThrow(reason);
    expect(server.requests).toEqual([]);
  });

  it("follows a change of pem_keys at once, also on a node that lags", async () => {
    const { world, configure, read, login, jwt } = await open();
    const { kubernetes_host } = (await read("config")) as { kubernetes_host: string };
    const [old, next] = [generateKeyPairSync("ed25519"), generateKeyPairSync("ed25519")];
    const trust = ({ publicKey }: typeof old) =>
      configure({ kubernetes_host, pem_keys: [publicKey.export({ type: "spki", format: "pem" })] });
    const logInWith = ({ privateKey }: typeof old) => {
      const signed = `${Buffer.from('{"alg":"EdDSA"}').toString("base64url")}.${jwt.split(".")[1]}`;
      const signature = sign(null, Buffer.from(signed), privateKey).toString("base64url");
      return login("login", { body: { role: "web", jwt: `${signed}.${signature}` } });
    };
    await trust(old);
    await logInWith(old);
    world.store.lagBehind();
    await trust(next);
    await expect(logInWith(old)).rejects.toThrow("none of pem_keys has signed the jwt");
    await logInWith(next);
  });

  it("needs a role that exists and a token that has not expired, and is not renewed with other policies", async () => {
    const { time, jwt, login, logIn, write, renew } = await open();
    await expect(login("login", { body: { role: "db", jwt } })).rejects.toThrow('invalid role name "db"');
    await expect(login("login", { body: { role: "web" } })).rejects.toThrow("missing jwt");
    await write("role/web", { token_policies: "other" });
    expect(await renew()).toContain("policies have changed");
    time.skip(30 * MINUTE_MS);
    await expect(logIn()).rejects.toThrow("the jwt has expired");
  });
});
