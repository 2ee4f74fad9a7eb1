/** The scenarios in which the libraries log in, renew their token, and replace it. */
import { generateKeyPairSync, sign } from "node:crypto";
import { copyFileSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, it } from "vitest";
import { serve } from "../../../quick/logins/login-mount.ts";
import type { Connection, Library } from "./library.ts";
import { changes, codeOf, SELF, startWatch, times, upTo } from "./steps.ts";
import type { World } from "./world.ts";

export function loginScenarios(world: World): void {
  const logsIn = async (library: Library, connection: Partial<Connection>, path: string) =>
    expect(await (await world.connect(library, connection)).read(SELF)).toMatchObject({ path });

  it("use a JWT, a service account, and a certificate that is renewed in its file", async () => {
    const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    const user = { username: "system:serviceaccount:shop:web", uid: "uid-1" };
    const account = { namespace: "shop", serviceaccount: { name: "web", uid: user.uid } };
    const now = Math.floor(Date.now() / 1000);
    const claims = {
      sub: user.username,
      aud: "app",
      iat: now,
      exp: now + 3600,
      "kubernetes.io": account,
    };
    const signed = [{ alg: "RS256" }, claims]
      .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
      .join(".");
    const file = world.file(`${signed}.${sign("sha256", Buffer.from(signed), privateKey).toString("base64url")}\n`);
    const review = JSON.stringify({ status: { authenticated: true, user } });
    const host = await serve((request, response) => void request.resume().once("end", () => response.end(review)));
    for (const type of ["jwt", "kubernetes", "cert"]) await world.write(`sys/auth/${type}`, { type });
    await world.write("auth/jwt/config", {
      jwt_validation_pubkeys: [publicKey.export({ type: "spki", format: "pem" })],
    });
    await world.write("auth/jwt/role/web", { role_type: "jwt", user_claim: "sub", bound_audiences: "app" });
    await world.write("auth/kubernetes/config", { kubernetes_host: host, disable_local_ca_jwt: true });
    const bound = { bound_service_account_names: "web", bound_service_account_namespaces: "shop" };
    await world.write("auth/kubernetes/role/web", bound);
    await world.write("sys/mounts/pki", { type: "pki" });
    const ca = await world.write("pki/root/generate/internal", { common_name: "ca", key_type: "ec", ttl: "2h" });
    await world.write("pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h" });
    await world.write("auth/cert/certs/web", { certificate: ca["certificate"] });
    const issued = await world.write("pki/issue/web", { common_name: "web" });
    const env = {
      ...world.direct(),
      VAULT_CLIENT_CERT: world.file(String(issued["certificate"])),
      VAULT_CLIENT_KEY: world.file(String(issued["private_key"])),
    };
    await world.each(async (library) => {
      for (const method of ["jwt", "kubernetes", "cert"] as const) {
        await logsIn(library, { env, login: { method, role: "web", file } }, `auth/${method}/login`);
      }
    });

    const clients = await world.each((library) => world.connect(library, { env, login: { method: "cert" } }));
    const renewed = await world.write("pki/issue/web", { common_name: "renewed" });
    writeFileSync(env.VAULT_CLIENT_CERT, String(renewed["certificate"]));
    writeFileSync(env.VAULT_CLIENT_KEY, String(renewed["private_key"]));
    // The libraries look at the files once a second.
    await sleep(1100);
    for (const client of clients) {
      await world.write("auth/token/revoke-accessor", { accessor: (await client.read(SELF))["accessor"] });
      expect((await client.read(SELF))["meta"]).toMatchObject({ common_name: "renewed" });
    }
  });

  it("take the stored token, a folder of CAs and a server name, as the commands do", async () => {
    const HOME = mkdtempSync(join(world.folder, "home-"));
    const VAULT_CAPATH = mkdtempSync(join(world.folder, "cas-"));
    copyFileSync(world.cluster.caCertificateFile, join(VAULT_CAPATH, "ca.pem"));
    writeFileSync(join(HOME, ".vault-token"), `\ufeff${world.token}\r\n`);
    const env = { ...world.direct(), HOME, VAULT_CAPATH, VAULT_CACERT: "", VAULT_TOKEN: "", STRONGROOM_GRPC_ADDR: "" };
    await world.each(async (library) => {
      const named = (VAULT_TLS_SERVER_NAME: string, timeoutMs?: number) =>
        world.connect(library, { env: { ...env, VAULT_TLS_SERVER_NAME }, ...(timeoutMs && { timeoutMs }) });
      expect(await (await named("localhost")).read(SELF)).toMatchObject({ id: world.token });
      expect(await codeOf((await named("other.example", 500)).read(SELF))).toBe("unavailable");
    });
  });

  it("read a credential from a file that PowerShell has written", () =>
    world.each(async (library) => {
      const file = world.file("");
      writeFileSync(file, `\ufeff${world.token}\r\n`, "utf16le");
      const client = await world.connect(library, { login: { method: "token", file } });
      expect(await client.read(SELF)).toMatchObject({ id: world.token });
    }));

  it("fail with the server's refusal", () =>
    world.each(async (library) => {
      const login = { ...(await world.approle()), secret: "wrong" };
      await expect(world.connect(library, { login })).rejects.toThrow(/invalid role or secret ID/i);
    }));

  it("renew a token, and replace it when it ends, under a watch", () =>
    world.each(async (library) => {
      const client = await world.connect(library, { login: await world.approle({ token_ttl: 4, token_max_ttl: 7 }) });
      const path = `app/expiry/${library.name}`;
      await startWatch(client, path);
      const isRenewed = async () => "last_renewal_time" in (await client.read(SELF));
      await expect.poll(isRenewed, { interval: 200 }).toBe(true);
      const { accessor } = await client.read(SELF);
      const lookup = () => codeOf(world.write("auth/token/lookup-accessor", { accessor }).then(() => "alive"));
      await expect.poll(() => client.put({ path, json: "{}" }).then(lookup), { interval: 200 }).not.toBe("alive");
      const written = await client.put({ path, json: "{}" });
      const seen = async () =>
        (await changes(client)).filter(({ type }) => type === "put").map(({ version }) => version);
      await expect.poll(seen).toEqual(upTo(written));
    }));

  it("follow a revocation with one new login, and a token's file", () =>
    world.each(async (library) => {
      const client = await world.connect(library, { login: await world.approle({ secret_id_num_uses: 2 }) });
      await world.write("auth/token/revoke-accessor", { accessor: (await client.read(SELF))["accessor"] });
      const path = `app/revoked/${library.name}`;
      expect(await times(20, (i) => client.put({ path: `${path}-${i}`, json: "{}" }))).toEqual(Array(20).fill(1));

      const { token } = await world.root.tokens.create({ policies: ["app"] });
      const file = world.file(`${token}\n`);
      const follower = await world.connect(library, { login: { method: "token", file } });
      const fixed = await world.connect(library, { env: { VAULT_TOKEN: token } });
      writeFileSync(file, world.token);
      await world.write("auth/token/revoke", { token });
      expect(await follower.read(SELF)).toMatchObject({ id: world.token });
      expect(await codeOf(fixed.read(SELF))).toBe("permission_denied");
    }));
}
