/**
 * `npm run bench -- deletions`: whether the size of what is deleted shows in any request. It deletes a role with many tokens, deletes
 * and restores a mount with many secrets, and fills the trash. Three nodes over TLS; the client uses one that does not lead.
 */
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { LocalCluster } from "@strongroom/cli";
import { StrongroomClient } from "@strongroom/client";
import { present } from "@strongroom/runtime";
import { closedLoop, forSeconds } from "./closed-loop.ts";
import { inParallel } from "./in-parallel.ts";
import { machine } from "./machine.ts";
import { benchOptions } from "./options.ts";
import { markdownTable } from "./table.ts";

/** A name, and a time in milliseconds. */
type Figure = readonly [string, number];
type Connect = (token: string) => Promise<StrongroomClient>;

const LOAD_SECONDS = 3;

export async function deletionsBench(args: readonly string[]): Promise<void> {
  const { tokens, secrets, entries, launcher, json, ...values } = benchOptions(args, {
    tokens: [100_000, "of the role"],
    secrets: [100_000, "of the mount"],
    entries: [10_000, "of the trash, at most as many as secrets"],
    launcher: ["", "the launcher of a build; default: the sources"],
    "base-port": [18_700, "first of the nodes' ports"],
    json: ["bench/results/deletions.json", "where the figures are written"],
  });
  const cluster = await LocalCluster.create({
    directory: mkdtempSync(join(tmpdir(), "strongroom-bench-")),
    temporary: true,
    nodes: 3,
    basePort: values["base-port"],
    ...(launcher !== "" && { launcher: resolve(launcher) }),
  });
  const clients: StrongroomClient[] = [];
  try {
    await cluster.up();
    const node = present(cluster.nodes[((await cluster.leader()) + 1) % cluster.nodes.length], "there are three nodes");
    const caCert = readFileSync(cluster.caCertificateFile, "utf8");
    const connect: Connect = async (token) => {
      const client = await StrongroomClient.connect({ address: node.grpcAddress, discover: false, token, caCert });
      clients.push(client);
      return client;
    };
    const root = await connect(cluster.rootToken);
    await root.kv("secret").put("db", { password: "first" });
    const figures = [
      ...(await deleteRole(root, connect, tokens)),
      ...(await deleteMount(root, secrets)),
      ...(await fillTrash(root, entries)),
    ].map(([name, ms]) => [name, Number(ms.toPrecision(3))] as const);
    process.stdout.write(`${markdownTable(["request", "ms"], figures)}\n`);
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(json, `${JSON.stringify({ machine, figures }, undefined, 2)}\n`);
  } finally {
    for (const client of clients) client.close();
    await cluster.close();
  }
}

async function deleteRole(root: StrongroomClient, connect: Connect, count: number): Promise<Figure[]> {
  const settings = { role_id: "app", bind_secret_id: false, token_bound_cidrs: "127.0.0.0/8", token_ttl: "8h" };
  await root.logical.write("sys/auth/bench", { type: "approle" });
  await root.logical.write("auth/bench/role/app", settings);
  const logins = await inParallel(count, () => root.logical.write("auth/bench/login", { role_id: "app" }));
  const app = await connect(logins.at(-1)?.auth?.["client_token"] as string);
  await app.logical.read("auth/token/lookup-self");
  const read = () => root.kv("secret").get("db");
  await load(read);
  const before = await load(read);
  const deleted = await timed(() => root.logical.delete("auth/bench/role/app"));
  const meanwhile = load(read);
  await assert.rejects(app.logical.read("auth/token/lookup-self"), /permission denied/);
  return [
    [`delete a role with ${count} tokens`, deleted],
    ["a read before that, p99", before.p99Ms],
    ["a read right after it, p99", (await meanwhile).p99Ms],
  ];
}

async function deleteMount(root: StrongroomClient, count: number): Promise<Figure[]> {
  await root.logical.write("sys/mounts/large", { type: "kv-v2" });
  await inParallel(count, (number) => root.kv("large").put(nameOf(number), { password: `value ${number}` }));
  const deleted = await timed(() => root.logical.delete("sys/mounts/large"));
  const restored = await timed(() => root.logical.write("sys/trash/restore/sys/mounts/large", {}));
  await root.kv("large").get(nameOf(count - 1));
  return [
    [`delete a mount with ${count} secrets`, deleted],
    ["restore it", restored],
  ];
}

async function fillTrash(root: StrongroomClient, count: number): Promise<Figure[]> {
  const remove = (number: number) => root.logical.delete(`large/metadata/${nameOf(number)}`);
  const restore = () => root.logical.write(`sys/trash/restore/large/metadata/${nameOf(0)}`, {});
  const requests = {
    "a read": () => root.kv("secret").get("db"),
    "a write": () => root.kv("secret").put("db", { password: "next" }),
    "a deletion and its restore": () => remove(0).then(restore),
  };
  const medians = async (trash: string): Promise<Figure[]> => {
    const figures: Figure[] = [];
    for (const [name, work] of Object.entries(requests)) {
      await load(work);
      figures.push([`${name}, median, ${trash}`, (await load(work)).p50Ms]);
    }
    return figures;
  };
  const empty = await medians("with an empty trash");
  await inParallel(count - 1, (number) => remove(number + 1));
  const full = await medians(`with ${count} entries`);
  const list = () => timed(() => root.logical.read("sys/trash"));
  return [...empty, ...full, ["the first list of those entries", await list()], ["the next one", await list()]];
}

async function load(work: () => Promise<unknown>): ReturnType<typeof closedLoop> {
  const result = await closedLoop([1], { goesOn: forSeconds(LOAD_SECONDS), work });
  assert.equal(result.firstError, undefined);
  return result;
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

function nameOf(number: number): string {
  return `${Math.floor(number / 1000)}/${number}`;
}
