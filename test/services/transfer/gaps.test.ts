/** What a plain import from Vault leaves behind, and the checks of `cut-over`. The tests build on each other. */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { freePort, issue, SERVICE_START_MS, serve } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { VAULTS } from "../../support/peers.ts";
import { DevServer } from "../dev-process.ts";

type Body = Readonly<Record<string, unknown>>;

const home = mkdtempSync(join(tmpdir(), "strongroom-gaps-"));
const CONNECTION = {
  plugin_name: "postgresql-database-plugin",
  connection_url: "postgresql://{{username}}:{{password}}@127.0.0.1:1/none",
  username: "admin",
  verify_connection: false,
};
let vault: DevServer;
let ours: DevServer;
let ca: Body;

const there = (path: string, body: Body = {}) => vault.ask<Body>("POST", path, body);
const here = (path: string, body: Body = {}) => ours.ask<Body>("POST", path, body);
const command = (line: string, token = "root") =>
  run(line.split(" "), { environment: { VAULT_ADDR: ours.address, VAULT_TOKEN: token, VAULT_REMOTE_TOKEN: "root" } });
const imported = (flags = "-replace") => command(`import -rate=0 ${flags} ${vault.address}`);

async function gaps(flags = ""): Promise<readonly string[]> {
  const { out } = await command(`bridge status -format=json${flags}`);
  return JSON.parse(out).data.gaps.map(({ path }: Body) => String(path).replace(/[\da-f-]{36}$/, "ID"));
}

async function tokenWith(policy: string, namespace = ""): Promise<string> {
  await here(`${namespace}sys/policies/acl/limited`, { policy });
  const { out } = await command(`write -field=token ${namespace}auth/token/create policies=limited`);
  return out.trim();
}

beforeAll(async () => {
  [vault, ours] = await Promise.all([DevServer.start(home, VAULTS[0]), DevServer.start(home)]);
  for (const type of ["pki", "ssh", "totp", "database", "transit"]) await there(`sys/mounts/${type}`, { type });
  await there("sys/mounts/otp", { type: "ssh" });
  await there("sys/auth/userpass", { type: "userpass" });
  ca = await there("pki/root/generate/exported", { common_name: "Old", key_type: "ec", ttl: "700h" });
  await there("ssh/config/ca", { generate_signing_key: true, key_type: "ed25519" });
  await there("totp/keys/shop", { generate: true, issuer: "shop", account_name: "ada" });
  await there("database/config/main", { ...CONNECTION, password: "old" });
  await there("transit/keys/cards");
  await there("auth/userpass/users/ada", { password: "old" });
  await here("sys/namespaces/team");
}, SERVICE_START_MS);

afterAll(async () => {
  await Promise.all([vault?.close(), ours?.close()]);
  rmSync(home, { recursive: true, force: true });
});

describe("a gap of a plain import", () => {
  it("is named by status, bridge status and cut-over, which changes nothing", async () => {
    const { code, out } = await imported();
    expect([code, out.includes("Keep the old server")], out).toEqual([0, true]);
    expect(await gaps()).toEqual([
      "auth/userpass/users/ada",
      "database/config/main",
      "pki/issuer/ID",
      "ssh/config/ca",
      "totp/keys/shop",
      "transit/keys/cards",
    ]);
    expect((await command("status")).out).toMatch(/import_gaps: .*transit\/keys\/cards/);
    expect(await command("bridge status pki/")).toMatchObject({ code: 3, out: expect.stringContaining("private key") });
    expect(await command("bridge status otp/")).toMatchObject({ code: 0 });

    await here("sys/mounts/aws", { type: "aws" });
    const key = { access_key: "AKIAFIRST", secret_key: "first" };
    await here("aws/static-roles/app", { username: "app", rotation_period: "100h", paused: true, ...key });
    expect(await command("cut-over")).toMatchObject({ code: 3, err: expect.stringContaining("pki/issuer/") });
    expect(await ours.ask("GET", "aws/static-roles/app")).toMatchObject({ paused: true });
    await ours.ask("DELETE", "aws/static-roles/app");
  });

  it("is unknown to a token that may not look, which therefore cannot cut over", async () => {
    const token = await tokenWith('path "*" { capabilities = ["read", "list", "update"] }');
    expect(await command("cut-over", token)).toMatchObject({ code: 3, err: expect.stringContaining("not examined") });
    expect(await command("bridge dismiss pki/", token)).toMatchObject({ code: 2 });
  });

  it("ends when its credential is entered, but not with another write", async () => {
    await here("database/config/main", { ...CONNECTION, allowed_roles: "*" });
    await here("ssh/config/ca", { generate_signing_key: true, key_type: "ed25519" });
    expect(await gaps()).toHaveLength(6);
    await here("database/config/main", { ...CONNECTION, allowed_roles: [], password: "old" });
    await here("pki/keys/import", { pem_bundle: ca["private_key"] });
    await here("auth/userpass/users/ada/password", { password: "new" });
    await here("totp/keys/shop", { key: "JBSWY3DPEHPK3PXP" });
    await there("transit/keys/cards/config", { exportable: true, allow_plaintext_backup: true });
    await imported();
    expect(await gaps()).toEqual(["ssh/config/ca"]);
  });

  it("ends when it is dismissed by its name, also for later imports", async () => {
    expect(await command("bridge dismiss ssh/config")).toMatchObject({
      code: 2,
      err: expect.stringContaining("no gap"),
    });
    expect(await command("bridge dismiss ssh/config/ca")).toMatchObject({ code: 0 });
    await imported();
    expect([(await command("bridge status")).code, (await command("cut-over")).code]).toEqual([0, 0]);
    expect((await command("status")).out).not.toContain("import_gaps");
  });

  it("returns with an object that is imported anew, and ends when the source no longer has it", async () => {
    await ours.ask("DELETE", "database/config/main");
    await ours.ask("DELETE", "sys/import-record");
    await there("totp/keys/later", { generate: true, issuer: "shop", account_name: "bo" });
    await imported();
    expect(await gaps()).toEqual(["database/config/main", "totp/keys/later"]);
    await vault.ask("DELETE", "totp/keys/later");
    await imported("-only=totp/");
    expect(await gaps()).toEqual(["database/config/main"]);
    await command("bridge dismiss database/");
  });

  it("belongs to its namespace, and is seen from above", async () => {
    await imported("-ns=team -only=ssh/ -only=sys/");
    expect([await gaps(), await gaps(" -ns=team")]).toEqual([["team/ssh/config/ca"], ["ssh/config/ca"]]);
    expect((await command("cut-over -only=ssh/")).code).toBe(0);
    await command("bridge dismiss team/");
    expect(await gaps(" -ns=team")).toEqual([]);
  });
});

describe("the backup of an HMAC key", () => {
  it("works at Vault", async () => {
    const settings = { exportable: true, allow_plaintext_backup: true };
    await here("transit/keys/mac", { type: "hmac", key_size: 32, ...settings });
    await there("transit/restore/mac", await ours.ask("GET", "transit/backup/mac?target=vault"));
    expect(await there("transit/hmac/mac", { input: "YQ==" })).toEqual(
      await here("transit/hmac/mac", { input: "YQ==" }),
    );
    await here("transit/keys/long-nonce", { type: "xchacha20-poly1305", ...settings });
    await expect(ours.ask("GET", "transit/backup/long-nonce?target=vault")).rejects.toThrow("Vault cannot restore");
  });
});

describe("the cut-over of a complete move", () => {
  let reply: readonly [status: number, body: Body] = [200, {}];
  const { cert, key } = issue("old");
  const standby = createServer({ cert, key }, (_request, response) =>
    response.writeHead(reply[0]).end(JSON.stringify(reply[1])),
  );
  const prove = (ageMs: number) =>
    here("sys/move/proof", { snapshot_time: new Date(Date.now() - ageMs).toISOString() });
  const refusal = async (flags = "") => {
    const { code, err } = await command(`cut-over${flags}`);
    expect([code, (await ours.ask("GET", "sys/move"))["state"]]).toEqual([3, "open"]);
    return err;
  };
  let move: Body;

  beforeAll(async () => {
    await once(standby.listen(0, "127.0.0.1"), "listening");
    const ports = [await freePort(), (standby.address() as AddressInfo).port];
    move = { source: "old/", ca_cert: cert, addresses: ports.map((port) => `https://127.0.0.1:${port}`) };
    await here("sys/move", move);
    return () => void standby.close();
  });

  it("needs an import that has reached its end, and a recent snapshot", async () => {
    reply = [200, { sealed: true }];
    expect(await refusal(" -accept-old-snapshot")).toContain("has not reached its end");
    await prove(2 * 3_600_000);
    expect(await refusal()).toContain("more than an hour old");
    expect((await command("cut-over -plan -accept-old-snapshot")).code).toBe(0);
    await prove(0);
    await here("sys/move", move);
    await expect(here("sys/move/cut-over")).rejects.toThrow("has not reached its end");
    await prove(0);
  });

  it("concerns the whole move, and no second one opens meanwhile", async () => {
    for (const part of ["-only=ssh/", "-ns=team"])
      expect(await command(`cut-over ${part}`)).toMatchObject({ code: 1, err: expect.stringContaining("as a whole") });
    await expect(here("sys/move", { ...move, source: "other/" })).rejects.toThrow("is open");
  });

  it("refuses for a node that answers unsealed under an unknown certificate, but takes no seal from it", async () => {
    let sealed = false;
    const { url } = await serve((_request, response) => response.end(JSON.stringify({ sealed })), issue("old"));
    await here("sys/move", { ...move, addresses: [url] });
    await prove(0);
    expect(await refusal(" -assume-stopped")).toContain("answers unsealed");
    sealed = true;
    expect(await refusal()).toContain("add -assume-stopped");
    await here("sys/move", move);
    await prove(0);
  });

  it("asks each node, and takes only a seal or a refused connection as proof", async () => {
    reply = [200, { sealed: false, cluster_id: "old" }];
    expect(await refusal(" -assume-stopped")).toContain("answers unsealed");
    reply = [200, { sealed: false, cluster_id: "new" }];
    expect(await refusal()).toContain("leads to another cluster");
    reply = [502, {}];
    expect(await refusal()).toContain("add -assume-stopped");
    expect(await command("cut-over -assume-stopped")).toMatchObject({
      code: 0,
      out: expect.stringContaining("Switch"),
    });
  });

  it("is final", async () => {
    await expect(here("sys/move", move)).rejects.toThrow("was cut over");
    await expect(ours.ask("DELETE", "sys/move")).rejects.toThrow("was cut over");
  });
});
