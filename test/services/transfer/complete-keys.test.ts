/** `strongroom import -complete`: the keys, passwords and IDs of a real source, with a case for each kind. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { readCrl } from "@strongroom/x509";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { moveSources } from "../../support/peers.ts";
import { RaftPeer } from "../../support/raft-peer.ts";
import { DevServer } from "../dev-process.ts";
import { dnOf, person, Slapd } from "../directory/slapd.ts";
import { importComplete, openedSnapshot } from "./complete-move.ts";
import {
  type Ask,
  acmeRequest,
  type Body,
  CONTEXT,
  codeOf,
  fillWithSecrets,
  MFA_SERVICES,
  TEXT,
  TRANSIT_KEYS,
} from "./hidden-objects.ts";

interface Report {
  readonly code: number;
  readonly gaps: Readonly<Record<string, string>>;
  readonly mounts: readonly { mount: string; what: string; proven: number; copied: number; left: number }[];
  readonly left: readonly { gap: boolean; names: readonly string[]; reason: string }[];
}

/** The objects that the test changes at both servers. */

const home = mkdtempSync(join(tmpdir(), "strongroom-complete-keys-"));
const provider = createServer((_request, response) => {
  const endpoints = ["authorization_endpoint", "token_endpoint", "jwks_uri"].map((name) => [
    name,
    `${providerUrl()}/${name}`,
  ]);
  response.setHeader("Content-Type", "application/json");
  response.end(JSON.stringify({ issuer: providerUrl(), keys: [], ...Object.fromEntries(endpoints) }));
});
const providerPort = (): number => (provider.address() as AddressInfo).port;
const providerUrl = (): string => `http://127.0.0.1:${providerPort()}`;

beforeAll(async () => void (await once(provider.listen(0, "127.0.0.1"), "listening")));

afterAll(() => {
  provider.close();
  rmSync(home, { recursive: true, force: true });
});

describe.each(moveSources())("a complete move from %s", { timeout: SERVICE_START_MS }, (peer) => {
  const isVault = peer !== "OpenBao";
  const namespace = isVault ? "" : "team/";
  const postgres = new Postgres();
  const slapd = new Slapd([person("batch"), person("desk")]);
  let source: RaftPeer;
  let ours: DevServer;
  let held: Awaited<ReturnType<typeof fillWithSecrets>>;
  let plan: Report;
  let first: Report;
  let second: Report;
  /** The password of the static role's rotation that has failed at the source. */
  let pending: string;

  const there: Ask = (method, path, body) => source.ask(method, namespace + path, body);
  const here: Ask = (method, path, body) => ours.ask(method as "GET", namespace + path, body);
  const atBoth = (method: string, path: string, body?: Body) =>
    Promise.all([there, here].map((ask) => ask(method, path, body)));

  async function imported(...flags: readonly string[]): Promise<Report> {
    const { code, out, err } = await importComplete(source, ours, "-format=json", ...flags);
    expect(out, err).not.toBe("");
    return { code, ...JSON.parse(out).data };
  }

  const countsOf = ({ mounts }: Report, mount: string, what: string) =>
    mounts
      .filter((row) => row.mount === namespace + mount && row.what === what)
      .map(({ proven, copied, left }) => [proven, copied, left])[0];
  const gapsOf = ({ left }: Report): string[] =>
    left
      .filter(({ gap }) => gap)
      .flatMap(({ names }) => names.map((name) => name.slice(namespace.length)))
      .sort();

  /** Returns the token, or "" if the login is refused or needs more. */
  async function logIn(
    { address }: { address: string },
    name: string,
    password = `${name}-password`,
    headers = {},
  ): Promise<string> {
    const request = { method: "POST", headers, body: JSON.stringify({ password }) };
    const response = await fetch(`${address}/v1/${namespace}auth/userpass/login/${name}`, request);
    return ((await response.json()) as { auth?: { client_token?: string } }).auth?.client_token ?? "";
  }

  async function identityToken(server: RaftPeer | DevServer): Promise<string> {
    return (
      (await server.ask("GET", `${namespace}identity/oidc/token/app`, undefined, await logIn(server, "ada")))[
        "token"
      ] ?? ""
    );
  }

  /** Returns a password from the database mount's log of unfinished rotations, or "". */
  async function loggedPassword(file: Buffer, member: string): Promise<string> {
    const snapshot = await openedSnapshot({ shares: source.shares, snapshot: async () => file });
    const rows = [
      ...(snapshot.mounts
        .find(({ type }) => type === "database")
        ?.rows.folder("wal/")
        .all() ?? []),
    ];
    const password = rows.map((row) => row.json().object("data").text(member)).join("");
    snapshot.close();
    return password;
  }

  async function revokedSerials(): Promise<string[]> {
    const pem = (await here("GET", "pki/cert/crl"))["certificate"] ?? "";
    return readCrl(Buffer.from(pem.replace(/-----.*-----/g, ""), "base64")).entries.map(({ serial }) => serial);
  }

  beforeAll(async () => {
    const reaches = [postgres.port, slapd.port, providerPort()];
    [source, ours] = await Promise.all([RaftPeer.start(home, peer, { reaches }), DevServer.start(home)]);
    return () => Promise.all([source.close(), ours.close()]);
  }, SERVICE_START_MS);

  beforeAll(async () => {
    if (!isVault) await source.ask("POST", "sys/namespaces/team");
    const services = {
      isVault,
      postgres,
      directory: { ...slapd.engineConfig },
      providerUrl: providerUrl(),
    };
    held = await fillWithSecrets(source, namespace, services);
    // OpenBao keeps no entry of a request that has failed.
    const logged = await loggedPassword(await source.snapshot(), "NewPassword");
    expect(logged !== "").toBe(isVault);
    // The database has taken the password, and the source has not heard of it.
    if (isVault) await postgres.query(`ALTER ROLE stuck_admin PASSWORD '${logged}'`);
    plan = await imported("-plan");
    first = await imported();
  }, SERVICE_START_MS);

  it("leaves no gap, and says what it has proven", () => {
    expect([first.code, first.gaps]).toEqual([0, {}]);
    expect({
      transit: countsOf(first, "transit/", "keys"),
      pki: ["CA keys", "CRLs", "revocations"].map((what) => countsOf(first, "pki/", what)),
      ssh: countsOf(first, "ssh/", "CA keys"),
      totp: countsOf(first, "totp/", "keys"),
      oidc: countsOf(first, "identity/", "OIDC keys"),
      passwords: countsOf(first, "auth/userpass/", "passwords"),
      enrolments: countsOf(first, "identity/", "TOTP enrolments"),
    }).toEqual({
      transit: [9, 0, 0],
      pki: [
        [2, 0, 0],
        [1, 0, 0],
        [1, 0, 0],
      ],
      ssh: [1, 0, 0],
      totp: [1, 0, 0],
      oidc: [2, 0, 0],
      passwords: [0, 4, 0],
      enrolments: [0, 2, 0],
    });
  });

  it("has planned what it has brought", () => {
    const totals = ({ mounts }: Report) =>
      mounts
        .filter(({ what }) => !/^(?:CRLs|revocations|settings)$/.test(what))
        .map(({ mount, what, proven, copied, left }) => `${mount} ${what} ${proven + copied} ${left}`)
        .sort();
    expect(totals(plan)).toEqual(totals(first));
  });

  it("brings all versions of transit keys, as unexportable as they were", async () => {
    // This version is only in the source's archive.
    await here("POST", "transit/keys/plain/config", { min_decryption_version: 1 });
    for (const [name, ciphertext] of Object.entries(held.ciphertexts)) {
      const context = TRANSIT_KEYS[name]?.["derived"] === true && { context: CONTEXT };
      expect(await here("POST", `transit/decrypt/${name}`, { ciphertext, ...context }), name).toMatchObject({
        plaintext: TEXT,
      });
    }
    await here("POST", "transit/keys/plain/config", { min_decryption_version: 2 });
    for (const [path, field] of [
      ["encrypt/convergent", "ciphertext"],
      ["hmac/mac", "hmac"],
      ["hmac/plain", "hmac"],
      ["sign/ed25519", "signature"],
    ] as const) {
      const [old, ourResult] = await atBoth("POST", `transit/${path}`, {
        plaintext: TEXT,
        input: TEXT,
        context: CONTEXT,
      });
      expect(ourResult?.[field], path).toBe(old?.[field] ?? "none");
    }
    for (const name of ["ecdsa", "rsa"]) {
      const { signature } = await here("POST", `transit/sign/${name}`, { input: TEXT });
      expect(await there("POST", `transit/verify/${name}`, { input: TEXT, signature })).toMatchObject({ valid: true });
    }
    await expect(here("GET", "transit/export/encryption-key/plain")).rejects.toThrow("not exportable");
    await expect(here("GET", "transit/backup/plain")).rejects.toThrow("exporting is disallowed");
  });

  it("issues under the old CA with its IDs, and keeps its revocations", async () => {
    const { root, spare, revoked } = held.pki;
    const { certificate = "" } = await here("POST", "pki/issue/web", { common_name: "c.test" });
    expect(new X509Certificate(certificate).verify(new X509Certificate(root["certificate"] ?? "").publicKey)).toBe(
      true,
    );
    expect(await here("GET", `pki/issuer/${root["issuer_id"]}`)).toMatchObject({ key_id: root["key_id"] });
    expect(await here("GET", "pki/key/spare")).toMatchObject({ key_id: spare["key_id"] });
    expect(await here("GET", "pki/config/keys")).toEqual({ default: root["key_id"] });
    expect(await revokedSerials()).toEqual([revoked["serial_number"]?.replaceAll(":", "")]);
  });

  it("knows the ACME accounts and the unused binding keys", async () => {
    const { account, url, binding } = held.pki;
    const mount = { at: `${ours.address}/v1/${namespace}pki`, named: url };
    const payload = { identifiers: [{ type: "dns", value: "d.test" }] };
    const order = await acmeRequest(mount, "new-order", { key: account.key, header: { kid: account.url }, payload });
    expect([order.status, await order.json()]).toMatchObject([201, { status: "pending" }]);
    // Another key would be refused.
    await here("POST", `pki/acme/import/eab/${binding["id"]}`, { key: binding["key"] });
    expect(await here("LIST", "pki/eab")).toMatchObject({ keys: [binding["id"]] });
  });

  it("signs SSH certificates with the old CA", async () => {
    const [old, kept] = await atBoth("GET", "ssh/config/ca");
    expect(kept).toMatchObject({ ...old });
    const signed = await here("POST", "ssh/sign/people", { public_key: old?.["public_key"], valid_principals: "ada" });
    expect(signed["signed_key"]).toContain("ssh-ed25519-cert");
  });

  it("accepts the codes of TOTP keys", async () => {
    const { code } = await there("GET", "totp/code/mail");
    expect(await here("POST", "totp/code/mail", { code })).toEqual({ valid: true });
  });

  it("logs people in with their passwords and their second factors", async () => {
    const { methodId, seed, entities } = held.people;
    expect(await logIn(ours, "ada")).not.toBe("");
    expect(await logIn(ours, "ada", "another")).toBe("");
    expect(await logIn(ours, "bo")).toBe("");
    expect(await logIn(ours, "bo", undefined, { "X-Vault-MFA": `${methodId}:${codeOf(seed)}` })).not.toBe("");
    expect(await here("GET", `identity/mfa/enrolment/${entities["cy"]}`)).toMatchObject({
      methods: [{ enrolled: false }],
    });
  });

  it("keeps accessors and the IDs of aliases", async () => {
    for (const path of ["sys/auth/userpass", "sys/mounts/transit"]) {
      const [old, kept] = await atBoth("GET", path);
      expect(kept?.["accessor"]).toBe(old?.["accessor"] ?? "none");
    }
    const [old, kept] = await atBoth("LIST", "identity/entity-alias/id");
    expect(Object.keys(kept?.["key_info"] ?? {}).sort()).toEqual(Object.keys(old?.["key_info"] ?? { none: 0 }).sort());
  });

  it("accepts identity tokens of the source and the reverse, and keeps the secrets of applications", async () => {
    expect(await ours.ask("GET", `${namespace}identity/oidc/key/apps`)).toMatchObject({ paused: true });
    for (const [issuer, verifier] of [
      [source, ours],
      [ours, source],
    ] as const) {
      const request = {
        method: "POST",
        headers: { "X-Vault-Token": "root" },
        body: JSON.stringify({ token: await identityToken(issuer) }),
      };
      const response = await fetch(`${verifier.address}/v1/${namespace}identity/oidc/introspect`, request);
      expect(await response.json()).toEqual({ active: true });
    }
    const [{ client_id, client_secret } = {}, kept] = await atBoth("GET", "identity/oidc/client/wiki");
    expect(kept).toMatchObject({ client_id, client_secret });
  });

  it("logs in to databases with a rotated password, one in a URL, and that of an unfinished rotation", async () => {
    for (const role of ["of-shop", "of-inline", "of-stuck"]) {
      const { username = "", password = "" } = await here("GET", `database/creds/${role}`);
      expect(await postgres.query("SELECT current_user", { user: username, password })).toEqual([username]);
    }
    const { password = "" } = await here("GET", "database/static-creds/batch");
    expect(await postgres.query("SELECT 1", { user: "batch", password })).toEqual([1]);
  });

  it("has the secret of each connection, login and MFA service", async () => {
    const { settings, people, pki } = held;
    const methods = Object.entries(MFA_SERVICES).filter(([type]) => type !== "pingid");
    const secrets = [
      ...Object.entries(settings).filter(([path]) => path !== "auth/gcp/config"),
      ...methods.map(([type, body]) => [`identity/mfa/method/${type}/${people.services[type]}`, body] as const),
    ];
    const stampOf = async (path: string) => (await here("POST", "sys/import-record-stamp", { path }))["stamp"];
    for (const [path, body] of secrets) {
      // Entering the secret again changes no row if the import has brought it.
      const before = await stampOf(path);
      const shown = path.startsWith("rabbitmq/") || path.startsWith("identity/") ? {} : await here("GET", path);
      await here("POST", path, { ...(/oidc|kubernetes|aws/.test(path) && shown), ...body });
      expect.soft([path, await stampOf(path)]).toEqual([path, before || "none"]);
    }
    const serial = BigInt(`0x${pki.revoked["serial_number"]?.replaceAll(":", "")}`);
    expect(await here("GET", "auth/cert/crls/old")).toMatchObject({ serials: { [`${serial}`]: {} } });
  });

  it("replaces the placeholders of a plain import, and not what an operator has entered since", async () => {
    const other = await DevServer.start(home);
    onTestFinished(other.close);
    const only = ["transit/", "database/", "auth/userpass/", "auth/oidc/", "identity/", "policies"].map(
      (place) => `-only=${namespace}${place}`,
    );
    const environment = { VAULT_ADDR: other.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
    await run(["import", "-rate=0", "-keep-ids", ...only, source.address], { environment });
    await other.ask("POST", `${namespace}database/config/stuck`, { password: "entered", verify_connection: false });
    await other.ask("POST", `${namespace}auth/userpass/users/di/password`, { password: "entered" });

    const { out, err } = await importComplete(source, other, "-format=json", ...only);
    expect(out, err).not.toBe("");
    const methods = [held.people.methodId, ...Object.values(held.people.services)].filter(
      (id) => id !== held.people.services["pingid"],
    );
    const gaps = gapsOf(JSON.parse(out).data).map((path) => path.replace(/^identity\/mfa\/method\/\w+\//, ""));
    expect(gaps.sort()).toEqual(["auth/userpass/users/di", "database/config/stuck", ...methods].sort());
    expect([await logIn(other, "ada"), await logIn(other, "di", "entered")].map(Boolean)).toEqual([true, true]);
    await other.ask("GET", `${namespace}database/creds/of-shop`);
    await other.ask("POST", `${namespace}transit/decrypt/chacha`, { ciphertext: held.ciphertexts["chacha"] });
    const { client_secret } = await there("GET", "identity/oidc/client/wiki");
    expect(await other.ask("GET", `${namespace}identity/oidc/client/wiki`)).toMatchObject({ client_secret });
  });

  it("leaves all rotations to the source", async () => {
    const paths = ["transit/keys/hourly/rotate", "identity/oidc/key/apps/rotate", "database/rotate-role/stuck"];
    for (const path of [...paths, ...(isVault ? ["ldap/library/desk/check-out", "ldap/rotate-role/batch"] : [])]) {
      await expect(here("POST", path), path).rejects.toThrow("is paused");
    }
  });

  it("takes over what the source has changed, and discards what was changed here", async () => {
    const { people, pki } = held;
    const oldToken = await identityToken(source);
    for (const key of ["chacha", "mac", "hourly", "ecdsa"]) await there("POST", `transit/keys/${key}/rotate`);
    await here("POST", "transit/keys/chacha/rotate");
    const { ciphertext } = await here("POST", "transit/encrypt/chacha", { plaintext: TEXT });
    await there("POST", "pki/revoke", { serial_number: pki.good["serial_number"] });
    await there("DELETE", `pki/eab/${pki.binding["id"]}`);
    await there("DELETE", "ssh/config/ca");
    const { public_key } = await there("POST", "ssh/config/ca", { key_type: "ed25519" });
    await there("POST", "totp/keys/mail", { generate: true, issuer: "Mail", account_name: "ada" });
    await there("POST", "identity/oidc/key/apps/rotate");
    await there("POST", "identity/mfa/method/totp/admin-destroy", {
      method_id: people.methodId,
      entity_id: people.entities["di"],
    });
    await there("POST", "database/rotate-root/shop");
    for (const name of ["cy", "di"]) await there("POST", `auth/userpass/users/${name}/password`, { password: "there" });
    await here("POST", "auth/userpass/users/cy/password", { password: "here" });
    const rabbit = held.settings["rabbitmq/config/connection"];
    await there("POST", "rabbitmq/config/connection", { ...rabbit, password: "there" });
    await here("POST", "rabbitmq/config/connection", { ...rabbit, password: "here" });
    await expect(there("POST", "database/rotate-role/stuck")).rejects.toThrow("later");
    const [file, bytes] = [join(home, "last.snap"), await source.snapshot()];
    writeFileSync(file, bytes);
    pending = await loggedPassword(bytes, "new_password");
    expect(pending !== "").toBe(isVault);
    // The source tries again after ten seconds, and then changes its log. An import that began now would race with that.
    await expect.poll(() => postgres.query("SELECT last_value > 1 FROM attempts"), { timeout: 60_000 }).toEqual([true]);

    second = await imported("-delete", "-yes", `-snapshot=${file}`);
    expect([second.code, gapsOf(second)], JSON.stringify(second.left)).toEqual([2, []]);
    expect(second.gaps).toEqual({
      snapshot: expect.stringMatching(/since the snapshot: \d in (team\/)?database\/\. /),
    });
    expect(countsOf(second, "transit/", "keys")).toEqual([9, 0, 0]);
    expect(await here("GET", "transit/keys/mac")).toMatchObject({ latest_version: 3 });
    await expect(here("POST", "transit/decrypt/chacha", { ciphertext })).rejects.toThrow("400");
    // One was issued here.
    expect(await revokedSerials()).toHaveLength(3);
    await expect(here("LIST", "pki/eab")).rejects.toThrow("404");
    expect(Object.values((await here("LIST", "ssh/issuers"))["key_info"] ?? {})).toMatchObject([
      { is_default: true, public_key },
    ]);
    expect(countsOf(second, "totp/", "keys")).toEqual([1, 0, 0]);
    expect(countsOf(second, "identity/", "OIDC keys")).toEqual([2, 0, 0]);
    const keyOf = (token: string) => token.split(".")[0];
    expect(keyOf(await identityToken(ours))).not.toBe(keyOf(oldToken));
    expect(await here("GET", `identity/mfa/enrolment/${people.entities["di"]}`)).toMatchObject({
      methods: [{ enrolled: false }],
    });
    await here("GET", "database/creds/of-shop");
    const logins = [
      await logIn(ours, "di", "there"),
      await logIn(ours, "cy", "here"),
      await logIn(ours, "cy", "there"),
    ];
    expect(logins.map(Boolean)).toEqual([true, false, true]);
  });

  it("rotates here after the cut-over, and finishes the source's rotation", async () => {
    const { proof } = await ours.ask<{ proof: { rotations: Record<string, string> } }>("GET", "sys/move");
    const role = `${namespace}database/static-roles/batch`;
    expect(Date.parse(proof.rotations[role] ?? "")).toBeGreaterThan(Date.now());
    // The role becomes due at the source between the last import and the seal.
    await there("POST", "database/rotate-role/batch");
    await ours.ask("POST", "sys/move/proof", { ...proof, rotations: { [role]: new Date().toISOString() } });
    await source.ask("POST", "sys/seal");
    await postgres.query("CREATE TABLE later ()");
    if (isVault) await here("POST", "ldap/static-role/batch", { pending_password: "begun-at-the-source" });
    const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root" };
    expect(await run(["bridge", "dismiss", "snapshot"], { environment })).toMatchObject({ code: 0 });
    const { code, out, err } = await run(["cut-over"], { environment });
    expect(code, out + err).toBe(0);
    const { password: current = "" } = await here("GET", "database/static-creds/batch");
    expect(await postgres.query("SELECT 1", { user: "batch", password: current })).toEqual([1]);
    await here("POST", "transit/keys/hourly/rotate");
    await here("POST", "identity/oidc/key/apps/rotate");
    if (!isVault) return;
    const password = pending;
    await expect
      .poll(async () => (await here("GET", "database/static-creds/stuck"))["password"], { timeout: 60_000 })
      .toBe(password);
    expect(await postgres.query("SELECT 1", { user: "stuck", password })).toEqual([1]);
    const lent = await here("POST", "ldap/library/desk/check-out");
    expect(slapd.accepts(dnOf("desk"), lent["password"] ?? "")).toBe(true);
    // The engine binds with the password that only the source knew.
    await expect.poll(() => slapd.accepts(dnOf("batch"), "begun-at-the-source"), { timeout: 60_000 }).toBe(true);
  });
});
