/** An application that moves. It knows one address and its credentials from the old server, and repeats no request. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { PostgresClient } from "@strongroom/secrets/testing";

type Data = Readonly<Record<string, unknown>>;

export interface Envelope {
  readonly data?: Data;
  readonly auth?: { readonly client_token: string };
}

/** Throws unless the request succeeds. */
export type Server = (method: "GET" | "POST", path: string, token: string, body?: object) => Promise<Envelope>;

export interface Credentials {
  readonly roleId: string;
  readonly secretId: string;
  readonly password: string;
  /** Each secret ID has one use, and the application fetches the next one after its login. */
  readonly singleUse: boolean;
}

const PAUSE_MS = 500;
/** Each application logs in again after so many rounds. */
export const ROUNDS_PER_LOGIN = 30;
const RECORDS = 20;

export class MovingApplication {
  readonly name: string;
  readonly failures: string[] = [];
  requests = 0;
  /** False during the last import of the application's secrets. */
  writes = true;
  /** The server of the next round. */
  server: Server;
  readonly #credentials: Credentials;
  readonly #postgres: PostgresClient;
  readonly #records: { plaintext: string; ciphertext: unknown; server: Server }[] = [];
  #secretId: string;
  #session: { server: Server; token: string; database: Awaited<ReturnType<PostgresClient["connect"]>> } | undefined;
  #written: number | undefined;
  #rounds = 0;

  constructor(name: string, parts: { server: Server; credentials: Credentials; postgres: PostgresClient }) {
    this.name = name;
    this.server = parts.server;
    this.#credentials = parts.credentials;
    this.#secretId = parts.credentials.secretId;
    this.#postgres = parts.postgres;
  }

  /** True once every stored ciphertext is from the current server. */
  get isRewrapped(): boolean {
    return this.#records.every(({ server }) => server === this.server);
  }

  async run(signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; this.#rounds++) {
      await this.#round(this.server).catch((error: unknown) => this.failures.push(`${this.name}: ${String(error)}`));
      await sleep(PAUSE_MS);
    }
    await this.#session?.database.end();
  }

  /** Resolves when `count` rounds have begun and ended after this call. */
  async rounds(count: number): Promise<void> {
    for (const last = this.#rounds + count; this.#rounds <= last; ) await sleep(20);
  }

  async #round(server: Server): Promise<void> {
    const { name } = this;
    const kept = this.#session?.server === server && this.#rounds % ROUNDS_PER_LOGIN !== 0 ? this.#session : undefined;
    const { token, database } = kept ?? (await this.#logIn(server));
    const ask = async (path: string, body?: object): Promise<Data> =>
      (await this.#send(server, path, token, body)).data ?? {};
    if (this.#written !== undefined)
      assert.deepEqual((await ask(`${name}/data/state`))["data"], { round: this.#written });
    if (this.writes) {
      await ask(`${name}/data/state`, { data: { round: this.#rounds } });
      this.#written = this.#rounds;
    }
    if (this.#records.length < RECORDS) {
      const plaintext = Buffer.from(`${name} ${this.#rounds}`).toString("base64");
      const { ciphertext } = await ask(`transit/encrypt/${name}`, { plaintext });
      this.#records.push({ plaintext, ciphertext, server });
    }
    const record = this.#records[this.#rounds % this.#records.length];
    assert.equal(
      (await ask(`transit/decrypt/${name}`, { ciphertext: record?.ciphertext }))["plaintext"],
      record?.plaintext,
    );
    const old = this.#records.find((each) => each.server !== server);
    if (old !== undefined)
      Object.assign(old, await ask(`transit/rewrap/${name}`, { ciphertext: old.ciphertext }), { server });
    this.requests++;
    assert.equal((await database.query("SELECT 1")).rowCount, 1);
  }

  async #logIn(server: Server) {
    const { name } = this;
    const { roleId, password, singleUse } = this.#credentials;
    const tokenOf = async (path: string, body: object) =>
      (await this.#send(server, path, "", body)).auth?.client_token ?? "";
    const token = await tokenOf("auth/approle/login", { role_id: roleId, secret_id: this.#secretId });
    if (singleUse) {
      const { data } = await this.#send(server, `auth/approle/role/${name}/secret-id`, token, {});
      this.#secretId = String(data?.["secret_id"]);
    }
    const personal = await tokenOf(`auth/userpass/login/${name}`, { password });
    const { data = {} } = await this.#send(server, `database/creds/${name}`, personal);
    const database = await this.#postgres.connect({
      user: String(data["username"]),
      password: String(data["password"]),
    });
    await this.#session?.database.end();
    this.#session = { server, token, database };
    return this.#session;
  }

  #send(server: Server, path: string, token: string, body?: object): Promise<Envelope> {
    this.requests++;
    return server(body === undefined ? "GET" : "POST", path, token, body);
  }
}
