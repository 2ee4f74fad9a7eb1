/** What a scenario can ask of a client library, in whichever language. Each library has a driver that makes the calls. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import type { LoginMethods } from "@strongroom/client";

export interface Login {
  readonly method: keyof LoginMethods;
  /** The role, its ID or the user. `roleFile` has a role ID. */
  readonly role?: string;
  readonly roleFile?: string;
  readonly wrappedBy?: string;
  readonly region?: string;
  readonly headerValue?: string;
  /** The credential, or a file that has it. */
  readonly secret?: string;
  readonly file?: string;
  /** The service account for which the IAM at `endpoint` signs. */
  readonly account?: string;
  readonly endpoint?: string;
}

export interface Connection {
  readonly env: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly login?: Login;
  readonly cache?: boolean;
  /** Turns the discovery of members off. */
  readonly stays?: boolean;
  /** The instance of a consumer on the host `host`. */
  readonly consumer?: string;
}

export interface Event {
  /** The event's type, or the code of the error that ended the watch. */
  readonly type: string;
  readonly version: number;
  readonly json: string;
}

export interface SettingsOptions {
  readonly prefix?: string;
  readonly upper?: boolean;
  readonly override?: boolean;
  readonly applyRemovals?: boolean;
}

interface Loaded {
  readonly values: Readonly<Record<string, string>>;
  readonly kept: readonly string[];
  /** The first values, and all of which the library has notified its program. */
  readonly seen: readonly Readonly<Record<string, string>>[];
  /** The settings and their values, printed in all usual ways. */
  readonly printed: string;
}

interface At {
  readonly path: string;
}

interface Body extends At {
  readonly json: string;
}

/** The calls of a connected client. Paths of secrets are below the mount `secret`. A failure has the error's `code`. */
export interface Client {
  close(): Promise<unknown>;
  addresses(): Promise<readonly string[]>;
  getVersion(at: At & { version: number }): Promise<unknown>;
  get(at: At): Promise<{ json: string; version: number; stale: boolean }>;
  /** Returns the version or the error's code for each path. */
  getMany(of: { paths: string[] }): Promise<(number | string)[]>;
  put(write: Body & { cas?: number }): Promise<number>;
  putMany(writes: { paths: string[]; json: string; cas: number }): Promise<number[]>;
  /** Reads a secret in the language's form that keeps digits, and writes that. */
  copy(from: At & { to: string }): Promise<unknown>;
  /** Reads a secret in one of the library's ways, sets its key `port` to the text `json`, and writes the result. */
  setPort(change: At & { kind: "get" | "getMany" | "read"; json: string }): Promise<unknown>;
  delete(at: At): Promise<unknown>;
  list(at: At): Promise<readonly string[]>;
  /** Counts the versions in the secret's metadata. */
  versions(at: At): Promise<number>;

  /** These five take any path of the API. */
  read(at: At): Promise<Record<string, unknown>>;
  write(body: Body): Promise<unknown>;
  patch(body: Body): Promise<unknown>;
  remove(at: At): Promise<unknown>;
  keys(at: At): Promise<readonly string[]>;

  /** Encrypts, rewraps and decrypts with the key `path`. Verifies a signature, an HMAC, and a signature of other data. */
  transit(input: Body): Promise<{ plaintext: string; valid: boolean[] }>;
  /** Starts a watch with values, whose events `events` returns. */
  watch(at: At): Promise<unknown>;
  events(): Promise<Event[]>;

  /** Loads the settings that `settings` returns, and `unload` closes. */
  load(of: { paths: readonly string[]; options?: SettingsOptions | undefined }): Promise<unknown>;
  settings(): Promise<Loaded>;
  unload(): Promise<unknown>;

  /** Creates a user, renews its lease for two hours, looks it up, and revokes it. */
  lease(of: { role: string }): Promise<{ username: string; renewed: number; found: number }>;
  /** Starts the rotating credential that the calls below use. */
  keep(of: { role: string; overlapMs: number; static?: boolean }): Promise<unknown>;
  credential(): Promise<{ user: string; password: string; lease: string }>;
  rotate(): Promise<unknown>;
  release(): Promise<unknown>;
  /** Prints and logs the client, a secret, a response and the credential in all usual ways. */
  print(at: At): Promise<string>;
  /** Opens the pool for `query`, with the rotating credential. */
  pool(of: { kind: string; url: string }): Promise<unknown>;
  query(of: { sql: string }): Promise<string>;
}

export interface Library {
  readonly name: string;
  /** The kinds of pools that it can open. */
  readonly pools: readonly string[];
  /** What its clients have logged, one line each. */
  readonly log: string;
  connect(connection: Connection): Promise<Client>;
}

interface Reply {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: { readonly code: string; readonly message: string };
}

/** A library in another process, which reads one command a line as JSON and prints one reply for each. */
export class Driver implements Library {
  readonly name: string;
  readonly pools: readonly string[];
  /** Its standard error, with the library's log. */
  log = "";
  readonly #child;
  readonly #ended: Promise<unknown>;
  readonly #waiting = new Map<number, (reply: Reply) => void>();
  #lastId = 0;

  constructor(name: string, pools: readonly string[], [program = "", ...args]: string[], env: NodeJS.ProcessEnv) {
    this.name = name;
    this.pools = pools;
    this.#child = spawn(program, args, { env });
    this.#child.stdin.on("error", () => {});
    this.#child.stderr.on("data", (chunk: Buffer) => {
      this.log += chunk.toString();
    });
    createInterface(this.#child.stdout).on("line", (line) => {
      const reply = JSON.parse(line) as Reply;
      this.#waiting.get(reply.id)?.(reply);
    });
    this.#ended = once(this.#child, "close");
  }

  async connect(connection: Connection): Promise<Client> {
    const client = String(++this.#lastId);
    await this.#send({ ...connection, client, op: "connect" });
    const method = (op: string | symbol) => (args?: object) => this.#send({ ...args, client, op });
    // An object with `then` would be taken for a promise.
    return new Proxy({} as Client, { get: (_, op) => (op === "then" ? undefined : method(op)) });
  }

  async stop(): Promise<void> {
    this.#child.stdin.end();
    await this.#ended;
  }

  async #send(command: object): Promise<unknown> {
    const id = ++this.#lastId;
    const replied = new Promise<Reply>((resolve) => this.#waiting.set(id, resolve));
    this.#child.stdin.write(`${JSON.stringify({ ...command, id })}\n`);
    const reply = await Promise.race([replied, this.#ended.then(() => undefined)]);
    this.#waiting.delete(id);
    if (reply === undefined) throw new Error(`the driver has ended:\n${this.log}`);
    if (reply.error !== undefined) throw Object.assign(new Error(reply.error.message), { code: reply.error.code });
    return reply.result;
  }
}
