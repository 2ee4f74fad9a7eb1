/** `audit search` and `audit tail -cluster` on three real nodes, through the command line. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import type { FoundRequest } from "@strongroom/audit";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { StrongroomClient } from "@strongroom/client";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import WebSocket from "ws";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { commandAt, threeNodes } from "../three-nodes.ts";

const PATIENT = { timeout: 60_000, interval: 200 };
const DB = "secret/data/app/db";
const AUDITOR = 'path "sys/audit-tail" { capabilities = ["read", "sudo"] }';
const folder = mkdtempSync(join(tmpdir(), "strongroom-audit-search-"));
let cluster: LocalCluster;

const root = (line: string): Promise<string> => commandAt(cluster, 0, line);
const tokenOf = (name: string, policy = "root", namespace = ""): Promise<string> =>
  root(`write -field=token ${namespace}auth/token/create policies=${policy} display_name=${name}`);
const writePolicy = (path: string, policy: string) =>
  cluster.request(0, { method: "PUT", path, body: JSON.stringify({ policy }) });
const environmentOf = (node: number, token = cluster.rootToken) => ({
  VAULT_ADDR: cluster.nodes[node]?.apiAddress ?? "",
  VAULT_CACERT: cluster.caCertificateFile,
  VAULT_TOKEN: token,
  VAULT_PASSPHRASE: "a passphrase for the export",
});
const command = (node: number, line: string, token?: string) =>
  run(line.split(" "), { environment: environmentOf(node, token) });

async function search(flags: string, token?: string): Promise<readonly FoundRequest[]> {
  const { code, out, err } = await command(1, `audit search -format=json ${flags}`, token);
  expect(code, err).toBe(0);
  return JSON.parse(out).requests;
}

/** Sends the path as it is, which `fetch` and the command line would normalize. */
async function rawGet(path: string): Promise<string> {
  const options = { ca: readFileSync(cluster.caCertificateFile), headers: { "X-Vault-Token": cluster.rootToken } };
  const [response] = await once(
    get(cluster.nodes[0]?.apiAddress ?? "", { ...options, path: `/v1/${path}` }),
    "response",
  );
  return await text(response);
}

function start(node: number, line: string, token?: string) {
  const env = { ...CHILD_ENVIRONMENT, ...environmentOf(node, token) };
  const child = spawn(process.execPath, [STRONGROOM, ...line.split(" ")], { env });
  const running = { out: "", err: "" };
  for (const name of ["out", "err"] as const) {
    child[`std${name}`].on("data", (chunk: Buffer) => {
      running[name] += chunk.toString();
    });
  }
  onTestFinished(() => void child.kill());
  return running;
}

threeNodes(async (started) => {
  cluster = started;
  await root(`audit enable file file_path=${join(folder, "audit.log")}`);
  await root("kv put secret/app/db password=one");
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe("audit search", { timeout: 240_000 }, () => {
  it("lists every way to get a value as a read, from all nodes and in order of time", async () => {
    const as = async (name: string, node: number, line: string): Promise<string> => {
      const { code, out, err } = await command(node, line, await tokenOf(name));
      expect(code, err).toBe(0);
      return out.trim();
    };
    const watch = start(2, "kv watch -values -count=1 secret/app", await tokenOf("watch"));
    await expect.poll(() => watch.err, PATIENT).toContain("Watching");
    await as("writer", 0, "kv put secret/app/db password=two");
    await expect.poll(() => watch.out, PATIENT).toContain("two");
    await as("old", 1, "kv get -version=1 secret/app/db");
    const options = { addresses: [cluster.nodes[2]?.grpcAddress ?? ""], caCertFile: cluster.caCertificateFile };
    const client = await StrongroomClient.connect({ ...options, discover: false, token: await tokenOf("grpc") });
    await client.logical.read(DB).finally(() => client.close());
    await as("batch", 1, `write sys/batch-read paths=${DB} paths=secret/data/none`);
    const wrapped = await as("wrap", 0, `read -wrap-ttl=5m -format=json ${DB}`);
    await root(`unwrap ${JSON.parse(wrapped).wrap_info.token}`);
    await as("copy", 1, "kv copy secret/app/ secret/copy/");
    await as("export", 2, `export -only=secret/ ${join(folder, "export")}`);
    await root(`operator raft snapshot save ${join(folder, "backup")}`);
    const id = await root(`operator raft snapshot load -field=snapshot_id ${join(folder, "backup")}`);
    await as("backup", 1, `read -snapshot-id=${id} ${DB}`);
    await as("recover", 2, `recover -snapshot-id=${id} -from=secret/app/db secret/back`);
    await command(0, `read ${DB}`, await tokenOf("nosy", "default"));
    await as("move", 0, "kv move secret/app/db secret/moved");
    await as("late", 0, "kv put secret/other a=b");

    const reads = await search(`-path=${DB} -since=24h -operation=read`);
    const shown = reads.map(({ client, node, result, via }) => `${client} ${node} ${result} ${via}`.trim());
    expect([...new Set(shown)]).toEqual([
      "token-watch node-2 ok",
      "token-old node-1 ok",
      "token-grpc node-2 ok",
      "token-batch node-1 ok sys/batch-read",
      "token-wrap node-0 wrapped",
      "node-0 ok sys/wrapping/unwrap",
      "token-copy node-1 ok secret/copy/app",
      "token-export node-2 ok sys/batch-read",
      "token-backup node-1 ok",
      "token-recover node-2 ok secret/data/back",
      "token-nosy node-0 denied",
      "token-move node-0 ok secret/move/app/db",
    ]);
    expect(reads[1]).toMatchObject({ version: 1, address: "127.0.0.1", path: DB });
    expect(await search(`-request-id=${reads[1]?.request_id} -source=127.0.0.0/8`)).toEqual([reads[1]]);
    expect(await search("-path=secret/data/none")).toMatchObject([{ result: "not found", via: "sys/batch-read" }]);
    expect(await search("-path=secret/ -errors")).toMatchObject([{ client: "token-nosy" }]);
    expect(await search(`-path=${DB} -operation=read -limit=2`)).toEqual(reads.slice(0, 2));
  });

  it("finds a read under the secret's path, however the client spelled it", async () => {
    await root("kv put secret/spelled/db password=one");
    await root("auth enable approle");
    await root("write -force auth/approle/role/web");
    const spellings = ["secret/data/spelled/%64b", "%73ecret/data/spelled/db?version=1", "secret//data/spelled/./db"];
    const others = ["secret/data/x/../spelled/db", "root/secret/data/spelled/db", "secret/data/spelled/db/"];
    const answered = [];
    for (const path of [...spellings, ...others]) answered.push(await rawGet(path));
    // The search also covers the folder of that name, whose read finds nothing.
    const all = await search("-path=secret/data/spelled/db -operation=read");
    const reads = all.filter(({ path }) => !path.endsWith("/"));
    const given = answered.filter((body) => body.includes("password"));
    expect(given.length).toBeGreaterThan(1);
    expect(reads.map(({ request_id }) => request_id.replace(/\.1$/, ""))).toEqual(
      given.map((body) => JSON.parse(body).request_id),
    );
    await root("read auth/approle/role/WEB/role-id");
    expect(await search("-path=auth/approle/role/web/role-id")).toMatchObject([
      { result: "ok", via: "auth/approle/role/WEB/role-id" },
    ]);
  });

  it("kv metadata get shows who wrote each version", async () => {
    await root("write secret/rotation/other period=1h key=a");
    await root("write -force secret/rotate/other");
    const expected = {
      moved: "actor:token-writer client_id: operation:update",
      "copy/db": "actor:token-copy client_id: operation:copy",
      back: "actor:token-recover client_id: operation:recover",
      other: "actor:root client_id: operation:rotate",
    };
    for (const [name, author] of Object.entries(expected))
      expect(await root(`kv metadata get secret/${name}`)).toContain(author);
  });

  it("finds the same requests in a device's gzipped file without a server", async () => {
    const online = (await search(`-path=${DB}`)).map((found) => ({ ...found, node: "" }));
    const offline = async (): Promise<unknown> => {
      const file = join(folder, "audit.log.1.gz");
      writeFileSync(file, gzipSync(readFileSync(join(folder, "audit.log"))));
      return JSON.parse((await run(["audit", "search", "-format=json", `-path=${DB}`, file])).out).requests;
    };
    await expect.poll(offline, PATIENT).toEqual(online);
  });

  it("needs the rights of audit tail, and shows a tenant only its own namespace", async () => {
    await writePolicy("sys/policies/acl/half", 'path "sys/audit-*" { capabilities = ["read"] }');
    expect(await command(1, "audit search", await tokenOf("half", "half"))).toMatchObject({ code: 2, out: "" });
    for (const name of ["team", "other"]) {
      await root(`namespace create ${name}`);
      await root(`secrets enable -namespace=${name} -path=secret kv-v2`);
      await command(2, `read ${name}/${DB}`);
    }
    await writePolicy("team/sys/policies/acl/auditor", AUDITOR);
    const token = await tokenOf("tenant", "auditor", "team/");
    expect(await search(`-namespace=team -path=${DB}`, token)).toMatchObject([{ path: DB, result: "not found" }]);
    expect(await search(`-path=team/${DB}`)).toMatchObject([{ path: `team/${DB}` }]);
    expect((await command(1, "audit search", token)).code).toBe(2);
    for (const flags of ["", " -cluster"]) {
      const { out } = await command(2, `audit tail -namespace=team -lines=1000 -format=json${flags}`, token);
      const records = out.trim().split("\n");
      expect(new Set(records.map((line) => JSON.parse(line).request.namespace.path))).toEqual(new Set(["team/"]));
    }
  });

  it("does not show a new tenant the records of a deleted namespace with the same name", async () => {
    await root("namespace delete other");
    await expect.poll(async () => (await command(0, "namespace lookup other")).code, PATIENT).not.toBe(0);
    await root("namespace create other");
    expect(await search(`-namespace=other -path=${DB}`)).toEqual([]);
    expect(await search(`-path=other/${DB}`)).toHaveLength(1);
  });

  it("lets a browser follow the whole cluster with a ticket", async () => {
    const ticket = await root("write -field=ticket sys/websocket-ticket path=sys/audit-tail");
    const origin = cluster.nodes[1]?.apiAddress ?? "";
    const query = `ticket=${ticket}&cluster=true&follow=true&last=0&types=response&path=secret/data/live`;
    const options = { origin, ca: readFileSync(cluster.caCertificateFile) };
    const socket = new WebSocket(`${origin.replace("http", "ws")}/v1/sys/audit-tail?${query}`, options);
    onTestFinished(() => socket.close());
    const nodes: string[] = [];
    socket.on("message", (message: Buffer) => nodes.push(JSON.parse(String(message)).node));
    await once(socket, "message");
    for (const node of [0, 1, 2]) await command(node, "read secret/data/live");
    await expect.poll(() => nodes.filter(Boolean).sort(), PATIENT).toEqual(["node-0", "node-1", "node-2"]);
  });

  it("names a node that is down or sealed, and audit tail follows the cluster meanwhile", async () => {
    await command(0, "read secret/data/tailed/a");
    const tail = start(1, "audit tail -cluster -follow -type=response -path=secret/data/tailed/");
    await expect.poll(() => tail.out, PATIENT).toContain("tailed/a");
    await command(2, "read secret/data/tailed/b");
    await expect.poll(() => tail.out, PATIENT).toContain("tailed/b");
    await cluster.kill(2);
    const down = await command(1, "audit search -path=secret/data/tailed/");
    expect(down).toMatchObject({ code: 3, out: expect.stringContaining("tailed/a") });
    expect(down.err).toContain("node node-2: it did not answer.");
    expect((await command(1, "audit tail -cluster")).code).toBe(3);
    await cluster.restart(2);
    await expect
      .poll(async () => (await command(1, "audit search -limit=1")).err, PATIENT)
      .toContain("node-2: it is sealed");
    await cluster.openNode(2);
    await cluster.waitUntilServing(2);
    await cluster.kill(1);
    await command(2, "read secret/data/tailed/c");
    await cluster.restart(1);
    await cluster.openNode(1);
    await expect
      .poll(() => tail.out.match(/^node-\d|tailed\/\w/gm)?.join(" "), PATIENT)
      .toBe("node-0 tailed/a node-2 tailed/b node-2 tailed/c");
    expect(tail.err).toContain("node node-2");
  });
});
