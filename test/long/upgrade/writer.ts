/** Stores data through the first node of a release's cluster, and collects the answers that the data must give. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { request as httpsRequest } from "node:https";
import { text as readText } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { type Answer, type Answers, apiRequest, checkAnswers, type Request } from "../../quick/releases/answers.ts";
import type { ReleaseCluster } from "./release-cluster.ts";

export interface Reply {
  readonly status: number;
  readonly data: Readonly<Record<string, unknown>>;
  readonly auth: { readonly client_token: string; readonly entity_id: string; readonly accessor: string };
  readonly wrap_info: { readonly token: string; readonly accessor: string };
  readonly lease_id: string;
}

/** Checks that need other servers, which frozen data does not have. Only the upgrade runs make them. */
export interface LiveChecks {
  /** Holds at any time. */
  verify(): Promise<void>;
  /** Uses data up. It works once, and again after a restore. */
  consume?(): Promise<void>;
  /** Stops the other servers. */
  close?(): Promise<void>;
}

export type Writes = readonly (readonly [path: string, body: object])[];

/** A remaining lifetime differs after this time. */
const TICK_MS = 1_100;
const TRIES = 3;
const RETRY_MS = 1_000;

export class Writer {
  readonly cluster: ReleaseCluster;
  /** Empty, or a path with a slash at its end. Every path is relative to it. */
  readonly namespace: string;
  readonly answers: Answers = { lasting: [], once: [], nextDay: [] };
  readonly liveChecks: LiveChecks[] = [];
  readonly #kept: Request[] = [];
  readonly #accepted: Request[] = [];

  constructor(cluster: ReleaseCluster, namespace = "") {
    this.cluster = cluster;
    this.namespace = namespace;
  }

  /**
   * Reads `path`, or writes `body` to it, as Vault's clients do: a gate holds the request, and no idempotency key leaves a row.
   * They also repeat it after a 503, which an election on a stalled machine causes.
   */
  async send(path: string, body?: object, token: string = this.cluster.local.rootToken): Promise<Reply> {
    const { nodes, caCertificateFile } = this.cluster.local;
    const url = `${nodes[0]?.apiAddress}/v1/${this.namespace}${path}`;
    const method = body === undefined ? "GET" : "POST";
    const options = { method, headers: { "X-Vault-Token": token }, ca: readFileSync(caCertificateFile) };
    for (let tries = 1; ; tries++) {
      const [response] = await once(httpsRequest(url, options).end(JSON.stringify(body)), "response");
      const reply = { ...JSON.parse((await readText(response)) || "{}"), status: response.statusCode } as Reply;
      if (reply.status !== 503 || tries === TRIES) return reply;
      await sleep(RETRY_MS);
    }
  }

  /** Works like `send`, and throws unless the request succeeds. */
  async call(path: string, body?: object, token?: string): Promise<Reply> {
    const reply = await this.send(path, body, token);
    if (reply.status >= 300) throw new Error(`${this.namespace}${path}: ${JSON.stringify(reply)}`);
    return reply;
  }

  async delete(path: string): Promise<void> {
    await this.cluster.api().call(apiRequest({ method: "DELETE", path: this.namespace + path }));
  }

  /** Makes the writes in order, and keeps what their paths then return. */
  async store(writes: Writes): Promise<void> {
    for (const [path, body] of writes) await this.call(path, body);
    this.keep(...new Set(writes.map(([path]) => path)));
  }

  /** Creates an entity with this name, and logs it in with the default policy. */
  async person(name: string): Promise<Reply["auth"]> {
    await this.call("auth/token/roles/named", { allowed_policies: "default", allowed_entity_aliases: "*" });
    const { auth } = await this.call("auth/token/create/named", { entity_alias: name });
    await this.call(`identity/entity/id/${auth.entity_id}`, { name });
    return auth;
  }

  /** Runs the release's own command line as root, and returns its output. */
  command(line: string): Promise<string> {
    return this.cluster.command(line.split(" "), this.namespace);
  }

  /** The data that the release returns for these at `record` becomes a lasting answer. A text is a path to read. */
  keep(...requests: readonly (string | Request)[]): void {
    for (const each of requests) {
      const request = typeof each === "string" ? { path: each } : each;
      this.#kept.push({ ...request, path: this.namespace + request.path });
    }
  }

  /** If the release accepts this write at `recordAccepted`, later releases must accept it too. */
  keepAccepting(path: string, body: object): void {
    this.#accepted.push({ path, body });
  }

  /** Adds answers to one of the lists. */
  expect(list: keyof Answers, ...answers: readonly Answer[]): void {
    const { namespace } = this;
    for (const answer of answers) {
      this.answers[list].push(
        "command" in answer
          ? { ...answer, namespace: namespace + (answer.namespace ?? "") }
          : { ...answer, path: namespace + answer.path },
      );
    }
  }

  /**
   * Checks the lasting answers with the release, and adds those of `keep`. It reads twice, and leaves out what has changed
   * meanwhile, such as a remaining lifetime. It also leaves out texts with a node's address.
   */
  async record(): Promise<void> {
    const kept = this.#kept.splice(0);
    const { nodes } = this.cluster.local;
    const withoutAddress = (_: string, value: unknown) =>
      typeof value === "string" && nodes.some(({ apiAddress }) => value.includes(apiAddress)) ? undefined : value;
    const readAll = async (): Promise<unknown[]> => {
      await checkAnswers(this.cluster, this.answers.lasting);
      const all = [];
      for (const request of kept) {
        const { text } = await this.cluster.api().call(apiRequest(request));
        all.push((JSON.parse(text, withoutAddress) as Reply).data);
      }
      return all;
    };
    const first = await readAll();
    await sleep(TICK_MS);
    const second = await readAll();
    this.answers.lasting.push(
      ...kept.map((request, i) => ({ ...request, returns: { data: commonPart(first[i], second[i]) ?? {} } })),
    );
  }

  /** Tries the writes of `keepAccepting`. They change what `record` would read. */
  async recordAccepted(): Promise<void> {
    for (const write of this.#accepted.splice(0)) {
      if ((await this.send(write.path, write.body)).status < 300) this.expect("once", write);
    }
  }
}

/** Returns what two JSON values have in common, or undefined. */
function commonPart(first: unknown, second: unknown): unknown {
  if (isDeepStrictEqual(first, second)) return first;
  if (Array.isArray(first) && Array.isArray(second)) {
    return first.map((item, i) => commonPart(item, second[i])).filter((item) => item !== undefined);
  }
  if (!isObject(first) || !isObject(second)) return undefined;
  const members = Object.entries(first).map(([name, value]) => [name, commonPart(value, second[name])]);
  return Object.fromEntries(members.filter(([, value]) => value !== undefined));
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}
