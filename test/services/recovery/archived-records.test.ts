/** A cluster is lost twice, and its readers are found in the store of its backups. The tests build on each other. */
import { globSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { expect, it } from "vitest";
import { destroy, joiningNodes } from "../joining-nodes.ts";
import { configure } from "../local-cluster.ts";
import { commandAt, environmentAt } from "../three-nodes.ts";

const AUTO = "sys/storage/raft/snapshot-auto";
const WAIT = { timeout: 90_000, interval: 250 };
let cluster: LocalCluster;
let folder: string;
joiningNodes(1, (created, directory) => {
  cluster = created;
  folder = join(directory, "backups");
  configure(cluster, 0, {}, { workers: 2 });
});
const tokens: Record<string, string> = {};

const command = (line: string) => commandAt(cluster, 0, line);
const statusAs = async (name: string, path: string) =>
  (await cluster.request(0, { method: "GET", path, token: tokens[name] ?? "" })).status;

async function json(line: string) {
  const { code, out, err } = await run(line.split(" "), { environment: environmentAt(cluster, 0) });
  expect(out, err).not.toBe("");
  const body = JSON.parse(out);
  return { code, ...(body.data ?? body) };
}

async function readers() {
  const { code, complete, requests } = await json("audit search -format=json -path=secret/db -operation=read");
  return { code, complete, clients: requests.map(({ client }: { client: string }) => client) };
}

async function restore(settings: object): Promise<void> {
  await destroy(cluster, [0]);
  configure(cluster, 0, { restore: { storage_type: "local", path_prefix: folder, ...settings } });
  await cluster.startNode(0);
  await cluster.waitUntilServing(0);
}

it("finds the reads of the abandoned history after a stop and a restore to an earlier moment", async () => {
  await cluster.startNode(0);
  await cluster.initialize();
  await cluster.waitUntilServing(0);
  await cluster.mountKv();
  await command("kv put secret/db password=first");
  const policy = JSON.stringify({ policy: 'path "secret/*" { capabilities = ["read"] }' });
  await cluster.request(0, { method: "PUT", path: "sys/policies/acl/staff", body: policy });
  await command("auth enable userpass");
  for (const name of ["mia", "bob", "eve"]) {
    await command(`write auth/userpass/users/${name} password=pw token_policies=staff`);
    tokens[name] = await command(`write -field=token auth/userpass/login/${name} password=pw`);
  }
  await command(`write ${AUTO}/config/main interval=1h log_window=1h storage_type=local path_prefix=${folder}`);
  await expect.poll(() => command(`read -field=restorable_from ${AUTO}/status/main`), WAIT).not.toBe("");
  await sleep(50);
  const until = new Date().toISOString();
  await sleep(50);

  await command("operator rotate");
  expect(await statusAs("mia", "secret/data/db")).toBe(200);
  await command(`token revoke ${tokens["eve"]}`);
  await command("kv put secret/lost pin=1");
  const segments = () => globSync("log-*/*.seg", { cwd: folder }).map((name) => Number(/\/(\d{16})-/.exec(name)?.[1]));
  const applied = await cluster.appliedIndex(0);
  await expect.poll(() => Math.max(...segments()), WAIT).toBeGreaterThanOrEqual(applied);
  await cluster.kill(0, "SIGTERM");
  await restore({ until });

  expect(await readers()).toEqual({ code: 0, complete: true, clients: ["userpass-mia"] });
  expect(await json("offboard -format=json -yes userpass-mia")).toMatchObject({
    code: 0,
    clean: true,
    replace: [{ name: "secret/db" }],
  });
}, 180_000);

it("reconciles without files", async () => {
  expect(await statusAs("eve", "auth/token/lookup-self")).toBe(200);
  const { code, revoked, tasks } = await json("operator raft hold reconcile -format=json");
  expect([code, revoked]).toMatchObject([0, [{ kind: "token" }]]);
  expect(tasks).toContainEqual(expect.objectContaining({ path: "secret/data/lost" }));
  expect(await statusAs("eve", "auth/token/lookup-self")).toBe(403);
});

it("finds the readers of both clusters after a crash and a second restore, and is not clean", async () => {
  await command("operator raft hold release -force");
  await command("operator raft snapshot take main");
  expect(await statusAs("bob", "secret/data/db")).toBe(200);
  await command("operator seal");
  // The node unseals itself at its start, and then takes its closing mark back.
  await cluster.kill(0, "SIGTERM");
  const marks = () => globSync("audit-*/*.mark", { cwd: folder });
  const closed = marks();
  await cluster.startNode(0);
  await cluster.waitUntilServing(0);
  await expect.poll(marks, WAIT).not.toEqual(closed);
  await restore({});

  expect(await readers()).toEqual({ code: 3, complete: false, clients: ["userpass-mia", "userpass-bob"] });
  expect(await json("offboard -format=json -yes userpass-bob")).toMatchObject({
    code: 3,
    clean: false,
    problems: [],
    replace: [{ name: "secret/db" }],
    not_searched: [expect.stringContaining("were not archived")],
  });
}, 180_000);

it("finds the readers after a recovery from a survivor, which has moved the node's own records away", async () => {
  await command("operator raft hold release -force");
  const since = new Date().toISOString();
  await command("kv get secret/db");
  await cluster.kill(0, "SIGTERM");
  const recovered = await run(["operator", "raft", "recover", "-in-place", cluster.nodes[0]?.dataDir ?? ""]);
  expect(recovered.code, recovered.err).toBe(0);
  await cluster.startNode(0);
  await cluster.waitUntilServing(0);
  expect(await json(`audit search -format=json -path=secret/db -operation=read -since=${since}`)).toMatchObject({
    code: 0,
    requests: [{ client: "root" }],
  });
}, 180_000);
