/** The bridge to a real OpenBao, through the commands. The tests build on each other. */

import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { request } from "node:http";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { run } from "@strongroom/cli/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { peerCommand } from "../../support/peers.ts";
import { DevServer } from "../dev-process.ts";
import { exampleOf, runScript } from "../docs/guide.ts";
import { bridgeToken, type OldBao, startOldBao } from "./old-bao.ts";

type Body = Readonly<Record<string, unknown>>;
interface Reply {
  readonly errors?: readonly string[];
  readonly data?: Body;
  readonly auth?: { readonly client_token: string; readonly metadata: Body; readonly mfa_requirement?: Body };
}

const home = mkdtempSync(join(tmpdir(), "strongroom-bridge-"));
const PASSWORD = "never-printed";
const PLAINTEXT = Buffer.from("card").toString("base64");
const CONTEXT = { context: PLAINTEXT, associated_data: PLAINTEXT };
const KEYS = { cards: {}, derived: { derived: true }, rsa: { type: "rsa-2048" } };
const MOUNTS = "auth/people/ auth/apps/ transit/ team/";
const ciphertexts = new Map<string, unknown>();
const sockets = new Set<Socket>();
let hangs = false;
let old: OldBao;
let ours: DevServer;
let address = "";
let token = "";

/** Stands between the servers, and can stop passing bytes on. */
const relay = createServer((client) => {
  const pair = hangs ? [client] : [client, client.pipe(connect(old.port, "127.0.0.1"))];
  pair[1]?.pipe(client);
  for (const socket of pair) sockets.add(socket.on("error", () => undefined));
});

const there = (path: string, body: Body = {}) => old.server.ask<Body>("POST", path, body);
const here = (path: string, body: Body = {}) => ours.ask<Body>("POST", path, body);
const newSecretId = (id: string, limits: Body = {}) =>
  there("auth/apps/role/app/custom-secret-id", { secret_id: id, ...limits });
const contextOf = (key: string) => (key === "derived" ? CONTEXT : {});
const decrypt = (key: string) =>
  here(`transit/decrypt/${key}`, { ciphertext: ciphertexts.get(key), ...contextOf(key) });

async function command(line: string, environment: Readonly<Record<string, string>> = {}) {
  const tokens = { VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root", VAULT_BRIDGE_TOKEN: token };
  const result = await run(line.split(" "), { environment: { VAULT_ADDR: ours.address, ...tokens, ...environment } });
  expect(result.out + result.err).not.toContain(token || PASSWORD);
  return result;
}

const importAll = () => command(`import -replace -delete -keep-ids -rate=0 ${old.server.address}`);
const open = (environment = {}, flags = `-remote-ca-cert=${old.caFile} ${address}`) =>
  command(`bridge open -until=30d ${flags} ${MOUNTS}`, environment);

async function logIn(server: DevServer, path: string, body: Body, localAddress = "127.0.0.1"): Promise<Reply> {
  const sent = request(`${server.address}/v1/${path}`, { method: "POST", localAddress }).end(JSON.stringify(body));
  return (await json((await once(sent, "response"))[0])) as Reply;
}

const outcome = ({ auth, errors }: Reply) => (auth?.client_token ? "ok" : String(errors));
const user = (name: string, password = PASSWORD, from?: string) =>
  logIn(ours, `auth/people/login/${name}`, { password }, from).then(outcome);
const app = (id: string, server = ours, from?: string) =>
  logIn(server, "auth/apps/login", { role_id: "app-id", secret_id: id }, from).then(outcome);

beforeAll(async () => {
  [old, ours] = await Promise.all([startOldBao(home), DevServer.start(home)]);
  await once(relay.listen(0, "127.0.0.1"), "listening");
  address = `https://127.0.0.1:${(relay.address() as AddressInfo).port}`;
  await here("sys/audit/file", { type: "file", options: { file_path: join(home, "audit.log") } });
  await there("sys/auth/people", { type: "userpass" });
  for (const name of ["ada", "bo", "late", "otp"]) await there(`auth/people/users/${name}`, { password: PASSWORD });
  await there("auth/people/users/bound", {
    password: PASSWORD,
    token_bound_cidrs: "127.0.0.9",
    token_no_default_policy: true,
  });
  const { accessor } = await old.server.ask("GET", "sys/auth/people");
  const { id } = await there("identity/entity", { name: "otp" });
  await there("identity/entity-alias", { name: "otp", mount_accessor: accessor, canonical_id: id });
  const { method_id: method } = await there("identity/mfa/method/totp", { issuer: "shop" });
  await there("identity/mfa/login-enforcement/otp", { mfa_method_ids: [method], identity_entity_ids: [id] });
  await there("sys/auth/apps", { type: "approle", config: { user_lockout_config: { lockout_disable: true } } });
  await there("auth/apps/role/app", { role_id: "app-id" });
  await newSecretId("lasting", { ttl: "1h", metadata: '{"host":"a"}', cidr_list: "127.0.0.1/32" });
  await there("sys/mounts/transit", { type: "transit" });
  const compared = { email: { derived: true, convergent_encryption: true }, index: {}, signer: { type: "rsa-2048" } };
  for (const [name, settings] of Object.entries({ ...KEYS, ...compared, signing: { type: "ed25519" } }))
    await there(`transit/keys/${name}`, settings);
  for (const key of Object.keys(KEYS)) {
    ciphertexts.set(
      key,
      (await there(`transit/encrypt/${key}`, { plaintext: PLAINTEXT, ...contextOf(key) }))["ciphertext"],
    );
  }
  await there("transit/keys/cards/rotate");
  await there("sys/namespaces/team");
  await there("team/sys/auth/people", { type: "userpass" });
  await there("team/auth/people/users/cy", { password: PASSWORD });
  const { code, out } = await importAll();
  expect(code, out).toBe(0);
});

afterAll(async () => {
  relay.close();
  for (const socket of sockets) socket.destroy();
  await Promise.all([old?.server.close(), ours?.close()]);
  rmSync(home, { recursive: true, force: true });
});

describe("before the bridge is open", () => {
  it("creates no key under a name that the import left out", async () => {
    await expect(here("transit/encrypt/cards", { plaintext: PLAINTEXT })).rejects.toThrow("is reserved");
    await expect(here("transit/keys/cards")).rejects.toThrow("is reserved");
    await there("transit/keys/later");
    await importAll();
    await expect(here("transit/encrypt/later", { plaintext: PLAINTEXT })).rejects.toThrow("is reserved");
    await there("transit/keys/later/config", { exportable: true, allow_plaintext_backup: true });
    const { ciphertext } = await there("transit/encrypt/later", { plaintext: PLAINTEXT });
    await importAll();
    expect(await here("transit/decrypt/later", { ciphertext })).toEqual({ plaintext: PLAINTEXT });
  });

  it("lists the clients that a cut-over would lock out", async () => {
    expect(await user("ada")).toBe("invalid username or password");
    const { code, err } = await command("cut-over -plan -only=auth/people/");
    expect(code).toBe(3);
    expect(err).toMatch(
      /bridge dismiss`:\n {2}auth\/people\/users\/ada.*Not enrolled.*otp at auth\/people\/: entity_id=/s,
    );
    expect(err).not.toMatch(/transit|team/);
  });
});

describe("bridge open", () => {
  it("needs verified TLS, and a token that has the printed policy and is not root", async () => {
    token = await bridgeToken(old.server, (await command(`bridge open -plan ${address} auth/people/`)).out);
    expect((await open()).err).toContain("lacks list on auth/apps/role/+/secret-id/");
    token = await bridgeToken(old.server, (await command(`bridge open -plan ${address} ${MOUNTS}`)).out);
    expect((await open({}, old.server.address)).err).toContain("verified TLS");
    expect((await open({}, address)).err).toContain("certificate was not accepted");
    expect((await open({ VAULT_BRIDGE_TOKEN: "root" })).err).toContain("is a root token");
    const { code, out, err } = await open();
    expect([code, err]).toEqual([0, ""]);
    expect(out).toMatch(/team\/auth\/people\/ +open.*auth\/apps\/role\/app: 1 secret ID is only at the old server/s);
  });

  it("works with the commands of the guide, at both servers", async () => {
    const script = exampleOf("operate/bridge.md", {
      "https://old-vault:8200": address,
      "auth/approle/ auth/userpass/ transit/": MOUNTS,
      "old-ca.crt": old.caFile,
    });
    const vault = `vault() { VAULT_ADDR=${old.server.address} '${peerCommand("OpenBao")[0]}' "$@"; }\n`;
    const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root" };
    expect(await runScript(vault + script, { environment })).toMatch(/^transit\/ +open/m);
  });
});

describe("through the bridge", () => {
  it("learns a password, and leaves no token at the old server", async () => {
    const tokens = () => old.server.ask("LIST", "auth/token/accessors");
    const before = await tokens();
    expect([await user("ada", "wrong"), await user("ada"), await user("bo")]).toEqual([
      "invalid username or password",
      "ok",
      "ok",
    ]);
    expect(await user("bound", PASSWORD, "127.0.0.9")).toBe("ok");
    expect(await tokens()).toEqual(before);
    expect(outcome(await logIn(ours, "team/auth/people/login/cy", { password: PASSWORD }))).toBe("ok");
    await expect(old.server.ask("LIST", "team/auth/token/accessors")).rejects.toThrow("404");
  });

  it("asks for the second factor here, and lists a user until the enrolment", async () => {
    const { auth } = await logIn(ours, "auth/people/login/otp", { password: PASSWORD });
    expect(auth).toMatchObject({ client_token: "", mfa_requirement: expect.anything() });
    const missing = async () => JSON.parse((await command("bridge status -format=json")).out).data.totp_missing;
    const [{ name, entity_id, method_id }, ...others] = await missing();
    expect([name, others]).toEqual(["otp", []]);
    await here("identity/mfa/method/totp/admin-generate", { entity_id, method_id });
    expect(await missing()).toEqual([]);
  });

  it("copies a secret ID with its limits", async () => {
    expect(await app("lasting", ours, "127.0.0.9")).toContain("CIDR");
    expect([await app("unknown"), await app("lasting")]).toEqual(["invalid role or secret ID", "ok"]);
    const [theirs, copy] = await Promise.all(
      [there, here].map((ask) => ask("auth/apps/role/app/secret-id/lookup", { secret_id: "lasting" })),
    );
    const comparable = (data: Body = {}) => ({
      ...data,
      creation_time: 0,
      last_updated_time: 0,
      expiration_time: Date.parse(String(data["expiration_time"])),
    });
    expect(comparable(copy)).toEqual(comparable(theirs));
  });

  it("doubles no limit on uses, whichever server the clients race at", async () => {
    await newSecretId("three", { num_uses: 3 });
    expect(await app("three")).toBe("ok");
    const results = await Promise.all(
      [ours, ours, ours, old.server, ours, old.server].map((each) => app("three", each)),
    );
    expect(results.filter((result) => result === "ok")).toHaveLength(2);
    await newSecretId("bound", { num_uses: 1, cidr_list: "127.0.0.9/32" });
    expect(await app("bound")).toContain("CIDR");
    expect([await app("bound", ours, "127.0.0.9"), await app("bound", ours, "127.0.0.9")]).toEqual([
      "ok",
      "invalid role or secret ID",
    ]);
  });

  it("accepts no secret ID because the old server needs none", async () => {
    await newSecretId("uncounted", { num_uses: 1 });
    await there("auth/apps/role/app", { bind_secret_id: false, secret_id_bound_cidrs: "127.0.0.0/8" });
    expect(await app("invented")).toBe("invalid role or secret ID");
    expect(await app("uncounted")).toContain("does not count the uses");
    await there("auth/apps/role/app", { bind_secret_id: true, secret_id_bound_cidrs: [] });
  });

  it.each(Object.keys(KEYS))("decrypts and rewraps a ciphertext of the key %s", async (key) => {
    expect(await decrypt(key)).toEqual({ plaintext: PLAINTEXT });
    const rewrapped = await here(`transit/rewrap/${key}`, { ciphertext: ciphertexts.get(key), ...contextOf(key) });
    expect(rewrapped["key_version"]).toBe(key === "cards" ? 3 : 2);
    const batch_input = [rewrapped["ciphertext"], ciphertexts.get(key), "vault:v1:AAAA"].map((ciphertext) => ({
      ciphertext,
      ...contextOf(key),
    }));
    const { batch_results } = await here(`transit/decrypt/${key}`, { batch_input, partial_failure_response_code: 207 });
    expect(batch_results).toMatchObject([
      { plaintext: PLAINTEXT },
      { plaintext: PLAINTEXT },
      { error: expect.any(String) },
    ]);
    ciphertexts.set(`new ${key}`, rewrapped["ciphertext"]);
  });

  it("refuses the results that would differ, until an import fills in the key", async () => {
    const input = { input: PLAINTEXT };
    const operations = [
      ["encrypt/email", { plaintext: PLAINTEXT, context: PLAINTEXT }],
      ["hmac/index", input],
      ["sign/signer", { ...input, signature_algorithm: "pkcs1v15" }],
    ] as const;
    for (const [path, body] of operations)
      await expect(here(`transit/${path}`, body)).rejects.toThrow("would not match the old server");
    const { code, err } = await command("cut-over -plan -only=transit/");
    expect(code).toBe(3);
    expect(err).toMatch(
      /through the bridge:.*keys\/index: .*HMACs would differ.*dismiss`:.*keys\/email: .*keys\/signer: /s,
    );
    const { ciphertext } = await here("transit/encrypt/index", { plaintext: PLAINTEXT });

    for (const key of ["email", "index", "signer"])
      await there(`transit/keys/${key}/config`, { exportable: true, allow_plaintext_backup: true });
    expect(await importAll()).toMatchObject({ code: 0 });
    for (const [path, body] of operations)
      expect(await here(`transit/${path}`, body)).toEqual(await there(`transit/${path}`, body));
    // Neither a further change nor a rotation at the old server replaces the version that was made here.
    await there("transit/keys/index/config", { deletion_allowed: true });
    expect(await importAll()).toMatchObject({ code: 0 });
    await there("transit/keys/index/rotate");
    expect(await importAll()).toMatchObject({ code: 2, out: expect.stringContaining("version 2 was made here") });
    expect(await here("transit/decrypt/index", { ciphertext })).toEqual({ plaintext: PLAINTEXT });
    await old.server.ask("DELETE", "transit/keys/index");

    await expect(here("transit/hmac/cards", input)).rejects.toThrow("min_encryption_version=3");
    await here("transit/keys/cards/config", { min_encryption_version: 3 });
    expect((await here("transit/hmac/cards", input))["hmac"]).toMatch(/^vault:v3:/);
  });

  it("ends at the next import what the old server has destroyed or changed", async () => {
    await newSecretId("leaked");
    expect(await app("leaked")).toBe("ok");
    await there("auth/apps/role/app/secret-id/destroy", { secret_id: "leaked" });
    await there("auth/people/users/bo/password", { password: "second" });
    const { code, out } = await importAll();
    expect(code, out).toBe(0);
    expect([await app("leaked"), await app("lasting")]).toEqual(["invalid role or secret ID", "ok"]);
    expect([await user("bo"), await user("bo", "second")]).toEqual(["invalid username or password", "ok"]);
  });

  it("reports a key that the old server has rotated", async () => {
    await there("transit/keys/derived/rotate");
    expect([(await command("bridge status team/")).code, (await command("bridge status taem/")).code]).toEqual([0, 1]);
    const { code, out } = await command("bridge status transit/");
    expect(code).toBe(3);
    expect(out).toMatch(/keys\/signing: .*no signatures.*Problems:\n.*derived: the old server has rotated the key/s);
  });
});

describe("without the old server", () => {
  async function expectOnlyUnlearnedToFail(reason: string): Promise<void> {
    const [late, unknown, ada, lasting, error] = await Promise.all([
      user("late"),
      app("uncounted"),
      user("ada"),
      app("lasting"),
      decrypt("cards").catch(String),
    ]);
    expect([ada, lasting]).toEqual(["ok", "ok"]);
    for (const text of [late, unknown, error]) expect(text).toMatch(new RegExp(`old server.*could not.*${reason}`));
    expect(await here("transit/decrypt/cards", { ciphertext: ciphertexts.get("new cards") })).toEqual({
      plaintext: PLAINTEXT,
    });
  }

  it("fails only what was not learned while it hangs, and says why", async () => {
    hangs = true;
    for (const socket of sockets) socket.unpipe().pause();
    await expectOnlyUnlearnedToFail("did not answer in time");
  });

  it("fails only what was not learned while it is away, and says why", async () => {
    relay.close();
    for (const socket of sockets) socket.destroy();
    await expectOnlyUnlearnedToFail("(refuses connections|closed the connection)");
    expect((await command("bridge status")).out).toMatch(/Problems:.*refuses connections/s);
    expect(await app("lasting")).toBe("ok");
  });

  it("closes only by force while something depends on it, and keeps what was learned", async () => {
    expect(await command("bridge close")).toMatchObject({ code: 1, err: expect.stringContaining("users/late") });
    expect((await command("bridge close -force -namespace=team")).out).toBe("Closed:\n  auth/people/\n");
    expect((await command("bridge close -force")).out).toBe("Closed:\n  auth/apps/\n  auth/people/\n  transit/\n");
    expect([await user("ada"), await user("late")]).toEqual(["ok", "invalid username or password"]);
    await expect(decrypt("cards")).rejects.toThrow("no open bridge");
    const audit = readFileSync(join(home, "audit.log"), "utf8");
    expect([audit.includes("sys/bridge/open"), audit.includes(token), audit.includes(PASSWORD)]).toEqual([
      true,
      false,
      false,
    ]);
  });
});
