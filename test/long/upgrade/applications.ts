/** Programs that use all nodes through the client library: some write and read, and one logs in again and again. */
import { deepEqual, equal } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { auth, StrongroomClient } from "@strongroom/client";
import { until } from "@strongroom/runtime/testing";
import { ClientLoad } from "../../services/client-load.ts";
import type { Writer } from "./writer.ts";

const DEADLINE_MS = 60_000;
const ROLE_ID = "load";

type Options = Parameters<typeof StrongroomClient.connect>[0];

export class Applications implements AsyncDisposable {
  readonly #client: StrongroomClient;
  readonly #load: ClientLoad;
  readonly #loggingIn: Promise<void>;
  #logins = 0;
  #isRunning = true;

  private constructor(client: StrongroomClient, login: Options) {
    this.#client = client;
    this.#load = new ClientLoad(client.kv("secret"), "load");
    this.#loggingIn = this.#logIn(login);
  }

  static async start(writer: Writer): Promise<Applications> {
    await writer.call("sys/auth/load", { type: "approle" });
    await writer.call("auth/load/role/app", { role_id: ROLE_ID, token_policies: "app" });
    const secretId = String((await writer.call("auth/load/role/app/secret-id", {})).data["secret_id"]);
    const { nodes, caCertificateFile, rootToken } = writer.cluster.local;
    const connection = {
      addresses: nodes.map(({ grpcAddress }) => grpcAddress),
      caCert: readFileSync(caCertificateFile),
      deadlineMs: DEADLINE_MS,
    };
    const client = await StrongroomClient.connect({ ...connection, token: rootToken });
    return new Applications(client, {
      ...connection,
      auth: auth.approle({ mount: "load", roleId: ROLE_ID, secretId }),
    });
  }

  /** Waits for further requests of each kind. Throws if any request has failed so far. */
  async keepWorking(): Promise<void> {
    const logins = this.#logins;
    await this.#load.more();
    await until(() => this.#logins > logins || this.#load.wrong.length > 0);
    deepEqual(this.#load.wrong, []);
  }

  /** Returns the numbers of requests, as text. Throws if any has failed. */
  async stop(): Promise<string> {
    await this[Symbol.asyncDispose]();
    deepEqual(this.#load.wrong, []);
    return `${this.#load.calls} reads and writes, ${this.#logins} logins`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isRunning = false;
    await Promise.all([this.#load.stop(), this.#loggingIn]);
    this.#client.close();
  }

  /** Each round is a program that starts, logs in and reads its secret. */
  async #logIn(options: Options): Promise<void> {
    while (this.#isRunning && this.#load.wrong.length === 0) {
      let client: StrongroomClient | undefined;
      try {
        client = await StrongroomClient.connect(options);
        equal((await client.kv("secret").get<{ readonly password: string }>("app"))?.data?.password, "second");
        this.#logins++;
      } catch (error) {
        this.#load.wrong.push(`login ${this.#logins}: ${String(error)}`);
      } finally {
        client?.close();
      }
    }
  }
}
