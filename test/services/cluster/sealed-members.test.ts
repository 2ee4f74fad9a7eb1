/** What operators see and do when members of a running cluster restart, by real processes. */
import type { LocalCluster } from "@strongroom/cli";
import { expect, it } from "vitest";
import { threeNodes } from "../three-nodes.ts";

type Body = Readonly<Record<string, unknown>>;

let cluster: LocalCluster;
threeNodes((started) => {
  cluster = started;
});

async function call(index: number, method: "GET" | "PUT", path: string, body?: Body): Promise<Body> {
  const sent = body === undefined ? {} : { body: JSON.stringify(body) };
  const { status, json } = await cluster.request(index, { method, path, ...sent });
  if (status !== 200 && status !== 204) throw new Error(`${path}: ${status} ${JSON.stringify(json)}`);
  return (json ?? {}) as Body;
}

async function restart(index: number): Promise<void> {
  await cluster.kill(index, "SIGTERM");
  await cluster.restart(index);
}

/** The seals in the list of peers, by name. */
async function seals(at: number): Promise<Body> {
  const { data } = (await call(at, "GET", "sys/storage/raft/configuration")) as {
    readonly data: { readonly config: { readonly servers: readonly { node_id: string; sealed: unknown }[] } };
  };
  return Object.fromEntries(data.config.servers.map(({ node_id: name, sealed }) => [name, sealed]));
}

it("every unsealed node reports which members are sealed, and the last share which it has unsealed", async () => {
  await restart(2);
  await expect.poll(() => seals(1), { timeout: 20_000 }).toEqual({ "node-0": false, "node-1": false, "node-2": true });
  let answer: Body = {};
  for (const key of cluster.unsealKeys.slice(0, cluster.threshold))
    answer = await call(0, "PUT", "sys/unseal", { key, members: true });
  const members = (answer["members"] as readonly Body[]).map(({ name, sealed }) => [name, sealed]);
  expect(Object.fromEntries(members)).toEqual({ "node-0": false, "node-1": false, "node-2": false });
}, 60_000);

it("an unsealed member unseals one that restarts, if the cluster allows it", async () => {
  await call(0, "PUT", "sys/member-unseal", { enabled: true });
  for (const index of [0, 1, 2]) {
    await restart(index);
    await expect
      .poll(async () => (await call(index, "GET", "sys/seal-status"))["sealed"], { timeout: 20_000 })
      .toBe(false);
  }
}, 120_000);
