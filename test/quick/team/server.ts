/** A whole core in this process, on virtual time. Each sequence gets one of its own, with the rows of the same first day. */

import { serveNode } from "@strongroom/api/testing";
import { type Result, run } from "@strongroom/cli/testing";
import type { Operation } from "@strongroom/logical";
import { type CallOptions, MemoryCluster } from "@strongroom/system/testing";
import { type Answer, answerTo } from "../model/server/answer.ts";
import { Violation } from "../model/violation.ts";
import { type Data, KEPT, Ledger, type Person, pathOf } from "./ledger.ts";

/** Cat approves, and writes nothing. */
export type Client = Person | "cat";

export const FOLDERS = [
  "secret/shop/staging/",
  "secret/shop/prod/",
  "secret/shop/live/",
  "small/shop/prod/",
  "plain/shop/prod/",
] as const;

/** Pia is a proposer here. No step moves this folder itself. */
export const PROPOSED = "secret/shop/";

const SHARES = [
  ...FOLDERS.filter((folder) => !folder.includes("live")).map((folder) => `ann ${folder}`),
  "bob secret/shop/staging/",
  "bob secret/shop/prod/",
];
/** Bob reaches it only as a member of the group. */
const CREW_FOLDER = "small/shop/prod/";
const PROTECTED = ["secret/shop/prod/", "plain/shop/prod/"];
/** The keys of each version. */
const SECRETS: readonly (readonly [string, ...string[]])[] = [
  ["secret/shop/staging/env", "a", "b"],
  ["secret/shop/staging/env", "a", "b"],
  ["secret/shop/staging/env", "a", "b", "c"],
  ["secret/shop/staging/db", "d"],
  ["secret/shop/prod/env", "a", "b"],
  ["plain/shop/prod/env", "a"],
];

let firstDay: Promise<{ cluster: MemoryCluster; rows: Parameters<MemoryCluster["store"]["install"]>[0] }> | undefined;

export class Server {
  readonly ledger = new Ledger();
  readonly #cluster: MemoryCluster;
  readonly #first: MemoryCluster;
  #listener: Awaited<ReturnType<typeof serveNode>> | undefined;

  private constructor(first: MemoryCluster) {
    this.#first = first;
    this.#cluster = new MemoryCluster({ seed: 2, startMs: first.time.wallMs() });
    fill(this.ledger);
  }

  static async start(): Promise<Server> {
    firstDay ??= setUp();
    const { cluster, rows } = await firstDay;
    const server = new Server(cluster);
    server.#cluster.store.install(rows);
    await server.#cluster.node.join(cluster.node);
    return server;
  }

  async close(): Promise<void> {
    if (this.#listener === undefined) await this.#cluster.close();
    else await this.#cluster.time.advanceUntil(this.#listener.close());
  }

  get nowMs(): number {
    return this.#cluster.time.wallMs();
  }

  /** Changes with each command that the store applies. */
  get index(): number {
    using snapshot = this.#cluster.store.localSnapshot();
    return snapshot.appliedIndex;
  }

  idOf(who: Client): string {
    return this.#first.id(who);
  }

  advance(ms: number): void {
    this.#cluster.time.advance(ms);
  }

  /** Runs the jobs that are due, and those that they cause. */
  async runJobs(): Promise<void> {
    for (let index = -1; index !== this.index; ) {
      index = this.index;
      await this.#cluster.runTasks("scheduler");
    }
  }

  /** A gate holds the request, if it has one. Throws `Violation` for an internal error. */
  async send(who: Client, operation: Operation, path: string, options: CallOptions = {}): Promise<Answer> {
    const answer = await answerTo(this.#cluster.call(operation, path, { token: this.#tokenOf(who), ...options }));
    if (answer.code === "internal") throw new Violation(`${operation} ${path} failed in the server: ${answer.text}`);
    return answer;
  }

  /** Reads as the administrator. Throws `Violation` if that is refused. */
  async read<T>(path: string, query: Readonly<Record<string, string>> = {}): Promise<Partial<T>> {
    const parameters = new Map(Object.entries(query).map(([name, value]) => [name, [value]]));
    const { result, data, text } = await this.send("admin", "read", path, { query: parameters });
    if (result === undefined) throw new Violation(`${path} cannot be read: ${text}`);
    return data as Partial<T>;
  }

  /** Returns the names of all secrets in a mount. */
  async scan(mount: string): Promise<readonly string[]> {
    const query = new Map([["scan", ["true"]]]);
    const { data } = await this.send("admin", "list", pathOf(`${mount}/`, "metadata"), { query });
    return ((data["keys"] ?? []) as readonly string[]).map((name) => `${mount}/${name}`);
  }

  /** Returns the data of a version, by default of the current one. */
  async dataOf(name: string, version?: number): Promise<{ data: Data | undefined; version: number | undefined }> {
    if (pathOf(name) === name) return { data: await this.read<Data>(name), version } as { data: Data; version: 0 };
    const query = version === undefined ? {} : { version: String(version) };
    const { data, metadata } = await this.read<{ data: Data; metadata: { version: number } }>(pathOf(name), query);
    return { data: data ?? undefined, version: metadata?.version };
  }

  /** Runs the command line in this process. */
  async command(who: Client, words: readonly string[]): Promise<Result> {
    this.#listener ??= await serveNode(this.#cluster.node);
    const environment = { VAULT_ADDR: `http://127.0.0.1:${this.#listener.port}`, VAULT_TOKEN: this.#tokenOf(who) };
    return await run(words, { environment });
  }

  /** Lets the leader work until a request that waits for its sweeps is answered. */
  whileSweeping<T>(request: Promise<T>): Promise<T> {
    return this.#cluster.time.advanceUntil(request);
  }

  #tokenOf(who: Client): string {
    return who === "admin" ? this.#first.node.rootToken : this.#first.tokenOf(who);
  }
}

function fill(ledger: Ledger): void {
  for (const [name, ...keys] of SECRETS)
    ledger.at(name).write(Object.fromEntries(keys.map((key) => [key, ledger.newValue()])));
  for (const share of SHARES) ledger.shares.add(share);
  ledger.crew.folder = CREW_FOLDER;
  ledger.crew.members.add("bob");
  for (const folder of PROTECTED) ledger.protectedFolders.add(folder);
}

async function setUp(): NonNullable<typeof firstDay> {
  const cluster = await new MemoryCluster().start();
  for (const [mount, kept] of Object.entries(KEPT)) {
    await cluster.write(`sys/mounts/${mount}`, { type: kept === 1 ? "kv" : "kv-v2" });
    if (mount === "small") await cluster.write(`${mount}/config`, { max_versions: kept });
  }
  for (const person of ["ann", "bob", "cat", "pia"]) await cluster.person(person);
  await cluster.write(`sys/shares/${PROPOSED}proposer:person:pia`);
  await cluster.write("identity/group/name/crew", { member_entity_ids: [cluster.id("bob")] });
  await cluster.write(`sys/shares/${CREW_FOLDER}editor:group:crew`);
  for (const [who, folder] of SHARES.map((share) => share.split(" ")))
    await cluster.write(`sys/shares/${folder}editor:person:${who}`);
  const ledger = new Ledger();
  fill(ledger);
  for (const { name, versions, hasVersions } of ledger.secrets.values())
    for (const { data } of versions.values()) await cluster.write(pathOf(name), hasVersions ? { data } : data);
  for (const folder of PROTECTED) await cluster.write(`sys/shares/${folder}approver:person:cat`);
  await cluster.pass(60);
  const rows = (await cluster.store.rows()).map(({ key, row }) => ({ key, ...row }));
  await cluster.close();
  return { cluster, rows };
}
