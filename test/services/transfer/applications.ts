/** Applications that know one address, get their credentials once, and never start again. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "@strongroom/runtime/testing";
import pg from "pg";
import { CUT_OFF } from "./switching-proxy.ts";

type Body = Readonly<Record<string, unknown>>;

export interface Reply {
  readonly lease_id: string;
  readonly data: Readonly<Record<string, string>>;
  readonly auth: { readonly client_token: string };
}

export interface Place {
  readonly port: number;
  readonly namespace: string;
}

/** Asks with the application's token. */
type Ask = (method: string, path: string, body?: Body) => Promise<Reply>;
type Round = (seconds: number) => Promise<void>;

const PAUSE_MS = 400;

class CutOff extends Error {}

export async function call(
  { port, namespace }: Place,
  token: string,
  method: string,
  path: string,
  body?: Body,
): Promise<Reply> {
  const response = await fetch(`http://127.0.0.1:${port}/v1/${path}`, {
    method,
    headers: { "X-Vault-Token": token, "X-Vault-Namespace": namespace },
    ...(body && { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (response.headers.has(CUT_OFF)) throw new CutOff();
  if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
  return JSON.parse(text || "{}") as Reply;
}

/** Runs rounds until it is stopped. Each renews the token of the first login. */
export class Application {
  readonly failures: string[] = [];
  /** The lifetime that renewals ask for. */
  seconds = 3600;
  #rounds = 0;
  #isStopped = false;
  readonly #running: Promise<void>;

  private constructor(ask: Ask, round: Round) {
    this.#running = this.#run(ask, round);
  }

  static async start(place: Place, login: Body, prepare: (ask: Ask) => Promise<Round> | Round): Promise<Application> {
    const { auth } = await call(place, "", "POST", "auth/approle/login", login);
    const ask: Ask = (method, path, body) => call(place, auth.client_token, method, path, body);
    return new Application(ask, await prepare(ask));
  }

  /** Waits for a whole further round. Throws if a round has failed. */
  async works(): Promise<void> {
    const goal = this.#rounds + 2;
    await until(() => this.#rounds >= goal || this.failures.length > 0, { timeoutMs: 60_000 });
    assert.deepEqual(this.failures.slice(0, 3), []);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#running;
  }

  async #run(ask: Ask, round: Round): Promise<void> {
    while (!this.#isStopped) {
      try {
        const { seconds } = this;
        await ask("POST", "auth/token/renew-self", { increment: seconds });
        await round(seconds);
        this.#rounds++;
      } catch (error) {
        if (!(error instanceof CutOff)) this.failures.push(String(error));
      }
      await sleep(PAUSE_MS);
    }
  }
}

/** Logs in again in each round, and writes a new secret and the next version of another. Notes each acknowledged write. */
export function writer(place: Place, login: Body, acknowledged: string[]): () => Round {
  let version = 0;
  return () => async () => {
    const token = (await call(place, "", "POST", "auth/approle/login", login)).auth.client_token;
    const name = `order-${acknowledged.length}`;
    await call(place, token, "POST", `kv/data/${name}`, { data: { name } });
    acknowledged.push(name);
    await call(place, token, "POST", "kv/data/counter", { options: { cas: version }, data: { version } });
    version++;
    await call(place, token, "POST", "auth/token/revoke-self");
  };
}

/** Each query opens a connection, so it fails as soon as the leased user is gone or its password has expired. */
export function pool(databasePort: number, onLease: (lease: Reply) => void): (ask: Ask) => Promise<Round> {
  return async (ask) => {
    const lease = await ask("GET", "database/creds/app");
    const { username: user, password } = lease.data;
    const connections = new pg.Pool({
      host: "127.0.0.1",
      port: databasePort,
      database: "postgres",
      user,
      password,
      maxUses: 1,
    });
    onLease(lease);
    return async (seconds) => {
      assert.deepEqual((await connections.query("SELECT current_user AS name")).rows, [{ name: user }]);
      await ask("PUT", "sys/leases/renew", { lease_id: lease.lease_id, increment: seconds });
    };
  };
}

/** Finds its rows by ciphertext and by HMAC, so both must stay the same. */
export async function lookUp(ask: Ask): Promise<Round> {
  const [plaintext, context] = [btoa("ada@example.org"), btoa("users")];
  const results = async () => ({
    ciphertext: (await ask("POST", "transit/encrypt/email", { plaintext, context })).data["ciphertext"],
    hmac: (await ask("POST", "transit/hmac/email", { input: plaintext })).data["hmac"],
  });
  const stored = await results();
  return async () => {
    assert.deepEqual(await results(), stored);
    const { data } = await ask("POST", "transit/decrypt/email", { ciphertext: stored.ciphertext, context });
    assert.equal(data["plaintext"], plaintext);
  };
}

/** Trusts the CA that it has fetched at its start. No serial number may come twice. */
export async function certified(ask: Ask): Promise<Round> {
  const { publicKey } = new X509Certificate((await ask("GET", "pki/cert/ca")).data["certificate"] ?? "");
  const serials = new Set<string>();
  return async () => {
    const { data } = await ask("POST", "pki/issue/web", { common_name: "www.example.com" });
    const certificate = new X509Certificate(data["certificate"] ?? "");
    assert.ok(certificate.verify(publicKey) && !serials.has(certificate.serialNumber));
    serials.add(certificate.serialNumber);
  };
}
