/** Clients act at random at a real Vault and in the rehearsal of its move. Vault itself says what access each should have. */
import { X509Certificate } from "node:crypto";
import { SERVICE_START_MS, temporaryDirectory } from "@strongroom/network/testing";
import { nodeEntropy } from "@strongroom/runtime/node";
import { eventually } from "@strongroom/runtime/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { hashPassword, verifyPassword } from "@strongroom/server/testing";
import fc from "fast-check";
import { expect, it, onTestFinished } from "vitest";
import { has, MemoryServer, rule } from "../../quick/transfer/memory-server.ts";
import { VAULTS } from "../../support/peers.ts";
import { RaftPeer } from "../../support/raft-peer.ts";

const SEED = Number(process.env["STRONGROOM_SEED"] ?? 1);
const USERS = ["ann", "bob", "cy"];
const TEXT = btoa("text");
const APP = ["kv/app", "db/creds/*", "pki/issue/*", "auth/token/create*", "auth/userpass/users/+/password"];

interface Side {
  readonly name: "vault" | "ours";
  readonly address: string;
  readonly root: string;
}

interface Held<T> {
  readonly value: T;
  /** The server that has issued it. */
  readonly from: Side["name"];
}

type Account = { readonly lease: string; readonly user: string; readonly password: string };

const postgres = new Postgres();

/** Returns the status with the members of the response. */
async function call(side: Side, request: string, body?: object, token = side.root) {
  const [method = "", path = ""] = request.split(" ");
  const response = await fetch(`${side.address}/v1/${path}`, {
    method,
    headers: { "X-Vault-Token": token },
    ...(body && { body: JSON.stringify(body) }),
  });
  return { ok: response.ok, status: response.status, ...JSON.parse((await response.text()) || "{}") };
}

function connects({ user, password }: Omit<Account, "lease">): Promise<boolean> {
  return postgres.query("SELECT 1", { user, password }).then(
    () => true,
    () => false,
  );
}

/** All that clients have ever got from either server, and what they can do with it. */
class Clients {
  readonly tokens: Held<string>[] = [];
  readonly secretIds: Held<string>[] = [];
  readonly accounts: Held<Account>[] = [];
  readonly certificates: Held<string>[] = [];
  readonly ciphertexts: string[] = [];
  readonly passwords = new Map(USERS.map((name) => [name, ["first"]]));
  /** The names of the actions that have succeeded here. */
  readonly rehearsed = new Set<string>();
  readonly #numbers = fc.sample(fc.noBias(fc.nat(1e6)), { seed: SEED, numRuns: 20_000 }).values();

  readonly #actions: Readonly<Record<string, (side: Side) => Promise<{ ok: boolean }>>> = {
    "log in": (side) => {
      const name = this.#pick(USERS);
      const password = this.#pick(this.passwords.get(name)?.slice(-2) ?? []);
      return this.#token(side, `userpass/login/${name}`, { password });
    },
    "log in with a secret ID": (side) =>
      this.#token(side, "approle/login", { role_id: "web", secret_id: this.#any(side, this.secretIds) }),
    "make a child": (side) => this.#token(side, "token/create", {}, this.#any(side, this.tokens) ?? ""),
    "make an orphan": (side) => this.#token(side, "token/create-orphan", { policies: ["app"] }, side.root),
    // Batch tokens do not move.
    "make a batch token": (side) =>
      this.#token(
        side,
        "token/create-orphan",
        { policies: ["app"], type: side.name === "ours" ? "batch" : "service" },
        side.root,
      ),
    "log out": (side) => call(side, "POST auth/token/revoke-self", {}, this.#any(side, this.tokens) ?? ""),
    renew: (side) => call(side, "POST auth/token/renew-self", { increment: "9h" }, this.#any(side, this.tokens) ?? ""),
    "change a password": (side) => {
      const name = this.#pick(USERS);
      const password = `${side.name}-${this.#numbers.next().value}`;
      this.passwords.get(name)?.push(password);
      return call(side, `POST auth/userpass/users/${name}/password`, { password });
    },
    "change a user's policies": (side) =>
      call(side, `POST auth/userpass/users/${this.#pick(USERS)}/policies`, {
        token_policies: this.#pick(["app", "app,more"]),
      }),
    "make a secret ID": async (side) => {
      const response = await call(side, "POST auth/approle/role/web/secret-id", {});
      if (response.ok) this.secretIds.push({ value: response.data.secret_id, from: side.name });
      return response;
    },
    "destroy a secret ID": (side) =>
      call(side, "POST auth/approle/role/web/secret-id/destroy", { secret_id: this.#any(side, this.secretIds) }),
    "take a lease": async (side) => {
      const {
        ok,
        lease_id: lease,
        data,
      } = await call(side, "GET db/creds/app", undefined, this.#any(side, this.tokens) ?? "");
      if (ok) this.accounts.push({ value: { lease, user: data.username, password: data.password }, from: side.name });
      return { ok };
    },
    "revoke a lease": (side) =>
      call(side, "POST sys/leases/revoke", { lease_id: this.#any(side, this.accounts)?.lease }),
    "issue a certificate": async (side) => {
      const response = await call(side, `POST pki/issue/${this.#pick(["stored", "unstored"])}`, { common_name: "web" });
      if (response.ok) this.certificates.push({ value: response.data.certificate, from: side.name });
      return response;
    },
    "revoke a certificate": (side) =>
      call(side, "POST pki/revoke", { certificate: this.#any(side, this.certificates) }),
    "rotate a key": async (side) => {
      const response = await call(side, "POST transit/keys/key/rotate", {});
      const { data } = await call(side, "POST transit/encrypt/key", { plaintext: TEXT });
      if (side.name === "vault") this.ciphertexts.push(data.ciphertext);
      return response;
    },
    "write a secret": (side) => call(side, "POST kv/app", { by: side.name, n: this.#numbers.next().value }),
    "rotate the root": (side) => call(side, "POST db/rotate-root/shop", {}),
    "end a pause": (side) => call(side, "POST db/static-roles/batch", { paused: false }),
    "rotate a role": (side) => call(side, "POST db/rotate-role/batch", {}),
  };

  /** Does each action twice, in a random order. */
  async act(...sides: readonly Side[]): Promise<void> {
    const steps = sides.flatMap((side) =>
      Object.keys(this.#actions).flatMap((name) => [
        { side, name },
        { side, name },
      ]),
    );
    while (steps.length > 0) {
      const [{ side, name }] = steps.splice(this.#pick([...steps.keys()]), 1) as [(typeof steps)[number]];
      // Many of the credentials that it picks have ended.
      let isDone = false;
      for (let tries = 0; tries < 4 && !isDone; tries++) isDone = (await this.#actions[name]?.(side))?.ok === true;
      if (isDone && side.name === "ours") this.rehearsed.add(name);
    }
  }

  /** Returns what each credential allows at a server. */
  async access(side: Side): Promise<Record<string, unknown>> {
    const access: Record<string, unknown> = { secret: (await call(side, "GET kv/app")).data };
    for (const [at, { value, from }] of this.tokens.entries()) {
      const { data } = await call(side, "GET auth/token/lookup-self", undefined, value);
      const reads = await Promise.all(["app", "more"].map((name) => call(side, `GET kv/${name}`, undefined, value)));
      access[`token ${at} of ${from}`] = [
        reads.map(({ ok }) => ok),
        data?.policies,
        data && Date.parse(data.expire_time),
      ];
    }
    const logIn = async (path: string, body: object) =>
      (await call(side, `POST auth/${path}`, body, "")).auth?.policies;
    for (const [at, { value, from }] of this.secretIds.entries())
      access[`secret ID ${at} of ${from}`] = await logIn("approle/login", { role_id: "web", secret_id: value });
    for (const [name, passwords] of this.passwords) {
      for (const password of passwords)
        access[`${name} with ${password}`] = await logIn(`userpass/login/${name}`, { password });
    }
    for (const [at, { value, from }] of this.accounts.entries())
      access[`lease ${at} of ${from}`] = (await call(side, "POST sys/leases/lookup", { lease_id: value.lease })).ok;
    for (const ciphertext of this.ciphertexts)
      access[ciphertext] = (await call(side, "POST transit/decrypt/key", { ciphertext })).data?.plaintext;
    return { ...access, versions: (await call(side, "GET transit/keys/key")).data.latest_version };
  }

  async #token(side: Side, path: string, body: object, token = ""): Promise<{ ok: boolean }> {
    const response = await call(side, `POST auth/${path}`, body, token);
    if (response.ok) this.tokens.push({ value: response.auth.client_token, from: side.name });
    return response;
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[Number(this.#numbers.next().value) % choices.length] as T;
  }

  /** The clients of Vault know only its credentials. */
  #any<T>(side: Side, held: readonly Held<T>[]): T | undefined {
    return this.#pick<Held<T> | undefined>(held.filter(({ from }) => side.name === "ours" || from === "vault"))?.value;
  }
}

async function fill(vault: RaftPeer): Promise<void> {
  await postgres.query("CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'first'");
  for (const name of ["batch", "spare"]) await postgres.query(`CREATE ROLE ${name} LOGIN PASSWORD 'first'`);
  const role = { allow_any_name: true, key_type: "ec", ttl: "1h" };
  const connection = { connection_url: postgres.url, username: "admin", password: "first", allowed_roles: "*" };
  for (const [path, body] of Object.entries({
    "sys/auth/approle": { type: "approle" },
    "sys/auth/userpass": { type: "userpass" },
    "sys/auth/approle/tune": { user_lockout_config: { lockout_disable: true } },
    "sys/auth/userpass/tune": { user_lockout_config: { lockout_disable: true } },
    "sys/mounts/kv": { type: "kv" },
    "sys/mounts/db": { type: "database" },
    "sys/mounts/pki": { type: "pki" },
    "sys/mounts/transit": { type: "transit" },
    "sys/policies/acl/app": { policy: APP.map((path) => rule(path, 'read", "update')).join("") },
    "sys/policies/acl/more": { policy: rule("kv/more") },
    "kv/app": { n: 0 },
    "kv/more": { n: 0 },
    "transit/keys/key": {},
    "auth/approle/role/web": { role_id: "web", token_policies: "app", token_ttl: "1h" },
    "db/config/shop": { plugin_name: "postgresql-database-plugin", ...connection },
    "db/roles/app": { db_name: "shop", creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'` },
    "db/static-roles/batch": { db_name: "shop", username: "batch", rotation_period: "24h" },
    "pki/root/generate/internal": { common_name: "ca", key_type: "ec", ttl: "48h" },
    "pki/roles/stored": role,
    "pki/roles/unstored": { ...role, no_store: true },
  })) {
    await vault.ask("POST", path, body);
  }
  for (const name of USERS)
    await vault.ask("POST", `auth/userpass/users/${name}`, {
      password: "first",
      token_policies: "app",
      token_ttl: "1h",
    });
}

async function revokedAt(side: Side, { certificates }: Clients): Promise<boolean[]> {
  const digits = (serial: string): string => serial.replace(/[:-]/g, "").toLowerCase().replace(/^0+/, "");
  const serials: string[] = (await call(side, "GET pki/certs/revoked?list=true")).data?.keys ?? [];
  return certificates.map(({ value }) => serials.map(digits).includes(digits(new X509Certificate(value).serialNumber)));
}

it.each([SEED])(
  "leaves each client the access that Vault gave it, and Vault unharmed: seed %d",
  { timeout: 2 * SERVICE_START_MS },
  async () => {
    const peer = await RaftPeer.start(temporaryDirectory(), VAULTS[0], { reaches: [postgres.port] });
    onTestFinished(peer.close);
    const node = await MemoryServer.start({
      kdf: {
        hash: async (password) => hashPassword(password, nodeEntropy),
        verify: async (password, hash) => verifyPassword(password, hash),
      },
    });
    onTestFinished(node.close);
    const vault: Side = { name: "vault", address: peer.address, root: peer.rootToken };
    const ours: Side = { name: "ours", address: node.address, root: node.node.rootToken };
    const clients = new Clients();
    async function expectImport(): Promise<void> {
      const shares = [...peer.shares];
      const options = { environment: { VAULT_REMOTE_TOKEN: vault.root }, typed: () => shares.shift() ?? "" };
      const { out, err, code } = await node.run(
        ["import", "-complete", "-rate=0", "-format=json", vault.address],
        options,
      );
      expect(out, err).not.toBe("");
      // Vault revokes the leases of a token in the background, so it may still write.
      if (Object.keys(JSON.parse(out).data.gaps).join() === "snapshot") return expectImport();
      expect({ code, gaps: JSON.parse(out).data.gaps }).toEqual({ code: 0, gaps: {} });
    }
    /** Each lease of Vault has its user, no other user is left, and its static role and its own login work. */
    async function expectVaultsAccounts(side: Side): Promise<void> {
      await eventually(async () => {
        for (const { value } of clients.accounts) {
          const { ok } = await call(vault, "POST sys/leases/lookup", { lease_id: value.lease });
          expect(await connects(value), value.lease).toBe(ok);
        }
      });
      const { username: user, password } = (await call(side, "GET db/static-creds/batch")).data;
      expect(await connects({ user, password })).toBe(true);
      expect(await call(side, "POST db/reset/shop", {})).toMatchObject({ ok: true });
      expect(await call(side, "GET db/creds/app")).toMatchObject({ ok: true });
    }

    await fill(peer);
    for (let round = 0; round < 2; round++) await clients.act(vault);
    await expectImport();
    for (let round = 0; round < 2; round++) {
      await clients.act(vault, ours);
      await clients.act(ours);
      const role = { db_name: "shop", username: "spare", rotation_period: "1h" };
      expect((await call(ours, "POST db/static-roles/second", role)).errors).toEqual([has("a move is open")]);
      expect(await connects({ user: "spare", password: "first" })).toBe(true);
      await expectImport();
      await expectVaultsAccounts(vault);
    }
    expect([...clients.rehearsed]).toEqual(
      expect.arrayContaining([
        "log in",
        "log out",
        "change a password",
        "rotate a key",
        "take a lease",
        "make a child",
      ]),
    );
    for (const name of ["rotate the root", "end a pause"]) expect(clients.rehearsed).not.toContain(name);
    await expectImport();

    // The cut-over itself ends what is issued after the last import.
    const late = (await call(ours, "POST auth/token/create", { policies: ["app"] })).auth.client_token;
    const { lease_id: lease, data } = await call(ours, "GET db/creds/app", undefined, late);
    clients.tokens.push({ value: late, from: "ours" });
    clients.accounts.push({ value: { lease, user: data.username, password: data.password }, from: "ours" });
    await peer.ask("POST", "sys/seal");
    expect(await node.run(["cut-over"])).toMatchObject({ code: 0 });

    // An operator keeps the old server down. Here it says what the answers should be.
    for (const key of peer.shares.slice(0, 2)) await peer.send("PUT", "sys/unseal", { key }, "");
    await eventually(() => peer.ask("GET", "kv/app"), { timeoutMs: SERVICE_START_MS });
    await expectVaultsAccounts(ours);
    expect(await clients.access(ours)).toEqual(await clients.access(vault));
    const revoked = await revokedAt(vault, clients);
    expect(await revokedAt(ours, clients)).toEqual(
      clients.certificates.map(({ from }, at) => from === "ours" || revoked[at]),
    );
  },
);
