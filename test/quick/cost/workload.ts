/** Three nodes, and the operations whose cost is counted. Each begins at a fixed time, so periodic work keeps its place. */
import assert from "node:assert/strict";
import { MemoryNetwork } from "@strongroom/cluster/testing";
import { present } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";
import type { Body, Connection } from "./connection.ts";
import type { Operation } from "./counts.ts";
import { EventLoop } from "./event-loop.ts";
import type { Meter, Reading } from "./meter.ts";
import { type Node, startNode, type World } from "./node.ts";

/** The requests of each kind. They go to the nodes in turn, spread over `REQUESTS_MS`. */
const REQUESTS = 120;
const REQUESTS_MS = 100;
const SECRETS = 10;
const IDLE_SECONDS = 60;
/** By this time, autopilot has promoted the nodes and the cluster has its version. */
const SETTLED_MS = 20_500;
const POLICY = 'path "secret/data/app/*" { capabilities = ["create", "read", "update"] }';
const SECRET = { username: "app", password: "x".repeat(100) };

export type Samples = Readonly<Record<Operation, Reading & { readonly repetitions: number }>>;

/** With `hasShares`, the read is allowed by one of many shares in place of a policy. */
export async function runWorkload(meter: Meter, directory: string, hasShares: boolean): Promise<Samples> {
  const loop = new EventLoop();
  const { time } = loop;
  const network = new MemoryNetwork({}, { clock: time, timers: time, random: new SeededRandom(0) });
  meter.countCalls("frames", network, ["deliver"]);
  const { nodes, rootToken } = await startCluster(loop, { directory, time, network, meter });
  const connectionOf = (turn: number): Connection => present(nodes[turn % nodes.length], "it is in range").connection;
  const credentials = await loop.finish(configure(connectionOf(0), rootToken));
  await loop.runTo(SETTLED_MS);
  const { data } = await loop.finish(connectionOf(0).request("sys/storage/raft/configuration", rootToken));
  assert.equal(JSON.stringify(data).match(/"voter":true/g)?.length, nodes.length);

  const login = (turn: number) => connectionOf(turn).request("auth/approle/login", undefined, credentials);
  const token = (await loop.finish(login(0))).auth?.client_token;
  const pathOf = (turn: number): string => `secret/data/app/${turn % SECRETS}`;
  const write = (turn: number) => connectionOf(turn).request(pathOf(turn), token, { data: SECRET });
  const read = (turn: number) => connectionOf(turn).request(pathOf(turn), token);

  const sample = async (startMs: number, request: (turn: number) => Promise<Body>, check: (body: Body) => void) => {
    // Each node fills its caches for each secret first.
    for (let turn = 0; turn < SECRETS * nodes.length; turn++) await loop.finish(request(turn));
    await loop.runTo(startMs);
    meter.read();
    for (let turn = 0; turn < REQUESTS; turn++) {
      check(await loop.finish(request(turn)));
      await loop.runTo(startMs + ((turn + 1) * REQUESTS_MS) / REQUESTS);
    }
    return { ...meter.read(), repetitions: REQUESTS };
  };
  const idle = async (startMs: number) => {
    await loop.runTo(startMs);
    meter.read();
    await loop.runTo(startMs + IDLE_SECONDS * 1000);
    return { ...meter.read(), repetitions: IDLE_SECONDS };
  };
  const samples = {
    write: await sample(SETTLED_MS + 2000, write, (body) => assert.ok(body.data?.["version"])),
    read: await sample(SETTLED_MS + 5000, read, (body) => assert.deepEqual(body.data?.["data"], SECRET)),
    login: await sample(SETTLED_MS + 7000, login, (body) => assert.ok(body.auth?.client_token)),
    "idle second": await idle(SETTLED_MS + 20_000),
  };
  if (!hasShares) return samples;
  for (const [path, body] of sharingWrites()) await loop.finish(connectionOf(0).request(path, rootToken, body));
  const startMs = SETTLED_MS + 5000 + 60_000 * Math.ceil(time.monotonicMs() / 60_000);
  return { ...samples, read: await sample(startMs, read, (body) => assert.deepEqual(body.data?.["data"], SECRET)) };
}

/** Makes 10,000 shares, of which the reader has 200. */
function* sharingWrites(): Generator<readonly [string, object]> {
  for (let holder = 0; holder < 981; holder++) {
    const name = holder === 0 ? "app" : `other-${holder}`;
    yield [`sys/policies/acl/${name}`, { policy: "# It only holds shares." }];
    for (let folder = 0; folder < (holder === 0 ? 200 : 10); folder++)
      yield [`sys/shares/secret/${name}${folder || ""}/editor:policy:${name}`, {}];
  }
}

async function startCluster(loop: EventLoop, world: World): Promise<{ nodes: Node[]; rootToken: string | undefined }> {
  const call = ({ connection }: Node, path: string, body: object, token?: string) =>
    loop.finish(connection.request(path, token, body));
  const first = await loop.finish(startNode(world, 1));
  await loop.runTo(3000);
  const { keys, root_token: rootToken } = await call(first, "sys/init", { secret_shares: 1, secret_threshold: 1 });
  const share = { key: keys?.[0] };
  await call(first, "sys/unseal", share);
  const nodes = [first];
  for (const number of [2, 3]) {
    const { data } = await call(first, "sys/storage/raft/join-token", {}, rootToken);
    await loop.runTo(number * 2000);
    const node = await loop.finish(startNode(world, number, { token: String(data?.["token"]), member: first }));
    await loop.runTo(number * 2000 + 1000);
    await call(node, "sys/unseal", share);
    nodes.push(node);
  }
  return { nodes, rootToken };
}

/** Enables KV and AppRole, and returns the credentials of a role that may read and write. */
async function configure(connection: Connection, rootToken: string | undefined): Promise<object> {
  const call = (path: string, body?: object) => connection.request(path, rootToken, body);
  await call("sys/mounts/secret", { type: "kv", options: { version: "2" } });
  await call("sys/policies/acl/app", { policy: POLICY });
  await call("sys/auth/approle", { type: "approle" });
  await call("auth/approle/role/app", { token_policies: "app", token_ttl: "1h" });
  return {
    role_id: (await call("auth/approle/role/app/role-id")).data?.["role_id"],
    secret_id: (await call("auth/approle/role/app/secret-id", {})).data?.["secret_id"],
  };
}
