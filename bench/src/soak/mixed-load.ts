/** Reads, writes, short-lived tokens and watches, through the client library and over HTTPS, each at a fixed rate. */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { auth, StrongroomClient } from "@strongroom/client";
import { WebSocket } from "ws";
import { HttpsPool } from "../https-pool.ts";
import { inParallel } from "../in-parallel.ts";
import { openLoop } from "../open-loop.ts";
import type { Subject } from "../subject.ts";
import type { Tally } from "./tally.ts";

export interface Access extends Pick<Subject, "ca" | "token" | "roleId" | "secretId"> {
  /** The nodes' gRPC listeners. */
  readonly addresses: readonly string[];
  /** The HTTPS addresses of the nodes that are in service. */
  readonly targets: () => readonly string[];
}

/** A version of a secret, and the number of the write that made it. */
interface Version {
  readonly version: number;
  readonly serial: number;
}

export const KEYS = 1000;
export const TOKEN_TTL_SECONDS = 20;
const VALUE = "v".repeat(480);
const FOLDERS = 50;
/** After a pause of this process, catching up would open hundreds of connections at once and distort the samples. */
const LATE_MS = 2000;
const SHORT_WATCH_MS = 10_000;
const HANDSHAKE_TIMEOUT_MS = 10_000;

export class MixedLoad {
  /** Responses that contradict a write which was acknowledged before their request began. */
  lost = 0;
  readonly #access: Access;
  readonly #tally: Tally;
  readonly #client: StrongroomClient;
  readonly #pool: HttpsPool;
  readonly #acknowledged = new Map<string, Version>();
  #serial = 0;
  #turn = 0;

  constructor(access: Access, client: StrongroomClient, tally: Tally) {
    this.#access = access;
    this.#client = client;
    this.#tally = tally;
    this.#pool = new HttpsPool(access);
  }

  /** Creates the secrets. */
  async fill(): Promise<void> {
    await inParallel(KEYS, () => this.#write("https"));
  }

  /** Writes and reads at the given rates, half through the library and half over HTTPS. Failures are only counted. */
  async run({ writes, reads, seconds }: Readonly<Record<"writes" | "reads" | "seconds", number>>): Promise<void> {
    const repeat = (name: string, perSecond: number, work: () => Promise<unknown>): Promise<void> => {
      // One burst a second costs less CPU time than single requests.
      const burst = Math.ceil(perSecond);
      return openLoop({ gapMs: () => (burst * 1000) / perSecond, seconds }, async (dueMs) => {
        const attempt = performance.now() - dueMs > LATE_MS ? skip : work;
        await Promise.all(Array.from({ length: burst }, () => this.#tally.attempt(name, attempt)));
      });
    };
    const { roleId, secretId } = this.#access;
    const login = JSON.stringify({ role_id: roleId, secret_id: secretId });
    await Promise.all([
      ...(["library", "https"] as const).flatMap((way) => [
        repeat(`${way} write`, writes / 2, () => this.#write(way)),
        repeat(`${way} read`, reads / 2, () => this.#read(way, nameOf(Math.floor(Math.random() * KEYS)))),
      ]),
      repeat("login", 2, () => this.#pool.send(this.#target(), "auth/approle/login", login)),
      repeat("token", 2, () => this.#client.tokens.create({ ttlSeconds: TOKEN_TTL_SECONDS })),
      repeat("library watch", 0.25, () => this.#watchBriefly()),
      repeat("websocket watch", 0.25, () => this.#watchUntilExpiry()),
    ]);
  }

  /** Reads every secret from every node. */
  async readBack(): Promise<void> {
    for (const target of this.#access.targets()) {
      await inParallel(KEYS, (key) => this.#tally.attempt("read back", () => this.#read("https", nameOf(key), target)));
    }
  }

  close(): void {
    this.#pool.close();
  }

  #target(): string {
    const targets = this.#access.targets();
    return String(targets[this.#turn++ % targets.length]);
  }

  async #write(way: "library" | "https"): Promise<void> {
    const serial = this.#serial++;
    const [name, data] = [nameOf(serial % KEYS), { serial, value: VALUE }];
    const before = this.#acknowledged.get(name)?.version ?? 0;
    let version: number;
    if (way === "library") {
      version = (await this.#client.kv("secret").put(name, data)).number;
    } else {
      const text = await this.#pool.send(this.#target(), `secret/data/${name}`, JSON.stringify({ data }));
      version = (JSON.parse(text) as { data: { version: number } }).data.version;
    }
    // The number of a lost version would be given out again.
    if (version <= before) this.lost += 1;
    if (version > (this.#acknowledged.get(name)?.version ?? 0)) this.#acknowledged.set(name, { version, serial });
  }

  async #read(way: "library" | "https", name: string, target = this.#target()): Promise<void> {
    const before = this.#acknowledged.get(name) ?? { version: 0, serial: 0 };
    let found: Version;
    if (way === "library") {
      const secret = await this.#client.kv("secret").get<{ serial: number }>(name);
      found = { version: secret?.version.number ?? 0, serial: secret?.data?.serial ?? 0 };
    } else {
      const text = await this.#pool.send(target, `secret/data/${name}`);
      const { data } = JSON.parse(text) as { data: { data: { serial: number }; metadata: { version: number } } };
      found = { version: data.metadata.version, serial: data.data.serial };
    }
    if (found.version < before.version || (found.version === before.version && found.serial !== before.serial)) {
      this.lost += 1;
    }
  }

  /** A new client logs in, watches a folder with values, and leaves. */
  async #watchBriefly(): Promise<void> {
    const { addresses, ca: caCert, roleId, secretId } = this.#access;
    const client = await StrongroomClient.connect({ addresses, caCert, auth: auth.approle({ roleId, secretId }) });
    const leaving = sleep(SHORT_WATCH_MS).then(() => client.close());
    let messages = 0;
    for await (const event of client.kv("secret").watch(folderOf(this.#turn), { values: true })) {
      if (event.type === "resync") throw new Error("resync");
      messages += 1;
    }
    await leaving;
    if (messages === 0) throw new Error("no message");
  }

  /** The node ends this watch when its token expires. */
  async #watchUntilExpiry(): Promise<void> {
    const { token } = await this.#client.tokens.create({ ttlSeconds: TOKEN_TTL_SECONDS });
    const socket = new WebSocket(`${this.#target()}/v1/sys/watch/secret/${folderOf(this.#turn)}`, {
      ca: this.#access.ca,
      headers: { "X-Vault-Token": token },
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    });
    try {
      await once(socket, "close", { signal: AbortSignal.timeout(3 * TOKEN_TTL_SECONDS * 1000) });
    } finally {
      socket.terminate();
    }
  }
}

function skip(): Promise<never> {
  return Promise.reject(new Error("not sent, because the load was late"));
}

function folderOf(key: number): string {
  return `soak/${key % FOLDERS}/`;
}

function nameOf(key: number): string {
  return `${folderOf(key)}${key}`;
}
