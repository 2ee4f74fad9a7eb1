/** A real plugin on three nodes, while the leader and the plugin are killed. */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { credentials, Metadata } from "@grpc/grpc-js";
import type { LocalCluster } from "@strongroom/cli";
import { GrpcClient, LogicalService, Operation } from "@strongroom/proto";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { CALM_PACE, configure, createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";
import { installPlugins, readJournal } from "./programs.ts";

const NODES = [0, 1, 2];
const SEED = Number(process.env["STRONGROOM_SEED"] ?? 1);
const WAIT = { timeout: 60_000, interval: 50 };
const DONE = { status: expect.toBeOneOf([200, 204]) };

interface Reply {
  /** 0 if the node has not answered. */
  readonly status: number;
  readonly data?: Readonly<Record<string, string | number>>;
  readonly errors?: readonly string[];
  readonly lease_id?: string;
  readonly auth?: { readonly client_token: string };
}

const basePort = portBlock({ nodes: NODES.length });
const directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
const journal = join(directory, "journal");
/** The errors so far, for the message of a failed wait. */
const errors = new Set<string>();
let cluster: LocalCluster;
let agent: Agent;

/** Sends a request once, over a kept connection. A client that repeats requests would hide what this test looks for. */
async function send(node: number, line: string, body?: object, token = cluster.rootToken): Promise<Reply> {
  const [method, path] = line.split(" ");
  const options = { method, agent, headers: { "X-Vault-Token": token } };
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(`${cluster.nodes[node]?.apiAddress}/v1/${path}`, options, resolve)
        .on("error", reject)
        .end(body && JSON.stringify(body));
    });
    const reply = { ...JSON.parse((await text(response)) || "{}"), status: response.statusCode } as Reply;
    if (reply.errors !== undefined) errors.add(`${reply.status} ${reply.errors.join()}`);
    return reply;
  } catch {
    return { status: 0 };
  }
}

const events = (): readonly string[] => readJournal(journal).map(({ event }) => event);

function isAlive(pid: number): boolean {
  try {
    return !/^\d+ \(.*\) Z/.test(readFileSync(`/proc/${pid}/stat`, "utf8"));
  } catch {
    return false;
  }
}

/** The processes of the engine that this test's nodes have started, and that still run. */
const livePlugins = (): readonly number[] => [...new Set(readJournal(journal).map(({ pid }) => pid))].filter(isAlive);

beforeAll(async () => {
  const plugins = join(directory, "plugins");
  const { "test-plugin": sha256 } = await installPlugins(plugins, "test-plugin");
  const options = { directory: join(directory, "nodes"), nodes: NODES.length, workers: 2, basePort: await basePort() };
  cluster = await createCluster(options);
  for (const node of NODES) configure(cluster, node, CALM_PACE, { plugin_directory: plugins });
  await cluster.up();
  agent = new Agent({ keepAlive: true, ca: readFileSync(cluster.caCertificateFile) });
  const program = { command: "test-plugin", sha256 };
  const steps = {
    "sys/plugins/catalog/secret/vendor": { ...program, args: [`-journal=${journal}`] },
    "sys/plugins/catalog/auth/vendor": { ...program, args: ["-login"] },
    "sys/mounts/vendor": { type: "vendor" },
    "sys/auth/vendor": { type: "vendor" },
    "sys/policies/acl/app": { policy: 'path "vendor/creds/*" { capabilities = ["read", "update"] }' },
    "auth/vendor/users/ada": { password: "pw", policies: "app" },
  };
  for (const [path, body] of Object.entries(steps)) {
    await vi.waitFor(async () => expect(await send(0, `POST ${path}`, body)).toMatchObject(DONE), WAIT);
  }
}, 300_000);

afterAll(async () => {
  agent?.destroy();
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
}, 60_000);

describe("a plugin on three nodes", () => {
  it("logs in, issues, renews and revokes through each node, with one process", async () => {
    for (const node of NODES) {
      const login = await send(node, "POST auth/vendor/login", { username: "ada", password: "pw" }, "");
      const token = login.auth?.client_token;
      expect(await send(node, "POST auth/token/renew-self", {}, token)).toMatchObject({ status: 200 });
      const { data, lease_id } = await send(node, "GET vendor/creds/app", undefined, token);
      expect(await send(node, "POST sys/leases/renew", { lease_id }, token)).toMatchObject({ status: 200 });
      await send(node, "POST auth/token/revoke-self", {}, token);
      const expected = ["issue", "renew", "revoke"].map((event) => `${event} ${data?.["username"]}`);
      await expect.poll(events, WAIT).toEqual(expect.arrayContaining(expected));
    }
    expect(livePlugins()).toHaveLength(1);
  }, 120_000);

  it("answers over gRPC", async () => {
    const channel = credentials.createSsl(readFileSync(cluster.caCertificateFile));
    const address = cluster.nodes[1]?.grpcAddress.replace("127.0.0.1", "localhost") ?? "";
    const client = new GrpcClient(address, channel, { "grpc.enable_http_proxy": 0 });
    onTestFinished(() => client.close());
    const metadata = new Metadata();
    metadata.set("x-vault-token", cluster.rootToken);
    const asked = { operation: Operation.WRITE, path: "vendor/echo", body: utf8('{"word":"hello"}') };
    const { body } = await client.unary(LogicalService.method.execute, asked, metadata, {
      deadline: Date.now() + 60_000,
    });
    expect(JSON.parse(fromUtf8(body))).toMatchObject({ data: { data: { word: "hello" } } });
  }, 120_000);

  it("reports a lease and its end over a WebSocket", async () => {
    const token = (await send(1, "POST auth/token/create", {})).auth?.client_token ?? "";
    const { lease_id } = await send(1, "GET vendor/creds/app", undefined, token);
    const url = `${cluster.nodes[2]?.apiAddress.replace("https", "wss")}/v1/sys/leases/watch`;
    const socket = new WebSocket(url, {
      ca: readFileSync(cluster.caCertificateFile),
      headers: { "X-Vault-Token": token },
    });
    onTestFinished(() => socket.terminate());
    const messages: unknown[] = [];
    socket.on("message", (message: Buffer) => messages.push(JSON.parse(String(message))));
    await expect.poll(() => messages, WAIT).toContainEqual({ type: "live", lease_id });
    await send(0, "POST sys/leases/revoke", { lease_id });
    await expect.poll(() => messages, WAIT).toContainEqual(expect.objectContaining({ type: "ended", lease_id }));
  }, 120_000);

  it("loses no acknowledged write, and takes no ticket twice", async () => {
    const random = new SeededRandom(SEED);
    const counts: number[] = [];
    const written: string[] = [];
    const uses = new Map<string, number>();
    let isGoing = true;
    const anyNode = (): number => random.below(NODES.length);
    const repeat = async (step: (turn: number) => Promise<Reply>): Promise<void> => {
      for (let turn = 0; isGoing; turn++) if ((await step(turn)).status !== 200) await sleep(50);
    };
    const count = async (): Promise<Reply> => {
      const reply = await send(anyNode(), "POST vendor/counter", {});
      if (reply.status === 200) counts.push(Number(reply.data?.["count"]));
      return reply;
    };
    const write = async (turn: number): Promise<Reply> => {
      const reply = await send(anyNode(), `POST vendor/data/key-${turn}`, { value: `key-${turn}` });
      if (reply.status === 200) written.push(`key-${turn}`);
      return reply;
    };
    const use = async (ticket: string): Promise<void> => {
      const replies = await Promise.all(NODES.map((node) => send(node, `POST vendor/tickets/${ticket}`, {})));
      uses.set(ticket, (uses.get(ticket) ?? 0) + replies.filter(({ status }) => status === 200).length);
    };
    const issueAndUse = async (): Promise<Reply> => {
      const reply = await send(anyNode(), "POST vendor/tickets", {});
      if (reply.status === 200) await use(String(reply.data?.["ticket"]));
      return reply;
    };
    const progress = async (): Promise<void> => {
      const [wantedCounts, wantedUses] = [counts.length + 5 + random.below(20), uses.size + 2];
      const hasProgressed = (): boolean => counts.length >= wantedCounts && uses.size >= wantedUses;
      await vi.waitFor(() => expect(hasProgressed(), [...errors].join("\n")).toBe(true), WAIT);
    };

    const clients = Promise.all([repeat(count), repeat(count), repeat(write), repeat(issueAndUse)]);
    try {
      const faults = ["leader", "leader", "plugin", "plugin", "plugin"];
      let killed: number | undefined;
      while (faults.length > 0) {
        await progress();
        if (faults.splice(random.below(faults.length), 1)[0] === "plugin") {
          for (const pid of livePlugins()) process.kill(pid, "SIGKILL");
          continue;
        }
        if (killed !== undefined) {
          await cluster.restart(killed);
          await cluster.openNode(killed);
        }
        killed = await cluster.leader();
        await cluster.kill(killed);
      }
      await progress();
    } finally {
      isGoing = false;
      await clients;
    }

    // A lost increment would give one count twice.
    expect(new Set(counts).size).toBe(counts.length);
    const leader = await cluster.leader();
    const read = (path: string) => expect.poll(() => send(leader, `GET vendor/${path}`), WAIT);
    await read("counter").toSatisfy(({ data }: Reply) => Number(data?.["count"]) >= Math.max(...counts));
    for (const key of written) await read(`data/${key}`).toMatchObject({ data: { value: key } });
    for (const ticket of uses.keys()) await use(ticket);
    expect(Math.max(...uses.values())).toBe(1);
    await expect.poll(livePlugins, WAIT).toHaveLength(1);
  }, 600_000);

  it("ends with the seal of its nodes", async () => {
    // The answers wait for new workers, which this test does not need.
    for (const node of NODES) void send(node, "POST sys/seal", {});
    await expect.poll(livePlugins, WAIT).toEqual([]);
  }, 120_000);
});
